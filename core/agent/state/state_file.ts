/**
 * Stores the agent's persistent state. A server must not forget a vote that it has given, so each state is synced
 * before any other server learns of it. Each state gets its own sync, because each step of acquiring a group waits for
 * it.
 *
 * There are two files, and each state is written to the one that does not hold the latest. An interrupted write tears
 * that file, and the other still holds the state that was synced last. When no further write is pending, the older file
 * gets the same content, in the background and without a sync, so that later damage to one file loses nothing. Each
 * file holds a state, its sequence number, and a checksum over both. The intact file with the highest number wins. A
 * torn file is reported and renamed. A file from another version of Baton is left as it is, and the agent refuses to
 * start (`envelope.ts`).
 *
 * The state that an agent reads at startup is not necessarily on the disk: if the previous agent was killed during a
 * sync, or its sync failed, the state is only in the kernel's cache. An agent that relied on it would make promises
 * that a power loss erases. So the agent rewrites it to the same file, byte for byte, and syncs it before using it.
 * Until then it does not touch the other file, which may be the only one on the disk.
 *
 * Baton's preview release kept the latest state in the first file and the previous state in the second, and a crash
 * could leave both as links to one file. So a second file from the preview is not trusted, and the first write replaces
 * the first file atomically. The preview can't read the new file, so it never mistakes an outdated state for the latest
 * one either.
 *
 * One case is not covered: a file that is damaged after it was synced, in the moment before the other has the same
 * content. That takes a disk that loses synced data.
 *
 * @module
 */
import { join } from "node:path";
import { later } from "../../base/callbacks.ts";
import { atMost } from "../../base/deadline.ts";
import { rename, retryWhileInUse } from "../../base/held_files.ts";
import { makePrivateDirectory } from "../../base/private_files.ts";
import type { JournalEvent } from "../../cluster/reasons/journal_events.ts";
import { type DurableState, emptyDurableState } from "../../cluster/votes/durable.ts";
import type { MachineFacts } from "../../os/os.ts";
import { type LoadedState, type Owner, parseStateFile, serializeState, type UnusableFile } from "./envelope.ts";
import { DirectoryWatch } from "./directory_watch.ts";
import { checkOwnership, lockFile, StateError } from "./state_directory.ts";

/** The result of loading the state at startup. */
export interface RecoveredState {
  state: DurableState;
  /**
   * False if the latest state may be missing: there is no file at all, only one of two files is left, or another
   * machine wrote the state, which may lack the latest vote. Before it votes, the server then waits until any promise
   * that it may have forgotten has expired.
   */
  remembers: boolean;
  /** The problems with the files, for the journal. */
  warnings: JournalEvent[];
}

/** The longest time that closing waits for a write in flight. */
const CLOSE_TIMEOUT_MS = 300;
/** The other file gets the same content after this time without a write. */
const COPY_DELAY_MS = 50;

/** The two files, in the order in which they are created. */
const FILES = ["state.json", "state.before.json"] as const;

/** The persistent state of one agent, in a directory that it has locked. */
export class StateFile {
  /** Checks that the directory still exists and is writable. */
  readonly directory: DirectoryWatch;
  readonly #paths: readonly [string, string];
  /** The sequence number of the latest state, and which of the two files holds it; null before the first read. */
  #latest: { number: number; file: 0 | 1; preview?: boolean } | null = null;
  /** The timer for copying the latest state to the other file, and that copy while it is in flight. */
  #copyTimer: ReturnType<typeof setTimeout> | undefined;
  #copying: Promise<void> = Promise.resolve();
  /** The number of writes in flight. */
  #saves = 0;
  #closed = false;
  readonly #unlocked = Promise.withResolvers<void>();

  private constructor(
    private readonly dir: string,
    readonly owner: Owner,
    readonly machine: MachineFacts,
    readonly version: string | undefined,
    private readonly lock: Deno.FsFile,
  ) {
    this.directory = new DirectoryWatch(dir);
    this.#paths = [join(dir, FILES[0]), join(dir, FILES[1])];
  }

  /**
   * Opens and locks the directory, and creates it if it is missing. Throws a {@linkcode StateError} if another agent
   * has locked it. `machine` returns the identifiers that distinguish this machine, and the directory's volume, from
   * clones. `version` is the Baton version to record in the files.
   */
  static async open(
    dir: string,
    owner: Owner,
    machine: (dir: string) => MachineFacts | Promise<MachineFacts> = () => ({}),
    version?: string,
  ): Promise<StateFile> {
    try {
      await makePrivateDirectory(dir);
    } catch (error) {
      throw new StateError(
        `the state directory ${dir} can't be created: ${(error as Error).message}; set \`state\` in cluster.yaml`,
      );
    }
    const ownershipProblem = await checkOwnership(dir);
    if (ownershipProblem !== undefined) throw new StateError(ownershipProblem);
    let lock: Deno.FsFile;
    try {
      lock = await Deno.open(join(dir, "lock"), { create: true, write: true, mode: 0o600 });
    } catch (error) {
      throw new StateError(`the state directory ${dir} is not writable: ${(error as Error).message}`);
    }
    if (!await lockFile(lock)) {
      lock.close();
      throw new StateError(`another agent is running with the state directory ${dir}; stop it first`);
    }
    return new StateFile(dir, owner, await machine(await Deno.realPath(dir)), version, lock);
  }

  /**
   * Loads the state of the previous run. Throws a {@linkcode StateError}, and has changed nothing, if another server or
   * another version of Baton wrote it.
   */
  async load(): Promise<RecoveredState> {
    const warnings: JournalEvent[] = [];
    const found: (LoadedState | null)[] = [];
    // A file that is missing, or damaged by anything other than an interrupted write, may have held a later state.
    let certain = true;
    // Both are read before anything happens to one of them, because either may be of another version.
    const files = [await this.#read(this.#paths[0]), await this.#read(this.#paths[1])];
    for (const [index, read] of files.entries()) {
      const path = this.#paths[index]!;
      found.push(read !== undefined && "state" in read ? read : null);
      if (read === undefined || "state" in read) continue;
      certain &&= read.interrupted;
      warnings.push({ kind: "state-unreadable", path, message: read.problem, kept: `${path}.torn` });
      await rename(path, `${path}.torn`).catch(() => {});
    }
    const file = latestOf(found);
    const latest = found[file];
    this.#latest = { number: latest?.number ?? 0, file, preview: latest?.preview ?? false };
    if (!latest) return { state: emptyDurableState(), remembers: false, warnings };
    const isOutdated = latest.preview && file === 1;
    if (isOutdated) certain = false;
    if (warnings.length === 0 && (latest.number > 1 || isOutdated) && !found[1 - file]) {
      certain = false;
      warnings.push({ kind: "state-missing", path: this.#paths[file === 0 ? 1 : 0] });
    }
    await this.#resync(this.#paths[file], latest);
    const foreign = this.#foreignWarning(this.#paths[file], latest);
    if (foreign !== undefined) warnings.push(foreign);
    if (latest.droppedRequests.length > 0) {
      warnings.push({ kind: "wishes-forgotten", path: this.#paths[file], names: latest.droppedRequests });
    }
    return { state: latest.state, remembers: certain && foreign === undefined, warnings };
  }

  /** Makes certain that the state that was read is on the disk. */
  async #resync(path: string, { text }: LoadedState): Promise<void> {
    try {
      await this.#writeFile(path, new TextEncoder().encode(text), true);
      await this.#syncDirectory();
    } catch (error) {
      throw new StateError(
        `${path} was read, but can't be synced to disk (${(error as Error).message}), so it may not survive a ` +
          `power loss; check whether the disk of ${this.dir} is full or faulty`,
      );
    }
  }

  /** Writes the state. Resolves once it would survive a power loss. */
  async save(state: DurableState): Promise<void> {
    if (this.#closed) {
      throw new StateError(
        `the agent can't save its state in ${this.dir}, because the agent is already shutting down`,
      );
    }
    this.#saves += 1;
    try {
      await this.#write(state);
    } finally {
      this.#writeEnded();
    }
  }

  async #write(state: DurableState): Promise<void> {
    clearTimeout(this.#copyTimer);
    await this.#copying;
    if (this.#latest === null) await this.load();
    const { number: before, file: full, preview } = this.#latest!;
    const number = before + 1;
    const file = preview || full === 1 ? 0 : 1;
    const bytes = new TextEncoder().encode(serializeState(state, number, this));
    if (preview) await this.#replace(this.#paths[file], bytes);
    else if (await this.#writeFile(this.#paths[file], bytes, true)) await this.#syncDirectory();
    this.#latest = { number, file };
    if (this.#closed) return;
    this.#copyTimer = later("the second copy of the state", COPY_DELAY_MS, () => {
      this.#copying = this.#copyToOther(this.#paths[file === 0 ? 1 : 0], bytes);
    });
  }

  /** Gives the other file the same content. The next write, which must succeed, reports any problem with the disk. */
  async #copyToOther(path: string, bytes: Uint8Array): Promise<void> {
    this.#saves += 1;
    try {
      await this.#writeFile(path, bytes, false);
    } catch {
      // The next state goes into this file in any case.
    } finally {
      this.#writeEnded();
    }
  }

  /** Replaces a file atomically. */
  async #replace(path: string, bytes: Uint8Array): Promise<void> {
    await this.#writeFile(`${path}.next`, bytes, true);
    await rename(`${path}.next`, path);
    await this.#syncDirectory();
  }

  /** Writes one file. Returns true if it is new. */
  async #writeFile(path: string, bytes: Uint8Array, synced: boolean): Promise<boolean> {
    const isNew = !await exists(path);
    using file = await retryWhileInUse(() => Deno.open(path, { create: true, write: true, mode: 0o600 }));
    for (let written = 0; written < bytes.length;) written += await file.write(bytes.subarray(written));
    await retryWhileInUse(() => file.truncate(bytes.length));
    if (synced) await file.syncData();
    return isNew;
  }

  /** Syncs the directory, because a new file's name must survive too. Windows has no directory handle to sync. */
  async #syncDirectory(): Promise<void> {
    if (Deno.build.os === "windows") return;
    using directory = await Deno.open(this.dir);
    await directory.sync();
  }

  #writeEnded(): void {
    this.#saves -= 1;
    if (this.#closed && this.#saves === 0) this.#unlock();
  }

  #unlock(): void {
    this.lock.close();
    this.#unlocked.resolve();
  }

  /**
   * Unlocks the directory once any write in flight has ended: a slow disk must not overwrite the next agent's state
   * with an old one. Resolves when the directory is unlocked, or after a short timeout.
   */
  async close(): Promise<void> {
    if (!this.#closed) {
      this.#closed = true;
      clearTimeout(this.#copyTimer);
      if (this.#saves === 0) this.#unlock();
    }
    await atMost(CLOSE_TIMEOUT_MS, this.#unlocked.promise);
  }

  /**
   * Returns a journal event if an intact state can't be trusted, because it may come from another machine or volume.
   */
  #foreignWarning(path: string, { machine }: LoadedState): JournalEvent | undefined {
    const why = whyForeign(machine, this.machine);
    if (why === undefined) return undefined;
    return { kind: "state-elsewhere", me: this.owner.server, path, message: why };
  }

  /** Reads one file. Returns its state or its problem, or undefined if there is no file. */
  async #read(path: string): Promise<LoadedState | UnusableFile | undefined> {
    let text: string;
    try {
      text = await retryWhileInUse(() => Deno.readTextFile(path));
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return undefined;
      return { problem: `${path} can't be read: ${(error as Error).message}`, interrupted: false };
    }
    return parseStateFile(text, path, this.owner);
  }
}

/** Returns which of the two files has the latest state. */
function latestOf([first, second]: readonly (LoadedState | null)[]): 0 | 1 {
  if (!first || !second) return first ? 0 : 1;
  return first.number > second.number || second.preview ? 0 : 1;
}

/** The content of a state directory. */
export interface Stored {
  /** The latest state; undefined if there is none. */
  state: DurableState | undefined;
  /** The file problems that would make an agent lose state, as messages without a final period. */
  damage: string[];
}

/**
 * Reads the state without changing anything, so an agent may be running in `dir`. Throws a {@linkcode StateError} if an
 * agent of this version would not start with the files.
 */
export async function storedState(dir: string, owner: Owner): Promise<Stored> {
  const files: (LoadedState | UnusableFile | null)[] = [];
  for (const name of FILES) {
    const path = join(dir, name);
    try {
      files.push(parseStateFile(await retryWhileInUse(() => Deno.readTextFile(path)), path, owner));
    } catch (thrown) {
      if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
      files.push(null);
    }
  }
  const found = files.map((read) => read && "state" in read ? read : null);
  const file = latestOf(found);
  const latest = found[file];
  // One torn file costs nothing, and an agent may be writing it just now.
  const mayBeTorn = latest && !(latest.preview && file === 1);
  const damage = files.flatMap((read) =>
    read && "problem" in read && !(read.interrupted && mayBeTorn) ? [read.problem] : []
  );
  return { state: latest?.state, damage };
}

async function exists(path: string): Promise<boolean> {
  try {
    await Deno.lstat(path);
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

// The following code decides whether a state was written on this machine, and on the volume where it is now. A state
// that came with an image, a snapshot or another machine's volume may be older than the latest vote, and can't be
// trusted.
//
// The strongest identifier that is known for both machines decides: the EC2 instance ID, the hypervisor's UUID, or the
// ID that was generated when the system was installed. A volume made from a snapshot has a different serial number than
// the original, even on the same machine. If no identifier is known for both, it may be any machine. A volume that was
// rolled back in place keeps its serial number, and can't be detected.

const MACHINE_ID_KINDS = [
  ["instance", "the instance ID differs"],
  ["uuid", "the hypervisor UUID differs"],
  ["installation", "the machine-id differs"],
] as const;

/** Returns why a state with the facts `then` was not written here, or undefined if it was. */
export function whyForeign(then: MachineFacts, here: MachineFacts): string | undefined {
  const kind = MACHINE_ID_KINDS.find(([name]) => then[name] !== undefined && here[name] !== undefined);
  if (kind && then[kind[0]] !== here[kind[0]]) {
    const [name, how] = kind;
    return name === "instance"
      ? `may come from an old image or snapshot: it was written on EC2 instance ${then.instance}, and this server ` +
        `is ${here.instance}`
      : `may come from an old image or snapshot: it was written on another machine (${how})`;
  }
  const [before, now] = [then.volumes ?? [], here.volumes ?? []];
  if (before.length > 0 && now.length > 0 && !before.some((volume) => now.includes(volume))) {
    return "was written on a different volume (the serial number differs), as happens after a snapshot is restored";
  }
  const known = Object.keys(then).length > 0;
  if (known && !kind && (before.length === 0 || now.length === 0)) {
    return "could be an old copy from an image or snapshot. Baton can't rule that out, because this machine's " +
      "identifiers can't be read";
  }
  return undefined;
}
