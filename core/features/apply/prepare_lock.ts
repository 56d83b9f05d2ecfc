/**
 * The lock that lets a server prepare only one coordinator's configuration at a time, and the errors with which it
 * refuses others. Without it, two concurrent applies could both be accepted, and two configurations would be committed
 * under one generation.
 *
 * @module
 */
import type { ApplyObstacle, ApplyRefusal } from "../../cluster/reasons/configuration.ts";
import { configRefusalText } from "../../messages/config.ts";

/** A server refuses to prepare a configuration because of a conflict with another one. */
export class PrepareConflict extends Error {
  override name = "Occupied";

  constructor(readonly why: ApplyRefusal) {
    super(configRefusalText(why));
  }
}

/** The server `by` is applying another configuration. */
export class Busy extends PrepareConflict {
  override name = "Busy";

  constructor(by: string) {
    super({ kind: "busy", by });
  }
}

/** The server has committed a different configuration from the one that the apply was based on. */
export class Outdated extends PrepareConflict {
  override name = "Outdated";

  constructor(generation: number) {
    super({ kind: "outdated", generation });
  }
}

/** An unreachable server may have committed the configuration that this server has prepared. */
export class InDoubt extends PrepareConflict {
  override name = "InDoubt";

  constructor(obstacle: ApplyObstacle) {
    super({ kind: "obstacles", obstacles: [obstacle] });
  }
}

/** After preparing for one coordinator, a server refuses the others for this long. */
const LOCK_TIMEOUT_MS = 45_000;
/** The coordinator has all responses by then, so the commit comes within this time or not at all. */
const COMMIT_WINDOW_MS = 5_000;

/** The holder of the lock: a coordinator and the configuration that it is applying. */
export interface LockHolder {
  readonly from: string;
  readonly digest: string;
  readonly sinceMs: number;
}

/** Admits one configuration at a time. */
export class PrepareLock {
  #held: LockHolder | null = null;

  constructor(private readonly nowMs: () => number = () => performance.now()) {}

  /** Takes the lock; call it before any `await`. Throws {@linkcode Busy} while another coordinator holds it. */
  acquire(from: string, digest: string): LockHolder {
    const held = this.#held;
    if (held && held.from !== from && this.nowMs() < held.sinceMs + LOCK_TIMEOUT_MS) throw new Busy(held.from);
    return this.#held = { from, digest, sinceMs: this.nowMs() };
  }

  /**
   * Restores the lock for a configuration that a previous agent prepared. Its coordinator may still be active, but no
   * commit is imminent.
   */
  restore(from: string, digest: string): void {
    this.#held = { from, digest, sinceMs: this.nowMs() - COMMIT_WINDOW_MS };
  }

  /** Returns true if `held` still holds the lock. */
  has(held: LockHolder): boolean {
    return this.#held === held;
  }

  /** Releases the lock if `held` holds it. A caller may identify the holder by the configuration's digest. */
  release(held: LockHolder | string): boolean {
    const same = typeof held === "string" ? this.#held?.digest === held : this.#held === held;
    if (same) this.#held = null;
    return same;
  }

  /** Releases the lock, whichever server holds it. */
  clear(): void {
    this.#held = null;
  }

  /** The coordinator that holds the lock. */
  get from(): string | undefined {
    return this.#held?.from;
  }

  /** Returns true if a commit is probably about to arrive. */
  get isCommitImminent(): boolean {
    return this.#held !== null && this.nowMs() < this.#held.sinceMs + COMMIT_WINDOW_MS;
  }
}
