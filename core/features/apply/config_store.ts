/**
 * Stores the configuration that one server has committed. `cluster.yaml` is only a proposal; the authoritative copy is
 * in the state directory:
 *
 * | file                | content                                                                  |
 * | ------------------- | ------------------------------------------------------------------------ |
 * | `applied.json`      | the generation, in the format that earlier Baton versions read           |
 * | `committed.json`    | the text and its drop-in plugins, and the previous ones for a rollback   |
 * | `provisional.json`  | what a running agent has not stored there yet; only CLI commands read it |
 * | `applied.json.next` | the generation of a prepared version                                     |
 * | `prepared.json`     | its content, in the format of `committed.json`                           |
 * | `drop-ins/`         | the committed drop-ins as files, while those in `plugins` are unusable   |
 * | `set-aside.yaml`    | the latest edited `cluster.yaml` that a commit has overwritten           |
 * | `set-aside.plugins` | the edited drop-ins that it has overwritten                              |
 * | `set-aside.unseen`  | exists until a command has notified the author of that edit              |
 *
 * A new version is first *prepared* on every server and then committed, in a two-phase commit (`coordinator.ts`). Each
 * commit has a sequence number, the *generation*. *Drop-ins* are users' plugins, which are distributed with the text.
 *
 * The rename of `applied.json.next` is the commit point. Everything that needs disk space comes before it, and what
 * follows is repeated after a crash. A commit also writes `cluster.yaml`, so that later edits and earlier Baton
 * versions start from the committed text.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod/mini";
import { count, failedChange, revision, undoBlockerSchema } from "../../agent/schemas.ts";
import { rename } from "../../base/held_files.ts";
import { findUnsafePermissions } from "../../base/ownership.ts";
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

/** The metadata of a configuration version: its generation (sequence number), and how the servers roll it out. */
export type VersionMetadata = z.output<typeof appliedSchema>;

/** The maximum length of `by` (who applied it) in an {@linkcode VersionMetadata}, in characters. */
export const MAX_AUTHOR_LENGTH = 256;

const servers = z.array(z.string()).check(z.maxLength(64));

/**
 * The schema of the rollback watch: the groups that must come back online after a change, or the change is rolled back
 * automatically (`core/cluster/reconfiguration/undo.ts`). `bar` is the reason why it may not be rolled back, if any.
 */
export const watchSchema = z.object({
  groups: z.readonly(z.array(z.object({
    group: z.string(),
    server: z.string(),
    size: count,
    affected: z.readonly(z.array(z.string())),
    added: z.readonly(z.array(z.string())),
  }))),
  storage: z.readonly(z.array(z.object({ group: z.string(), index: count }))),
  bar: z.optional(undoBlockerSchema),
  failure: z.optional(failedChange),
});

/** The schema of `applied.json`. Its field names are also sent between agents, so they can't change. */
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
   * True if this version is an automatic rollback, because an agent or a group could not start with the previous one. A
   * rollback is never rolled back itself.
   */
  back: z.optional(z.boolean()),
  /** For a rollback because of a group: the failed start that caused it. */
  undoes: z.optional(failedChange),
  /**
   * The groups that must come back online with this version, or it is rolled back. Only the servers that take part in
   * the commit watch them.
   */
  watch: z.optional(watchSchema),
  /**
   * The configuration revision (`edition` is its stored name): a summary of all changes so far, for servers that lack
   * this version. Absent if the cluster still used its first protocol version, which has no revisions.
   */
  edition: z.optional(revision),
  /**
   * `asked`: the participating servers, the coordinator first. `strict`: a server is left out. `after`: the generation
   * that the apply was based on. `gone`: the servers that are permanently down. Earlier Baton versions omit the plan.
   */
  plan: z.optional(z.object({ asked: servers, strict: z.boolean(), after: count, gone: z.optional(servers) })),
  /**
   * Set if this version was not sent by an operator's command, but applied because every agent was restarted with the
   * same edit of `cluster.yaml` (`presented.ts`). It is the digest of the edit's cluster-wide settings. Each server
   * then commits its own text, which may have different local settings.
   */
  presented: z.optional(z.string().check(z.maxLength(64))),
});

/** The text of a configuration, with the files of the drop-ins (users' plugins) that it uses. */
export interface ConfigContent {
  text: string;
  dropIns: DropInFiles;
}

/** The committed configuration. `previous` is the one that was running at the commit. */
export interface CommittedConfig extends ConfigContent {
  previous?: ConfigContent | undefined;
}

/** A configuration in the state directory, with the `cluster.yaml` that it belongs to. */
export type StoredConfig = CommittedConfig & { path: string };

const CONTENT_FIELDS = { text: z.string(), dropIns: dropInFilesSchema };
const committedSchema = z.object({
  format: z.literal(1),
  /** The `cluster.yaml` that it belongs to. */
  path: z.string(),
  ...CONTENT_FIELDS,
  previous: z.optional(z.object(CONTENT_FIELDS)),
});

/** The stored configuration of one server. Writes are serialized. */
export class ConfigStore {
  readonly committedPath: string;
  readonly dropInsDir: string;
  readonly setAsidePath: string;
  readonly #overwriteNoticePath: string;
  readonly #appliedPath: string;
  readonly #preparedPath: string;
  readonly #provisionalPath: string;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(readonly path: string, readonly stateDir: string) {
    this.committedPath = join(stateDir, "committed.json");
    this.dropInsDir = join(stateDir, "drop-ins");
    this.setAsidePath = join(stateDir, "set-aside.yaml");
    this.#overwriteNoticePath = join(stateDir, "set-aside.unseen");
    this.#appliedPath = join(stateDir, "applied.json");
    this.#preparedPath = join(stateDir, "prepared.json");
    this.#provisionalPath = join(stateDir, "provisional.json");
  }

  /** Returns the metadata of the latest commit, with generation 0 if there was none or if it can't be read. */
  async readApplied(): Promise<VersionMetadata> {
    // The configuration then counts as never applied, and a peer's newer one takes precedence.
    return await read(this.#appliedPath, appliedSchema) ??
      { generation: 0, digest: "", order: [], mayMove: false, by: "" };
  }

  /** Returns the committed configuration; undefined if there is none that can be read and trusted. */
  committed(): Promise<StoredConfig | undefined> {
    return readTrusted(this.committedPath);
  }

  /** Returns the configuration that the latest agent has started with, unless it has stored one since. */
  provisional(): Promise<StoredConfig | undefined> {
    return readTrusted(this.#provisionalPath);
  }

  /**
   * Publishes a configuration that is not stored yet to CLI commands, or clears it. No later agent depends on it, so it
   * is not synced.
   */
  setProvisional(committed: CommittedConfig | undefined): Promise<void> {
    return this.#enqueue(async () => {
      // A leftover file may have different permissions.
      await remove(this.#provisionalPath);
      if (committed) await writePrivate(this.#provisionalPath, this.#serialize(committed), { synced: false });
    });
  }

  /** Returns the version that was prepared, and neither committed nor dropped. */
  async prepared(): Promise<VersionMetadata | undefined> {
    const applied = await read(`${this.#appliedPath}.next`, appliedSchema);
    return applied && await this.#readPreparedContent(applied) ? applied : undefined;
  }

  /** Overwrites the committed configuration without changing its generation. */
  saveCommitted(committed: CommittedConfig): Promise<void> {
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
  prepare(applied: VersionMetadata, next: CommittedConfig, keepsFile = false): Promise<void> {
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
   * Commits the prepared version, and overwrites `cluster.yaml` with it. With `onTrial`, an agent that can't start with
   * it falls back to the previous one.
   *
   * `uneditedText` is what `cluster.yaml` contains if no operator has edited it. If the file has neither that nor the
   * new text, it is first saved as `set-aside.yaml`, and the result has `isSetAside`. Unless the author of that edit
   * knows that it is being replaced (`isAnnounced`), a marker file is left for {@linkcode
   * ConfigStore.takeOverwriteNotice}.
   */
  commit(
    applied: VersionMetadata,
    onTrial: boolean,
    uneditedText: string,
    { isAnnounced = true }: { isAnnounced?: boolean } = {},
  ): Promise<{ committed: CommittedConfig; isSetAside: boolean }> {
    return this.#enqueue(async () => {
      const committed = await this.#readPreparedContent(applied);
      if (committed === undefined) {
        throw new Error(
          `the staged copy of the configuration (${this.#preparedPath}) is missing or has changed`,
        );
      }
      const old = await this.#readClusterYaml();
      const isSetAside = old !== undefined && existsSync(`${this.path}.next`) &&
        ![committed.text, uneditedText].includes(old);
      if (isSetAside) await writePrivate(this.setAsidePath, old);
      if (isSetAside && !isAnnounced) await writePrivate(this.#overwriteNoticePath, "");
      else await remove(this.#overwriteNoticePath);
      // A rollback overwrites the drop-ins of the failed version, so they are saved too.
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

  /**
   * Returns whether the latest commit has overwritten an edit of `cluster.yaml` without its author's knowledge. It
   * removes the marker file, so the author is notified only once.
   */
  takeOverwriteNotice(): Promise<boolean> {
    return Deno.remove(this.#overwriteNoticePath).then(() => true, () => false);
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
      const committed = await this.#readPreparedContent(await this.readApplied());
      if (committed) await this.#install(committed);
    });
  }

  /**
   * Writes drop-ins to `drop-ins/`. From then on that directory is updated with the committed ones, until it is
   * removed.
   */
  unpackDropIns(dropIns: DropInFiles): Promise<void> {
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

  /** Moves the prepared files into place after the commit point. Safe to repeat after a crash. */
  async #install(committed: CommittedConfig): Promise<void> {
    if (existsSync(`${this.path}.next`)) {
      await rename(`${this.path}.next`, this.path);
      await syncDirectory(dirname(this.path));
    }
    await rename(this.#preparedPath, this.committedPath);
    await syncDirectory(this.stateDir);
    await this.#afterCommit(committed);
  }

  async #afterCommit({ dropIns }: ConfigContent): Promise<void> {
    await remove(this.#provisionalPath);
    if (existsSync(this.dropInsDir)) await writeDropIns(this.dropInsDir, dropIns);
  }

  /** Returns the prepared content if its text has the digest of this version. */
  async #readPreparedContent({ digest }: VersionMetadata): Promise<CommittedConfig | undefined> {
    const prepared = await read(this.#preparedPath, committedSchema);
    return prepared && await digestOf(prepared.text) === digest ? prepared : undefined;
  }

  #readClusterYaml(): Promise<string | undefined> {
    return Deno.readTextFile(this.path).catch(() => undefined);
  }

  #serialize({ text, dropIns, previous }: CommittedConfig): string {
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

/** Reads a stored configuration. Ignores it if an account other than root and the agent's own could have changed it. */
async function readTrusted(path: string): Promise<StoredConfig | undefined> {
  const stored = await read(path, committedSchema);
  return stored && await findUnsafePermissions(path) === undefined ? stored : undefined;
}

function remove(path: string, recursive = false): Promise<void> {
  return Deno.remove(path, { recursive }).catch(() => {});
}
