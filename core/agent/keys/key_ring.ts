/**
 * Holds one server's cluster keys, and supports key rotation. The key file may hold two keys, the new one first, and
 * the server accepts messages that are signed with either. In its heartbeats, each server lists the keys that it
 * accepts, by IDs that reveal nothing about them. A message to a server is signed with the first of our keys that it
 * accepts. So the key file may be copied to the servers in any order, and none becomes unreachable.
 *
 * A key that is removed from the file stays in use for as long as a live server accepts no other key of ours. After
 * that it is *retired*: no longer advertised, but accepted a little longer, because messages in flight were signed with
 * it.
 *
 * @module
 */
import { createHmac } from "node:crypto";
import { bounded, elapsed } from "../../base/deadline.ts";
import { changeDetector } from "../../base/change_detector.ts";
import type { Heartbeat } from "../../cluster/protocol/message.ts";
import { info, type Reason, warning } from "../../cluster/reasons.ts";
import { readKeys } from "./key.ts";

/** A server counts as live for this time after its last heartbeat. A retired key is accepted for the same time. */
const LIVENESS_WINDOW_MS = 60_000;

/** The progress of a key rotation, for the status. */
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
  #fileKeys: readonly Key[];
  /** The retired keys, each with the time until which it is accepted. */
  readonly #retired = new Map<string, { key: Key; untilMs: number }>();
  /** The accepted keys, precomputed because every packet needs them. */
  #accepted: readonly Uint8Array[];
  /** For each server, the IDs of the keys that it accepts, and when it last reported them. */
  readonly #others = new Map<string, { ids: readonly string[]; heardMs: number }>();

  /** @param path The file of the keys. If absent, they come from no file. */
  constructor(
    keys: readonly Uint8Array[],
    readonly path?: string,
    private readonly nowMs: () => number = () => performance.now(),
  ) {
    if (keys.length === 0) throw new RangeError("at least one cluster key is required");
    this.#fileKeys = this.#keys = keys.map(keyOf);
    this.#accepted = keys;
  }

  /** All accepted keys, the preferred one first. */
  get accepted(): readonly Uint8Array[] {
    return this.#accepted;
  }

  /** The ids of the keys for the heartbeats. */
  get ids(): string[] {
    return this.#keys.map(({ id }) => id);
  }

  /** Identifies the keys with which messages are currently signed. */
  get signingKeyIds(): string {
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

  /** Applies the keys that the file holds now. Called periodically. Returns true if this server's keys have changed. */
  replace(keys: readonly Uint8Array[]): boolean {
    const before = this.#keys;
    const nowMs = this.nowMs();
    // Reuse the key objects: this runs often, and other components cache what they derive from a key by object
    // identity.
    const known = new Map(
      [...before, ...[...this.#retired.values()].map(({ key }) => key)].map((key) => [key.id, key]),
    );
    this.#fileKeys = keys.map(keyOf).map((key) => known.get(key.id) ?? key);
    const ids = this.#fileKeys.map(({ id }) => id);
    const needed = this.#keys.filter(({ id }) =>
      !ids.includes(id) &&
      this.#livePeers().some(([, theirs]) => theirs.includes(id) && !theirs.some((one) => ids.includes(one)))
    );
    this.#keys = [...this.#fileKeys, ...needed];
    for (const key of before) this.#retired.set(key.id, { key, untilMs: nowMs + LIVENESS_WINDOW_MS });
    for (const { id } of this.#keys) this.#retired.delete(id);
    for (const [id, { untilMs }] of this.#retired) if (untilMs <= nowMs) this.#retired.delete(id);
    this.#accepted = [...this.#keys, ...[...this.#retired.values()].map(({ key }) => key)].map(({ bytes }) => bytes);
    return this.ids.join() !== before.map(({ id }) => id).join();
  }

  get view(): KeyView {
    const first = this.#fileKeys[0]!.id;
    const waiting = this.#livePeers().filter(([, ids]) => !ids.includes(first)).map(([server]) => server);
    return { accepted: this.#keys.length, waiting };
  }

  #livePeers(): [string, readonly string[]][] {
    const sinceMs = this.nowMs() - LIVENESS_WINDOW_MS;
    return [...this.#others].flatMap(([server, { ids, heardMs }]) => heardMs >= sinceMs ? [[server, ids]] : []);
  }
}

function keyOf(bytes: Uint8Array): Key {
  return { bytes, id: createHmac("sha256", bytes).update("the name of a key of Baton").digest("hex").slice(0, 16) };
}

/** The interval between checks of the key file, and the timeout of one check. */
const POLL_INTERVAL_MS = 2_000;

/** Reloads the key file whenever it changes, until `signal` aborts. Does nothing for a key ring without a file. */
export async function watchKeys(
  keys: KeyRing,
  record: (reasons: Reason[]) => void,
  signal: AbortSignal,
  pollIntervalMs = POLL_INTERVAL_MS,
): Promise<void> {
  const { path } = keys;
  if (path === undefined) return;
  let problem = "";
  let read: Uint8Array[] = [];
  const hasChanged = changeDetector(path);
  while (await elapsed(pollIntervalMs, signal)) {
    try {
      const readIfChanged = async () => await hasChanged() || problem !== "" ? await readKeys(path) : read;
      read = await bounded(signal, POLL_INTERVAL_MS, readIfChanged);
      // Call this even if the file is unchanged, because an old key is retired once no server needs it.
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
