/**
 * The memory of servers that a group is frozen. `pins.ts` has the rule and its proof.
 *
 * @module
 */

/** The pin of a group to one server. */
export interface Pin {
  /** Odd: the group is pinned to the server. Even: the pin before has ended. */
  number: number;
  /**
   * The boot of the server's machine in which the pin was confirmed. Left out: it is not confirmed, or has ended in
   * order.
   */
  boot?: string;
}

/** Server -> the pin of a group to it. A server without an entry never had one. */
export type GroupPins = Record<string, Pin>;

/** The pin of a server that never had one. */
export const NO_PIN: Pin = Object.freeze({ number: 0 });
/** The pins of a group that was never frozen. */
export const NO_PINS: GroupPins = Object.freeze({});

/** The boot of a pin whose server has forgotten whether it was confirmed. No machine has this boot. */
export const FORGOTTEN_BOOT = "forgotten";

/** The boot of a pin that has ended because its server was off for certain. No machine has this boot. */
export const OFF_BOOT = "off";

/**
 * The boot of a pin that blocks its group (`groups/blocks.ts`), and the one that its server writes once it is confirmed.
 * No machine has these boots, so no release adopts such a group.
 */
export const BLOCK_BOOT = "blocked";
export const BLOCK_CONFIRMED_BOOT = "blocked-confirmed";

/** Returns whether the pin blocks its group, and is no freeze. */
export function isBlock({ boot }: Pin): boolean {
  return boot === BLOCK_BOOT || boot === BLOCK_CONFIRMED_BOOT;
}

/** The boot of a pin that expires (`restarts.ts`) is this word and its lifetime in milliseconds. */
export const RESTART_BOOT = "restart ";

/** Returns whether the pin only bridges a restart of the agent, and is no freeze. */
export function isRestart(pin: Pin): boolean {
  return lifetimeMs(pin) < Infinity;
}

/** Returns how long a server keeps the pin after it has learned of it, in milliseconds. */
export function lifetimeMs({ boot }: Pin): number {
  return boot?.startsWith(RESTART_BOOT) ? Number(boot.slice(RESTART_BOOT.length)) : Infinity;
}

/** Returns whether the pin freezes its group. */
export function isFreeze(pin: Pin): boolean {
  return isOn(pin) && !isBlock(pin) && !isRestart(pin);
}

/** Returns whether the group is pinned to the server. */
export function isOn({ number }: Pin): boolean {
  return number % 2 === 1;
}

/** Returns whether `theirs` says more than `mine`. */
function saysMore(theirs: Pin, mine: Pin): boolean {
  return theirs.number > mine.number ||
    (theirs.number === mine.number && theirs.boot !== undefined && mine.boot === undefined);
}

/** Returns what both know together, or `mine` itself if `theirs` says nothing more. */
export function together(mine: GroupPins, theirs: GroupPins): GroupPins {
  const news = Object.entries(theirs).filter(([server, pin]) => saysMore(pin, mine[server] ?? NO_PIN));
  return news.length === 0 ? mine : { ...mine, ...Object.fromEntries(news) };
}
