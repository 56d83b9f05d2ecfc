/**
 * The configuration that one server has committed. `cluster.yaml` is only a proposal; the record is in the state folder:
 *
 * | file                | content                                                                 |
 * | ------------------- | ----------------------------------------------------------------------- |
 * | `applied.json`      | the generation, in the layout that earlier releases read                |
 * | `committed.json`    | the text and its drop-ins, and the previous ones for a rollback         |
 * | `provisional.json`  | what a running agent has yet to store there; only commands read it      |
 * | `applied.json.next` | the generation of a prepared version                                    |
 * | `prepared.json`     | its content, in the layout of `committed.json`                          |
 * | `drop-ins/`         | the committed drop-ins as files, while those in `plugins` are unusable  |
 * | `set-aside.yaml`    | the latest edited file that a commit has replaced                       |
 * | `set-aside.plugins` | the edited drop-ins that it has replaced                                |
 * | `set-aside.unseen`  | exists until a command has told the author of that edit                 |
 *
 * The rename of `applied.json.next` decides a commit. Everything that needs space comes before it, and what follows is
 * repeated after a crash. A commit also writes `cluster.yaml`, so that editors and earlier releases start from it.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod/mini";
import { count, edition, failedChange, undoBar } from "../../agent/schemas.ts";
import { rename } from "../../base/held_files.ts";
import { exposed } from "../../base/ownership.ts";
import { writePrivate } from "../../base/private_files.ts";
import { digestOf, replaceSynced, sameRights, syncFolder } from "../../base/synced_files.ts";
import {
  type DropInFiles,
  dropInFilesSchema,
  installDropIns,
  setDropInsAside,
  stageDropIns,
  writeDropIns,
} from "./drop_in_files.ts";
import { Trial } from "./trial.ts";

/** The version of the file that a server has, and how the servers take it up. */
export type Applied = z.output<typeof appliedSchema>;

/** The longest `by` of an {@linkcode Applied}, in characters. */
export const MAX_BY = 256;

const servers = z.array(z.string()).check(z.maxLength(64));

/** The schema of a `Watch` (`core/cluster/files/undo.ts`). */
export const watchSchema = z.object({
  groups: z.readonly(z.array(z.object({
    group: z.string(),
    server: z.string(),
    size: count,
    affected: z.readonly(z.array(z.string())),
    added: z.readonly(z.array(z.string())),
  }))),
  storage: z.readonly(z.array(z.object({ group: z.string(), index: count }))),
  bar: z.optional(undoBar),
  failure: z.optional(failedChange),
});

/** The schema of what is on disk. */
export const appliedSchema = z.object({
  /** The number of configurations that were applied; 0 if none ever was. */
  generation: count,
  /** The SHA-256 of its bytes, in hex. */
  digest: z.string().check(z.maxLength(64)),
  /** The order in which the agents restart with it. */
  order: servers,
  /** Agents that run groups may restart too. Their groups move, or are down for that time. */
  mayMove: z.boolean(),
  by: z.string().check(z.maxLength(MAX_BY)),
  /** This is the rollback from a configuration with which a server could not start. It can't be rolled back itself. */
  back: z.optional(z.boolean()),
  /** The failed start for which it undoes the configuration before. */
  undoes: z.optional(failedChange),
  /** The groups that have to start with it. Only the servers that take part in its commit watch them. */
  watch: z.optional(watchSchema),
  /** Absent if it was applied by the rules of the first cluster version. */
  edition: z.optional(edition),
  /**
   * The servers that take part, the coordinator first; whether one is left out; the generation that the plan started
   * from; and the servers that never return. Earlier releases omit it.
   */
  plan: z.optional(z.object({ asked: servers, strict: z.boolean(), after: count, gone: z.optional(servers) })),
  /** The digest of the shared settings with which all servers have started. Each of them commits its own text. */
  presented: z.optional(z.string().check(z.maxLength(64))),
});

/** A configuration with the drop-ins that it names. */
export interface Content {
  text: string;
  dropIns: DropInFiles;
}

/** The committed configuration. `previous` is the one that ran at its commit. */
export interface Committed extends Content {
  previous?: Content | undefined;
}

/** A configuration in the state folder, with the `cluster.yaml` that it belongs to. */
export type Stored = Committed & { path: string };

const CONTENT = { text: z.string(), dropIns: dropInFilesSchema };
const committedSchema = z.object({
  format: z.literal(1),
  /** The `cluster.yaml` that it belongs to. */
  path: z.string(),
  ...CONTENT,
  previous: z.optional(z.object(CONTENT)),
});

/** The configuration of one server. Its changes run one after the other. */
export class ConfigStore {
  readonly committedPath: string;
  readonly dropInsDir: string;
  readonly setAsidePath: string;
  readonly #unseenPath: string;
  readonly #appliedPath: string;
  readonly #preparedPath: string;
  readonly #provisionalPath: string;
  #changed: Promise<unknown> = Promise.resolve();

  constructor(readonly path: string, readonly stateDir: string) {
    this.committedPath = join(stateDir, "committed.json");
    this.dropInsDir = join(stateDir, "drop-ins");
    this.setAsidePath = join(stateDir, "set-aside.yaml");
    this.#unseenPath = join(stateDir, "set-aside.unseen");
    this.#appliedPath = join(stateDir, "applied.json");
    this.#preparedPath = join(stateDir, "prepared.json");
    this.#provisionalPath = join(stateDir, "provisional.json");
  }

  /** Returns what was applied last, with generation 0 if nothing was or if it can't be read. */
  async recall(): Promise<Applied> {
    // The file then counts as one that nobody applied, and a newer one of a peer takes precedence.
    return await read(this.#appliedPath, appliedSchema) ??
      { generation: 0, digest: "", order: [], mayMove: false, by: "" };
  }

  /** Returns the committed configuration; undefined if there is none that can be read and trusted. */
  committed(): Promise<Stored | undefined> {
    return readTrusted(this.committedPath);
  }

  /** Returns the configuration that the latest agent has started with, unless it has stored one since. */
  provisional(): Promise<Stored | undefined> {
    return readTrusted(this.#provisionalPath);
  }

  /** Shows commands a configuration that is not stored yet, or none. It binds no later agent, so it is not synced. */
  setProvisional(committed: Committed | undefined): Promise<void> {
    return this.#inTurn(async () => {
      // A leftover may have other access rights.
      await remove(this.#provisionalPath);
      if (committed) await writePrivate(this.#provisionalPath, this.#textOf(committed), { synced: false });
    });
  }

  /** Returns the version that was prepared, and neither committed nor dropped. */
  async prepared(): Promise<Applied | undefined> {
    const applied = await read(`${this.#appliedPath}.next`, appliedSchema);
    return applied && await this.#preparedAs(applied) ? applied : undefined;
  }

  /** Replaces the committed configuration within its generation. */
  keep(committed: Committed): Promise<void> {
    return this.#inTurn(async () => {
      await replaceSynced(this.committedPath, this.#textOf(committed));
      await syncFolder(this.stateDir);
      await this.#follow(committed);
    });
  }

  /** Removes a committed configuration that no longer holds. */
  forget(): Promise<void> {
    return this.#inTurn(() => remove(this.committedPath));
  }

  /** Puts the drop-ins of a new version where it can be checked with them. */
  stage(dropIns: DropInFiles = {}): Promise<void> {
    return this.#inTurn(() => stageDropIns(this.path, dropIns));
  }

  /**
   * Writes all that a commit needs. Throws if that fails, because a full disk must be known while a refusal is free.
   * `keepsFile`: the commit leaves `cluster.yaml` alone.
   */
  prepare(applied: Applied, next: Committed, keepsFile = false): Promise<void> {
    return this.#inTurn(async () => {
      await remove(this.#preparedPath);
      // A leftover may have other access rights.
      await remove(`${this.path}.next`);
      // A file that has the text already may be read-only.
      if (!keepsFile && await this.#onDisk() !== next.text) {
        await writePrivate(`${this.path}.next`, next.text);
        if (existsSync(this.path)) await sameRights(`${this.path}.next`, this.path);
      }
      const files = [[`${this.#appliedPath}.next`, JSON.stringify(applied)], [this.#preparedPath, this.#textOf(next)]];
      for (const [path, text] of files as [string, string][]) {
        await writePrivate(path, text).catch((error: Error) => {
          throw new Error(`can't write ${path} in the state directory: ${error.message}`);
        });
      }
    });
  }

  dropPrepared(): Promise<void> {
    return this.#inTurn(async () => {
      for (const path of [this.#preparedPath, `${this.#appliedPath}.next`, `${this.path}.next`]) await remove(path);
      await stageDropIns(this.path, {});
    });
  }

  /**
   * Commits the prepared version. With `onTrial`, an agent that can't start with it starts with the previous one.
   * `isSetAside`: `cluster.yaml` had another text than this one and `unedited`, and that was saved. `isAnnounced`:
   * the author of that text knows that it is replaced.
   */
  commit(
    applied: Applied,
    onTrial: boolean,
    unedited: string,
    { isAnnounced = true }: { isAnnounced?: boolean } = {},
  ): Promise<{ committed: Committed; isSetAside: boolean }> {
    return this.#inTurn(async () => {
      const committed = await this.#preparedAs(applied);
      if (committed === undefined) {
        throw new Error(
          `the staged copy of the configuration (${this.#preparedPath}) is missing or has changed`,
        );
      }
      const old = await this.#onDisk();
      const isSetAside = old !== undefined && existsSync(`${this.path}.next`) &&
        ![committed.text, unedited].includes(old);
      if (isSetAside) await writePrivate(this.setAsidePath, old);
      if (isSetAside && !isAnnounced) await writePrivate(this.#unseenPath, "");
      else await remove(this.#unseenPath);
      if (applied.back) await setDropInsAside(this.path, committed.dropIns, join(this.stateDir, "set-aside.plugins"));
      if (onTrial) await Trial.announce(this.stateDir, applied.digest);
      else await Trial.pass(this.stateDir);
      await writePrivate(`${this.#appliedPath}.next`, JSON.stringify(applied));
      await installDropIns(this.path);
      await rename(`${this.#appliedPath}.next`, this.#appliedPath);
      await syncFolder(this.stateDir);
      await this.#install(committed);
      return { committed, isSetAside };
    });
  }

  /** Returns, once, whether the latest commit has replaced an edit without its author's knowledge. */
  takeUnseen(): Promise<boolean> {
    return Deno.remove(this.#unseenPath).then(() => true, () => false);
  }

  /** Returns whether `cluster.yaml` has an edit that is none of these texts. */
  async hasEditBesides(...texts: string[]): Promise<boolean> {
    const text = await this.#onDisk();
    return text !== undefined && !texts.includes(text);
  }

  /** Finishes a commit that was decided before a crash. */
  finishCommit(): Promise<void> {
    return this.#inTurn(async () => {
      if (!existsSync(this.#preparedPath) || existsSync(`${this.#appliedPath}.next`)) return;
      const committed = await this.#preparedAs(await this.recall());
      if (committed) await this.#install(committed);
    });
  }

  /** Writes drop-ins as files. From then on the folder follows the committed ones, until it is removed. */
  unpack(dropIns: DropInFiles): Promise<void> {
    return this.#inTurn(async () => {
      await remove(this.dropInsDir, true);
      await writeDropIns(this.dropInsDir, dropIns);
    });
  }

  removeUnpacked(): Promise<void> {
    return this.#inTurn(() => remove(this.dropInsDir, true));
  }

  /** Resolves when no change is under way. */
  async settled(): Promise<void> {
    await this.#changed;
  }

  async #install(committed: Committed): Promise<void> {
    if (existsSync(`${this.path}.next`)) {
      await rename(`${this.path}.next`, this.path);
      await syncFolder(dirname(this.path));
    }
    await rename(this.#preparedPath, this.committedPath);
    await syncFolder(this.stateDir);
    await this.#follow(committed);
  }

  async #follow({ dropIns }: Content): Promise<void> {
    await remove(this.#provisionalPath);
    if (existsSync(this.dropInsDir)) await writeDropIns(this.dropInsDir, dropIns);
  }

  async #preparedAs({ digest }: Applied): Promise<Committed | undefined> {
    const prepared = await read(this.#preparedPath, committedSchema);
    return prepared && await digestOf(prepared.text) === digest ? prepared : undefined;
  }

  #onDisk(): Promise<string | undefined> {
    return Deno.readTextFile(this.path).catch(() => undefined);
  }

  #textOf({ text, dropIns, previous }: Committed): string {
    const earlier = previous && { text: previous.text, dropIns: previous.dropIns };
    return JSON.stringify({ format: 1, path: this.path, text, dropIns, previous: earlier });
  }

  #inTurn<Result>(change: () => Promise<Result>): Promise<Result> {
    const done = this.#changed.then(change);
    this.#changed = done.catch(() => {});
    return done;
  }
}

/** Reads a record; undefined if it is missing or torn. */
function read<Value>(path: string, schema: z.ZodMiniType<Value>): Promise<Value | undefined> {
  return Deno.readTextFile(path).then((text) => schema.safeParse(JSON.parse(text)).data).catch(() => undefined);
}

async function readTrusted(path: string): Promise<Stored | undefined> {
  const stored = await read(path, committedSchema);
  return stored && await exposed(path) === undefined ? stored : undefined;
}

function remove(path: string, recursive = false): Promise<void> {
  return Deno.remove(path, { recursive }).catch(() => {});
}
