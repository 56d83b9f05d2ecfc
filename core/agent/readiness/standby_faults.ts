/**
 * Detects within seconds what would make a takeover by this server fail: a state directory that can't be written, and
 * faults that the resource plugins find with a cheap local test. They are reported as obstacles (`readiness.ts`). The
 * preflight finds more, but runs only every few minutes.
 *
 * @module
 */
import { bounded, elapsed } from "../../base/deadline.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { Obstacle } from "../../cluster/protocol/obstacle.ts";
import type { ClusterConfig, ResourceConfig } from "../../config/config.ts";
import type { Contexts } from "../contexts.ts";
import type { ObstacleSource } from "./readiness.ts";
import type { Watcher } from "../watchers/watcher.ts";

/** The interval of the tests, and the time limit of each, in milliseconds. */
const INTERVAL_MS = 3_000;

/** The parts of the agent that the tests use. */
export interface StandbyFaultsParts {
  config(): Pick<ClusterConfig, "groups">;
  contexts: Pick<Contexts, "of" | "server">;
  /** Returns whether nothing of the group is up here. */
  isOffline(group: string): boolean;
  /** Returns the problem with the state directory; null if it has none. */
  stateProblem(): string | null;
  signal: AbortSignal;
}

export class StandbyFaults implements ObstacleSource, Watcher {
  #found: readonly Obstacle[] = [];

  constructor(private readonly parts: StandbyFaultsParts) {}

  /** Returns the faults. They have the kind `preflight`, so that earlier releases treat them in the same way. */
  obstacles(): readonly Obstacle[] {
    const message = this.parts.stateProblem();
    if (message === null) return this.#found;
    const facts = { kind: "preflight", name: "state directory", code: FAULT_CODES.stateDirectory, message } as const;
    return [facts, ...this.parts.config().groups.map(({ name }) => ({ ...facts, group: name, blocks: true as const }))];
  }

  async run(): Promise<void> {
    while (await elapsed(INTERVAL_MS, this.parts.signal)) await this.recheck();
  }

  async recheck(): Promise<void> {
    const { config, contexts: { server }, isOffline } = this.parts;
    const found: Obstacle[] = [];
    for (const { name: group, servers, resources } of config().groups) {
      if (!servers.includes(server) || !isOffline(group)) continue;
      for (const resource of resources.filter(({ activateFinalAction }) => activateFinalAction !== "continue")) {
        const message = await this.#faultOf(resource);
        if (message !== undefined) found.push({ kind: "preflight", group, name: resource.name, blocks: true, message });
      }
    }
    this.#found = found;
  }

  async #faultOf(resource: ResourceConfig): Promise<string | undefined> {
    const { contexts, signal } = this.parts, { plugin } = resource;
    if (plugin.standbyFault === undefined) return undefined;
    return await bounded(signal, INTERVAL_MS, (within) => plugin.standbyFault!(contexts.of(resource, within)))
      .catch(() => undefined);
  }
}
