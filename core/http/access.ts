/**
 * Decides what a caller may do, by its token and by the way it came.
 *
 * On this machine (`local`), reading usually needs no token, and the commands of `baton` use the token of the running
 * agent. Wrong tokens are not counted there: all accounts share the address, so any of them could keep the operator
 * out. From other machines (`remote`), everything but health checks needs a token of `tokens.ts`. If they come without
 * TLS (`unencrypted`), no token is looked at: anybody on the way could have read it.
 *
 * @module
 */
import { isIPv6 } from "node:net";
import { duration } from "../base/durations.ts";
import { TokenBucket } from "../base/token_bucket.ts";
import type { Reason } from "../cluster/reasons.ts";
import type { Credentials } from "../cluster/reasons/happening.ts";
import { isReadable, isThisMachine } from "../compat/open_status.ts";
import { authorized, rightOf, type TokenHashes } from "./tokens.ts";
import { type RefusalStatus, Refused } from "./refusal.ts";

/** Wrong tokens that an address may send at once, and in a minute. */
export const MAX_WRONG = 10;
/** How long an address is blocked, in milliseconds. */
const BLOCK_MS = 60_000;
/** The largest number of addresses that are remembered. */
const MAX_ADDRESSES = 1_024;

/**
 * Counts wrong tokens by the address that they come from. After too many, no token from there is looked at for a
 * minute.
 */
export class WrongTokens {
  /** The address that was wrong last is the last one. */
  readonly #addresses = new Map<string, { allowance: TokenBucket; blockedUntilMs: number }>();

  /** Returns true while no token from this address is looked at. */
  blocks(address: string, nowMs: number): boolean {
    return (this.#addresses.get(keyOf(address))?.blockedUntilMs ?? 0) > nowMs;
  }

  /** Counts a wrong token. Returns true when the address is blocked from now on. */
  add(address: string, nowMs: number): boolean {
    const key = keyOf(address);
    const known = this.#addresses.get(key) ?? {
      allowance: new TokenBucket(MAX_WRONG / 60, MAX_WRONG),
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

/** The parts of the decision. */
export interface AccessParts {
  /** The token of the running agent. */
  token: string;
  /** True when reading needs no token on this machine. */
  open: boolean;
  /** Writes into the journal. */
  record(reasons: readonly Reason[]): void;
}

/** Finds the caller of a request with this `Authorization` header. */
export type CallerOf = (authorization: string | undefined, from: string) => Caller;

/** The access to one agent. */
export class Access {
  /** The tokens that were created with `baton token`. */
  hashes: TokenHashes = {};
  readonly #wrong = new WrongTokens();

  constructor(private readonly parts: AccessParts) {}

  /** Returns a caller on this machine. */
  readonly local: CallerOf = (authorization, from) => {
    if (authorization === undefined) return caller(from, this.parts.open ? "view" : "none", "none", 401, MISSING);
    if (authorized(authorization, this.parts.token)) return caller(from, "operate", "own", 401, MISSING);
    return this.#withToken(authorization, from) ?? caller(from, "none", "wrong", 401, WRONG);
  };

  /** Returns a caller on another machine. */
  readonly remote: CallerOf = (authorization, from) => {
    if (authorization === undefined) return caller(from, "none", "none", 401, MISSING);
    const nowMs = performance.now();
    if (this.#wrong.blocks(from, nowMs)) return caller(from, "none", "blocked", 429, BLOCKED);
    const known = this.#withToken(authorization, from);
    if (known) return known;
    if (this.#wrong.add(from, nowMs)) {
      const facts = { kind: "tokens-refused", from, count: MAX_WRONG, forMs: BLOCK_MS } as const;
      this.parts.record([{ code: "access", level: "warning", ...facts }]);
    }
    return caller(from, "none", "wrong", 401, WRONG);
  };

  /** Returns the caller of a path without TLS; undefined if it is on this machine. Without `path` it may read nothing. */
  unencrypted(from: string, path: string | undefined): Caller | undefined {
    if (isThisMachine(from)) return undefined;
    return caller(
      from,
      this.parts.open && path !== undefined && isReadable(path) ? "view" : "none",
      "none",
      403,
      UNENCRYPTED,
    );
  }

  #withToken(authorization: string, from: string): Caller | undefined {
    const [, token] = /^Bearer +(\S+)$/i.exec(authorization) ?? [];
    const right = token === undefined ? undefined : rightOf(token, this.hashes);
    return right &&
      caller(
        from,
        right,
        right,
        403,
        "this token is read-only; create a token for operations with `baton token operate`",
      );
  }
}

const MISSING = "an API token is required; create one by running `baton token` on the server";
const WRONG = "the API token is invalid; create a new one by running `baton token` on the server";
const UNENCRYPTED =
  "this request came from another machine, so it requires TLS: set `https` in cluster.yaml, and send the " +
  "request to that address with a token";
const BLOCKED = `too many invalid tokens were sent from this address; try again in ${duration(BLOCK_MS)}`;

function caller(from: string, right: Right, token: Credentials, status: RefusalStatus, why: string): Caller {
  const headers: Record<string, string> = status === 401
    ? { "WWW-Authenticate": "Bearer" }
    : status === 429
    ? { "Retry-After": String(BLOCK_MS / 1_000) }
    : {};
  return { from, right, token, denial: () => new Refused(status, why, { headers }) };
}

// The rights of a caller. Each route names the one that it needs.

/** Nothing (health checks), reading, or reading and operations. */
export type Right = "none" | "view" | "operate";

/** The origin of a request, and what it may do. */
export interface Caller {
  /** The IP address from which it came. */
  from: string;
  right: Right;
  /** The credentials that came with it, for the journal. */
  token: Credentials;
  /** Returns the answer to a request that needs a higher right. */
  denial(): Refused;
}

const RANK: Readonly<Record<Right, number>> = { none: 0, view: 1, operate: 2 };

/** Returns true when the caller has this right, or a higher one. */
export function may({ right }: Pick<Caller, "right">, needed: Right): boolean {
  return RANK[right] >= RANK[needed];
}
