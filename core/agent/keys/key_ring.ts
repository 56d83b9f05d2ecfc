/**
 * The keys of one server while the key of the cluster is changed. The file may hold two keys, the new one first, and
 * the server accepts messages that are signed with either. Each server names the keys that it accepts in its
 * heartbeats, by names that reveal nothing of the keys. A message to it is signed with the first of our keys that it
 * knows. So the files may be copied in any order, and no server ever falls silent over it.
 *
 * A key that is taken out of the file stays as long as a living server accepts no other one of ours. After that the
 * server accepts it a little longer but no longer names it, because messages that are in flight were signed with it.
 *
 * @module
 */
import { createHmac } from "node:crypto";
import { bounded, elapsed } from "../../base/deadline.ts";
import { changeDetector } from "../../base/file_stamp.ts";
import type { Heartbeat } from "../../cluster/protocol/message.ts";
import { info, type Reason, warning } from "../../cluster/reasons.ts";
import { readKeys } from "./key.ts";

/** A server that was heard within this time lives. A key that goes is accepted for the same time. */
const LIVING_MS = 60_000;

/** The progress of a change of the key, for people. */
export interface KeyView {
  /** The number of accepted cluster keys; two during a key rotation. */
  accepted: number;
  /** Each entry is a server that does not accept the newest key yet. */
  waiting: string[];
}

interface Key {
  bytes: Uint8Array;
  id: string;
}

/** The keys of one server. */
export class KeyRing {
  #keys: readonly Key[];
  /** The keys of the file, in its order. */
  #file: readonly Key[];
  /** The keys that go, each with the time until which it is accepted. */
  readonly #going = new Map<string, { key: Key; untilMs: number }>();
  /** The accepted keys, ready because every packet asks for them. */
  #accepted: readonly Uint8Array[];
  /** Server -> the ids of the keys that it accepts, and when it said so. */
  readonly #others = new Map<string, { ids: readonly string[]; heardMs: number }>();

  /** @param path The file of the keys. If absent, they come from no file. */
  constructor(
    keys: readonly Uint8Array[],
    readonly path?: string,
    private readonly nowMs: () => number = () => performance.now(),
  ) {
    if (keys.length === 0) throw new RangeError("at least one cluster key is required");
    this.#file = this.#keys = keys.map(keyOf);
    this.#accepted = keys;
  }

  /** All accepted keys, the first one first. */
  get accepted(): readonly Uint8Array[] {
    return this.#accepted;
  }

  /** The ids of the keys for the heartbeats. */
  get ids(): string[] {
    return this.#keys.map(({ id }) => id);
  }

  /** Names the keys with which messages are signed now. */
  get edition(): string {
    return [...new Set([...this.#others.keys()].map((server) => this.#keyFor(server).id))].sort().join();
  }

  /** Returns the key with which a message to `server` is signed. */
  for(server: string): Uint8Array {
    return this.#keyFor(server).bytes;
  }

  #keyFor(server: string): Key {
    const ids = this.#others.get(server)?.ids;
    return this.#keys.find(({ id }) => ids?.includes(id)) ?? this.#keys[0]!;
  }

  /** Notes which keys a server accepts. */
  receive({ from, keys }: Heartbeat): void {
    if (keys) this.#others.set(from, { ids: keys, heardMs: this.nowMs() });
  }

  /**
   * Takes the keys that the file holds now. Called from time to time. Returns true if that changes which keys this
   * server has.
   */
  replace(keys: readonly Uint8Array[]): boolean {
    const before = this.#keys;
    const nowMs = this.nowMs();
    // The file is read all the time, and other parts keep what they derive from a key for as long as it is the same
    // object.
    const known = new Map([...before, ...[...this.#going.values()].map(({ key }) => key)].map((key) => [key.id, key]));
    this.#file = keys.map(keyOf).map((key) => known.get(key.id) ?? key);
    const ids = this.#file.map(({ id }) => id);
    const needed = this.#keys.filter(({ id }) =>
      !ids.includes(id) &&
      this.#living().some(([, theirs]) => theirs.includes(id) && !theirs.some((one) => ids.includes(one)))
    );
    this.#keys = [...this.#file, ...needed];
    for (const key of before) this.#going.set(key.id, { key, untilMs: nowMs + LIVING_MS });
    for (const { id } of this.#keys) this.#going.delete(id);
    for (const [id, { untilMs }] of this.#going) if (untilMs <= nowMs) this.#going.delete(id);
    this.#accepted = [...this.#keys, ...[...this.#going.values()].map(({ key }) => key)].map(({ bytes }) => bytes);
    return this.ids.join() !== before.map(({ id }) => id).join();
  }

  get view(): KeyView {
    const first = this.#file[0]!.id;
    const waiting = this.#living().filter(([, ids]) => !ids.includes(first)).map(([server]) => server);
    return { accepted: this.#keys.length, waiting };
  }

  #living(): [string, readonly string[]][] {
    const sinceMs = this.nowMs() - LIVING_MS;
    return [...this.#others].flatMap(([server, { ids, heardMs }]) => heardMs >= sinceMs ? [[server, ids]] : []);
  }
}

function keyOf(bytes: Uint8Array): Key {
  return { bytes, id: createHmac("sha256", bytes).update("the name of a key of Baton").digest("hex").slice(0, 16) };
}

// Watches the key file, and takes up its changes while the agent runs.

/** The interval between two looks at the file, and the longest time for one. */
const LOOK_MS = 2_000;

/** Watches the file of `keys` until `signal` aborts. Leaves key rings without a file as they are. */
export async function watchKeys(
  keys: KeyRing,
  record: (reasons: Reason[]) => void,
  signal: AbortSignal,
  lookMs = LOOK_MS,
): Promise<void> {
  const { path } = keys;
  if (path === undefined) return;
  let problem = "";
  let read: Uint8Array[] = [];
  const hasChanged = changeDetector(path);
  while (await elapsed(lookMs, signal)) {
    try {
      const look = async () => await hasChanged() || problem !== "" ? await readKeys(path) : read;
      read = await bounded(signal, LOOK_MS, look);
      // Also without a change: a former key goes when no server needs it.
      if (keys.replace(read)) {
        const { accepted, waiting } = keys.view;
        record([info({ kind: "key-changed", accepted, waiting })]);
      }
      problem = "";
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      if (signal.aborted || why === problem) continue;
      problem = why;
      record([warning({ kind: "key-unusable", message: why })]);
    }
  }
}
