/** Real Windows services: when a kill fences one, what tells a stop from a crash, and what slow calls may delay. */
import assert from "node:assert/strict";
import { delay } from "../../../../core/base/deadline.ts";
import { killProcess, programOf } from "../../../../core/os/windows/processes.ts";
import { isCompeting } from "../../../../core/os/windows/processor_load.ts";
import { serviceProcesses } from "../../../../core/os/windows/service_processes.ts";
import { SERVICES_KEY } from "../../../../core/os/windows/service_settings.ts";
import { killService } from "../../../../core/os/windows/services.ts";
import { writeValue } from "../../../../core/win32/registry.ts";
import { until } from "../../../kit/wait.ts";
import { os, signal, test, wineTest } from "./on_windows.ts";

const isTool = (pid: number) => programOf(pid) === "tool.exe";
const sc = (...args: string[]) => os.exec(["sc", ...args], { signal });
const becomes = (name: string, state: string) =>
  until(`${name} is ${state}`, async () => await os.serviceState(name, signal) === state);

/** Starts `tool.exe VERB` as a service, as the agent does, and returns its fence. */
async function started(name: string, verb = "service") {
  await sc("create", name, "binpath=", `tool.exe ${verb}`);
  const fence = os.serviceFence(name);
  await fence.refresh("starting", signal);
  await os.startService(name, signal);
  await fence.refresh("running", signal);
  return fence;
}

test("fence: a kill ends a service with its descendants, and needs no thread", async () => {
  const fence = await started("fence-tree", "wrapper-service");
  await until(
    "the service has three processes",
    async () => (await serviceProcesses("fence-tree")).filter(isTool).length === 3,
  );
  const pids = await serviceProcesses("fence-tree"), beganMs = performance.now();
  assert.deepEqual([fence.unkillable, fence.kill()], [undefined, true]);
  console.log(`figure: the kill of a service takes ${(performance.now() - beganMs).toFixed(1)} ms`);
  await until("the processes have ended", () => !pids.some(isTool));
  await os.stopService("fence-tree", signal);
  assert.equal(fence.kill(), false, "the manager may have started it again");
});

test("fence: after a restart by an administrator, a kill is no fence until the next health query", async () => {
  const fence = await started("fence-restart");
  await sc("stop", "fence-restart");
  await becomes("fence-restart", "stopped");
  await sc("start", "fence-restart");
  await becomes("fence-restart", "running");
  assert.equal(fence.kill(), false);
  await os.serviceHealth("fence-restart", signal);
  assert.equal(fence.kill(), true);
  await os.stopService("fence-restart", signal);
});

test("fence: a service that shares its process is not killed", async () => {
  const fence = os.serviceFence("EventLog");
  await fence.refresh("running", signal);
  assert.match(fence.unkillable, /shares its process/);
  assert.equal(fence.kill(), false);
  assert.deepEqual((await os.sharedHostOf("EventLog", signal)).slice(0, 1).map(programOf), ["svchost.exe"]);
});

wineTest("fence: a service that Windows could start again is left to the kill command", async () => {
  const reboot = new Uint8Array(Uint32Array.of(1, 0, 0, 1, 20, 2, 60_000).buffer).toHex();
  const [recovered, triggered] = [await started("fence-recovery"), await started("fence-trigger")];
  const key = `HKLM\\${SERVICES_KEY}\\fence-recovery`;
  await os.exec(["reg", "add", key, "/f", "/v", "FailureActions", "/t", "REG_BINARY", "/d", reboot], { signal });
  await writeValue(`${SERVICES_KEY}\\fence-trigger\\TriggerInfo\\0`, "Action", 2);
  await triggered.refresh("running", signal);
  assert.equal(triggered.unkillable, undefined, "a trigger that stops it is harmless");
  await writeValue(`${SERVICES_KEY}\\fence-trigger\\TriggerInfo\\1`, "Action", 1);
  for (const fence of [recovered, triggered]) await fence.refresh("running", signal);
  assert.deepEqual([recovered.kill(), triggered.kill()], [false, false]);
  assert.equal((await os.selfStarts("fence-trigger", signal)).onTrigger, true);
  for (const name of ["fence-recovery", "fence-trigger"]) {
    assert.equal(await os.serviceState(name, signal), "running");
    const { status } = await os.exec(os.killServiceCommand(name), { signal });
    assert.equal(status, name === "fence-trigger" ? 1 : 0, "Wine can't remove a trigger, so that kill is no fence");
    await becomes(name, "stopped");
  }
});

test("health: only an administrator's stop is clean", async () => {
  const name = "health-parent";
  const isCleanAfter = async (end: (main: number, child: number) => unknown) => {
    await started(name, "parent-service");
    const main = Number((await os.serviceHealth(name, signal)).run);
    const [child] = (await serviceProcesses(name)).filter((pid) => pid !== main && isTool(pid));
    await end(main, child);
    await becomes(name, "stopped");
    const { isStoppedCleanly = false } = await os.serviceHealth(name, signal);
    killProcess(child);
    await until("the child has ended", () => !isTool(child));
    assert.equal((await os.serviceHealth(name, signal)).isStoppedCleanly ?? false, isStoppedCleanly, "a leftover");
    await os.stopService(name, signal);
    return isStoppedCleanly;
  };
  assert.equal(await isCleanAfter(() => sc("stop", name)), true);
  assert.equal(await isCleanAfter((main) => killProcess(main)), false);
  assert.equal(await isCleanAfter((_, child) => killProcess(child)), false, "its wrapper reports 0");
  assert.equal(await isCleanAfter(() => os.stopService(name, signal, { keepsLeftovers: true })), false);
});

test("slow controls delay neither a file nor a kill", async () => {
  const names = Array.from({ length: Math.min(16, 4 * navigator.hardwareConcurrency) }, (_, at) => `busy-${at}`);
  for (const name of names) await started(name, "busy-service");
  await started("busy-victim");
  let stops = 0;
  const stopping = names.map((name) => os.stopService(name, signal).then(() => stops++));
  await delay(500, signal);
  await Promise.all([Deno.stat("."), killService("busy-victim", signal)]);
  assert.ok(stops < names.length / 2, "they have waited for the controls");
  await Promise.all(stopping);
});

test("a start that was aborted is waited for by a stop, and undone by a kill", async () => {
  const name = "late-start";
  await sc("create", name, "binpath=", "tool.exe late-service");
  for (const end of [os.stopService, killService]) {
    const abort = new AbortController(), starting = os.startService(name, abort.signal);
    await delay(1_000, signal);
    abort.abort(new Error("the lease has expired"));
    await assert.rejects(starting, /expired/);
    await end(name, signal);
    await delay(4_000, signal);
    assert.equal(await os.serviceState(name, signal), "stopped");
  }
});

test("processes compete only if they work on a saturated machine", async () => {
  const spinners = Array.from(
    { length: navigator.hardwareConcurrency + 1 },
    () => new Deno.Command("tool.exe", { args: ["spin"] }).spawn(),
  );
  const idle = new Deno.Command("tool.exe", { args: ["sleep", "idle"] }).spawn();
  try {
    await until("the busy processes compete for the CPU", () => isCompeting(spinners.map(({ pid }) => pid), signal));
    await until("the idle process does not compete", async () => !await isCompeting([idle.pid], signal));
  } finally {
    for (const one of [...spinners, idle]) one.kill();
  }
});
