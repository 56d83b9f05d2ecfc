/**
 * A cluster for the tests of `baton apply`: three agent processes on the sandbox, or two with a tie-breaker, all with
 * the same configuration.
 */
import { join } from "node:path";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { type Sandbox, startSandbox, type Topology, vipTopology } from "../../../sandbox/mod.ts";
import { SHORTEST } from "../../../sandbox/demo/times.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback, type LoopbackCluster } from "../../kit/loopback.ts";
import { until } from "../../kit/wait.ts";
import { answerOf, fileDigest } from "../../kit/agents.ts";
import { rejectUnknown } from "../../kit/unknown_options.ts";

export const NAMES = ["server1", "server2", "server3"] as const;
/** The addresses of reachable tie-breakers, for clusters of two. */
export const TIE_BREAKERS = ["10.0.10.100", "10.0.20.100"] as const;

/** Returns the start time of each agent. A changed time means a restart. */
export async function startedAt(cluster: ApplyCluster): Promise<Record<string, string>> {
  const seen = await Promise.all(cluster.machines.map((machine) => answerOf(machine)));
  return Object.fromEntries(seen.map(({ server, startedAt }) => [server, startedAt]));
}

/** The cluster. */
export class ApplyCluster {
  private constructor(
    readonly directory: string,
    readonly topology: Topology,
    readonly sandbox: Sandbox,
    readonly machines: readonly Machine[],
    private readonly ports: readonly number[],
  ) {}

  static async make(kit: LoopbackCluster, servers: 2 | 3): Promise<ApplyCluster> {
    const topology = vipTopology({ servers: servers === 2 ? [NAMES[0], NAMES[1]] : [...NAMES] });
    const sandbox = await startSandbox(topology);
    kit.cleanup.defer(() => sandbox.close());
    kit.cleanup.defer(() => kit.hosts.forEach((machine) => machine.endApp()));
    const ports = [...NAMES, "server4"].map(() => freePort());
    for (const { name, mac } of topology.servers) {
      await kit.add(name, "", { mac, reachable: TIE_BREAKERS, env: sandbox.env(name) });
    }
    const cluster = new ApplyCluster(kit.directory, topology, sandbox, kit.hosts, ports);
    for (const machine of kit.hosts) await cluster.write(machine, cluster.file());
    return cluster;
  }

  machine(name: string): Machine {
    return this.machines.find((machine) => machine.name === name)!;
  }

  /** Returns the text of the shared configuration. */
  file(
    parts: {
      interval?: string;
      groups?: string;
      servers?: number;
      timing?: string;
      tieBreaker?: string;
      top?: string;
    } = {},
  ): string {
    const two = this.machines.length === 2;
    const {
      interval = "2s",
      groups = "",
      servers = this.machines.length,
      timing = SHORTEST.timing,
      top = "",
      tieBreaker = TIE_BREAKERS[0],
      ...unknown
    } = parts;
    rejectUnknown(unknown);
    const quorum = two ? `quorum: { nat: { type: ping, addresses: [${tieBreaker}] } }\n` : "";
    const names = [...NAMES, "server4"].slice(0, servers);
    const [first, ...others] = this.topology.servers;
    const app = (name: string, action: "start" | "stop") =>
      JSON.stringify(this.machines.find((one) => one.name === name)!.appCommand(action));
    const activeServers = NAMES.slice(0, this.machines.length);
    const own = activeServers.slice(1).map((name) =>
      `          ${name}: { start: ${app(name, "start")}, stop: ${app(name, "stop")} }`
    );
    return `cluster: apply
state: state
timing: ${timing}
aws: { timeout: 2s }
servers:
${names.map((name, at) => `  ${name}: { interconnect: 127.0.0.1:${this.ports[at]} }`).join("\n")}
${quorum}${top}groups:
  failover1:
    servers: [${activeServers.join(", ")}]
    resources:
      app1:
        type: script
        start: ${app("server1", "start")}
        stop: ${app("server1", "stop")}
        individually:
${own.join("\n")}
      awsvip1:
        type: aws-vip
        ip: 10.1.0.20
        vpc: vpc-1234abcd
        eni: ${first!.eniId}
        individually: { ${others.map(({ name, eniId }) => `${name}: { eni: ${eniId} }`).join(", ")} }
${groups}monitors:
  awsazw1:
    type: aws-az
    zone: ap-northeast-1a
    interval: ${interval}
    recovery: { target: LocalServer, finalAction: none }
`;
  }

  async write(machine: Machine, text: string): Promise<void> {
    await Deno.writeTextFile(join(machine.directory, "cluster.yaml"), text);
  }

  /** `baton apply` of a text, on one server. */
  async apply(machine: Machine, text: string, ...options: string[]): ReturnType<Machine["baton"]> {
    // Paths in a configuration are relative to its directory, so it goes into the server's.
    const path = join(machine.directory, "wanted.yaml");
    await Deno.writeTextFile(path, text);
    return await machine.ask("apply", path, ...options);
  }

  /** Waits until the named servers run this configuration. */
  async allRun(text: string, names = this.machines.map(({ name }) => name)): Promise<void> {
    const digest = fileDigest(text);
    await until(`${names.join(", ")} run ${digest.slice(0, 12)}`, async () => {
      const seen = await Promise.all(names.map((name) => this.machine(name).status()));
      return seen.every((one) => one?.file.running === digest && one.file.digest === digest);
    });
  }

  /**
   * Starts all agents, and waits until all are reachable and server1 runs the group. On a busy machine another server
   * may have acquired it first.
   */
  async start(): Promise<void> {
    for (const machine of this.machines) machine.start();
    const [server1] = this.machines;
    await until("failover1 is carried", async () => {
      const seen = await Promise.all(this.machines.map((machine) => machine.status()));
      const online = seen.some((one) => one?.view.groups[0]?.status === "online");
      return online && seen.every((one) => one?.view.servers.every(({ status }) => status === "online"));
    });
    await this.moveGroupTo("failover1", server1!);
  }

  /** Moves a group to a server if it is elsewhere, and waits until it is online there. */
  async moveGroupTo(group: string, machine: Machine): Promise<void> {
    await until(`${machine.name} carries ${group}`, async () => {
      const groups = (await machine.status())?.view.groups ?? [];
      const { carrier, status } = groups.find(({ name }) => name === group) ?? {};
      if (carrier === machine.name && status === "online") return true;
      await machine.ask("move", group, machine.name);
      return false;
    });
  }
}

/** Runs `work` with a cluster in a temporary directory. */
export async function withCluster(work: (cluster: ApplyCluster) => Promise<void>, servers: 2 | 3 = 3): Promise<void> {
  const kit = await Cluster.on(loopback);
  const cluster = await ApplyCluster.make(kit, servers);
  await kit.run(() => work(cluster));
}
