import { isIPv6 } from "node:net";
import { Allowance } from "../base/token_bucket.ts";

/** Wrong tokens that an address may send at once, and in a minute. */
export const MAX_WRONG = 10;
/** How long an address is blocked, in milliseconds. */
export const BLOCK_MS = 60_000;
/** The largest number of addresses that are remembered. */
const MAX_ADDRESSES = 1_024;

/**
 * Counts wrong tokens by the address that they come from. After too many, no token from there is looked at for a
 * minute.
 */
export class WrongTokens {
  /** The address that was wrong last is the last one. */
  readonly #addresses = new Map<string, { allowance: Allowance; blockedUntilMs: number }>();

  /** Returns true while no token from this address is looked at. */
  blocks(address: string, nowMs: number): boolean {
    return (this.#addresses.get(keyOf(address))?.blockedUntilMs ?? 0) > nowMs;
  }

  /** Counts a wrong token. Returns true when the address is blocked from now on. */
  add(address: string, nowMs: number): boolean {
    const key = keyOf(address);
    const known = this.#addresses.get(key) ?? {
      allowance: new Allowance(MAX_WRONG / 60, MAX_WRONG),
      blockedUntilMs: 0,
    };
    this.#addresses.delete(key);
    this.#addresses.set(key, known);
    if (this.#addresses.size > MAX_ADDRESSES) this.#addresses.delete(this.#addresses.keys().next().value!);
    if (known.allowance.take(nowMs)) return false;
    known.blockedUntilMs = nowMs + BLOCK_MS;
    return true;
  }
}

/** One customer usually has a whole /64 of IPv6. */
function keyOf(address: string): string {
  if (!isIPv6(address) || address.startsWith("::ffff:")) return address;
  const [head = ""] = address.split("::");
  return [...head.split(":"), "0", "0", "0"].slice(0, 4).join(":");
}
