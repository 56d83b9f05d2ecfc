/**
 * Stores the `cluster.yaml` of one server while `baton apply` changes it: the next version beside it until that counts,
 * the former version as a copy, and the generation in the state folder. Everything is synced before anybody hears of
 * it.
 *
 * @module
 */
import { dirname, join } from "node:path";
import * as z from "zod/mini";
import type { Edition } from "../../cluster/files/edition.ts";
import { count, edition } from "../../agent/schemas.ts";
import { type DropInFiles, installDropIns, stageDropIns } from "./drop_in_files.ts";
import { digestOf, sameRights, syncFolder } from "../../base/synced_files.ts";
import { beforePath, Trial } from "./trial.ts";
import { rename } from "../../base/held_files.ts";
import { writePrivate } from "../../base/private_files.ts";

/** The version of the file that a server has, and how the servers take it up. */
export interface Applied {
  /** The number of files that were applied; 0 if none ever was. */
  generation: number;
  /** The SHA-256 of its bytes in hex. */
  digest: string;
  /** The order in which the agents start again with it. */
  order: string[];
  /** Agents that carry groups may start again too. Their groups move, or are down for that time. */
  mayMove: boolean;
  by: string;
  /** This is the rollback from a file with which a server could not start. It can't be rolled back itself. */
  back?: boolean | undefined;
  /** Left out: it was applied by the rules of the first cluster version. */
  edition?: Edition | undefined;
}

/** The longest `by` of an {@linkcode Applied}, in characters. */
export const MAX_BY = 256;

/** The schema of what is on disk. */
export const appliedSchema: z.ZodMiniType<Applied> = z.object({
  generation: count,
  digest: z.string().check(z.maxLength(64)),
  order: z.array(z.string()).check(z.maxLength(64)),
  mayMove: z.boolean(),
  by: z.string().check(z.maxLength(MAX_BY)),
  back: z.optional(z.boolean()),
  edition: z.optional(edition),
});

/** The file of one server. */
export class ConfigStore {
  readonly nextPath: string;
  readonly beforePath: string;
  readonly #recordPath: string;
  /** The next file may come while the one before is still being removed. */
  #dropping: Promise<void> = Promise.resolve();

  constructor(readonly path: string, stateDir: string) {
    this.nextPath = `${path}.next`;
    this.beforePath = beforePath(path);
    this.#recordPath = join(stateDir, "applied.json");
  }

  /** Returns what was applied last, with generation 0 if nothing was or if it can't be read. */
  async recall(): Promise<Applied> {
    // The file then counts as one that nobody applied, and a newer one of a peer takes precedence.
    return await appliedIn(this.#recordPath) ?? { generation: 0, digest: "", order: [], mayMove: false, by: "" };
  }

  /** Returns the version that was prepared, and neither committed nor dropped. */
  prepared(): Promise<Applied | undefined> {
    return appliedIn(this.#nextRecordPath);
  }

  /** Returns the text on disk. */
  read(): Promise<string> {
    return Deno.readTextFile(this.path);
  }

  /** Returns the text of the former file. */
  readBefore(): Promise<string> {
    return Deno.readTextFile(this.beforePath);
  }

  /** Ends the trial of the file, because an agent runs with it. */
  async passed(): Promise<void> {
    await Trial.pass(this.path);
  }

  get #nextRecordPath(): string {
    return `${this.#recordPath}.next`;
  }

  /** Keeps a version beside the file, with the same mode and owner. Resolves once it would survive a power loss. */
  async writeNext(text: string, dropIns: DropInFiles = {}): Promise<void> {
    await this.#dropping;
    await stageDropIns(this.path, dropIns);
    // A leftover from before may have other access rights.
    await Deno.remove(this.nextPath).catch(() => {});
    await writePrivate(this.nextPath, text);
    await sameRights(this.nextPath, this.path);
  }

  /**
   * Writes what a commit will need into the state folder. Throws if that fails: a full disk has to be known while every
   * server can still refuse.
   */
  async reserve(applied: Applied): Promise<void> {
    try {
      await writePrivate(this.#nextRecordPath, JSON.stringify(applied));
    } catch (error) {
      throw new Error(
        `the state folder can't take the note of it, ${this.#nextRecordPath}: ${(error as Error).message}`,
      );
    }
  }

  dropNext(): Promise<void> {
    const dropped = this.#dropping.then(() => this.#drop());
    this.#dropping = dropped.catch(() => {});
    return dropped;
  }

  async #drop(): Promise<void> {
    await stageDropIns(this.path, {});
    await Deno.remove(this.nextPath).catch(() => {});
    await Deno.remove(this.#nextRecordPath).catch(() => {});
  }

  /**
   * Turns the version that is kept beside the file into the file, and remembers it as applied. With `onTrial`, an agent
   * that can't start with it starts with the former one. `running` is the text that an agent runs, if the file may have
   * been changed by hand since.
   *
   * Everything that needs space on the disk comes before the rename that counts, so that a full disk leaves everything
   * as it was.
   */
  async commit(applied: Applied, onTrial: boolean, running?: string): Promise<void> {
    if (await digestOf(await Deno.readTextFile(this.nextPath)) !== applied.digest) {
      throw new Error(`${this.nextPath} is not the file that was prepared`);
    }
    await Deno.remove(this.beforePath).catch(() => {});
    await writePrivate(this.beforePath, running ?? await Deno.readTextFile(this.path));
    await sameRights(this.beforePath, this.path);
    if (onTrial) await Trial.announce(this.path, applied.digest);
    else await Trial.pass(this.path);
    await this.reserve(applied);
    await installDropIns(this.path);
    await rename(this.nextPath, this.path);
    await syncFolder(dirname(this.path));
    await rename(this.#nextRecordPath, this.#recordPath);
    await syncFolder(dirname(this.#recordPath));
  }
}

/** Reads a record; undefined if it is missing or torn. */
function appliedIn(path: string): Promise<Applied | undefined> {
  return Deno.readTextFile(path).then((text) => appliedSchema.safeParse(JSON.parse(text)).data).catch(() => undefined);
}
