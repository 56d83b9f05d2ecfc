/** Programs on Windows: the kill that fences them, in the agent and in its switch, and their place on the stop ladder. */
import assert from "node:assert/strict";
import { markOf } from "../../../../core/agent/groups/leftover_processes.ts";
import { stopTargetOf } from "../../../../core/agent/groups/stop_target.ts";
import { delay } from "../../../../core/base/deadline.ts";
import { pidOf, resourceMark } from "../../../../core/os/marked_processes.ts";
import { WRITE_FILES } from "../../../../core/os/windows/last_resort.ts";
import script from "../../../../plugins/script/resource.ts";
import { planned, stops } from "../../../integration/os/plan.ts";
import { until } from "../../../kit/wait.ts";
import { os, signal, test } from "./on_windows.ts";

function groupIn(directory: string) {
  const mark = markOf(directory, "a", "g");
  return {
    mark,
    start: (name: string) =>
      os.exec(["tool", "daemon", "x"], { env: { BATON_MARK: mark, BATON_RESOURCE: name }, signal }),
    left: (name = "") => os.marked(resourceMark(mark, name), signal),
  };
}

test("program fence: it kills only its own resource, and nothing once it is disabled", async (directory) => {
  const { mark, start, left } = groupIn(directory), fence = os.programFence(resourceMark(mark, "app"));
  for (const name of ["db", "app"]) await start(name);
  fence.disable("it has left a client");
  assert.deepEqual([fence.kill(), (await left()).length], [false, 2]);
  await fence.refresh("starting", signal);
  assert.equal(fence.kill(), true);
  await until("no process is left", async () => (await left("app")).length === 0);
  assert.equal((await left("db")).length, 1);
  await os.killMarked(mark, signal);
});

/** Fires a switch for one resource whose stop outlasts the deadline. Returns whether it has taken its last resort. */
async function takesLastResort(directory: string, mark: string, resource, armedForMs = 0): Promise<boolean> {
  const witness = `${directory}\\${crypto.randomUUID()}`;
  const lastResort = { action: "reboot", ways: [[WRITE_FILES, witness, "reboot"]], withinMs: 5_000 };
  const resources = [planned("app", [["tool", "hold", "4000"]], { timeoutMs: 8_000, ...resource })];
  const armed = await os.deadMansSwitch(stops([], 1_000, { mark, resources, lastResort, killsFirst: true }));
  await delay(armedForMs, signal);
  armed.deadline(3_000);
  armed.alive(1);
  await armed.ended;
  return await Deno.stat(witness).then(() => true, () => false);
}

test("switch: a kill fences programs only if they are declared, and have a process", async (directory) => {
  const { mark, start, left } = groupIn(directory);
  const declared = { programs: true, fencedBy: "processes" };
  await start("app");
  assert.deepEqual([await takesLastResort(directory, mark, declared), await left()], [false, []]);
  assert.equal(await takesLastResort(directory, mark, declared), true, "its start has left nothing");
  await start("app");
  assert.equal(await takesLastResort(directory, mark, { programs: true }), true);
});

test("switch: it kills a service without waiting for its kill command", async (directory) => {
  const name = "switch-service", kill = [["tool", "hold", "6000"], os.killServiceCommand(name)];
  await os.exec(["sc", "create", name, "binpath=", "tool.exe deaf-service"], { signal });
  await os.startService(name, signal);
  const { mark } = groupIn(directory);
  assert.equal(await takesLastResort(directory, mark, { fencedBy: "processes", kill }, 4_000), false);
  assert.equal(await os.serviceState(name, signal), "stopped");
});

test("ladder: the daemon of a script is killable, and what its stop starts is not", async (directory) => {
  const { mark, start, left } = groupIn(directory);
  await start("app");
  const daemon = (await left()).map(pidOf);
  const resource = { name: "app", plugin: script, options: new Map([["a", {}]]) };
  const parts = { contexts: { os, server: "a" }, mark, fences: { isFullyTracked: () => true } };
  const target = stopTargetOf(resource, parts);
  await start("app");
  const { pids, killable } = await target.inspect(signal);
  assert.deepEqual([pids.length, killable], [2, daemon]);
  await os.killMarked(mark, signal);
});
