/**
 * `deno task suite tests/e2e/console/figures.ts`: measures what open pages cost an agent, and how many events a page can keep up with. It
 * asserts only that the page is correct in the end.
 */
import { join } from "node:path";
import { tokenPath } from "../../../core/http/tokens.ts";
import { openPair, untilHealthy } from "../agents/pair.ts";
import { sleep } from "../../kit/wait.ts";
import { browserTest } from "./browser.ts";
import type { LoopbackCluster } from "../../kit/loopback.ts";

const PAGES = 50;
/** The time of each measurement, in milliseconds. */
const FOR_MS = 20_000;

/** Returns the histogram of the agent's loop lateness: the number of steps up to each limit, in seconds. */
async function latenessOf(url: string): Promise<[limit: number, count: number][]> {
  const text = await (await fetch(`${url}/metrics`)).text();
  const rows = text.matchAll(/^baton_loop_lateness_seconds_bucket\{.*le="([^"]+)".*\} (\d+)/gm);
  return [...rows].map(([, limit, count]) => [limit === "+Inf" ? Infinity : Number(limit), Number(count)]);
}

async function measure(pair: LoopbackCluster, what: string): Promise<void> {
  const url = pair.host("server1").statusUrl;
  const before = await latenessOf(url);
  await sleep(FOR_MS);
  const steps = (await latenessOf(url)).map(([limit, count], at) => [limit, count - before[at]![1]] as const);
  const within = (part: number) => 1_000 * steps.find(([, count]) => count >= part * steps.at(-1)![1])![0];
  const kiB = Number(/VmRSS:\s*(\d+)/.exec(await Deno.readTextFile(`/proc/${pair.host("server1").pid}/status`))![1]);
  console.log(
    `figure: ${what}: ${kiB >> 10} MiB; 99 % of its steps within ${within(0.99)} ms, all within ${within(1)} ms`,
  );
}

browserTest("console: figures", async (open) => {
  await using pair = await openPair("", "standard");
  for (const server of ["server1", "server2"] as const) pair.host(server).start();
  await untilHealthy(pair);
  const url = pair.host("server1").statusUrl;
  await measure(pair, "no page");

  const page = await open(url);
  const headers = {
    Authorization: `Bearer ${(await Deno.readTextFile(tokenPath(join(pair.directory, "server1/state")))).trim()}`,
  };
  const operate = async (name: string, fields: object) =>
    await (await fetch(`${url}/api/v1/operations/${name}`, { method: "POST", headers, body: JSON.stringify(fields) }))
      .text();
  let events = 0;
  // Each of them is a line of the journal.
  for (const untilMs = performance.now() + FOR_MS / 4; performance.now() < untilMs; events++) {
    await operate("reset", { group: "orders", dryRun: true });
  }
  await operate("suspend", { monitor: "answers" });
  const doneMs = performance.now();
  await page.getByText("suspended").first().waitFor();
  const lateMs = Math.round(performance.now() - doneMs);
  console.log(
    `figure: after ${Math.round(4_000 * events / FOR_MS)} events a second, the page was right in ${lateMs} ms`,
  );

  for (let pages = 1; pages < PAGES; pages++) await (await open(url)).getByText("suspended").first().waitFor();
  await measure(pair, `${PAGES} pages`);
});
