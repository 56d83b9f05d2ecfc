/**
 * A scenario for `baton simulate`: a cluster, and the faults that occur in it.
 *
 * @module
 */
import { duration } from "../../../base/durations.ts";
import { list } from "../../../messages/format.ts";
import type { ClusterSpec } from "../../../cluster/spec.ts";
import type { StartingState } from "./starting_state.ts";

/** A fault, or a request of an operator. */
export type Fault =
  /** The agent is killed (kill -9) and stays dead. */
  | { kind: "kill"; server: string }
  /** All these servers lose their power at once; `zone` names the cause. */
  | { kind: "crash"; servers: readonly string[]; zone?: string }
  /** Packets from one server do not reach the other; `both`: nor the other way round. */
  | { kind: "cut"; from: string; to: string; both: boolean }
  /**
   * The server is cut off from every other server, from the tie-breaker or witness, from the fence, and from the
   * clients.
   */
  | { kind: "isolate"; server: string }
  /**
   * The whole machine stalls while its clock keeps running (`pause`), or together with its clock (`suspend`). With
   * `hang` only its agent stalls, and the machine keeps serving until its dead man's switches fire.
   */
  | { kind: "pause" | "suspend" | "hang"; server: string; forMs: number }
  /** These servers do not reach the tie-breaker or witness; no server does if none is named. */
  | { kind: "tie-breaker"; servers?: readonly string[] }
  | { kind: "witness-outage" }
  /** The fence refuses every request. */
  | { kind: "fence-fails" }
  /** A monitor reports this status on a server, at each of its checks. */
  | { kind: "monitor"; monitor: string; server: string; status: "normal" | "warning" | "error" | "unknown" }
  | { kind: "move"; group: string; to: string }
  | { kind: "stop"; group: string }
  | { kind: "leave"; server: string };

/** A fault and its time, in milliseconds after the beginning. */
export interface TimedFault {
  atMs: number;
  fault: Fault;
}

/** Durations that the configuration does not specify, in milliseconds. */
export interface Times {
  /** The time to start each resource. Null: almost zero. */
  activationMs: number | null;
  deactivationMs: number | null;
  /** The time until a fence has stopped a server. */
  fenceMs: number;
  /** The time after which a fence gives up. */
  fenceTimeoutMs: number;
  /** The time from a reboot until the agent runs again. */
  rebootMs: number;
}

/** The default durations. */
export const DEFAULT_TIMES: Times = {
  activationMs: null,
  deactivationMs: null,
  fenceMs: 30_000,
  fenceTimeoutMs: 300_000,
  rebootMs: 60_000,
};

/** The default time between two checks of a monitor, in milliseconds. */
export const MONITOR_INTERVAL_MS = 30_000;

/** A scenario. Its simulation is deterministic. */
export interface Scenario {
  spec: ClusterSpec;
  /** The state of the cluster when the faults begin. Default: everything is healthy. */
  present?: StartingState;
  /** The faults in the order of time. Without any, nothing happens. */
  faults: readonly TimedFault[];
  /** When all faults are repaired, in milliseconds after the beginning. Default: never. */
  healMs?: number;
  /**
   * How long the simulation runs after the beginning, in milliseconds. Default: until the cluster must have settled.
   */
  runMs?: number;
  /** The seed of all random numbers, including the moment between two heartbeats at which the scenario begins. */
  seed: number;
  times: Times;
  /** Monitor -> milliseconds between two of its checks. */
  monitorIntervals: ReadonlyMap<string, number>;
}

/** Describes the faults of a scenario in a few words. */
export function nameOf({ faults }: Pick<Scenario, "faults">): string {
  if (faults.length === 0) return "nothing happens";
  let atMs = 0;
  return faults.map((timed, index) => {
    const later = index > 0 && timed.atMs > atMs ? `${duration(timed.atMs - atMs)} later ` : "";
    atMs = timed.atMs;
    return later + describeFault(timed.fault);
  }).join(", ");
}

/** Describes a fault in a few words. */
export function describeFault(fault: Fault): string {
  switch (fault.kind) {
    case "kill":
      return `the agent on ${fault.server} is killed`;
    case "crash":
      return fault.zone === undefined
        ? `${list(fault.servers)} ${fault.servers.length === 1 ? "loses" : "lose"} power`
        : `zone ${fault.zone} loses power`;
    case "cut":
      return fault.both
        ? `link ${fault.from} - ${fault.to} is cut`
        : `packets from ${fault.from} to ${fault.to} are lost`;
    case "isolate":
      return `${fault.server} is isolated`;
    case "pause":
      return `${fault.server} stalls for ${duration(fault.forMs)}`;
    case "suspend":
      return `${fault.server} sleeps for ${duration(fault.forMs)}`;
    case "hang":
      return `the agent on ${fault.server} hangs for ${duration(fault.forMs)}`;
    case "tie-breaker":
      return fault.servers
        ? `${list(fault.servers)} can't reach the external service used for quorum`
        : "no server can reach the external service used for quorum";
    case "witness-outage":
      return "witness is down";
    case "fence-fails":
      return "fencing fails";
    case "monitor":
      return `${fault.monitor} reports ${fault.status} on ${fault.server}`;
    case "move":
      return `operator moves ${fault.group} to ${fault.to}`;
    case "stop":
      return `operator stops ${fault.group}`;
    case "leave":
      return `${fault.server} shuts down its agent gracefully`;
  }
}
