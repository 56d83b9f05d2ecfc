/**
 * Tracks since when each group has been online on this server, even across a restart of the agent during which the
 * group keeps running. Heartbeats share these times. They use the wall clock, and play no part in deciding where a
 * group runs.
 *
 * @module
 */
import type { GroupState } from "../../cluster/groups/group_state.ts";
import type { RememberedLists } from "../../plugin/contract.ts";

const KEY = "online since";

export class OnlineTimes {
  readonly #createdMs = Date.now();
  /** In milliseconds since 1970, by group. */
  #since = new Map<string, number>();
  /** The times of the previous agent, for the groups that this one may still adopt. */
  #inherited = new Map<string, number>();

  /** Loads the times of the previous agent. They are removed from storage, because a crash would leave them stale. */
  inherit(remembered: RememberedLists): void {
    const entries = remembered.get(KEY).map((entry) => entry.split(" "));
    this.#inherited = new Map(entries.map(([group = "", ms]) => [group, Number(ms)]));
    remembered.set(KEY, []);
  }

  handOver(remembered: RememberedLists): void {
    remembered.set(KEY, [...this.#inherited, ...this.#since].map((entry) => entry.join(" ")));
  }

  stepped(groups: readonly Pick<GroupState, "name" | "phase" | "awaited">[]): void {
    for (const { name, phase, awaited } of groups) {
      if (phase !== "online" || awaited) this.#since.delete(name);
      else if (!this.#since.has(name)) this.#since.set(name, this.#inherited.get(name) || Date.now());
      if (phase !== "adopting" && phase !== "sweeping") this.#inherited.delete(name);
    }
  }

  /** Returns when a group came online under an earlier agent, on the clock of `performance.now()`. */
  inheritedMs(group: string): number | undefined {
    const ms = this.#since.get(group);
    return ms !== undefined && ms < this.#createdMs ? performance.now() - (Date.now() - ms) : undefined;
  }

  /** The times for the heartbeat; undefined if no group is online here. */
  get forHeartbeat(): Record<string, number> | undefined {
    return this.#since.size === 0 ? undefined : Object.fromEntries(this.#since);
  }
}
