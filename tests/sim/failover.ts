/**
 * Computes the upper bound of a failover's duration from the timing, and measures the real duration after one fault.
 */
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import { CLOCK_DRIFT } from "../../core/cluster/timing.ts";
import { HEALTHY_FENCE } from "../../core/simulation/fence.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import { HEALTHY_NETWORK } from "../../core/simulation/network.ts";
import { HEALTHY_WITNESS } from "../../core/simulation/witness_store.ts";
import { HEALTHY_WORK } from "../../core/simulation/conditions.ts";
import { World } from "../../core/simulation/world.ts";
import { clusterOf, type Kind } from "./kinds.ts";

/** The fault of the active server: its power fails, it is cut off from everything, or its agent hangs. */
export type ServerFault = "crash" | "cut" | "hang";

/** Far longer than the detection time. */
const HANG_MS = 20_000;
/** The interval at which the cluster is inspected. */
const STEP_MS = 10;

/**
 * The longest time, in milliseconds, from the moment at which the active server is lost until a successor is online,
 * when nothing else is wrong. In order:
 *
 * - the detection time on a slow clock. It counts from the latest heartbeat, which may still be in flight;
 * - two intervals: one that the preferred servers get to settle, and one until the next heartbeat reports that;
 * - the claim: it goes out, the vote comes back;
 * - with a witness: the next of its reads is due within a third of a lease, the read and the write go there and back;
 * - with a fence that a failover waits for: the head start of the other server, then the request, and the stop;
 * - the activation of all resources.
 */
export function failoverBoundMs({ timing, witness, fence, tieBreaker, servers, groups }: ClusterSpec): number {
  const delayMs = HEALTHY_NETWORK.delayMs[1];
  const resources = Math.max(...groups.map((group) => group.resources.length));
  const waits = fence !== undefined && (fence.wait === "always" || tieBreaker || servers.length === 2);
  return timing.detectionMs / (1 - CLOCK_DRIFT) + delayMs + 2 * timing.intervalMs + 2 * delayMs +
    (witness ? timing.leaseMs / 3 + 2 * HEALTHY_WITNESS.latencyMs[1] : 0) +
    (waits ? (servers.length - 1) * fence.headStartMs! + HEALTHY_FENCE.sendMs[1] + HEALTHY_FENCE.stopMs[1] : 0) +
    resources * HEALTHY_WORK.activateMs[1];
}

/** Injects `fault` into the active server of a healthy cluster; returns how long until another server is online. */
export function failover(kind: Kind, fault: ServerFault, seed: number): { tookMs: number; boundMs: number } {
  const world = new World(clusterOf(kind, 1), seed);
  const boundMs = failoverBoundMs(world.spec);
  for (const machine of world.machines) {
    const drift = world.streams(`clock ${machine.name}`);
    machine.rate = 1 + drift.between(-CLOCK_DRIFT, CLOCK_DRIFT);
    machine.offsetMs = drift.between(0, 1e6);
    world.after(drift.between(0, 500), () => machine.start());
  }
  const group = world.spec.groups[0]!.name;
  world.run(4 * world.spec.timing.detectionMs + world.streams("when").between(0, 1_000));
  const activeServer = world.machine(world.online(group)[0] ?? "nobody");
  strike(world, activeServer, fault);
  const sinceMs = world.nowMs;
  while (!world.machines.some((machine) => machine !== activeServer && isOnline(machine, group))) {
    if (world.nowMs - sinceMs > 2 * boundMs) return { tookMs: Infinity, boundMs };
    world.run(STEP_MS);
  }
  return { tookMs: world.nowMs - sinceMs - STEP_MS, boundMs };
}

function strike(world: World, activeServer: Machine, fault: ServerFault): void {
  if (fault === "crash") activeServer.crash();
  else if (fault === "hang") activeServer.hang(HANG_MS);
  else {
    for (const { name } of world.machines) {
      world.cut(activeServer.name, name);
      world.cut(name, activeServer.name);
    }
    world.setTieBreakerReachable(activeServer.name, false);
    world.witness.setReachable(activeServer.name, false);
    world.fence.setReachable(activeServer.name, false);
  }
}

function isOnline({ engine }: Machine, group: string): boolean {
  return engine?.queries.status(group) === "online";
}
