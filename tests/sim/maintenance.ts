/**
 * An operator maintains a server. When a history has settled, one server is drained and a monitor is suspended, each by
 * a request to any server. All groups have to leave the drained server, none may come back while agents are restarted,
 * and the monitor must not run before its time is over.
 */
import type { OperatorRequest } from "../../core/cluster/events.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import { Violation } from "../../core/simulation/trace.ts";
import type { World } from "../../core/simulation/world.ts";

const POLL_INTERVAL_MS = 100;
/** A move of one group, without any wait for silence. In milliseconds. */
const MOVE_MS = 2_000;
/** How long the monitor is suspended, in milliseconds. */
const SUSPENDED_MS = 30_000;

/** Maintains a server. */
export function maintain(world: World): void {
  const random = world.streams("maintenance");
  const { timing, groups, servers, monitors } = world.spec;
  const drained = random.pick(world.machines);
  const monitor = random.pick(monitors).name;
  const ask = (request: OperatorRequest) => {
    const refused = random.pick(world.machines).deliver({ type: "operator", request })?.refused;
    if (refused !== undefined) throw new Violation(`${request.op} was refused: ${refused.kind}`);
  };
  world.log(`maintenance: ${drained.name} is drained, ${monitor} is suspended`);
  // A server with recorded errors takes no group.
  for (const { name: group } of groups) ask({ op: "reset", group, by: "operator" });
  const untilMs = world.nowMs + SUSPENDED_MS;
  ask({ op: "suspend", monitor, forMs: SUSPENDED_MS, by: "operator" });
  ask({ op: "drain", server: drained.name, force: false, by: "operator" });
  // A server that was late counts as healthy again after the detection time.
  const boundMs = 3 * timing.detectionMs + MOVE_MS * groups.length;
  within(world, boundMs, `${drained.name} is drained, and still carries something`, () => isEmpty(world, drained));
  const restarted = random.chance(0.3) ? world.machines : [drained];
  world.log(`maintenance: ${restarted.map(({ name }) => name).join(" and ")} restart`);
  for (const machine of restarted) {
    machine.crash();
    machine.start();
  }
  const restartedMs = world.nowMs;
  // A server that restarts alone may have to wait for silence, twice where a group depends on a vote that was away.
  within(world, 2 * boundMs, `${drained.name} is drained, and the others do not carry everything`, () => {
    if (world.nowMs < untilMs && world.machines.some(({ monitors }) => monitors.has(monitor))) {
      throw new Violation(`${monitor} is suspended, and runs`);
    }
    return isEmpty(world, drained);
  });
  // If all servers restart, the remaining time on their disks may be up to a minute old; and a clock may be slow.
  world.runUntil(Math.max(world.nowMs, restartedMs + 3 * POLL_INTERVAL_MS + SUSPENDED_MS * 1.01));
  if (!world.machines.some(({ monitors }) => monitors.has(monitor))) {
    throw new Violation(`${monitor} does not run, although its suspension is over`);
  }
  if (!isEmpty(world, drained)) throw new Violation(`${drained.name} is drained, and has taken something`);
  for (const server of servers) ask({ op: "undrain", server, by: "operator" });
}

/** Returns whether every group is online, and none of them on the drained server. */
function isEmpty(world: World, drained: Machine): boolean {
  return world.spec.groups.every(({ name }) => {
    const [activeServer] = world.online(name);
    return activeServer !== undefined && activeServer !== drained.name && !drained.active(name);
  });
}

function within(world: World, boundMs: number, otherwise: string, met: () => boolean): void {
  for (let passedMs = 0; passedMs < boundMs; passedMs += POLL_INTERVAL_MS) {
    world.run(POLL_INTERVAL_MS);
    if (met()) return;
  }
  throw new Violation(`${otherwise}, after ${boundMs} ms`);
}
