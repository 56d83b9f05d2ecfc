/** When the checks of a watched resource come, and which of them count. */
import assert from "node:assert/strict";
import { CrashWatch } from "../../../core/agent/monitors/crash_watch.ts";
import { Monitors } from "../../../core/agent/monitors/monitors.ts";
import { isFailedExtraCheck } from "../../../core/cluster/recovery/evidence.ts";
import { normal } from "../../../core/plugin/verdict.ts";
import { timerTest } from "../fake_clock.ts";
import { contextsOn, FakeOs, monitor } from "./helpers.ts";
import { sleep } from "../../kit/wait.ts";

/** A service over time. */
interface Life {
  runs(ms: number): boolean;
  members?(ms: number): number[];
  checkMs?: number;
  resources?: number;
}

/** Returns the results that are reported within `forMs`, each with its time. The interval is a minute. */
async function reported(forMs: number, { runs, members, checkMs = 0, resources = 1 }: Life): Promise<string[]> {
  const startedMs = performance.now();
  const nowMs = () => performance.now() - startedMs;
  const check = async () => {
    if (checkMs > 0) await sleep(checkMs);
    return runs(nowMs()) ? normal("runs") : { status: "error", code: 1, message: "does not run" } as const;
  };
  const configs = Array.from({ length: resources }, (_, at) => ({
    ...monitor(check, { intervalMs: 60_000, timeoutMs: 20_000, retries: 1 }),
    name: `m${at}`,
    watches: { group: "g", resource: `r${at}` },
  }));
  const said: string[] = [];
  const contexts = contextsOn(new FakeOs());
  const monitors = new Monitors(
    configs,
    contexts,
    ({ verdict }) => void (isFailedExtraCheck(verdict) || said.push(`${nowMs()} ${verdict.status}`)),
    { processesOf: () => members?.(nowMs()) ?? [] },
  );
  for (const { name } of configs) monitors.run(name, true);
  await sleep(forMs);
  await monitors.close();
  contexts.close();
  return said;
}

timerTest("crash watch: a quiet daemon costs no check, and its end is confirmed within a second", async () => {
  const runs = (ms: number) => ms < 70_100;
  assert.deepEqual(await reported(140_000, { runs, members: (ms) => runs(ms) ? [7, 8] : [8] }), [
    "0 normal",
    "60000 normal",
    "70500 error",
    "71000 error",
    // The next step of the recovery is not hurried.
    "131000 error",
  ]);
});

timerTest("crash watch: the end of the last member is not kept waiting by a slow check", async () => {
  const runs = (ms: number) => ms < 1_100;
  const said = await reported(9_000, { runs, members: (ms) => runs(ms) ? [7] : [], checkMs: 400 });
  assert.deepEqual(said, ["400 normal", "1800 error", "2700 error"]);
});

timerTest("crash watch: a process that ends by design is no failure", async () => {
  const said = await reported(50_000, { runs: () => true, members: (ms) => ms < 5_100 ? [7, 8] : [7] });
  assert.deepEqual(said, ["0 normal", "5500 normal"]);
});

timerTest("crash watch: without members it asks every second", async () => {
  const said = await reported(50_000, { runs: (ms) => ms < 1_100 });
  assert.deepEqual(said, ["0 normal", "1000 normal", "2000 error", "2500 error"]);
});

timerTest("crash watch: a slow starter has its interval, and is watched from its first pass", async () => {
  const runs = (ms: number) => ms > 30_100 && ms < 40_100;
  const said = await reported(50_000, { runs, members: (ms) => ms < 40_100 ? [7] : [] });
  assert.deepEqual(said, ["0 error", "31000 normal", "40500 error", "41000 error"]);
});

timerTest("crash watch: checks that find nothing take 5 % of the time, however many resources there are", async () => {
  for (const members of [undefined, (ms: number) => [7, 10 + ms]]) {
    const said = await reported(100_000, { runs: () => true, members, checkMs: 200, resources: 4 });
    // Each has its first check, and one before it knows of the others.
    assert.ok(said.length > 8 && said.length <= 8 + 0.05 * 100_000 / 200, String(said.length));
  }
});

timerTest("crash watch: dates a crash by the last time that it saw all processes", async () => {
  let members = [7, 8];
  const watch = new CrashWatch(1, () => members, new Set());
  assert.equal(watch.begins(), undefined);
  watch.checked(normal("runs"), 0);
  const startedMs = performance.now();
  setTimeout(() => members = [8], 26_200);
  assert.equal(await watch.due(startedMs + 60_000, new AbortController().signal), true);
  assert.equal(watch.begins() - startedMs, 26_000);
});
