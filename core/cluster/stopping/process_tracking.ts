/**
 * Decides whether a dead man's switch (the process that stops a group whose agent has died) can verify that a resource
 * is down. Only then does it release the group early (`votes/switch_release.ts`); otherwise the other servers wait for
 * the detection time.
 *
 * Baton reads the state of addresses and file systems back from the system. A resource that consists of programs, or a
 * systemd unit, merely reports that it has stopped. Baton trusts that report if it tracks all of the resource's
 * processes, and so sees them exit, or if the resource has its own check that distinguishes "not running" from
 * "unhealthy", as OCF agents do.
 *
 * @module
 */
import type { Union } from "../reasons/kinds.ts";

/** Why Baton can't verify that a resource is down. */
export type TrackingGap = Union<{
  /** The switch has no command that stops it, for example because it exists only in a cloud. */
  "no-command": Record<never, never>;
  /** Part of it may run in a drop-in's host process, and the switch can't see when that has ended. */
  "drop-in": Record<never, never>;
  /** The agent can't create cgroups, and a marker in the environment is easily lost. */
  "no-cgroup": Record<never, never>;
  /** Its start has left no process, so another manager runs the service. */
  "no-member": Record<never, never>;
  /** Its start has left the client of another manager, such as a container engine. */
  "client": { process: string };
  /** One of its processes runs outside its cgroup, so others may too. */
  "escaped": { process: string };
  /** A login session began during its start. This kind occurs only in journals written by Baton 0.3.0 and earlier. */
  "login": { login: string };
  /** Its processes are tracked, but can't be kept paused. This only costs its group the extended lease. */
  "unpausable": { why: string };
}>;

/** The processes that the start of a resource has left, each by name and process ID. */
export interface Processes {
  all: readonly string[];
  /** Those that only ask another manager to run the service. */
  clients: readonly string[];
  /** Those outside its cgroup or job object; undefined if it has none. */
  outside: readonly string[] | undefined;
}

/** The properties of a resource that decide whether its stop can be verified. */
export interface TrackedResource {
  isDropIn: boolean;
  /** False if the switch has no command that stops it. */
  hasCommand: boolean;
}

/**
 * Returns why a resource's stop can't be verified, regardless of the processes that its start leaves; undefined if that
 * depends on them.
 */
export function trackingGapOf({ isDropIn, hasCommand }: TrackedResource): TrackingGap | undefined {
  if (!hasCommand) return { kind: "no-command" };
  return isDropIn ? { kind: "drop-in" } : undefined;
}

/** Returns why these may not be all processes of a resource; undefined if they are. */
export function trackingGapAfter({ all, clients: [client], outside }: Processes): TrackingGap | undefined {
  if (outside === undefined) return { kind: "no-cgroup" };
  if (client !== undefined) return { kind: "client", process: client };
  if (outside[0] !== undefined) return { kind: "escaped", process: outside[0] };
  return all.length === 0 ? { kind: "no-member" } : undefined;
}
