/**
 * The fixed list of faults in the network lab, each named by its target. In the names, the "carrier" is the server that
 * is active when the fault begins.
 *
 * @module
 */
import { RELEASED_MS } from "./bounds.ts";
import { GROUP } from "./cluster_file.ts";
import type { LabCluster } from "./cluster.ts";
import { arbiterOf, type Kind, KINDS, WITNESS } from "./kinds.ts";
import type { Direction } from "./network.ts";
import type { LabServer } from "./server.ts";

/** The outcomes that a fault can demand of the group. */
export const OUTCOMES = [
  /** The active server keeps the group. */
  "stays",
  /** The active server keeps the group, or another takes over cleanly: the fault lasts about as long as the lease. */
  "either",
  /** Another server takes over. */
  "moves",
  /** No server runs the group while the fault lasts, because none has a majority. */
  "stops",
  /** The limit of a weak vote: both servers run the group until the network heals, and then detect the split brain. */
  "splits",
] as const;
export type Expected = typeof OUTCOMES[number];

/** The servers at the start of a fault. */
export interface Scene {
  cluster: LabCluster;
  activeServer: LabServer;
  peers: readonly LabServer[];
}

/** A fault. */
export interface LabFault {
  name: string;
  clusters: readonly Kind[];
  expected(kind: Kind): Expected;
  strike(scene: Scene): Promise<void> | void;
  /** How long it lasts, in milliseconds. Healing the cluster then ends it. */
  holdMs: number;
  /** The longest allowed outage, in milliseconds; undefined means that of a failover after the detection time. */
  mostMs?(kind: Kind): number | undefined;
  /** The repair that comes before the healing, such as a SIGCONT. */
  end?(scene: Scene): void;
}

/** A failover of `timing: fast` is over by then, in milliseconds. */
const TAKEN_OVER_MS = 4_500;

const NO_WITNESS: readonly Kind[] = ["three", "tie-breaker"];

const names = (servers: readonly LabServer[]) => servers.map(({ name }) => name);
const one = (from: readonly string[], to: readonly string[]): Direction[] =>
  from.flatMap((a) => to.map((b) => [a, b] as const));
const both = (from: readonly string[], to: readonly string[]) => [...one(from, to), ...one(to, from)];

/** All of them, in the order of the table. */
export const FAULTS: readonly LabFault[] = [
  {
    name: "crash of the agent (kill -9)",
    clusters: KINDS,
    expected: () => "moves",
    strike: ({ activeServer }) => activeServer.kill(),
    mostMs: (kind) => kind === "tie-breaker" ? undefined : RELEASED_MS,
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "power loss",
    clusters: KINDS,
    expected: () => "moves",
    strike: ({ cluster, activeServer }) => cluster.network.powerOff(activeServer.name),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "link cut (cable of the carrier)",
    clusters: KINDS,
    expected: () => "moves",
    strike: ({ cluster, activeServer }) => cluster.network.cable(activeServer.name, false),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "agent paused 1 s (SIGSTOP)",
    clusters: KINDS,
    expected: () => "either",
    strike: ({ activeServer }) => activeServer.signal("SIGSTOP"),
    holdMs: 1_000,
    end: ({ activeServer }) => activeServer.signal("SIGCONT"),
  },
  {
    name: "agent paused 10 s (SIGSTOP)",
    clusters: KINDS,
    expected: () => "moves",
    strike: ({ activeServer }) => activeServer.signal("SIGSTOP"),
    holdMs: 10_000,
    end: ({ activeServer }) => activeServer.signal("SIGCONT"),
  },
  {
    name: "cut: carrier <-> everybody",
    clusters: KINDS,
    expected: () => "moves",
    strike: ({ cluster, activeServer, peers }) =>
      cluster.network.cut(both([activeServer.name], [...names(peers), arbiterOf(cluster.kind), "client", "aws"])),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "cut: carrier <-> all peers only",
    clusters: KINDS,
    expected: (kind) => ({ three: "moves", "tie-breaker": "splits", witness: "stays" } as const)[kind],
    strike: ({ cluster, activeServer, peers }) => cluster.network.cut(both([activeServer.name], names(peers))),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "cut: carrier <-> one of two peers",
    clusters: ["three"],
    expected: () => "stays",
    strike: ({ cluster, activeServer, peers }) =>
      cluster.network.cut(both([activeServer.name], names(peers.slice(0, 1)))),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "cut one way: carrier -> peers",
    clusters: KINDS,
    expected: (kind) => kind === "witness" ? "stays" : "moves",
    strike: ({ cluster, activeServer, peers }) => cluster.network.cut(one([activeServer.name], names(peers))),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "cut one way: peers -> carrier",
    clusters: KINDS,
    expected: (kind) => kind === "three" ? "moves" : "stays",
    strike: ({ cluster, activeServer, peers }) => cluster.network.cut(one(names(peers), [activeServer.name])),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "cut: carrier <-> NAT only",
    clusters: NO_WITNESS,
    expected: () => "stays",
    strike: ({ cluster, activeServer }) => cluster.network.cut(both([activeServer.name], ["nat"])),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "NAT dead",
    clusters: NO_WITNESS,
    expected: () => "stays",
    strike: ({ cluster }) => cluster.network.powerOff("nat"),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "cut: carrier <-> peer and witness",
    clusters: ["witness"],
    expected: () => "moves",
    strike: ({ cluster, activeServer, peers }) =>
      cluster.network.cut(both([activeServer.name], [...names(peers), WITNESS.name])),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "cut: carrier <-> witness only",
    clusters: ["witness"],
    expected: () => "stays",
    strike: ({ cluster, activeServer }) => cluster.network.cut(both([activeServer.name], [WITNESS.name])),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "cut: standby <-> witness only",
    clusters: ["witness"],
    expected: () => "stays",
    strike: ({ cluster, peers }) => cluster.network.cut(both(names(peers), [WITNESS.name])),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "witness dead",
    clusters: ["witness"],
    expected: () => "stays",
    strike: ({ cluster }) => cluster.network.powerOff(WITNESS.name),
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "witness dead, then link cut",
    clusters: ["witness"],
    expected: () => "stops",
    strike: async ({ cluster, activeServer, peers }) => {
      await cluster.network.powerOff(WITNESS.name);
      await cluster.network.cut(both([activeServer.name], names(peers)));
    },
    holdMs: TAKEN_OVER_MS,
  },
  {
    name: "orderly stop (SIGTERM)",
    clusters: KINDS,
    expected: () => "moves",
    strike: ({ activeServer }) => activeServer.signal("SIGTERM"),
    holdMs: 2_500,
  },
  {
    name: "planned move",
    clusters: KINDS,
    expected: () => "moves",
    strike: ({ activeServer, peers }) => activeServer.baton("move", GROUP, peers[0]!.name),
    holdMs: 2_500,
  },
];
