/**
 * *Standing requests* are operators' requests that stay in force: the drain of a server, the suspension of a monitor
 * and the reset of a group. Every server persists them and passes them on in its heartbeats. The highest version wins
 * everywhere, so an operator may send a request to any server. Starts, stops and moves of groups are in
 * `groups/intents.ts`.
 *
 * @module
 */

/** `drain` is about a server, `suspend` about a monitor, and `reset` about a group. */
export const STANDING_KINDS = ["drain", "suspend", "reset"] as const;

/** The kind of a standing request. */
export type StandingKind = typeof STANDING_KINDS[number];

/** A standing request. */
export interface StandingRequest {
  version: number;
  /** False if the request was withdrawn. */
  on: boolean;
  /** The operator's name, for display. */
  by: string;
  /** The reason that the operator gave. */
  reason?: string;
  /** `drain`: the server also gives up groups that no other server can take. */
  force?: true;
  /** `suspend`: the remaining time, in milliseconds. Absent if it lasts until it is withdrawn. */
  leftMs?: number;
  /** `suspend`: the names under which the monitor was suspended. It is not persisted. Default: only its own name. */
  via?: string[];
}

/** All standing requests: kind -> the name that it is about -> the latest request. */
export type Standing = Partial<Record<StandingKind, Record<string, StandingRequest>>>;

/**
 * Returns the request by which the monitor is suspended; undefined if it is not. An expired request has `leftMs` 0
 * (`standing_requests.ts`).
 */
export function suspensionIn(standing: Standing | undefined, monitor: string): StandingRequest | undefined {
  const request = standing?.suspend?.[monitor];
  return request?.on && request.leftMs !== 0 ? request : undefined;
}

/**
 * Returns the monitor whose suspension turns this one off: itself, or one in its `suspendedWith`. The indirect case is
 * derived rather than stored, so it also holds for a request that an earlier Baton release accepted, and can't outlast
 * that request.
 */
export function suspendedVia(
  standing: Standing | undefined,
  { name, suspendedWith }: { name: string; suspendedWith?: readonly string[] },
): string | undefined {
  return suspensionIn(standing, name) ? name : suspendedWith?.find((other) => suspensionIn(standing, other));
}

/** Returns the monitors that the name of a monitor, a resource or a group stands for in a suspension. */
export function monitorsMatching<Monitor extends { name: string; group: string | null; covers?: readonly string[] }>(
  monitors: readonly Monitor[],
  name: string,
): Monitor[] {
  return monitors.filter((one) => one.name === name || one.group === name || one.covers?.includes(name));
}

/**
 * Returns whether `a` replaces `b`. Of two different requests with the same version, exactly one replaces the other,
 * and a request that is in force takes precedence over a withdrawal.
 */
export function replaces(a: StandingRequest, b: StandingRequest | undefined): boolean {
  if (b === undefined) return true;
  if (a.version !== b.version) return a.version > b.version;
  if (a.on !== b.on) return a.on;
  return keyOf(a) > keyOf(b);
}

/** Returns the same text for the same request, however much of its time is left. */
function keyOf({ by, reason, force, via = [] }: StandingRequest): string {
  // Earlier Baton releases pass a request on without `via`. Including it here makes the complete request win.
  return JSON.stringify([by, reason ?? "", force ?? false, via.join()]);
}
