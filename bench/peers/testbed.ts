/**
 * The network on which all compared products (contenders) run side by side: separate servers for each, one client, and
 * one mock EC2.
 *
 * @module
 */
import { join } from "node:path";
import { type Sandbox, startSandbox, type Topology, vipTopology } from "../../sandbox/mod.ts";
import { AWS, EC2_LATENCY_MS } from "../../tests/lab/network/kinds.ts";
import type { Host, Network } from "../../tests/lab/network/network.ts";
import { appCommand } from "../../tests/lab/network/server.ts";

/** The servers of each contender. */
export const SERVERS = {
  batonOnEc2: ["server1", "server2", "server3"],
  pacemaker: ["server4", "server5", "server6"],
  baton: ["server7", "server8", "server9"],
  keepalived: ["server10", "server11"],
  before: ["server12", "server13", "server14"],
} as const;

/** The instances. */
export const TOPOLOGY: Topology = vipTopology({
  servers: [...SERVERS.batonOnEc2, ...SERVERS.pacemaker, ...SERVERS.before],
});

/** All hosts. */
export const HOSTS: readonly Host[] = [
  ...TOPOLOGY.servers.map(({ name, privateIp, mac }) => ({ name, ip: privateIp, mac })),
  ...[...SERVERS.baton, ...SERVERS.keepalived].map((name, index) => ({ name, ip: `10.0.60.${index + 1}` })),
  { name: "client", ip: "10.0.10.50" },
  AWS,
];

/** The network with its mock EC2. This process runs in the namespace of that EC2. */
export class Testbed implements AsyncDisposable {
  private constructor(readonly network: Network, readonly sandbox: Sandbox, private readonly directory: string) {}

  /** Starts EC2. All files go into `directory`. */
  static async open(network: Network, directory: string): Promise<Testbed> {
    const sandbox = await startSandbox(TOPOLOGY, { host: AWS.ip });
    sandbox.faults.add({ kind: "latency", ms: EC2_LATENCY_MS });
    return new Testbed(network, sandbox, directory);
  }

  /** Gives a further virtual address a route in each table, unless it has one. */
  route(vip: string): void {
    const destination = `${vip}/32`;
    for (const { routes } of this.sandbox.region.routeTables) {
      const model = routes.find((route) => route.eniId !== undefined && route.destination.startsWith("10.1."));
      if (model && !routes.some((route) => route.destination === destination)) routes.push({ ...model, destination });
    }
  }

  /** Returns the directory of a server. */
  directoryOf(server: string): string {
    return join(this.directory, server);
  }

  /** Kills everything that runs on a server, and removes its files. */
  async wipe(server: string): Promise<void> {
    await this.network.powerOff(server);
    await this.network.powerOn(server);
    await Deno.remove(this.directoryOf(server), { recursive: true }).catch(() => {});
    await Deno.mkdir(this.directoryOf(server));
  }

  /** Starts the service. It runs on all servers, so only the address has to move. */
  async serve(server: string): Promise<void> {
    await this.network.run(server, appCommand("start", this.directoryOf(server), server));
  }

  /** Starts a daemon on a server, with its output in the file `log` there. Returns its process id. */
  daemon(server: string, command: readonly string[], env: Record<string, string> = {}): number {
    const inServer = ["ip", "netns", "exec", this.network.namespace(server), ...command];
    // It is a session leader, as under a service manager.
    const args = ["-c", 'exec setsid "$@" >>log 2>&1', "sh", ...inServer];
    const child = new Deno.Command("sh", { args, env, cwd: this.directoryOf(server), stdin: "null" }).spawn();
    child.unref();
    return child.pid;
  }

  /** Returns the end of a server's daemon log. */
  async log(server: string): Promise<string> {
    return (await Deno.readTextFile(join(this.directoryOf(server), "log"))).slice(-1_500);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.sandbox.close();
  }
}
