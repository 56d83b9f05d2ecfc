/**
 * The data type of a *pin*: the record, persisted by every voter, that reserves a group for one server, so that no
 * other server can take it over. Pins keep a frozen group on its server. They also block a group that failed to stop,
 * and keep one running while its agent restarts; special values of `boot` mark these uses. `pins.ts` has the rule
 * and its proof.
 *
 * @module
 */

/** The pin of a group to one server. */
export interface Pin {
  /**
   * A counter. Odd: the group is pinned to the server. Even: the previous pin has ended.
   *
   * Invariant: it only grows, and a server sends no value before it has persisted it.
   */
  number: number;
  /**
   * The boot ID of the server's machine at the time when the pin was confirmed, or one of the special values below.
   * Absent if the pin is unconfirmed, or has ended normally.
   */
  boot?: string;
}

/** Server -> the group's pin to that server. A server without an entry never had one. */
export type GroupPins = Record<string, Pin>;

/** The pin of a server that never had one. */
export const NO_PIN: Pin = Object.freeze({ number: 0 });
/** The pins of a group that was never frozen. */
export const NO_PINS: GroupPins = Object.freeze({});

/** The `boot` of a pin whose server has lost its state, and so does not know whether the pin was confirmed. */
export const FORGOTTEN_BOOT = "forgotten";

/** The `boot` of a pin whose group is left to the operator (`unmanaged.ts`) is this prefix, followed by the boot ID. */
export const UNMANAGED_BOOT = "down ";

/**
 * The `boot` of a pin that was ended because its server was confirmed off, or by a server that had lost its state. No
 * special value is a real boot ID.
 */
export const OFF_BOOT = "off";

/**
 * The `boot` of a pin that blocks its group (`groups/blocked_groups.ts`), before and after its confirmation. Neither is a real
 * boot ID, so no agent, of any Baton release, takes such a group for a frozen one that it could adopt.
 */
export const BLOCK_BOOT = "blocked";
export const BLOCK_CONFIRMED_BOOT = "blocked-confirmed";

/** Returns whether the pin blocks its group rather than freezing it. */
export function isBlock({ boot }: Pin): boolean {
  return boot === BLOCK_BOOT || boot === BLOCK_CONFIRMED_BOOT;
}

/** The `boot` of a pin that expires (`agent_restarts.ts`) is this prefix, followed by the lifetime in milliseconds. */
export const RESTART_BOOT = "restart ";

/** Returns whether the pin covers a restart of the agent rather than freezing the group. */
export function isRestart(pin: Pin): boolean {
  return lifetimeMs(pin) < Infinity;
}

/** Returns how long a server keeps the pin after first receiving it, in milliseconds. */
export function lifetimeMs({ boot }: Pin): number {
  return boot?.startsWith(RESTART_BOOT) ? Number(boot.slice(RESTART_BOOT.length)) : Infinity;
}

/** Returns whether the pin freezes its group. */
export function isFreeze(pin: Pin): boolean {
  return isInForce(pin) && !isBlock(pin) && !isRestart(pin);
}

/** Returns whether the group is pinned to the server. */
export function isInForce({ number }: Pin): boolean {
  return number % 2 === 1;
}

/** Returns whether `theirs` has a higher number than `mine`, or the same number and a `boot` that `mine` lacks. */
function supersedes(theirs: Pin, mine: Pin): boolean {
  return theirs.number > mine.number ||
    (theirs.number === mine.number && theirs.boot !== undefined && mine.boot === undefined);
}

/** Merges two sets of pins. Returns `mine` itself if `theirs` adds nothing. */
export function mergePins(mine: GroupPins, theirs: GroupPins): GroupPins {
  const newer = Object.entries(theirs).filter(([server, pin]) => supersedes(pin, mine[server] ?? NO_PIN));
  return newer.length === 0 ? mine : { ...mine, ...Object.fromEntries(newer) };
}
