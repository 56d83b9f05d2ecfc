/**
 * Two real agents whose EC2 is moto: a network made through the API, a mock machine in a directory for each of its two
 * servers, and one `cluster.yaml` for both.
 *
 * @module
 */
import { EC2Client } from "@aws-sdk/client-ec2";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback, type LoopbackCluster } from "../../kit/loopback.ts";
import { type Moto, REGION } from "./moto.ts";
import { buildNetwork, type Network } from "./network.ts";

/** An address that answers the pings of both servers. */
const NAT = "10.50.1.4";
export const VIP = "10.9.0.20";
/** The interval between two samples of where the group really runs. */
const POLL_INTERVAL_MS = 20;

/** The two servers. */
export class MotoCluster implements AsyncDisposable {
  /** The number of samples in which both servers ran the group. */
  overlaps = 0;
  looks = 0;
  readonly #timer: ReturnType<typeof setInterval>;

  private constructor(
    readonly net: Network,
    private readonly kit: LoopbackCluster,
    readonly machines = kit.hosts,
    readonly directory = kit.directory,
  ) {
    this.#timer = setInterval(() => {
      this.looks += 1;
      if (this.activeServers().length > 1) this.overlaps += 1;
    }, POLL_INTERVAL_MS);
  }

  /** Builds the network and lays the servers out; no agent runs yet. */
  static async make(kind: "vip" | "eip", moto: Moto): Promise<MotoCluster> {
    const client = new EC2Client({
      region: REGION,
      endpoint: moto.url,
      credentials: { accessKeyId: moto.env.AWS_ACCESS_KEY_ID!, secretAccessKey: moto.env.AWS_SECRET_ACCESS_KEY! },
    });
    const net = await buildNetwork(client, `${VIP}/32`).finally(() => client.destroy());
    const kit = await Cluster.on(loopback);
    const ports = [freePort(), freePort()];
    for (const [index, { mac }] of net.servers.slice(0, 2).entries()) {
      await kit.add(`server${index + 1}`, (machine) => clusterFile(kind, net, machine, ports), {
        mac,
        reachable: [NAT],
        env: moto.env,
      });
    }
    return new MotoCluster(net, kit);
  }

  /** Returns the servers on which any part of the group is up. */
  activeServers(): string[] {
    return this.machines.filter((machine) => machine.appRuns() || machine.addresses().length > 0)
      .map(({ name }) => name);
  }

  /** The latest log lines of the agents. */
  logs(): Promise<string> {
    return this.kit.logs();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.machines.map((machine) => machine.stop()));
    for (const machine of this.machines) machine.endApp();
    await this.kit.close();
  }
}

function clusterFile(kind: "vip" | "eip", net: Network, machine: Machine, ports: readonly number[]): string {
  const [first, second] = net.servers;
  const address = kind === "vip"
    ? { type: "aws-vip", ip: VIP, vpc: net.vpc }
    : { type: "aws-eip", allocation: net.allocation };
  const resource = {
    ...address,
    eni: first.eni,
    individually: { server2: { eni: second.eni } },
    monitor: { interval: "2s", timeout: "2s" },
  };
  return `cluster: moto-${kind}
state: state
status: ${new URL(machine.statusUrl).host}
timing: fast
aws: { timeout: 2s }
servers:
  server1: { interconnect: 127.0.0.1:${ports[0]} }
  server2: { interconnect: 127.0.0.1:${ports[1]} }
quorum:
  nat: { type: ping, addresses: [${NAT}] }
groups:
  failover1:
    resources:
      app1:
        type: script
        start: ${JSON.stringify(machine.appCommand("start"))}
        stop: ${JSON.stringify(machine.appCommand("stop"))}
      address1: ${JSON.stringify(resource)}
monitors:
  awsazw1:
    type: aws-az
    zone: ${first.zone}
    individually: { server2: { zone: ${second.zone} } }
    interval: 2s
    timeout: 2s
    recovery: { target: LocalServer, finalAction: none }
`;
}
