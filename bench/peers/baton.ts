/**
 * Baton on three servers, with an address on the network segment or a route in EC2.
 *
 * @module
 */
import { join } from "node:path";
import type { AgentView } from "../../core/agent/view.ts";
import { timingFor } from "../../core/cluster/timing.ts";
import { run } from "../../tests/kit/commands.ts";
import { KEY } from "../measure/local_agent.ts";
import type { Contender } from "./contender.ts";
import { SERVERS, type Testbed, TOPOLOGY } from "./testbed.ts";

/** The name under which the results of an earlier executable are reported. */
export const BEFORE = "Baton before, aws-vip";

/** The timeout of a command. A move on a CPU-starved server takes many seconds. */
const COMMAND_TIMEOUT_MS = 120_000;

/** The agents of one cluster. */
export class Agents {
  /** `rest` is `cluster.yaml` without the name of the cluster, its key, state and servers. */
  constructor(
    private readonly testbed: Testbed,
    private readonly executable: string,
    readonly servers: readonly string[],
    private readonly rest: string,
  ) {}

  /** Starts the agent of a server. Returns its process id. */
  async start(server: string): Promise<number> {
    const { network, sandbox } = this.testbed;
    const directory = this.testbed.directoryOf(server);
    const servers = this.servers.map((name) => `${name}: { interconnect: ${network.host(name).ip} }`);
    const head = `cluster: bench\nkey: baton.key\nstate: state\nservers: { ${servers.join(", ")} }\n`;
    await Deno.writeTextFile(join(directory, "baton.key"), KEY, { mode: 0o600 });
    await Deno.writeTextFile(join(directory, "cluster.yaml"), head + this.rest);
    const env = sandbox.servers.includes(server) ? sandbox.env(server) : {};
    return this.testbed.daemon(
      server,
      [this.executable, "run", "-c", "cluster.yaml", "--server", server, "--no-power"],
      env,
    );
  }

  /** Returns the status of a server; undefined if it does not answer. */
  status(server: string): Promise<AgentView | undefined> {
    const curl = ["curl", "--silent", "--noproxy", "*", "http://127.0.0.1:7711/api/v1/status"];
    return this.testbed.network.run(server, curl).then((text) => JSON.parse(text), () => undefined);
  }

  /** Returns whether each group is online, and all agents report that all servers could take it. */
  async isReady(): Promise<boolean> {
    const all = await Promise.all(this.servers.map((server) => this.status(server)));
    return all.every((status) =>
      status?.view.groups.every(({ servers }) =>
        servers.some(({ status }) => status === "online") && servers.every(({ ready, why }) => ready && why === null)
      )
    );
  }

  /** Runs a `baton` command on a server. */
  async runCommand(server: string, ...args: string[]): Promise<void> {
    const file = join(this.testbed.directoryOf(server), "cluster.yaml");
    const enter = ["ip", "netns", "exec", this.testbed.network.namespace(server)];
    await run([...enter, this.executable, ...args, "-c", file], undefined, COMMAND_TIMEOUT_MS);
  }
}

/**
 * Returns a cluster with `floating-ip`. Its address probe is as short as possible, because keepalived does not probe.
 */
export function batonOnSegment(testbed: Testbed, executable: string, detectionMs: number): Contender {
  const vip = "10.0.50.2";
  const resource = `{ type: floating-ip, ip: ${vip}, probe: 50ms }`;
  const agents = new Agents(testbed, executable, SERVERS.baton, fileOf(detectionMs, resource));
  return { name: "Baton, floating-ip", vip, isRouted: false, ...handsOf(agents, detectionMs) };
}

/** Returns a cluster with `aws-vip`. The cluster of an earlier executable has its own servers and address. */
export function batonOnEc2(testbed: Testbed, executable: string, detectionMs: number, isEarlier = false): Contender {
  const [vip, servers] = isEarlier ? ["10.1.0.22", SERVERS.before] : ["10.1.0.20", SERVERS.batonOnEc2];
  testbed.route(vip);
  const [first, ...others] = servers.map((server) => TOPOLOGY.servers.find(({ name }) => name === server)!);
  const enis = others.map(({ name, eniId }) => `${name}: { eni: ${eniId} }`).join(", ");
  const resource = `{ type: aws-vip, ip: ${vip}, vpc: vpc-1234abcd, eni: ${first!.eniId}, individually: { ${enis} } }`;
  const agents = new Agents(testbed, executable, servers, fileOf(detectionMs, resource));
  return { name: isEarlier ? BEFORE : "Baton, aws-vip", vip, isRouted: true, ...handsOf(agents, detectionMs) };
}

function fileOf(detectionMs: number, resource: string): string {
  return `timing: { detection: ${detectionMs}ms }\ngroups: { web: { resources: { vip: ${resource} } } }\n`;
}

function handsOf(agents: Agents, detectionMs: number): Omit<Contender, "name" | "vip" | "isRouted"> {
  return {
    intervalMs: timingFor(detectionMs).intervalMs,
    servers: agents.servers,
    start: (server) => agents.start(server),
    isReady: () => agents.isReady(),
    move: (activeServer, to) => agents.runCommand(activeServer, "move", "web", to),
  };
}
