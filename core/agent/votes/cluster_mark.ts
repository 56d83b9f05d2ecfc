/**
 * Distinguishes this cluster's witness records from those of another cluster with the same name and bucket.
 *
 * A *mark* is a hash of the cluster key and the servers' addresses. Every record contains the mark of its writer. The
 * cluster keeps its first mark in the state directories, and shares it in heartbeats. So it still recognizes its
 * records after the key or the servers change, and so does a cluster that was rebuilt with the same key and addresses.
 *
 * @module
 */
import { createHmac } from "node:crypto";
import { join } from "node:path";
import { FAULT_CODES } from "../../base/fault.ts";
import { writePrivate } from "../../base/private_files.ts";
import type { ReportedFailure } from "../../cluster/reasons/kinds.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { endpointText } from "../../config/servers.ts";
import { foreignText } from "../../messages/witness.ts";

/** Matches a mark. */
export const MARK = /^[0-9a-f]{16}$/;
/** The maximum number of marks kept. Servers that could not reach each other may have begun with different ones. */
export const MAX_MARKS = 16;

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
   * Reads the marks. If `remembers` is false, the state directory may come from an image of another cluster, so the
   * stored marks are ignored.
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
  get forHeartbeat(): readonly string[] | undefined {
    return this.kept.length === 0 ? undefined : this.kept;
  }

  /** Returns whether a mark is that of this cluster; undefined if this server is too new to know. */
  isOwn(mark: string): boolean | undefined {
    if (this.kept.includes(mark) || this.#currentMarks().includes(mark)) return true;
    return this.kept.length === 0 ? undefined : false;
  }

  /** Returns the mark for a record. */
  forWriting(): string {
    if (this.kept.length === 0) this.keep(this.#currentMarks().slice(0, 1));
    return this.kept[0]!;
  }

  /** Adds marks of this cluster: those from another server, or from one of the cluster's own records. */
  keep(marks: readonly string[] = []): void {
    if (this.kept.length >= MAX_MARKS || marks.every((mark) => this.kept.includes(mark))) return;
    const kept = this.kept = [...new Set([...this.kept, ...marks])].slice(0, MAX_MARKS);
    // If this fails, the other servers still have them.
    this.#saving = this.#saving.then(() => writePrivate(this.path, kept.join("\n"))).catch(() => {});
  }

  /** Resolves when the marks are written. */
  saved(): Promise<void> {
    return this.#saving;
  }

  #currentMarks(): string[] {
    const addresses = this.config().servers.flatMap(({ interconnect }) => interconnect.map(endpointText)).sort();
    return this.keys().map((key) => createHmac("sha256", key).update(`mark ${addresses}`).digest("hex").slice(0, 16));
  }
}

/** Returns the failure for a record that may not be this cluster's; undefined if it is. */
export function foreignFailure(...facts: Parameters<typeof foreignText>): ReportedFailure | undefined {
  const message = foreignText(...facts);
  return message === undefined ? undefined : { code: FAULT_CODES.foreign, message };
}
