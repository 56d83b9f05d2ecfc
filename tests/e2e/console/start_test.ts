/** The console and the status of both servers show what a start is waiting for. */
import assert from "node:assert/strict";
import { openPair } from "../agents/pair.ts";
import { until } from "../../kit/wait.ts";
import { assertAccessible, browserTest } from "./browser.ts";

const SERVERS = ["server1", "server2"] as const;
const WAITING = /The monitor "app\S*" must pass before the start is complete.*replaying <b>WAL/;

browserTest("console: every server shows the check that a start waits for, with its message", async (open) => {
  await using pair = await openPair("", "{ detection: 6s }", (directory) =>
    `groups:
  orders:
    resources:
      app:
        type: script
        start: ["true"]
        stop: ["true"]
        check: { type: script, command: [sh, ${directory}/check], interval: 500ms }`);
  await Deno.writeTextFile(`${pair.directory}/check`, "echo 'replaying <b>WAL' >&2; exit 1");
  for (const server of SERVERS) pair.host(server).start();
  const pages = [];
  for (const server of SERVERS) {
    const status = async () => (await pair.host(server).ask("status")).answer.replaceAll(/\s+/g, " ");
    await until("the status names the check", async () => WAITING.test(await status()), {
      everyMs: 500,
      describeFailure: status,
    });
    const page = await open(pair.host(server).statusUrl);
    await page.getByText(WAITING).waitFor();
    pages.push(page);
  }
  await assertAccessible(pages[1]!, "a start that waits");
  await Deno.writeTextFile(`${pair.directory}/check`, "exit 0");
  for (const page of pages) {
    await page.getByText("1 of 1 group online").waitFor();
    assert.equal(await page.getByText(WAITING).count(), 0);
  }
});

browserTest("console: every server shows the last output of a start that failed on one of them", async (open) => {
  await using pair = await openPair("", "{ detection: 6s }", (directory) =>
    `groups:
  orders:
    resources:
      app: { type: script, start: [sh, ${directory}/start], stop: ["true"] }`);
  // Only the server that tries first fails.
  const script = `cd ${pair.directory}; test -e first || echo "$BATON_SERVER" >first
grep -qx "$BATON_SERVER" first || exit 0
echo 'reading ${"/a-long-folder".repeat(9)}: unknown directive in line 7' >&2; exit 1`;
  await Deno.writeTextFile(`${pair.directory}/start`, script);
  for (const server of SERVERS) pair.host(server).start();
  for (const server of SERVERS) {
    const status = async () => (await pair.host(server).ask("status")).answer.replaceAll(/\s+/g, " ");
    await until("the status quotes it", async () => /orders online.*in line 7/.test(await status()), {
      everyMs: 500,
      describeFailure: status,
    });
    const page = await open(pair.host(server).statusUrl, { viewport: { width: 400, height: 800 } });
    await page.getByText(/unknown directive in line 7/).first().waitFor();
    assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "the long line wraps");
  }
});
