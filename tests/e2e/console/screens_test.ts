/**
 * Checks that each state of the console is accessible and matches its screenshot in docs/console. `UPDATE=1` writes the
 * screenshots; review them before you commit.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import type { BrowserContextOptions, Page } from "playwright-core";
import { buildConsole, BUILT } from "../../../packaging/console.ts";
import { ROOT } from "../../unit/docs_pages.ts";
import { TOKEN } from "../../unit/http/endpoint.ts";
import { assertAccessible, browserTest } from "./browser.ts";
import { serveSimulated } from "./simulated.ts";

/** The fraction of pixels that may differ: times of day, and the edges of letters in another version of Chromium. */
const TOLERATED = 0.004;

const UP = [
  "cluster servers=server1,server2 witness",
  "group orders resources=vip,db",
  "group reports resources=ip,web servers=server2,server1",
  "monitor dbw target=orders",
  "monitor mdw target=orders timing=always",
  "start all",
  "slow server1 700ms",
  "run 10s",
  "verdict server1 dbw normal",
  "verdict server1 mdw normal",
];
const TYPES = { vip: "aws-vip", db: "service", ip: "aws-eip", web: "service" };
const recentMs = [12, 14, 11, 12, 19, 13, 12, 12, 31, 16, 12, 11, 13, 12, 14, 12, 11, 15, 12, 13];
const checked = (message: string, measurements = {}) => ({ time: null, recentMs, verdict: { message, measurements } });
const withMirror = (here: number, there: number, message: string) => ({
  modules: [
    { name: "mdw", type: "mirror-disk" },
    ...Object.entries(TYPES).map(([name, type]) => ({ kind: "resource", name, type })),
  ],
  took: { vip: { startMs: 620, stopMs: null }, db: { startMs: 2_400, stopMs: null } },
  checks: {
    dbw: checked("port 5432 accepts connections"),
    mdw: { ...checked(message, { here, there, samePercent: 100 }), recentMs: recentMs.map((ms) => ms % 2 + 1) },
  },
});
const HEALTHY = withMirror(3, 3, "both replicas are in sync");
const APART = "a split brain has left each replica with writes that the other lacks. The replicas stay disconnected " +
  "until you discard one server's writes";
const ONE_COPY = "the other server is not responding, so writes are not replicated";
const ALONE = withMirror(3, 0, ONE_COPY);
const LOSS = ["crash server2", `verdict server1 mdw warning 25 "${ONE_COPY}"`];

interface Screen {
  commands: string[];
  status?: typeof HEALTHY;
  /** A text that the page must show. */
  shows: string;
  hash?: string;
  options?: BrowserContextOptions;
}

const SCREENS: Readonly<Record<string, Screen>> = {
  "healthy": { commands: [], shows: "2 of 2 groups online" },
  "failing-over": { commands: [...LOSS, "run 3700ms"], status: ALONE, shows: "starting" },
  "degraded": {
    commands: [...LOSS, "run 20s"],
    status: ALONE,
    shows: "Last heartbeat",
    options: { colorScheme: "dark" },
  },
  "no-majority": { commands: ["witness all off", ...LOSS, "run 20s"], status: ALONE, shows: "1 of 3 votes reachable" },
  "two-histories": {
    commands: [`verdict server1 mdw warning 25 "${APART}"`],
    status: withMirror(3, 1, APART),
    shows: "outdated or broken",
  },
  "frozen": { commands: ["freeze orders", "run 2s"], shows: "frozen" },
  "disconnected": { commands: [], shows: "2 of 2 groups online" },
  "phone": {
    commands: [...LOSS, "run 20s"],
    status: ALONE,
    shows: "Last heartbeat",
    options: { viewport: { width: 375, height: 700 } },
  },
  "timeline": {
    commands: ["crash server2", "run 20s"],
    hash: "#why?group=reports",
    shows: "The service became available again",
  },
  "what-if": { commands: [], hash: "#what-if?faults=isolate:server1", shows: "declared server1 down" },
};

/** Returns the fraction of pixels in which two pictures differ; 1 if their sizes do. The browser decodes them. */
async function difference(page: Page, pictures: readonly Uint8Array[]): Promise<number> {
  return await page.evaluate(`(async (texts) => {
    const [a, b] = await Promise.all(texts.map(async (text) => {
      const image = await createImageBitmap(new Blob([Uint8Array.from(atob(text), (c) => c.charCodeAt(0))]));
      const canvas = new OffscreenCanvas(image.width, image.height).getContext("2d");
      canvas.drawImage(image, 0, 0);
      return canvas.getImageData(0, 0, image.width, image.height).data;
    }));
    let other = 0;
    for (let at = 0; at < a.length; at += 4) if ([0, 1, 2].some((c) => Math.abs(a[at + c] - b[at + c]) > 48)) other++;
    return a.length === b.length ? 4 * other / a.length : 1;
  })(${JSON.stringify(pictures.map((bytes) => Buffer.from(bytes).toString("base64")))})`);
}

browserTest("console: each state is accessible, and matches its screenshot", async (open) => {
  for (const [name, { commands, status = HEALTHY, shows, hash = "", options }] of Object.entries(SCREENS)) {
    await using server = await serveSimulated([...UP, ...commands], status);
    const page = await open(`${server.url}/${hash}`, options);
    // The font of the system differs from machine to machine.
    await page.evaluate(`document.documentElement.style.fontFamily = "Lato"`);
    await page.getByText(shows).first().waitFor();
    if (name === "disconnected") {
      await server.close();
      await page.getByText("ssh -L 7712:127.0.0.1:7711 10.0.2.10").waitFor();
    }
    await assertAccessible(page, name);
    const picture = await page.screenshot({ fullPage: true });
    const path = join(ROOT, "docs/console", `${name}.png`);
    if (Deno.env.get("UPDATE") === "1") await Deno.writeFile(path, picture);
    const kept = await Deno.readFile(path);
    const part = Buffer.compare(picture, kept) === 0 ? 0 : await difference(page, [picture, kept]);
    assert.ok(part <= TOLERATED, `${name} differs from its picture in ${(100 * part).toFixed(1)} % of its pixels`);
    await page.close();
  }
});

browserTest("console: 32 servers and 100 groups fit, and the first problems stay visible", async (open) => {
  // Simulating so many takes minutes, so the view repeats an unreachable server and a group without a standby.
  await using server = await serveSimulated([...UP, "crash server2", "run 20s"], HEALTHY, (view) => {
    const copies = Array.from({ length: 31 }, (_, at) => ({ ...view.servers[1]!, name: `server${at + 2}` }));
    const groups = Array.from({ length: 100 }, (_, at) => ({ ...view.groups[0]!, name: `g${at}` }));
    return { ...view, servers: [view.servers[0]!, ...copies], groups, monitors: [] };
  });
  const page = await open(server.url);
  await page.getByRole("rowheader", { name: "g99" }).waitFor();
  assert.deepEqual([await page.locator("tbody tr").count(), await page.locator(".cards li").count()], [100 + 200, 32]);
  assert.equal(await page.locator(".problems li:visible").count(), 4);
  const paintMs = await page.evaluate(`performance.getEntriesByName("first-contentful-paint")[0]?.startTime`);
  const bytes = (await (await fetch(`${server.url}/console/summary`)).bytes()).length;
  console.log(
    `figure: 32 servers, 100 groups: a summary of ${bytes} bytes, first paint after ${Math.round(Number(paintMs))} ms`,
  );
});

browserTest("console: it switches to the console of another reachable server", async (open) => {
  await using other = await serveSimulated(UP, HEALTHY);
  await using server = await serveSimulated(UP, HEALTHY, undefined, { others: `${other.url}/console` });
  const page = await open(`${server.url}/#journal`);
  await page.getByText("view from server1").waitFor();
  await server.close();
  await page.getByRole("button", { name: "Stay here" }).waitFor();
  await assertAccessible(page, "the offer");
  await page.waitForURL(`${other.url}/console#journal`);
});

browserTest("console: a mirror discards writes only after a dry run and a confirmation", async (open) => {
  const asked: object[] = [];
  const recoverMirror = (recovery: { dryRun: boolean }) => {
    asked.push(recovery);
    return Promise.resolve(recovery.dryRun ? "server1 has changed 32 KiB." : "It gets the other copy.");
  };
  await using server = await serveSimulated(UP, withMirror(3, 1, APART), undefined, { recoverMirror });
  const page = await open(server.url);
  await page.getByRole("button", { name: "Log in to manage" }).click();
  await page.getByLabel("Token").fill(TOKEN);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Recover" }).click();
  await page.getByLabel("Discard the writes that only server1 has").check();
  await page.getByText("server1 has changed 32 KiB.").waitFor();
  await page.getByLabel("Your name").fill("zoe");
  await page.getByRole("button", { name: "Discard the writes that only server1 has" }).click();
  await page.getByText("It gets the other copy.").waitFor();
  const recovery = { group: "orders", discard: "server1", snapshot: true };
  assert.deepEqual(asked, [{ ...recovery, dryRun: true, by: "console" }, { ...recovery, dryRun: false, by: "zoe" }]);
});

Deno.test("console: the committed files match the source, and are smaller than 150 KB when they are sent", async () => {
  const built = await Deno.readTextFile(BUILT);
  assert.ok(built === await buildConsole(), "type deno task generate");
  const packed = new Blob([built]).stream().pipeThrough(new CompressionStream("gzip"));
  const { length } = await new Response(packed).bytes();
  assert.ok(length < 150_000, `${length} bytes`);
  console.log(`figure: the console has ${length} bytes with gzip`);
});
