/**
 * A cluster of the network lab: servers, a NAT instance or a witness, a client and the mock AWS, each in its own
 * network namespace.
 *
 * @module
 */
import { join } from "node:path";
import { type Sandbox, startSandbox, type Topology } from "../../../sandbox/mod.ts";
import { Cluster } from "../../kit/cluster.ts";
import { AgentApi } from "./agent_api.ts";
import { ProbeClient } from "./client.ts";
import { clusterFile, GROUP, VIP } from "./cluster_file.ts";
import { nowMs, run } from "../../kit/commands.ts";
import { sleep, until } from "../../kit/wait.ts";
import { arbiterOf, AWS, EC2_LATENCY_MS, type Kind, topologyOf } from "./kinds.ts";
import type { Network } from "./network.ts";
import { Observer } from "./observer.ts";
import { RouteMirror } from "./routes.ts";
import { APP_PORT, appPidFile, LabServer } from "./server.ts";
import { LabWitness } from "./witness.ts";

/** The time within which a cluster without network faults settles, also on a busy machine. */
const SETTLE_MS = 120_000;
const POLL_INTERVAL_MS = 20;
const START_APART_MS = 700;
/**
 * A tie-breaker supports a failover only once it has been reachable for the detection time; "ready" does not wait for
 * that.
 */
const TRUSTED_MS = 4_000;

/** A running cluster. */
export class LabCluster {
  readonly client: ProbeClient;
  readonly observer: Observer;
  readonly mirror: RouteMirror;
  /** Undefined if the cluster has no witness. */
  readonly witness: LabWitness | undefined;
  #wholeMs = -Infinity;

  private constructor(
    readonly kind: Kind,
    readonly network: Network,
    readonly topology: Topology,
    private readonly sandbox: Sandbox,
    readonly servers: readonly LabServer[],
    directory: string,
  ) {
    this.client = new ProbeClient(network, APP_PORT);
    this.observer = new Observer(
      network,
      servers.map(({ name }) => name),
      VIP,
      APP_PORT,
      (name) => appPidFile(join(directory, name)),
    );
    this.mirror = new RouteMirror(network, sandbox, topology);
    this.witness = kind === "witness" ? new LabWitness(network, directory) : undefined;
  }

  /** Sets the cluster up on a network whose "aws" namespace this process runs in. No agent runs yet. */
  static async make(network: Network, kind: Kind, directory: string, executable?: string): Promise<LabCluster> {
    const topology = topologyOf(kind);
    const sandbox = await startSandbox(topology, { host: AWS.ip });
    sandbox.faults.add({ kind: "latency", ms: EC2_LATENCY_MS });
    const api = await AgentApi.make(directory, topology.servers);
    const kit = new Cluster(directory, (name, directory) => {
      const ip = topology.servers.find((server) => server.name === name)!.privateIp;
      return LabServer.make(
        { name, ip, directory, env: sandbox.env(name), api, ...executable && { executable } },
        network,
      );
    });
    for (const { name } of topology.servers) {
      await kit.add(name, ({ directory }) => clusterFile(kind, topology, name, directory));
    }
    return new LabCluster(kind, network, topology, sandbox, kit.hosts, directory);
  }

  server(name: string): LabServer {
    return this.servers.find((server) => server.name === name)!;
  }

  /** Starts all agents and the client, and waits until the cluster has settled. */
  async start(): Promise<void> {
    await this.witness?.start();
    for (const server of this.servers) {
      server.start();
      // Each needs a second of processor time to start, which on a small machine would delay the others' heartbeats.
      await sleep(START_APART_MS);
    }
    this.client.start(VIP, this.servers);
    await this.settle();
  }

  /** Returns the server whose agent reports the group online on itself. */
  async activeServer(): Promise<LabServer | undefined> {
    for (const server of this.servers) {
      if ((await server.status())?.view.groups[0]?.status === "online") return server;
    }
    return undefined;
  }

  /** Returns whether one server runs the group and serves the client, and every other could take over. */
  async settled(): Promise<boolean> {
    const [activeServer, ...more] = this.observer.activeServers();
    if (activeServer === undefined || more.length > 0 || this.mirror.target() !== activeServer) return false;
    if (this.client.latest(nowMs(), 500) !== activeServer) return false;
    for (const server of this.servers) {
      const view = (await server.status())?.view;
      if (!view?.groups[0]?.servers.every(({ ready }) => ready) || view.witness?.reached === false) return false;
    }
    return (await this.server(activeServer).status())?.view.groups[0]?.status === "online";
  }

  /**
   * Waits until it is {@linkcode settled} in `samples` consecutive polls, because "ready" does not cover the warm-up
   * after a start.
   */
  async settle(samples = 40): Promise<LabServer> {
    let calm = 0;
    await until("the cluster settles", async () => {
      await this.revive();
      calm = nowMs() - this.#wholeMs > TRUSTED_MS && await this.settled() ? calm + 1 : 0;
      return calm >= samples;
    }, { withinMs: SETTLE_MS, everyMs: POLL_INTERVAL_MS, describeFailure: () => this.logs(12) });
    return (await this.activeServer())!;
  }

  /** Restarts the agents that have exited, as a service manager does. */
  async revive(): Promise<void> {
    for (const server of this.servers) {
      if (!server.died) continue;
      await server.kill();
      server.start();
    }
  }

  /** Restores the network and the power of every machine, and starts all agents. */
  async heal(): Promise<void> {
    await this.network.cut([]);
    await this.network.powerOn(arbiterOf(this.kind));
    await this.witness?.resume();
    this.#wholeMs = nowMs();
    for (const server of this.servers) {
      await this.network.powerOn(server.name);
    }
    await this.revive();
  }

  /** An operator starts a group that both servers have stopped. */
  async startGroup(): Promise<void> {
    await this.servers[0]!.baton("start", GROUP);
  }

  async logs(lines: number): Promise<string> {
    const logs = await Promise.all(
      this.servers.map(async (server) => `--- ${server.name}\n${await server.log(lines)}`),
    );
    const now = this.servers.map(({ name }) => `${name} ${JSON.stringify(this.observer.sees(name))}`).join(", ");
    return `${now}, routes to ${this.mirror.target()}\n${logs.join("\n")}`;
  }

  async close(): Promise<void> {
    this.observer.stop();
    await this.client[Symbol.asyncDispose]();
    await this.mirror.stop();
    for (const server of this.servers) {
      server.signal("SIGCONT");
      await server.kill();
    }
    for (const server of this.servers) {
      for (const pid of await this.network.processes(server.name)) {
        await run(["kill", "-9", String(pid)]).catch(() => {});
      }
    }
    await this.witness?.kill();
    await this.sandbox.close();
  }
}
