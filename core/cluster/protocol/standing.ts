/**
 * The standing requests of operators: what they want of a server, a monitor or a group, apart from the intents of
 * groups. Every server remembers them and passes them on in its heartbeats. The highest version wins everywhere, so
 * an operator may ask any server.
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
  /** False: it was taken back. */
  on: boolean;
  /** The operator, for people. */
  by: string;
  /** The words of the operator. */
  reason?: string;
  /** `drain`: the server also gives up groups that no other server can take. */
  force?: true;
  /** `suspend`: the time that is left, in milliseconds. Left out: it lasts until somebody takes it back. */
  leftMs?: number;
  /** `suspend`: the names under which the monitor was suspended. It is not stored. Left out: only its own. */
  via?: string[];
}

/** All standing requests: kind -> the name that it is about -> the latest request. */
export type Standing = Partial<Record<StandingKind, Record<string, StandingRequest>>>;

/**
 * Returns the request by which the monitor is suspended; undefined if it is not. When its time is over, no time is left
 * (`StandingRequests.watch`).
 */
export function suspensionIn(standing: Standing | undefined, monitor: string): StandingRequest | undefined {
  const request = standing?.suspend?.[monitor];
  return request?.on && request.leftMs !== 0 ? request : undefined;
}

/**
 * Returns the monitor whose suspension silences this one: itself, or one that it follows. The latter is not stored, so
 * it also holds for a request that an earlier release has taken, and can't outlast that request.
 */
export function silencerOf(
  standing: Standing | undefined,
  { name, suspendedWith }: { name: string; suspendedWith?: readonly string[] },
): string | undefined {
  return suspensionIn(standing, name) ? name : suspendedWith?.find((other) => suspensionIn(standing, other));
}

/** Returns the monitors that the name of a monitor, a resource or a group stands for in a suspension. */
export function monitorsMeant<Monitor extends { name: string; group: string | null; covers?: readonly string[] }>(
  monitors: readonly Monitor[],
  name: string,
): Monitor[] {
  return monitors.filter((one) => one.name === name || one.group === name || one.covers?.includes(name));
}

/**
 * Returns whether `a` replaces `b`. Of two different requests with the same version, exactly one replaces the other,
 * and one that holds something back goes before one that takes that back.
 */
export function replaces(a: StandingRequest, b: StandingRequest | undefined): boolean {
  if (b === undefined) return true;
  if (a.version !== b.version) return a.version > b.version;
  if (a.on !== b.on) return a.on;
  return keyOf(a) > keyOf(b);
}

/** Returns the same text for the same request, however much of its time is left. */
function keyOf({ by, reason, force, via = [] }: StandingRequest): string {
  // Earlier releases pass a request on without `via`. The complete one wins.
  return JSON.stringify([by, reason ?? "", force ?? false, via.join()]);
}
