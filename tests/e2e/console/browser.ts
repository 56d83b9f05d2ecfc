/**
 * Runs the console tests in Chromium. A test fails if a page logs an error, violates its content security policy or
 * contacts another host.
 */
import assert from "node:assert/strict";
import axe from "axe-core";
import { type BrowserContextOptions, chromium, type Page } from "playwright-core";
import { lacks, succeeds } from "../../kit/needs.ts";

const CHROMIUM = "/usr/bin/chromium";
/** The timeout of every wait. It allows for a busy machine, and asserts nothing about speed. */
const WAIT_TIMEOUT_MS = 120_000;

const missing = lacks("the console", "chromium", await succeeds(CHROMIUM, "--version"));

/** Opens a page. */
export type Open = (url: string, options?: BrowserContextOptions) => Promise<Page>;

/** Registers a test with a browser of its own. */
export function browserTest(name: string, work: (open: Open) => Promise<void>): void {
  // Playwright keeps timers and pipes beyond the end of its browser.
  Deno.test(name, { ignore: missing, sanitizeOps: false, sanitizeResources: false }, async () => {
    const browser = await chromium.launch({ executablePath: CHROMIUM, timeout: WAIT_TIMEOUT_MS });
    const faults: string[] = [];
    try {
      await work(async (url, options = {}) => {
        const usual = {
          viewport: { width: 1100, height: 760 },
          timezoneId: "Asia/Tokyo",
          locale: "en",
          reducedMotion: "reduce" as const,
        };
        const page = await browser.newPage({ ...usual, ...options });
        page.setDefaultTimeout(WAIT_TIMEOUT_MS);
        page.on("pageerror", (error) => faults.push(String(error.stack)));
        // A refused request is logged too, and tests make some.
        page.on(
          "console",
          (line) => void (line.type() === "error" && !/Failed to load/.test(line.text()) && faults.push(line.text())),
        );
        page.on(
          "request",
          (request) => void (new URL(request.url()).hostname === new URL(url).hostname || faults.push(request.url())),
        );
        await page.goto(url);
        return page;
      });
      assert.deepEqual(faults, []);
    } finally {
      await browser.close();
    }
  });
}

/** Fails if axe-core finds anything, or if the page is wider than its window. */
export async function assertAccessible(page: Page, what: string): Promise<void> {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate("axe.run()") as axe.AxeResults;
  assert.deepEqual(violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${what}: ${id}: ${html}`)), []);
  assert.equal(await page.evaluate("document.documentElement.scrollWidth > innerWidth"), false, `${what} is too wide`);
}
