/**
 * Reports a group whose service passes its check on loopback but does not listen on the group's address
 * (`listen_check.ts`). It starts no recovery, because every server would have the same misconfiguration.
 *
 * @module
 */
import { bounded, elapsed } from "../../base/deadline.ts";
import type { GroupState } from "../../cluster/groups/group_state.ts";
import type { Trouble } from "../../cluster/protocol/trouble.ts";
import type { MonitorState } from "../../cluster/recovery/monitor_run.ts";
import type { ClusterConfig, GroupConfig } from "../../config/config.ts";
import { loopbackPort } from "../../config/checked_ports.ts";
import type { Os } from "../../os/os.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";
import type { Watcher } from "./watcher.ts";

/** The time until a new start is examined, and until a first finding is confirmed. */
const ROUND_INTERVAL_MS = 5_000;
/** The number of rounds until the next examination, while there is a problem and while there is none. */
const ROUNDS = { problem: 2, healthy: 12 } as const;
const TIMEOUT_MS = 10_000;

/** The parts of the agent that the watch uses. */
export interface ListenWatchParts {
  server: string;
  config(): Pick<ClusterConfig, "groups" | "monitors">;
  state(): {
    groups: readonly Pick<GroupState, "name" | "phase" | "awaited" | "sinceMs">[];
    monitors: readonly Pick<MonitorState, "name" | "status" | "failures">[];
  };
  findPort(addresses: readonly string[], ports: readonly number[], signal: AbortSignal): Promise<number | undefined>;
}

/** The latest result for one start of a group. */
interface Result {
  sinceMs: number;
  dueRound: number;
  finding: Trouble | undefined;
  /** True if the examination before it had a finding too. A service may bind a new address late. */
  confirmed: boolean;
}

/** Returns {@linkcode ListenWatchParts.findPort} for a machine. It finds something only on Linux. */
export function portFinder(os: Pick<Os, "name" | "exec">): ListenWatchParts["findPort"] {
  return async (...args) =>
    os.name === "linux" ? await (await import("./listen_check.ts")).findUnreachablePort(os, ...args) : undefined;
}

/** Watches the groups that are online on this server. */
export class ListenWatch implements Watcher {
  readonly #results = new Map<string, Result>();

  constructor(private readonly parts: ListenWatchParts) {}

  troubles(): Trouble[] {
    return [...this.#results].flatMap(([group, { sinceMs, finding, confirmed }]) =>
      finding && confirmed && sinceMs === this.#onlineSinceMs(group) ? [finding] : []
    );
  }

  /** Watches until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    for (let round = 0; await elapsed(ROUND_INTERVAL_MS, signal); round++) {
      for (const group of this.parts.config().groups) {
        const sinceMs = this.#onlineSinceMs(group.name);
        if (this.#results.get(group.name)?.sinceMs !== sinceMs) this.#results.delete(group.name);
        const before = this.#results.get(group.name);
        if (sinceMs === undefined || round < (before?.dueRound ?? 0)) continue;
        const finding = await bounded(signal, TIMEOUT_MS, (within) => this.#examine(group, within))
          .catch(() => undefined);
        const confirmed = before?.finding !== undefined;
        const rounds = !finding ? ROUNDS.healthy : confirmed ? ROUNDS.problem : 1;
        this.#results.set(group.name, { sinceMs, finding, confirmed, dueRound: round + rounds });
      }
    }
  }

  async #examine({ name: group, resources }: GroupConfig, signal: AbortSignal): Promise<Trouble | undefined> {
    const { server, config, state, findPort } = this.parts;
    const addresses = resources.flatMap((resource) => {
      const { occupies } = traitsOf(resource, server);
      return occupies?.kind === "address" ? [occupies.name] : [];
    });
    const checks = config().monitors.flatMap((monitor) => {
      const { name, recovery: { target } } = monitor;
      const port = "group" in target && target.group === group ? loopbackPort(monitor, server) : undefined;
      const passes = state().monitors.some((one) => one.name === name && one.status === "normal" && one.failures === 0);
      return port !== undefined && passes ? [{ name, port }] : [];
    });
    if (addresses.length === 0 || checks.length === 0) return undefined;
    const port = await findPort(addresses, checks.map(({ port }) => port), signal);
    const check = checks.find((one) => one.port === port);
    return check && { kind: "not-listening", group, ...check, is: { kind: "address", name: addresses[0]! } };
  }

  #onlineSinceMs(group: string): number | undefined {
    const state = this.parts.state().groups.find(({ name }) => name === group);
    return state?.phase === "online" && state.awaited === null ? state.sinceMs : undefined;
  }
}
