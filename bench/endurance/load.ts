/**
 * Finds out whether short detection times hold on a machine with four times as much work as processors.
 *
 * @module
 */
import { sleep } from "../../tests/kit/wait.ts";
import type { LocalAgent } from "../measure/local_agent.ts";
import type { Bench } from "../part.ts";
import { startTrio } from "./trio.ts";

const DETECTION_TIMES = ["1s", "500ms"];

/** Runs a cluster for each detection time alongside busy loops, for an hour. */
export async function load({ executable, report, minutes = 60 }: Bench): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const clusters = new Map<string, LocalAgent[]>();
  for (const time of DETECTION_TIMES) clusters.set(time, await startTrio(stack, executable, `{ detection: ${time} }`));
  const loops = 4 * navigator.hardwareConcurrency;
  for (let loop = 0; loop < loops; loop++) {
    // Each loop exits by itself, in case this program is killed.
    const args = [`${minutes * 60 + 60}`, "sh", "-c", "while :; do :; done"];
    const child = new Deno.Command("timeout", { args, stdin: "null" }).spawn();
    stack.defer(async () => {
      child.kill();
      await child.status;
    });
  }
  const sinceMs = Date.now();
  await sleep(minutes * 60_000);
  for (const [time, agents] of clusters) {
    const who = `detection ${time}, ${minutes} min at load ${loops}`;
    const lines = agents.flatMap((agent) => agent.journal()).filter(({ atMs }) => atMs > sinceMs);
    const lost = lines.filter(({ kind }) => kind === "lease-lost");
    for (const { atMs, text } of lost.slice(0, 5)) {
      console.log(`${who}, after ${Math.round((atMs - sinceMs) / 1_000)} s: ${text}`);
    }
    report.add({ what: "leases lost", who, unit: "", values: [lost.length] });
    const sources = (await Promise.all(agents.map((agent) => agent.status()))).flatMap(({ lateBy = [] }) => lateBy);
    for (const [source, same] of Map.groupBy(sources, ({ source }) => source)) {
      report.add({
        what: `latest step: ${source}`,
        who,
        unit: "ms",
        values: [Math.max(...same.map(({ worstMs }) => worstMs))],
      });
    }
  }
}
