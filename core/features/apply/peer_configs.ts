/**
 * Keeps the configuration state (`HeartbeatConfig`: generation, digests) that each peer has sent in its latest heartbeat.
 *
 * @module
 */
import type { PeerFile } from "../../agent/reports.ts";
import type { HeartbeatConfig } from "../../cluster/protocol/message.ts";

/** The latest configuration state of each peer. */
export class PeerConfigs {
  readonly #latest = new Map<string, HeartbeatConfig>();

  receive(server: string, config: HeartbeatConfig | undefined): void {
    if (config) this.#latest.set(server, config);
  }

  /** Forgets all servers except these, which are in the configuration. */
  keepOnly(servers: readonly string[]): void {
    for (const server of this.#latest.keys()) if (!servers.includes(server)) this.#latest.delete(server);
  }

  of(server: string): HeartbeatConfig | undefined {
    return this.#latest.get(server);
  }

  /** Returns the peer with the newest configuration, if that is newer than `generation`. */
  newerThan(generation: number): PeerFile | undefined {
    return this.all().filter((one) => one.generation > generation).sort((a, b) => b.generation - a.generation)[0];
  }

  /** Returns the highest generation of any peer; 0 if there is none. */
  get generation(): number {
    return Math.max(0, ...this.all().map((one) => one.generation));
  }

  all(): PeerFile[] {
    return [...this.#latest].map(([server, config]) => ({ server, ...config }));
  }
}
