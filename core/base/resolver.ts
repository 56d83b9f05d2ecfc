/**
 * Resolves host names so that a DNS failure delays neither a failover nor anything else in the process.
 *
 * The system's resolver is used, because it honours the hosts file and the search list. Its lookups can't be cancelled,
 * and each occupies a thread of the pool that also persists votes. So callers share lookups, and all lookups together
 * get at most half of the pool.
 *
 * Every use starts a new lookup, so a changed record takes effect immediately. Clients that a failover depends on fall
 * back to the last good addresses if the lookup is slow or fails. That includes "no such name", which resolvers also
 * report when they reach no server. Health checks of a service don't fall back: they must fail when its clients do.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { isIP, type LookupFunction } from "node:net";
import { atMost, elapsed, until } from "./deadline.ts";

/** Callers that have a fallback don't wait for a lookup that is older than this. */
const SLOW_LOOKUP_MS = 50;
/** The interval between background refreshes. */
const REFRESH_INTERVAL_MS = 30_000;
/** The runtime has 32 threads, and on Windows 4 per processor. */
const MAX_LOOKUPS = Deno.build.os === "windows" ? 2 * navigator.hardwareConcurrency : 16;
/** Beyond this, the least recently used name is forgotten. */
const MAX_NAMES = 128;

export interface Resolved {
  addresses: readonly string[];
  /** True if they come from an earlier lookup. */
  isStale: boolean;
}

interface Lookup {
  startedMs: number;
  addresses: Promise<readonly string[]>;
}

export class Resolver {
  /** The last good addresses of the watched names; empty before the first answer. */
  readonly #known = new Map<string, readonly string[]>();
  readonly #lookups = new Map<string, Lookup>();
  readonly #queue: (() => void)[] = [];
  /** The lookups that run or are queued. */
  #pending = 0;

  constructor(private readonly query: (host: string) => Promise<string[]>, private readonly maxLookups = MAX_LOOKUPS) {}

  /** Returns the current addresses of a host. The caller sets the deadline. */
  current(host: string): Promise<readonly string[]> {
    if (isIP(host)) return Promise.resolve([host]);
    const running = this.#lookups.get(host);
    // One lost packet must not fail several checks in a row, so a slow lookup is shared only if threads are scarce.
    const isScarce = this.#pending >= this.maxLookups / 2 || host === "localhost";
    const shares = running && (isScarce || performance.now() - running.startedMs < SLOW_LOOKUP_MS);
    return (shares ? running : this.#lookUp(host)).addresses;
  }

  /** Like `current`, but falls back to the last good addresses. Only a name that was never resolved has to wait. */
  async lastGood(host: string, slowLookupMs = SLOW_LOOKUP_MS): Promise<Resolved> {
    this.watch(host);
    const before = this.#known.get(host);
    if (!before?.length) return { addresses: await this.current(host), isStale: false };
    const { startedMs, addresses } = this.#lookups.get(host) ?? this.#lookUp(host);
    const leftMs = startedMs + slowLookupMs - performance.now();
    const fresh = leftMs > 0 && await atMost(leftMs, addresses) ? await addresses.catch(() => undefined) : undefined;
    return { addresses: fresh ?? before, isStale: fresh === undefined };
  }

  /** Adds a name to those that are resolved in the background. */
  watch(host: string): void {
    if (isIP(host)) return;
    const addresses = this.#known.get(host) ?? [];
    this.#known.delete(host);
    this.#known.set(host, addresses);
    if (this.#known.size > MAX_NAMES) this.#known.delete(this.#known.keys().next().value!);
  }

  /** Refreshes the watched names until `signal` aborts. A standby may not use some of them for months. */
  async keepFresh(signal: AbortSignal): Promise<void> {
    while (await elapsed(REFRESH_INTERVAL_MS, signal)) {
      for (const host of [...this.#known.keys()]) {
        if (!signal.aborted) await until(this.current(host), signal).catch(() => {});
      }
    }
  }

  #lookUp(host: string): Lookup {
    // A local check must not queue behind lookups that need a name server.
    const queried = host === "localhost" ? this.query(host) : this.#queryQueued(host);
    const addresses = queried.then((found) => {
      if (this.#known.has(host)) this.#known.set(host, found);
      return found;
    }).finally(() => {
      if (this.#lookups.get(host) === lookup) this.#lookups.delete(host);
    });
    addresses.catch(() => {});
    const lookup: Lookup = { startedMs: performance.now(), addresses };
    this.#lookups.set(host, lookup);
    return lookup;
  }

  async #queryQueued(host: string): Promise<string[]> {
    if (++this.#pending > this.maxLookups) await new Promise<void>((resolve) => this.#queue.push(resolve));
    try {
      return await this.query(host);
    } finally {
      this.#pending -= 1;
      this.#queue.shift()?.();
    }
  }
}

/** The resolver of this process. */
export const resolver: Resolver = new Resolver(async (host) => {
  const { lookup } = await import("node:dns/promises");
  return (await lookup(host, { all: true })).map(({ address }) => address);
});

const fallsBack = new AsyncLocalStorage<true>();

/** Runs `work`, whose connections fall back to the last good addresses. */
export function withLastGoodAddresses<Result>(work: () => Result): Result {
  return fallsBack.run(true, work);
}

/** Returns false in a drop-in plugin that may reach only certain hosts, because the runtime checks those by name. */
export function mayResolve(): boolean {
  return Deno.permissions.querySync({ name: "net" }).state === "granted";
}

/** Returns the addresses of a host, with the fallback inside {@linkcode withLastGoodAddresses}. */
export async function addressesOf(host: string): Promise<readonly string[]> {
  return fallsBack.getStore() ? (await resolver.lastGood(host)).addresses : await resolver.current(host);
}

/** {@linkcode addressesOf} as the `lookup` option of `node:net`. */
export const sharedLookup: LookupFunction = async (host, { all }, callback) => {
  try {
    const entries = (await addressesOf(host)).map((address) => ({ address, family: isIP(address) }));
    if (all) callback(null, entries);
    else callback(null, entries[0]!.address, entries[0]!.family);
  } catch (error) {
    callback(error as Error, []);
  }
};

/** Like {@linkcode sharedLookup}, but always with the fallback. */
export const lastGoodLookup: LookupFunction = (...args) => withLastGoodAddresses(() => sharedLookup(...args));

/** Returns the host of a URL, without the brackets of an IPv6 address. */
export function hostOf(url: URL): string {
  return url.hostname.replace(/^\[|\]$/g, "");
}
