/**
 * Three servers with BIRD and an agent each, and a router with FRR, in network namespaces. The mock AWS is optional.
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { vipTopology } from "../../../sandbox/mod.ts";
import { BATON } from "../../kit/baton.ts";
import { run } from "../../kit/commands.ts";
import { Network, removeNamespaces } from "../../lab/network/network.ts";
import { until } from "../../kit/wait.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback, type LoopbackCluster } from "../../kit/loopback.ts";

export const VIP = "10.1.0.20";
export const SERVERS = ["server1", "server2", "server3"] as const;

/** This server uses a multihop session, as if the router were in another subnet. */
const MULTIHOP = "server3";
export const ROUTER = "10.0.0.254";
export const ROUTE_SERVER = "rs-0123456789abcdef0";
/** The address of the group with `aws-vip`. */
const AWS_VIP = "10.1.0.21";
export const TOPOLOGY = vipTopology({ vip: `${AWS_VIP}/32`, servers: SERVERS });
/** The timeout of every wait. It is generous, and asserts nothing about speed. */
const WAIT_TIMEOUT_MS = 120_000;

const ipOf = (server: string) => `10.0.0.${server.at(-1)}`;

const FRR = `router bgp 65000
 no bgp ebgp-requires-policy
${SERVERS.map((name) => ` neighbor ${ipOf(name)} remote-as 65001\n neighbor ${ipOf(name)} bfd\n`).join("")}\
 neighbor ${ipOf(MULTIHOP)} ebgp-multihop
 neighbor ${ipOf(MULTIHOP)} update-source ${ROUTER}
`;

function clusterFile(timing: string): string {
  return `cluster: routed
state: state
timing: ${timing}
emergencyStop: stop-service
servers: { ${SERVERS.map((name) => `${name}: { interconnect: ${ipOf(name)} }`).join(", ")} }
groups:
  web:
    resources:
      vip1:
        type: bgp
        ip: ${VIP}
        peers: [${ROUTER}]
        asn: 65001
        peerAsn: 65000
        socket: bird.ctl
        folder: bird
        monitor: { retries: 0, recovery: { reactivations: 0 } }
        individually: { ${MULTIHOP}: { source: ${ipOf(MULTIHOP)} } }
`;
}

/** Lines to append to the configuration: the route server of `vip1`, and a second group. */
const WITH_AWS = `        routeServer: ${ROUTE_SERVER}
  byApi:
    resources:
      awsvip1:
        type: aws-vip
        ip: ${AWS_VIP}
        vpc: vpc-1234abcd
        individually: { ${TOPOLOGY.servers.map(({ name, eniId }) => `${name}: { eni: ${eniId} }`).join(", ")} }
`;

/** The lab. */
export class RoutedLab implements AsyncDisposable {
  readonly #children: Deno.ChildProcess[] = [];
  /** The environment of each server's agent, to which `startEc2` adds. */
  readonly #envs: Record<string, Record<string, string>> = {};

  private constructor(
    readonly network: Network,
    readonly cluster: LoopbackCluster,
    private readonly prefix: string,
    readonly directory = cluster.directory,
  ) {}

  /** Creates the network and the files. Nothing runs yet. */
  static async make(timing: string): Promise<RoutedLab> {
    const prefix = `bgp${Deno.pid}`;
    const hosts = [...TOPOLOGY.servers.map(({ name, mac }) => ({ name, mac, ip: ipOf(name) })), {
      name: "router",
      ip: ROUTER,
    }];
    const lab = new RoutedLab(await Network.make(prefix, hosts), await Cluster.on(loopback), prefix);
    for (const name of SERVERS) {
      await lab.cluster.add(name, clusterFile(timing), {
        isReal: true,
        command: ["ip", "netns", "exec", lab.network.namespace(name), ...BATON],
        // Each namespace has the default address of the status to itself.
        runOptions: [],
        env: lab.#envs[name] = {},
        files: { "bird.conf": `router id ${ipOf(name)};\nprotocol device {}\n` },
      });
    }
    return lab;
  }

  async startRouter(): Promise<void> {
    const home = join(this.directory, "router");
    await Deno.mkdir(home);
    await Deno.writeTextFile(join(home, "bgpd.conf"), FRR);
    // FRR insists on its own user.
    await run(["chown", "-R", "frr:frr", home]);
    await Deno.chmod(this.directory, 0o755);
    for (const daemon of ["zebra", "bfdd", "bgpd"]) {
      const config = daemon === "bgpd" ? `${home}/bgpd.conf` : "/dev/null";
      const own = ["-f", config, "-i", `${home}/${daemon}.pid`, "-z", `${home}/zserv`, "--vty_socket", home, "-P", "0"];
      this.#spawn("router", [
        `/usr/lib/frr/${daemon}`,
        ...own,
        ...daemon === "bfdd" ? ["--bfdctl", `${home}/bfd`] : [],
      ]);
      await this.until(`${daemon} runs`, () => Deno.stat(`${home}/${daemon}.vty`).then(Boolean, () => false));
    }
  }

  /** Starts EC2, and adds AWS to the configurations. Returns a function that toggles whether EC2 responds. */
  async startEc2(): Promise<() => Promise<void>> {
    const program = [Deno.execPath(), "run", "-A", fileURLToPath(new URL("./ec2_program.ts", import.meta.url))];
    const args = ["netns", "exec", this.network.namespace("router"), ...program];
    const child = new Deno.Command("ip", { args, stdin: "piped", stdout: "piped" }).spawn();
    this.#children.push(child);
    let line = "";
    for await (const text of child.stdout.pipeThrough(new TextDecoderStream())) {
      if ((line += text).endsWith("\n")) break;
    }
    for (const name of SERVERS) {
      Object.assign(this.#envs[name]!, JSON.parse(line)[name]);
      await Deno.writeTextFile(join(this.directory, name, "cluster.yaml"), WITH_AWS, { append: true });
    }
    const input = child.stdin.getWriter();
    return () => input.write(new Uint8Array([10]));
  }

  /** Adds the line that Baton asks for to `bird.conf`. */
  include(server: string): Promise<void> {
    const home = join(this.directory, server);
    return Deno.writeTextFile(join(home, "bird.conf"), `include "${home}/bird/*.conf";\n`, { append: true });
  }

  async startBird(server: string): Promise<void> {
    const home = join(this.directory, server);
    this.#spawn(server, ["bird", "-f", "-c", `${home}/bird.conf`, "-s", `${home}/bird.ctl`]);
    await this.until("BIRD answers", () => this.birdc(server, "show", "status").then(Boolean, () => false));
  }

  /** Makes the BIRD of a server hang. */
  async hangBird(server: string): Promise<void> {
    for (const pid of await this.network.processes(server)) {
      if (await Deno.readTextFile(`/proc/${pid}/comm`).catch(() => "") === "bird\n") Deno.kill(pid, "SIGSTOP");
    }
  }

  birdc(server: string, ...words: string[]): Promise<string> {
    return run(["birdc", "-s", join(this.directory, server, "bird.ctl"), ...words]);
  }

  /** Runs a command on a server. Returns its output as one line, whatever its exit status is. */
  async baton(server: string, ...words: string[]): Promise<string> {
    return (await this.cluster.host(server).baton(...words)).text.replaceAll(/\s+/g, " ");
  }

  /** Returns the servers to which the kernel of the router sends the packets for the VIP. */
  async routedTo(): Promise<string[]> {
    const route = await run(["ip", "-n", this.network.namespace("router"), "route", "show", VIP]);
    return SERVERS.filter((name) => route.includes(`via ${ipOf(name)} `));
  }

  /** Returns whether FRR has a BFD session that is up with each of the servers. */
  async hasBfd(servers: readonly string[]): Promise<boolean> {
    const output = await run(["vtysh", "--vty_socket", join(this.directory, "router"), "-c", "show bfd peers json"]);
    const peers: { peer: string; status: string }[] = JSON.parse(output.slice(output.indexOf("[")));
    return servers.every((name) => peers.some(({ peer, status }) => peer === ipOf(name) && status === "up"));
  }

  /** Waits until something is true. Throws with the logs if it takes too long. */
  async until(what: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
    const describeFailure = () =>
      run(["sh", "-c", 'tail -n 15 "$0"/*.log "$0"/*/agent.log 2>&1; true', this.directory]);
    await until(what, isTrue, { withinMs: WAIT_TIMEOUT_MS, everyMs: 20, describeFailure });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await removeNamespaces(this.prefix);
    await Promise.all(this.#children.map(({ status }) => status));
    await this.cluster.close();
  }

  #spawn(host: string, command: readonly string[]): Deno.ChildProcess {
    const inside = ["ip", "netns", "exec", this.network.namespace(host), ...command];
    const args = ["-c", 'exec "$@" >>"$0" 2>&1', join(this.directory, `${host}.log`), ...inside];
    const child = new Deno.Command("sh", { args, stdin: "null" }).spawn();
    this.#children.push(child);
    return child;
  }
}
