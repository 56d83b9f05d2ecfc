/**
 * Describes the other servers of a group to built-in types that compare their service with its instances there.
 *
 * @module
 */
import type { Condition } from "../../cluster/reasons/why.ts";
import type { GroupView, ServerView } from "../../cluster/view.ts";
import type { ClusterConfig } from "../../config/config.ts";
import type { ClusterFacts } from "../../plugin/contract.ts";
import type { Watcher } from "../watchers/watcher.ts";

/** The conditions of a server that end by themselves, or that don't prevent a failover to it. */
const PASSING: readonly (Condition["kind"] | undefined)[] = [
  "cools-down",
  "sweeping",
  "makes-way",
  "old-file",
  "unfit",
];

/** The parts of the agent that {@linkcode GroupPeers} uses. */
export interface GroupPeersParts {
  server: string;
  config(): Pick<ClusterConfig, "servers" | "stateDir">;
  onlineServer(group: string): string | undefined;
  view(): { groups: readonly GroupView[]; servers: readonly ServerView[] };
}

export class GroupPeers implements Watcher {
  /** Group -> the server on which it was last seen online. Only for the groups that a plugin has asked about. */
  readonly #lastActive = new Map<string, string | undefined>();

  constructor(private readonly parts: GroupPeersParts) {}

  stepped(): void {
    for (const [group, last] of this.#lastActive) this.#lastActive.set(group, this.parts.onlineServer(group) ?? last);
  }

  factsOf(group: string): ClusterFacts {
    const { server: me, config, view, onlineServer } = this.parts;
    const active = onlineServer(group), last = active ?? this.#lastActive.get(group);
    this.#lastActive.set(group, last);
    const { servers, groups } = view();
    const hostOf = (server: string): string => named(config().servers, server)!.interconnect[0]!.host;
    const others = named(groups, group)?.servers.filter(({ name }) => name !== me) ?? [];
    const peers = others.map(({ name, ready, why }) => {
      const server = named(servers, name), wasActive = name === (last ?? name);
      const isOnline = server?.status === "online", hasFailed = why?.kind === "cools-down";
      const isDrained = server?.drained !== undefined;
      const needsOperator = isDrained || Boolean(named(groups, group)?.byHand);
      const isHeldBack = isOnline && needsOperator &&
        !server.obstacles?.some((one) => one.kind === "start" && one.group === group);
      // A server that takes over nothing by itself counts only as the intact source of a planned move.
      const isCandidate = needsOperator
        ? isHeldBack && name === last
        : isOnline && (ready || PASSING.includes(why?.kind));
      const isActive = name === active;
      return { name, host: hostOf(name), isActive, wasActive, isCandidate, isHeldBack, isDrained, hasFailed };
    });
    return { host: hostOf(me), stateDir: config().stateDir, peers };
  }
}

function named<Item extends { name: string }>(items: readonly Item[], wanted: string): Item | undefined {
  return items.find(({ name }) => name === wanted);
}
