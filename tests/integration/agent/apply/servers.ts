/**
 * A fixture of three servers that run the `baton apply` protocol without agents. Their files are real, but their
 * engines and the network are fakes.
 */
import { dirname, join } from "node:path";
import { Participant } from "../../../../core/features/apply/participant.ts";
import { Coordinator } from "../../../../core/features/apply/coordinator.ts";
import type { Startup } from "../../../../core/features/apply/startup.ts";
import { digestOf } from "../../../../core/base/synced_files.ts";
import { ConfigRevisions, newRevisions } from "../../../../core/cluster/reconfiguration/revisions.ts";
import { NO_REVISION } from "../../../../core/cluster/reconfiguration/revision.ts";
import { ConfigProposals, type Stamping } from "../../../../core/cluster/reconfiguration/proposals.ts";
import type { Reason } from "../../../../core/cluster/reasons.ts";
import type { View } from "../../../../core/cluster/view.ts";
import type { ClusterConfig } from "../../../../core/config/config.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { sleep } from "../../../kit/wait.ts";
import { read, yaml } from "../../../unit/config/fakes.ts";

const NAMES = ["server1", "server2", "server3"];

/** A fake engine for a cluster in which server3 runs an earlier release, so that configurations have no revisions. */
const decide = ({ generation }) => ({ generation: generation + 1, proposal: null, old: ["server3"], obstacles: [] });

/** A fake engine for `me` in a cluster whose configurations have revisions. */
const decideOn = (me: string) => ({ generation, digest, absent }) => {
  const revision = { ...NO_REVISION.edition, generation: generation + 1, digest, servers: NAMES };
  const asked = [me, ...NAMES.filter((name) => name !== me && !absent.includes(name))];
  const proposal = { edition: revision, asked, strict: absent.length > 0, over: [] };
  return { generation: generation + 1, proposal, old: [], obstacles: [] };
};

/** One server of the fixture. */
export interface ApplyServer {
  name: string;
  path: string;
  coordinator: Coordinator;
  applying: Participant;
  /** Loads the committed configuration. */
  loadCommitted(): Promise<void>;
  /** Simulates an agent restart, keeping the directory. */
  restart(origin?: Startup["origin"]): Promise<void>;
  /** Its engine has no quorum. */
  lacksQuorum?: boolean;
  /** The revisions and witness stamps that its engine knows. */
  revisions: ConfigRevisions;
  /** If set, configurations have revisions, and the coordinator calls this for the progress of the witness stamp. */
  stamping?: () => Stamping;
  /** Its agent is stopping. */
  leaving?: boolean;
  /** It is unreachable for the others. */
  away: boolean;
  /** Its journal. */
  journal: Reason[];
  /** The groups as it sees them. */
  groups: Pick<View["groups"][number], "name" | "carrier" | "intent" | "frozen">[];
}

/** Returns a configuration of the three servers with this monitor interval. `top` adds lines. */
export function fileWith(interval: number, top = ""): string {
  return yaml({
    top,
    servers: `servers: { ${NAMES.map((name, at) => `${name}: { interconnect: 10.0.0.${at + 1} }`).join(", ")} }`,
    monitors: `monitors: { m: { type: aws-az, zone: z, interval: ${interval}s } }`,
  });
}

/** Runs `work` with three servers on `fileWith(1)`. Each validation and each RPC takes up to `slowMs`. */
export function withServers(work: (servers: ApplyServer[]) => Promise<void>, slowMs = 0): Promise<void> {
  return inDirectory(async (directory) => {
    const servers = new Map<string, ApplyServer>();
    const pause = () => sleep(Math.random() * slowMs);
    const load = async (path: string, text: string): Promise<ClusterConfig> => {
      await pause();
      return { ...await read(text), path, stateDir: join(dirname(path), "state"), digest: await digestOf(text) };
    };
    const viewOf = (name: string) => ({
      votes: { visible: NAMES, total: 3, majority: 2, quorum: true },
      tieBreaker: null,
      witness: servers.get(name)?.stamping && {},
      leaving: servers.get(name)?.leaving,
      servers: NAMES.map((name) => ({ name, status: servers.get(name)?.away ? "offline" : "online", votes: [name] })),
      groups: servers.get(name)?.groups.map((group) => ({ servers: [], ...group })) ?? [],
    } as unknown as View);
    try {
      for (const name of NAMES) {
        const dir = join(directory, name);
        await Deno.mkdir(join(dir, "state"), { recursive: true });
        const path = join(dir, "cluster.yaml");
        await Deno.writeTextFile(path, fileWith(1), { mode: 0o644 });
        let running = await load(path, fileWith(1));
        const journal: Reason[] = [];
        const loadCommitted = async () => void (running = await load(path, server.applying.versions.committed.text));
        const restart = async (origin = "stored") => {
          await server.applying?.close();
          const local = {
            me: name,
            spec: { servers: NAMES, timing: {} },
            durable: {},
            nowMs: 0,
            markDirty() {},
            log() {},
          };
          const peers = { isMutuallyReachable: (peer: string) => !servers.get(peer)!.away, confirmedMs: () => 0 };
          const revisions = server.revisions = new ConfigRevisions(newRevisions(), local, {}, peers, {
            adopt: () => true,
          });
          const proposals = new ConfigProposals(local, {}, revisions);
          server.applying = await Participant.open({
            server: name,
            running: () => running,
            load: ({ text }) => load(path, text!),
            startup: { committed: { text: fileWith(1), dropIns: {} }, origin },
            hasQuorum: () => !server.lacksQuorum,
            view: () => viewOf(name),
            record: (reasons) => void journal.push(...reasons),
            ask: async (server, { name: asking, answered }, asked, signal) => {
              await pause();
              const handler = servers.get(server)!.applying.handlers.find((one) => one.name === asking)!;
              const answer = await handler.answer(JSON.parse(JSON.stringify(asked)), { server: name, signal });
              return answered.parse(JSON.parse(JSON.stringify(answer)));
            },
            apply: () => Promise.resolve(),
            swap: () => Promise.resolve(),
            move: () => undefined,
            restart: () => {},
            handle: (event) => void (event.type === "generation" && revisions.updateGenerations(event)),
            revision: () => undefined,
            preparedOutcome: () => proposals.preparedOutcome,
            whyKeepPrepared: (gone) => proposals.whyKeepPrepared(gone),
            expect: () => {},
            renewDropIns: () => Promise.resolve(),
          });
          server.applying.start();
          server.coordinator = new Coordinator(
            server.applying,
            () => ({
              decide: server.stamping ? decideOn(name) : decide,
              get stamping() {
                return server.stamping!();
              },
            }),
          );
        };
        const server = { name, path, loadCommitted, restart, away: false, journal, groups: [] } as ApplyServer;
        servers.set(name, server);
        await restart();
      }
      await work([...servers.values()]);
    } finally {
      await Promise.all(servers.values().map(({ applying }) => applying?.close()));
    }
  });
}
