/** A test fixture: the coordinator of `baton apply`, with a fake view of the cluster and fake peers. */
import type { VersionMetadata } from "../../../../core/features/apply/config_store.ts";
import type { Participant } from "../../../../core/features/apply/participant.ts";
import { Coordinator } from "../../../../core/features/apply/coordinator.ts";
import { commitFile, type FileVersion, prepareFile, pretestFile } from "../../../../core/features/apply/rpcs.ts";
import type { View } from "../../../../core/cluster/view.ts";
import type { Change } from "../../../../core/config/change.ts";

/** Deviations from the default: three reachable servers, of which server1 applies a change that needs no action. */
export interface CoordinatorSetup {
  servers?: readonly string[];
  offline?: readonly string[];
  view?: Partial<Record<keyof View, unknown>>;
  change?: Partial<Change>;
  /** The highest generation known locally (`generation`) and on the other servers (`others`). */
  generation?: number;
  others?: number;
  /** Called when another server is asked to prepare a configuration, or to commit it. */
  prepared?(server: string, applied: VersionMetadata): Promise<void>;
  committed?(server: string, applied: VersionMetadata): Promise<void>;
  commit?(): void;
  frozenMeanwhile?: string;
}

/** Returns the coordinator on server1. */
export function fakeCoordinator(facts: CoordinatorSetup): Coordinator {
  const { servers = ["server1", "server2", "server3"], offline = [], generation = 1, others = generation } = facts;
  const view = {
    votes: { visible: servers, total: servers.length, majority: Math.floor(servers.length / 2) + 1, quorum: true },
    tieBreaker: null,
    servers: servers.map((name) => ({ name, status: offline.includes(name) ? "offline" : "online", votes: [name] })),
    groups: [],
    ...facts.view,
  };
  const change: Change = {
    reach: "agent",
    monitors: [],
    groups: [],
    moves: [],
    movesOn: {},
    restarts: [...servers],
    givers: [],
    heirs: [],
    timing: false,
    replaced: [],
    tieBreakers: false,
    witness: false,
    down: [],
    copies: [],
    gone: [],
    added: [],
    refusals: [],
    bearable: true,
    warnings: [],
    ...facts.change,
  };
  const ask = async (server: string, { name }: { name: string }, asked: unknown) => {
    if (name === prepareFile.name) await facts.prepared?.(server, (asked as FileVersion).applied);
    if (name === commitFile.name) await facts.committed?.(server, asked as VersionMetadata);
    if (name === pretestFile.name) return { found: [], serving: [] };
    return name === prepareFile.name ? { refused: null } : null;
  };
  const applying = {
    versions: {
      applied: { generation, digest: "old", order: [], mayMove: false, by: "" },
      prepare: () => Promise.resolve(),
    },
    peerConfigs: { generation: others, all: () => [{ server: "server2", generation: others }] },
    host: { server: "server1", view: () => view, ask, handle: () => {} },
    pretest: () => Promise.resolve({ found: [], serving: [] }),
    prepare: () => Promise.resolve({ change, config: { servers: [], groups: [] } }),
    commit: () => Promise.resolve(facts.commit?.()),
    abort: () => Promise.resolve(),
  };
  const decide = ({ generation }) => ({ generation: generation + 1, proposal: null, old: [], obstacles: [] });
  return new Coordinator(
    applying as unknown as Participant,
    () => ({ decide, frozenMeanwhile: facts.frozenMeanwhile }) as never,
  );
}
