/**
 * Stores the configuration that one server has committed. `cluster.yaml` is only a proposal; the authoritative copy is
 * in the state directory:
 *
 * | file                | content                                                                  |
 * | ------------------- | ------------------------------------------------------------------------ |
 * | `applied.json`      | the generation, in the format that earlier releases read                 |
 * | `committed.json`    | the text and its drop-in plugins, and the previous ones for a rollback   |
 * | `provisional.json`  | what a running agent has not stored there yet; only CLI commands read it |
 * | `applied.json.next` | the generation of a prepared version                                     |
 * | `prepared.json`     | its content, in the format of `committed.json`                           |
 * | `drop-ins/`         | the committed drop-ins as files, while those in `plugins` are unusable   |
 * | `set-aside.yaml`    | the latest edited `cluster.yaml` that a commit has overwritten           |
 * | `set-aside.plugins` | the edited drop-ins that it has overwritten                              |
 * | `set-aside.unseen`  | exists until a command has notified the author of that edit              |
 *
 * The rename of `applied.json.next` is the commit point. Everything that needs disk space comes before it, and what
 * follows is repeated after a crash. A commit also writes `cluster.yaml`, so that later edits and earlier releases
 * start from the committed text.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod/mini";
import { count, failedChange, revision, undoBar } from "../../agent/schemas.ts";
import { rename } from "../../base/held_files.ts";
import { exposed } from "../../base/ownership.ts";
import { writePrivate } from "../../base/private_files.ts";
import { copyOwnerAndMode, digestOf, replaceSynced, syncDirectory } from "../../base/synced_files.ts";
import {
  type DropInFiles,
  dropInFilesSchema,
  installDropIns,
  setDropInsAside,
  stageDropIns,
  writeDropIns,
} from "./drop_in_files.ts";
import { Trial } from "./trial.ts";

/** The metadata of a configuration version: its generation, and how the servers roll it out. */
export type Applied = z.output<typeof appliedSchema>;

/** The maximum length of `by` (who applied it) in an {@linkcode Applied}, in characters. */
export const MAX_AUTHOR_LENGTH = 256;

const servers = z.array(z.string()).check(z.maxLength(64));

/** The schema of a `Watch` (`core/cluster/reconfiguration/undo.ts`). */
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

/** The schema of `applied.json`. */
export const appliedSchema = z.object({
  /** The number of configurations that were applied; 0 if none ever was. */
  generation: count,
  /** The SHA-256 of the configuration's text, in hex. */
  digest: z.string().check(z.maxLength(64)),
  /** The order in which the agents restart with it. */
  order: servers,
  /** Agents that run groups may restart too. Their groups move, or are down for that time. */
  mayMove: z.boolean(),
  by: z.string().check(z.maxLength(MAX_AUTHOR_LENGTH)),
  /**
   * Marks the automatic rollback of a configuration with which a server could not start. It can't be rolled back
   * itself.
   */
  back: z.optional(z.boolean()),
  /** The failed group start because of which this version rolls back the previous one. */
  undoes: z.optional(failedChange),
  /**
   * The groups that must come back online with this version, or it is rolled back. Only the servers that take part in
   * the commit watch them.
   */
  watch: z.optional(watchSchema),
  /**
   * The configuration revision: a summary of all changes so far, for servers that lack this version. Absent if the
   * version was applied under the rules of the first cluster version.
   */
  edition: z.optional(revision),
  /**
   * `asked`: the participating servers, the coordinator first. `strict`: a server is left out. `after`: the generation
   * that the apply was based on. `gone`: the servers that are permanently down. Earlier releases omit the plan.
   */
  plan: z.optional(z.object({ asked: servers, strict: z.boolean(), after: count, gone: z.optional(servers) })),
  /**
   * Set if all agents were restarted with the same edit (`presented.ts`): the digest of its shared settings. Each
   * server then commits its own text.
   */
  presented: z.optional(z.string().check(z.maxLength(64))),
});

/** A configuration with the drop-ins that it names. */
export interface Content {
  text: string;
  dropIns: DropInFiles;
}

/** The committed configuration. `previous` is the one that was running at the commit. */
export interface Committed extends Content {
  previous?: Content | undefined;
}

/** A configuration in the state directory, with the `cluster.yaml` that it belongs to. */
export type Stored = Committed & { path: string };

const CONTENT = { text: z.string(), dropIns: dropInFilesSchema };
const committedSchema = z.object({
  format: z.literal(1),
  /** The `cluster.yaml` that it belongs to. */
  path: z.string(),
  ...CONTENT,
  previous: z.optional(z.object(CONTENT)),
});

/** The stored configuration of one server. Writes are serialized. */
export class ConfigStore {
  readonly committedPath: string;
  readonly dropInsDir: string;
  readonly setAsidePath: string;
  readonly #unseenPath: string;
  readonly #appliedPath: string;
  readonly #preparedPath: string;
  readonly #provisionalPath: string;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(readonly path: string, readonly stateDir: string) {
    this.committedPath = join(stateDir, "committed.json");
    this.dropInsDir = join(stateDir, "drop-ins");
    this.setAsidePath = join(stateDir, "set-aside.yaml");
    this.#unseenPath = join(stateDir, "set-aside.unseen");
    this.#appliedPath = join(stateDir, "applied.json");
    this.#preparedPath = join(stateDir, "prepared.json");
    this.#provisionalPath = join(stateDir, "provisional.json");
  }

  /** Returns the metadata of the latest commit, with generation 0 if there was none or if it can't be read. */
  async readApplied(): Promise<Applied> {
    // The configuration then counts as never applied, and a peer's newer one takes precedence.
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

  /**
   * Publishes a configuration that is not stored yet to CLI commands, or clears it. No later agent depends on it, so it
   * is not synced.
   */
  setProvisional(committed: Committed | undefined): Promise<void> {
    return this.#enqueue(async () => {
      // A leftover file may have different permissions.
      await remove(this.#provisionalPath);
      if (committed) await writePrivate(this.#provisionalPath, this.#serialize(committed), { synced: false });
    });
  }

  /** Returns the version that was prepared, and neither committed nor dropped. */
  async prepared(): Promise<Applied | undefined> {
    const applied = await read(`${this.#appliedPath}.next`, appliedSchema);
    return applied && await this.#preparedAs(applied) ? applied : undefined;
  }

  /** Overwrites the committed configuration without changing its generation. */
  saveCommitted(committed: Committed): Promise<void> {
    return this.#enqueue(async () => {
      await replaceSynced(this.committedPath, this.#serialize(committed));
      await syncDirectory(this.stateDir);
      await this.#afterCommit(committed);
    });
  }

  /** Removes a committed configuration that is no longer valid. */
  removeCommitted(): Promise<void> {
    return this.#enqueue(() => remove(this.committedPath));
  }

  /** Stages the drop-ins of a new version, so that it can be validated with them. */
  stage(dropIns: DropInFiles = {}): Promise<void> {
    return this.#enqueue(() => stageDropIns(this.path, dropIns));
  }

  /**
   * Writes everything that a commit needs. Throws on failure, so that a full disk is detected while the apply can still
   * be refused. `keepsFile`: the commit leaves `cluster.yaml` untouched.
   */
  prepare(applied: Applied, next: Committed, keepsFile = false): Promise<void> {
    return this.#enqueue(async () => {
      await remove(this.#preparedPath);
      // A leftover file may have different permissions.
      await remove(`${this.path}.next`);
      // If `cluster.yaml` already has this text, it is not written: it may be read-only.
      if (!keepsFile && await this.#readClusterYaml() !== next.text) {
        await writePrivate(`${this.path}.next`, next.text);
        if (existsSync(this.path)) await copyOwnerAndMode(`${this.path}.next`, this.path);
      }
      const files = [[`${this.#appliedPath}.next`, JSON.stringify(applied)], [
        this.#preparedPath,
        this.#serialize(next),
      ]];
      for (const [path, text] of files as [string, string][]) {
        await writePrivate(path, text).catch((error: Error) => {
          throw new Error(`can't write ${path} in the state directory: ${error.message}`);
        });
      }
    });
  }

  dropPrepared(): Promise<void> {
    return this.#enqueue(async () => {
      for (const path of [this.#preparedPath, `${this.#appliedPath}.next`, `${this.path}.next`]) await remove(path);
      await stageDropIns(this.path, {});
    });
  }

  /**
   * Commits the prepared version. With `onTrial`, an agent that can't start with it falls back to the previous one. If
   * `cluster.yaml` holds an edit (neither the new text nor `unedited`), the edit is saved and `isSetAside` is returned
   * as true. `isAnnounced`: the author of that edit knows that it is being replaced.
   */
  commit(
    applied: Applied,
    onTrial: boolean,
    unedited: string,
    { isAnnounced = true }: { isAnnounced?: boolean } = {},
  ): Promise<{ committed: Committed; isSetAside: boolean }> {
    return this.#enqueue(async () => {
      const committed = await this.#preparedAs(applied);
      if (committed === undefined) {
        throw new Error(
          `the staged copy of the configuration (${this.#preparedPath}) is missing or has changed`,
        );
      }
      const old = await this.#readClusterYaml();
      const isSetAside = old !== undefined && existsSync(`${this.path}.next`) &&
        ![committed.text, unedited].includes(old);
      if (isSetAside) await writePrivate(this.setAsidePath, old);
      if (isSetAside && !isAnnounced) await writePrivate(this.#unseenPath, "");
      else await remove(this.#unseenPath);
      if (applied.back) await setDropInsAside(this.path, committed.dropIns, join(this.stateDir, "set-aside.plugins"));
      if (onTrial) await Trial.create(this.stateDir, applied.digest);
      else await Trial.pass(this.stateDir);
      await writePrivate(`${this.#appliedPath}.next`, JSON.stringify(applied));
      await installDropIns(this.path);
      await rename(`${this.#appliedPath}.next`, this.#appliedPath);
      await syncDirectory(this.stateDir);
      await this.#install(committed);
      return { committed, isSetAside };
    });
  }

  /** Returns, once, whether the latest commit has replaced an edit without its author's knowledge. */
  takeUnseen(): Promise<boolean> {
    return Deno.remove(this.#unseenPath).then(() => true, () => false);
  }

  /** Returns whether `cluster.yaml` differs from all of these texts. */
  async hasEditBesides(...texts: string[]): Promise<boolean> {
    const text = await this.#readClusterYaml();
    return text !== undefined && !texts.includes(text);
  }

  /** Finishes a commit that was decided before a crash. */
  finishCommit(): Promise<void> {
    return this.#enqueue(async () => {
      if (!existsSync(this.#preparedPath) || existsSync(`${this.#appliedPath}.next`)) return;
      const committed = await this.#preparedAs(await this.readApplied());
      if (committed) await this.#install(committed);
    });
  }

  /**
   * Writes drop-ins to `drop-ins/`. From then on that directory is updated with the committed ones, until it is
   * removed.
   */
  unpack(dropIns: DropInFiles): Promise<void> {
    return this.#enqueue(async () => {
      await remove(this.dropInsDir, true);
      await writeDropIns(this.dropInsDir, dropIns);
    });
  }

  removeUnpacked(): Promise<void> {
    return this.#enqueue(() => remove(this.dropInsDir, true));
  }

  /** Resolves when all pending writes have finished. */
  async settled(): Promise<void> {
    await this.#queue;
  }

  async #install(committed: Committed): Promise<void> {
    if (existsSync(`${this.path}.next`)) {
      await rename(`${this.path}.next`, this.path);
      await syncDirectory(dirname(this.path));
    }
    await rename(this.#preparedPath, this.committedPath);
    await syncDirectory(this.stateDir);
    await this.#afterCommit(committed);
  }

  async #afterCommit({ dropIns }: Content): Promise<void> {
    await remove(this.#provisionalPath);
    if (existsSync(this.dropInsDir)) await writeDropIns(this.dropInsDir, dropIns);
  }

  async #preparedAs({ digest }: Applied): Promise<Committed | undefined> {
    const prepared = await read(this.#preparedPath, committedSchema);
    return prepared && await digestOf(prepared.text) === digest ? prepared : undefined;
  }

  #readClusterYaml(): Promise<string | undefined> {
    return Deno.readTextFile(this.path).catch(() => undefined);
  }

  #serialize({ text, dropIns, previous }: Committed): string {
    const earlier = previous && { text: previous.text, dropIns: previous.dropIns };
    return JSON.stringify({ format: 1, path: this.path, text, dropIns, previous: earlier });
  }

  #enqueue<Result>(change: () => Promise<Result>): Promise<Result> {
    const done = this.#queue.then(change);
    this.#queue = done.catch(() => {});
    return done;
  }
}

/** Reads a JSON file; undefined if it is missing or corrupt. */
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
