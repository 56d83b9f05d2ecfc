/** The engine's decisions while a service answers and its start job is still running. */
import assert from "node:assert/strict";
import { World } from "../../../core/simulation/world.ts";
import { CheckedService, HANGS } from "../../sim/checked_service.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { withRecovery } from "../../sim/recovery.ts";

function unfinished(checkFault = undefined) {
  const spec = withRecovery(clusterOf("two-and-witness", 1), 1);
  const [group, resource] = [spec.groups[0].name, spec.groups[0].resources[0].name];
  const monitor = { ...spec.monitors[0], checks: { group, resource }, intervalMs: 1_000, timeoutMs: 2_000 };
  const world = new World({ ...spec, monitors: [monitor] }, 1);
  const service = world.services = new CheckedService(world, monitor, 0);
  Object.assign(world, { keepTrace: true, unfinishedStarts: 1, startJobMs: [600_000, 600_000] });
  service.checkFault = checkFault;
  world.startAll();
  world.run(20_000);
  const machine = world.machine("server1");
  assert.equal(machine.engine.queries.status(group), "online-pending");
  return { world, service, machine, group, mayExtend: () => machine.engine.queries.mayExtendStart(group, resource) };
}

Deno.test("unfinished start: it may be extended while the check passes, but not for a hung service", () => {
  const { world, service, mayExtend } = unfinished();
  assert.ok(mayExtend());
  service.checkFault = HANGS;
  world.run(15_000);
  assert.ok(!mayExtend());
});

Deno.test("unfinished start: it is not extended before the check has passed", () => {
  assert.ok(!unfinished({ ...HANGS, activity: "busy" }).mayExtend());
});

Deno.test("unfinished start: an overload extends it for as long as it defers a recovery", () => {
  const { world, service, mayExtend } = unfinished();
  service.checkFault = { ...HANGS, activity: "busy" };
  world.run(service.monitor.graceMs);
  assert.ok(mayExtend());
  world.run(15_000);
  assert.ok(!mayExtend());
});

Deno.test("unfinished start: a stop ends the extension", () => {
  const { machine, mayExtend } = unfinished();
  machine.deliver({ type: "operator", request: { op: "leave", by: "test" } });
  assert.ok(!mayExtend());
});

Deno.test("unfinished start: a restart of the agent reports why the group stops", () => {
  const { world, machine, group } = unfinished();
  machine.deliver({ type: "operator", request: { op: "leave", by: "test", keep: [group] } });
  assert.ok(world.trace.some(({ reason }) => reason.kind === "restart-stops-group" && reason.group === group));
});
