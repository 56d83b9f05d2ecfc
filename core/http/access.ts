/**
 * Authorization for the agent's HTTP API: decides what a caller may do, from its token and from how it connected.
 *
 * - On this machine (`local`), reading usually needs no token, and `baton` commands use the running agent's own token.
 *   Invalid tokens are not counted there: all accounts share the address, so any of them could lock the operator out.
 * - From other machines (`remote`), everything but health checks needs a token from `tokens.ts`.
 * - From other machines without TLS (`unencrypted`), tokens are ignored, because anyone on the network path could have
 *   read them.
 *
 * @module
 */
import { isIPv6 } from "node:net";
import { duration } from "../base/durations.ts";
import { TokenBucket } from "../base/token_bucket.ts";
import type { Reason } from "../cluster/reasons.ts";
import type { Credentials } from "../cluster/reasons/journal_events.ts";
import { isReadable, isThisMachine } from "../compat/open_status.ts";
import { authorized, rightOf, type TokenHashes } from "./tokens.ts";
import { type RefusalStatus, Refused } from "./refusal.ts";

/** The number of invalid tokens that an address may send in a burst, and per minute. */
export const MAX_INVALID_TOKENS = 10;
/** How long an address is blocked, in milliseconds. */
const BLOCK_MS = 60_000;
/** The maximum number of addresses that are tracked. */
const MAX_ADDRESSES = 1_024;

/** Counts invalid tokens by source address. After too many, all tokens from that address are rejected for a minute. */
export class InvalidTokenLimiter {
  /** Ordered by the time of the latest invalid token, oldest first. */
  readonly #addresses = new Map<string, { allowance: TokenBucket; blockedUntilMs: number }>();

  /** Returns true while this address is blocked. */
  blocks(address: string, nowMs: number): boolean {
    return (this.#addresses.get(keyOf(address))?.blockedUntilMs ?? 0) > nowMs;
  }

  /** Counts an invalid token. Returns true if the address is now blocked. */
  add(address: string, nowMs: number): boolean {
    const key = keyOf(address);
    const known = this.#addresses.get(key) ?? {
      allowance: new TokenBucket(MAX_INVALID_TOKENS / 60, MAX_INVALID_TOKENS),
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

/** Counts IPv6 addresses by their /64, because one customer usually has a whole /64. */
function keyOf(address: string): string {
  if (!isIPv6(address) || address.startsWith("::ffff:")) return address;
  const [head = ""] = address.split("::");
  return [...head.split(":"), "0", "0", "0"].slice(0, 4).join(":");
}

/** The settings and dependencies of {@linkcode Access}. */
export interface AccessParts {
  /** The token of the running agent. */
  token: string;
  /** True when reading needs no token on this machine. */
  open: boolean;
  /** Writes to the journal. */
  record(reasons: readonly Reason[]): void;
}

/** Identifies the caller of a request from its `Authorization` header and source address. */
export type CallerOf = (authorization: string | undefined, from: string) => Caller;

/** The access control of one agent. */
export class Access {
  /** The hashes of the tokens that were created with `baton token`. */
  hashes: TokenHashes = {};
  readonly #invalidTokens = new InvalidTokenLimiter();

  constructor(private readonly parts: AccessParts) {}

  /** Identifies a caller on this machine. */
  readonly local: CallerOf = (authorization, from) => {
    if (authorization === undefined) {
      return caller(from, this.parts.open ? "view" : "none", "none", 401, MISSING_TOKEN_MESSAGE);
    }
    if (authorized(authorization, this.parts.token)) return caller(from, "operate", "own", 401, MISSING_TOKEN_MESSAGE);
    return this.#withToken(authorization, from) ?? caller(from, "none", "wrong", 401, INVALID_TOKEN_MESSAGE);
  };

  /** Identifies a caller on another machine. */
  readonly remote: CallerOf = (authorization, from) => {
    if (authorization === undefined) return caller(from, "none", "none", 401, MISSING_TOKEN_MESSAGE);
    const nowMs = performance.now();
    if (this.#invalidTokens.blocks(from, nowMs)) return caller(from, "none", "blocked", 429, BLOCKED);
    const known = this.#withToken(authorization, from);
    if (known) return known;
    if (this.#invalidTokens.add(from, nowMs)) {
      const facts = { kind: "tokens-refused", from, count: MAX_INVALID_TOKENS, forMs: BLOCK_MS } as const;
      this.parts.record([{ code: "access", level: "warning", ...facts }]);
    }
    return caller(from, "none", "wrong", 401, INVALID_TOKEN_MESSAGE);
  };

  /**
   * Identifies a caller on another machine without TLS; undefined if `from` is this machine. Without `path` the caller
   * may read nothing.
   */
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

const MISSING_TOKEN_MESSAGE = "an API token is required; create one by running `baton token` on the server";
const INVALID_TOKEN_MESSAGE = "the API token is invalid; create a new one by running `baton token` on the server";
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

// The rights of a caller. Each route declares the one that it requires.

/** Nothing (health checks), reading, or reading and operations. */
export type Right = "none" | "view" | "operate";

/** The origin of a request, and what it may do. */
export interface Caller {
  /** The source IP address. */
  from: string;
  right: Right;
  /** The kind of credentials that the request had, for the journal. */
  token: Credentials;
  /** Returns the error for a request that requires a higher right. */
  denial(): Refused;
}

const RANK: Readonly<Record<Right, number>> = { none: 0, view: 1, operate: 2 };

/** Returns true when the caller has this right, or a higher one. */
export function hasRight({ right }: Pick<Caller, "right">, needed: Right): boolean {
  return RANK[right] >= RANK[needed];
}
