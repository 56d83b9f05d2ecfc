/**
 * The durable memory of an agent on disk. A server must not forget a vote that it gave, so each state is synced before
 * anybody hears of it. Each has a sync of its own, because each step of a claim waits for it.
 *
 * There are two files, and each state goes into the one that does not have the latest. An interrupted write tears that
 * one, and the other still has the state that was synced last. When nothing more waits to be written, the older file
 * gets the same content, unsynced and awaited by nobody, so that a file that is damaged later costs nothing. Each file
 * has the number of its state and a checksum over both. The intact file with the highest number is the memory. A torn
 * file is reported and set aside. A file of another version of Baton stays as it is, and no agent starts with it
 * (`envelope.ts`).
 *
 * The state that an agent reads at its start need not be on the disk: if the former agent was killed during a sync, or
 * its sync failed, only the kernel has the state. An agent that took it for its memory would promise what a power loss
 * forgets. So the agent writes it once more to the same file, byte for byte, and syncs it, before it counts. Until then
 * it does not touch the other file, which may be the only one on the disk.
 *
 * The preview had the latest state in the first file and the one before it in the second, and a crash could leave both
 * as links to one file. So its second file is no memory, and the first write replaces its first file in one step. The
 * preview can't read that, so it never takes an outdated state for its memory either.
 *
 * One case is not covered: a file that is damaged after it was synced, in the moment before the other has the same
 * content. That takes a disk that loses what it has synced.
 *
 * @module
 */
import { join } from "node:path";
import { later } from "../../base/callbacks.ts";
import { atMost } from "../../base/deadline.ts";
import { rename, whenFree } from "../../base/held_files.ts";
import { makePrivateFolder } from "../../base/private_files.ts";
import type { Happening } from "../../cluster/reasons/happening.ts";
import { type DurableState, emptyDurableState } from "../../cluster/votes/durable.ts";
import type { MachineFacts } from "../../os/os.ts";
import { type Found, type Owner, stateIn, textOf, type Unusable } from "./envelope.ts";
import { FolderWatch } from "./folder_watch.ts";
import { lockFile, StateError, strangersIn } from "./state_folder.ts";

/** The result of reading the memory at the start. */
export interface Recalled {
  state: DurableState;
  /**
   * False if the latest state may be missing: there is no file at all, there is one file where there have been two, or
   * another machine wrote the state, which may lack the latest vote. The voter then waits out what it may have
   * forgotten.
   */
  remembers: boolean;
  /** The problems with the files, for the journal. */
  complaints: Happening[];
}

/** The longest wait at the end for a write that the disk still holds. */
const LET_GO_MS = 300;
/** The other file gets the same content after this time without a write. */
const EVEN_MS = 50;

/** The two files, in the order in which a folder gets them. */
const FILES = ["state.json", "state.before.json"] as const;

/** The state of one agent, in one folder that it holds alone. */
export class StateFile {
  /** The watch that checks that the folder is still there and can be written to. */
  readonly folder: FolderWatch;
  readonly #paths: readonly [string, string];
  /** The number of the latest state, and which of the two files has it; null before the first look. */
  #latest: { number: number; file: 0 | 1; preview?: boolean } | null = null;
  /** The timer after which the other file gets the same content, and the work on that. */
  #evenTimer: ReturnType<typeof setTimeout> | undefined;
  #evening: Promise<void> = Promise.resolve();
  /** The number of writes in flight. */
  #saves = 0;
  #closed = false;
  readonly #letGo = Promise.withResolvers<void>();

  private constructor(
    private readonly dir: string,
    readonly owner: Owner,
    readonly machine: MachineFacts,
    readonly version: string | undefined,
    private readonly lock: Deno.FsFile,
  ) {
    this.folder = new FolderWatch(dir);
    this.#paths = [join(dir, FILES[0]), join(dir, FILES[1])];
  }

  /**
   * Opens the folder, and creates it if it is missing. Throws a {@linkcode StateError} if another agent has it.
   * `machine` tells this machine, and the volume under the folder, from copies. `version` of Baton is noted in what is
   * written.
   */
  static async open(
    dir: string,
    owner: Owner,
    machine: (dir: string) => MachineFacts | Promise<MachineFacts> = () => ({}),
    version?: string,
  ): Promise<StateFile> {
    try {
      await makePrivateFolder(dir);
    } catch (error) {
      throw new StateError(
        `the state directory ${dir} can't be created: ${(error as Error).message}; set \`state\` in cluster.yaml`,
      );
    }
    const strange = await strangersIn(dir);
    if (strange !== undefined) throw new StateError(strange);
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
   * Reads the memory of the former run. Throws a {@linkcode StateError}, and has changed nothing, if another server or
   * another version of Baton has written it.
   */
  async recall(): Promise<Recalled> {
    const complaints: Happening[] = [];
    const found: (Found | null)[] = [];
    // A file that is missing, or that something else than an interrupted write has damaged, may have had a later state.
    let certain = true;
    // Both are read before anything happens to one of them, because either may be of another version.
    const files = [await this.#read(this.#paths[0]), await this.#read(this.#paths[1])];
    for (const [index, read] of files.entries()) {
      const path = this.#paths[index]!;
      found.push(read !== undefined && "state" in read ? read : null);
      if (read === undefined || "state" in read) continue;
      certain &&= read.interrupted;
      complaints.push({ kind: "state-unreadable", path, message: read.problem, kept: `${path}.torn` });
      await rename(path, `${path}.torn`).catch(() => {});
    }
    const file = latestOf(found);
    const latest = found[file];
    this.#latest = { number: latest?.number ?? 0, file, preview: latest?.preview ?? false };
    if (!latest) return { state: emptyDurableState(), remembers: false, complaints };
    const isOutdated = latest.preview && file === 1;
    if (isOutdated) certain = false;
    if (complaints.length === 0 && (latest.number > 1 || isOutdated) && !found[1 - file]) {
      certain = false;
      complaints.push({ kind: "state-missing", path: this.#paths[file === 0 ? 1 : 0] });
    }
    await this.#keep(this.#paths[file], latest);
    const foreign = this.#foreign(this.#paths[file], latest);
    if (foreign !== undefined) complaints.push(foreign);
    if (latest.forgotten.length > 0) {
      complaints.push({ kind: "wishes-forgotten", path: this.#paths[file], names: latest.forgotten });
    }
    return { state: latest.state, remembers: certain && foreign === undefined, complaints };
  }

  /** Makes certain that the state that was read is on the disk. */
  async #keep(path: string, { text }: Found): Promise<void> {
    try {
      await this.#put(path, new TextEncoder().encode(text), true);
      await this.#syncFolder();
    } catch (error) {
      throw new StateError(
        `${path} was read, but can't be synced to disk (${(error as Error).message}), so it may not survive a ` +
          `power loss; check whether the disk of ${this.dir} is full or faulty`,
      );
    }
  }

  /** Writes the memory. Resolves once it would survive a power loss. */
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
      this.#ended();
    }
  }

  async #write(state: DurableState): Promise<void> {
    clearTimeout(this.#evenTimer);
    await this.#evening;
    if (this.#latest === null) await this.recall();
    const { number: before, file: full, preview } = this.#latest!;
    const number = before + 1;
    const file = preview || full === 1 ? 0 : 1;
    const bytes = new TextEncoder().encode(textOf(state, number, this));
    if (preview) await this.#replace(this.#paths[file], bytes);
    else if (await this.#put(this.#paths[file], bytes, true)) await this.#syncFolder();
    this.#latest = { number, file };
    if (this.#closed) return;
    this.#evenTimer = later("the second copy of the state", EVEN_MS, () => {
      this.#evening = this.#even(this.#paths[file === 0 ? 1 : 0], bytes);
    });
  }

  /** Gives the other file the same content. The next write, which must succeed, reports any problem with the disk. */
  async #even(path: string, bytes: Uint8Array): Promise<void> {
    this.#saves += 1;
    try {
      await this.#put(path, bytes, false);
    } catch {
      // The next state goes into this file in any case.
    } finally {
      this.#ended();
    }
  }

  /** Replaces a file in one step. */
  async #replace(path: string, bytes: Uint8Array): Promise<void> {
    await this.#put(`${path}.next`, bytes, true);
    await rename(`${path}.next`, path);
    await this.#syncFolder();
  }

  /** Writes one file. Returns true if it is new. */
  async #put(path: string, bytes: Uint8Array, synced: boolean): Promise<boolean> {
    const isNew = !await exists(path);
    using file = await whenFree(() => Deno.open(path, { create: true, write: true, mode: 0o600 }));
    for (let written = 0; written < bytes.length;) written += await file.write(bytes.subarray(written));
    await whenFree(() => file.truncate(bytes.length));
    if (synced) await file.syncData();
    return isNew;
  }

  /** Syncs the folder, because the new file's name must survive as well. Windows has no handle of a folder to sync. */
  async #syncFolder(): Promise<void> {
    if (Deno.build.os === "windows") return;
    using folder = await Deno.open(this.dir);
    await folder.sync();
  }

  #ended(): void {
    this.#saves -= 1;
    if (this.#closed && this.#saves === 0) this.#unlock();
  }

  #unlock(): void {
    this.lock.close();
    this.#letGo.resolve();
  }

  /**
   * Lets another agent have the folder, once a write that is in flight has ended: a slow disk must not put an old state
   * over what the next agent has written. Resolves when the folder is free, or after a moment.
   */
  async close(): Promise<void> {
    if (!this.#closed) {
      this.#closed = true;
      clearTimeout(this.#evenTimer);
      if (this.#saves === 0) this.#unlock();
    }
    await atMost(LET_GO_MS, this.#letGo.promise);
  }

  /** Returns why an intact state is still no memory. */
  #foreign(path: string, { machine }: Found): Happening | undefined {
    const why = elsewhere(machine, this.machine);
    if (why === undefined) return undefined;
    return { kind: "state-elsewhere", me: this.owner.server, path, message: why };
  }

  /** Reads one file. Returns its state or its problem, or undefined if there is no file. */
  async #read(path: string): Promise<Found | Unusable | undefined> {
    let text: string;
    try {
      text = await whenFree(() => Deno.readTextFile(path));
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return undefined;
      return { problem: `${path} can't be read: ${(error as Error).message}`, interrupted: false };
    }
    return stateIn(text, path, this.owner);
  }
}

/** Returns which of the two files has the latest state. */
function latestOf([first, second]: readonly (Found | null)[]): 0 | 1 {
  if (!first || !second) return first ? 0 : 1;
  return first.number > second.number || second.preview ? 0 : 1;
}

/** The content of a state folder. */
export interface Stored {
  /** The latest state; undefined if there is none. */
  state: DurableState | undefined;
  /** The problems with files that cost an agent its memory, as sentences without their full stop. */
  damage: string[];
}

/**
 * Only reads, so an agent may be at work in `dir`. Throws a {@linkcode StateError} if an agent of this version would not
 * start with the files.
 */
export async function storedState(dir: string, owner: Owner): Promise<Stored> {
  const files: (Found | Unusable | null)[] = [];
  for (const name of FILES) {
    const path = join(dir, name);
    try {
      files.push(stateIn(await whenFree(() => Deno.readTextFile(path)), path, owner));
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

// Decides whether a state was written on this machine, and on the volume where it is now. A state that came with an
// image, a snapshot or the volume of another machine may be older than the latest vote, and is no memory.
//
// The strongest identifier that is known of both machines decides: the id of the EC2 instance, the one that the
// hypervisor gave the machine, or the one that was made when the system was installed. A volume made from a snapshot
// has another serial number than the original, also on the same machine. If no identifier is known of both, it may be
// any machine. Nobody can detect a volume that was put back in place, with its number.

const KINDS = [
  ["instance", "the instance ID differs"],
  ["uuid", "the hypervisor UUID differs"],
  ["installation", "the machine-id differs"],
] as const;

/** Returns why a state with the facts `then` was not written here, or undefined if it was. */
export function elsewhere(then: MachineFacts, here: MachineFacts): string | undefined {
  const kind = KINDS.find(([name]) => then[name] !== undefined && here[name] !== undefined);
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
