/**
 * Tells the records of this cluster in the witness from those of another one with the same name and bucket.
 *
 * A mark is a hash of the key and the addresses of the servers. Every record has the mark of its writer. The cluster
 * keeps its first mark in the state folders, and passes it on in the heartbeats. So it knows its records after a change
 * of the key or the servers, and so does one that was rebuilt with the same key and addresses.
 *
 * @module
 */
import { createHmac } from "node:crypto";
import { join } from "node:path";
import { FAULT_CODES } from "../../base/fault.ts";
import { writePrivate } from "../../base/private_files.ts";
import type { Said } from "../../cluster/reasons/kinds.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { endpointText } from "../../config/servers.ts";
import { foreignText } from "../../sentences/witness.ts";

/** Matches a mark. */
export const MARK = /^[0-9a-f]{16}$/;
/** Servers that did not hear each other may have begun with different marks. No more than so many are kept. */
export const MOST_MARKS = 16;

/** The marks of one server. */
export class ClusterMark {
  #saving: Promise<void> = Promise.resolve();

  private constructor(
    private readonly path: string,
    private kept: readonly string[],
    private readonly config: () => Pick<ClusterConfig, "servers">,
    private readonly keys: () => readonly Uint8Array[],
  ) {}

  /**
   * Reads the marks. Without `remembers`, the folder may come from the image of another cluster, and is not believed.
   */
  static async open(
    config: () => Pick<ClusterConfig, "servers" | "stateDir">,
    keys: () => readonly Uint8Array[],
    remembers: boolean,
  ): Promise<ClusterMark> {
    const path = join(config().stateDir, "marks");
    const text = remembers ? await Deno.readTextFile(path).catch(() => "") : "";
    return new ClusterMark(path, text.split("\n").filter((line) => MARK.test(line)), config, keys);
  }

  /** The marks for the heartbeats; undefined if there are none yet. */
  get news(): readonly string[] | undefined {
    return this.kept.length === 0 ? undefined : this.kept;
  }

  /** Returns whether a mark is that of this cluster; undefined if this server is too new to know. */
  isOwn(mark: string): boolean | undefined {
    if (this.kept.includes(mark) || this.#present().includes(mark)) return true;
    return this.kept.length === 0 ? undefined : false;
  }

  /** Returns the mark for a record. */
  forWriting(): string {
    if (this.kept.length === 0) this.keep(this.#present().slice(0, 1));
    return this.kept[0]!;
  }

  /** Keeps marks of this cluster: those of another server, or of an own record. */
  keep(marks: readonly string[] = []): void {
    if (this.kept.length >= MOST_MARKS || marks.every((mark) => this.kept.includes(mark))) return;
    const kept = this.kept = [...new Set([...this.kept, ...marks])].slice(0, MOST_MARKS);
    // If this fails, the other servers still have them.
    this.#saving = this.#saving.then(() => writePrivate(this.path, kept.join("\n"))).catch(() => {});
  }

  /** Resolves when the marks are written. */
  saved(): Promise<void> {
    return this.#saving;
  }

  #present(): string[] {
    const addresses = this.config().servers.flatMap(({ interconnect }) => interconnect.map(endpointText)).sort();
    return this.keys().map((key) => createHmac("sha256", key).update(`mark ${addresses}`).digest("hex").slice(0, 16));
  }
}

/** Returns the failure for a record that may not be this cluster's; undefined if it is. */
export function foreignFailure(...facts: Parameters<typeof foreignText>): Said | undefined {
  const message = foreignText(...facts);
  return message === undefined ? undefined : { code: FAULT_CODES.foreign, message };
}
