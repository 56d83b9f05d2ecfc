/** The stop ladder, with real Windows services that were found hung. */
import assert from "node:assert/strict";
import { LadderRun } from "../../../../core/agent/groups/ladder_run.ts";
import { stopTargetOf } from "../../../../core/agent/groups/stop_target.ts";
import { ioOfProcess } from "../../../../core/os/windows/process_io.ts";
import { programOf } from "../../../../core/os/windows/processes.ts";
import { findProgram } from "../../../../core/win32/command_line.ts";
import service from "../../../../plugins/service/resource.ts";
import { until } from "../../../kit/wait.ts";
import { IS_WINE, os, signal, test } from "./on_windows.ts";

/** Starts `tool.exe VERB` as a service, and stops it on the ladder. */
async function stopAsHung(verb: string) {
  const name = `ladder-${verb}`, kills = [];
  await os.exec(["sc", "create", name, "binpath=", `tool.exe ${verb}`], { signal });
  await os.startService(name, signal);
  const { pids, killable } = await os.inspectStop(name, signal);
  assert.deepEqual([pids.length > 0, killable], [true, []], "a service that was not asked to stop is spared");
  const resource = { plugin: service, options: new Map([["a", { service: name }]]) };
  const policy = { timeoutMs: 30_000, mayExtend: false, hung: { killAfterMs: 2_000 }, killsAfter: {} };
  const failure = await new LadderRun({
    policy,
    target: stopTargetOf(resource, { contexts: { os, server: "a" } }),
    ask: (limit) => os.stopService(name, limit).catch((cause) => ({ cause })),
    isAwaited: () => true,
    latestMs: () => Infinity,
    report: (kill) => kills.push(kill),
  }, signal).run();
  assert.deepEqual([failure, pids.filter((pid) => programOf(pid) === "tool.exe")], [undefined, []]);
  return kills;
}

test("ladder: a hung service that is stuck in its stop is killed, and named", async () => {
  const kills = await stopAsHung("deaf-service");
  assert.deepEqual(kills.map(({ idleMs }) => idleMs), [2_000]);
  assert.match(kills[0].processes, /tool\.exe \(\d+\)/);
  assert.equal((await stopAsHung("deaf-service")).length, 1, "it can be started again");
});

test("ladder: an advancing checkpoint is progress", async () => {
  assert.deepEqual(await stopAsHung("slow-service"), []);
});

test("ladder: a service that is a container engine's client is not killable", async (directory) => {
  await Deno.copyFile(await findProgram("tool.exe"), `${directory}\\docker.exe`);
  await os.exec(["sc", "create", "client", "binpath=", `${directory}\\docker.exe slow-service`], { signal });
  await os.startService("client", signal);
  const stopping = os.stopService("client", signal);
  await until("the dependent service is stopping", async () => await os.serviceState("client", signal) === "stopping");
  const { pids, isComplete, killable } = await os.inspectStop("client", signal);
  await stopping;
  assert.deepEqual([pids.length > 0, isComplete, killable], [true, false, []]);
});

test("ladder: a service that shares its process is neither measured nor killable", async () => {
  assert.partialDeepStrictEqual(await os.inspectStop("EventLog", signal), { isComplete: false });
  assert.deepEqual((await os.inspectStop("EventLog", signal)).killable, []);
});

test("the I/O of a process is counted, or else unknown", async (directory) => {
  const before = ioOfProcess(Deno.pid);
  await Deno.writeFile(`${directory}/data`, new Uint8Array(1 << 20));
  if (IS_WINE) assert.equal(before, undefined);
  else assert.ok(ioOfProcess(Deno.pid).diskBytes - before.diskBytes >= 1 << 20);
});
