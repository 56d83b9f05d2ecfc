/**
 * Keeps what the servers say about their `cluster.yaml` in their heartbeats.
 *
 * @module
 */
import type { PeerFile } from "../../agent/reports.ts";
import type { FileNews } from "../../cluster/protocol/message.ts";

/** The latest news of each server. */
export class FileNewsBoard {
  readonly #latest = new Map<string, FileNews>();

  receive(server: string, news: FileNews | undefined): void {
    if (news) this.#latest.set(server, news);
  }

  /** Forgets the servers that the file does not have. */
  keepOnly(servers: readonly string[]): void {
    for (const server of this.#latest.keys()) if (!servers.includes(server)) this.#latest.delete(server);
  }

  of(server: string): FileNews | undefined {
    return this.#latest.get(server);
  }

  /** Returns the server with the newest file, if that is newer than `generation`. */
  newerThan(generation: number): PeerFile | undefined {
    return this.all().filter((one) => one.generation > generation).sort((a, b) => b.generation - a.generation)[0];
  }

  /** Returns the highest generation in any news; 0 if there is none. */
  get generation(): number {
    return Math.max(0, ...this.all().map((one) => one.generation));
  }

  all(): PeerFile[] {
    return [...this.#latest].map(([server, news]) => ({ server, ...news }));
  }
}
