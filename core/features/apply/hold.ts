/**
 * Remembers which server is giving this one a file at the moment. Two files at a time would each find a server that has
 * agreed to it, and two files would count under one number.
 *
 * @module
 */
import type { FileObstacle, FileRefusal } from "../../cluster/reasons/file.ts";
import { fileRefusalText } from "../../sentences/file.ts";

/** A server does not prepare a file, because of another one. */
export class Occupied extends Error {
  override name = "Occupied";

  constructor(readonly why: FileRefusal) {
    super(fileRefusalText(why));
  }
}

/** The server `by` applies another file. */
export class Busy extends Occupied {
  override name = "Busy";

  constructor(by: string) {
    super({ kind: "busy", by });
  }
}

/** A server has committed another file than the one that a plan started from. */
export class Outdated extends Occupied {
  override name = "Outdated";

  constructor(generation: number) {
    super({ kind: "outdated", generation });
  }
}

/** A server that is not heard may have committed the file that this one has prepared. */
export class InDoubt extends Occupied {
  override name = "InDoubt";

  constructor(obstacle: FileObstacle) {
    super({ kind: "obstacles", obstacles: [obstacle] });
  }
}

/** A server that has prepared a file for one server refuses others for this time. */
const HELD_MS = 45_000;
/** The server that applies the file has all answers by then: the commit comes at once or not at all. */
const SOON_MS = 5_000;

/** A file that is being given to this server. */
export interface Held {
  readonly from: string;
  readonly digest: string;
  readonly sinceMs: number;
}

/** Lets one file in at a time. */
export class Hold {
  #held: Held | null = null;

  constructor(private readonly nowMs: () => number = () => performance.now()) {}

  /**
   * Holds the door for a file, before anything is awaited. Throws {@linkcode Busy} while it is held for another
   * server's file.
   */
  acquire(from: string, digest: string): Held {
    const held = this.#held;
    if (held && held.from !== from && this.nowMs() < held.sinceMs + HELD_MS) throw new Busy(held.from);
    return this.#held = { from, digest, sinceMs: this.nowMs() };
  }

  /** Holds a file that an earlier agent prepared: its coordinator may still be at work, but no commit is imminent. */
  restore(from: string, digest: string): void {
    this.#held = { from, digest, sinceMs: this.nowMs() - SOON_MS };
  }

  /** Returns true if the door is still held for this very file. */
  has(held: Held): boolean {
    return this.#held === held;
  }

  /** Opens the door again for the next file. A caller may know the held file only by its digest. */
  release(held: Held | string): boolean {
    const same = typeof held === "string" ? this.#held?.digest === held : this.#held === held;
    if (same) this.#held = null;
    return same;
  }

  /** Opens the door, whatever it was held for. */
  clear(): void {
    this.#held = null;
  }

  /** The server for which the door is held. */
  get from(): string | undefined {
    return this.#held?.from;
  }

  /** Returns true if a commit is most likely on its way. */
  get commitComes(): boolean {
    return this.#held !== null && this.nowMs() < this.#held.sinceMs + SOON_MS;
  }
}
