/** Real agents on simulated machines, each with a real Redis. A relay plays the group's floating address. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { Connection } from "../../../plugins/redis/connection.ts";
import { BATON } from "../../kit/baton.ts";
import { sleep, until } from "../../kit/wait.ts";
import { PASSWORD } from "./fixture.ts";
import { ADDRESS, type Flavor, RedisServer } from "./redis_server.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback, type LoopbackCluster } from "../../kit/loopback.ts";
import { jsonOf } from "../../kit/agents.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";

/** The relay follows this address, because a floating address can't be on loopback. */
const SIMULATED_IP = "192.0.2.1";

/** A Redis server, and the machine of the agent beside it. */
export class Server extends RedisServer {
  machine!: Machine;

  constructor(readonly name: string, ...redis: ConstructorParameters<typeof RedisServer>) {
    super(...redis);
  }

  get holdsAddress(): boolean {
    return this.machine.addresses().includes(SIMULATED_IP);
  }

  /** Its log includes its standard output, which must not show the password either. */
  startAgent(): void {
    this.machine.startAs(["sh", "-c", 'exec "$@" >&2', "sh", ...BATON]);
  }

  /** Runs a command against its agent. */
  async baton(...args: string[]): Promise<{ success: boolean; text: string }> {
    const { status, text } = await this.machine.ask(...args);
    return { success: status === 0, text };
  }

  /** Returns the cluster as the agent sees it; undefined if it does not answer. */
  async view() {
    return (await jsonOf(this.machine).catch(() => undefined))?.view;
  }
}

export function move(from: Server, to: Server, ...more: string[]): ReturnType<Server["baton"]> {
  return from.baton("move", "main", to.name, "--wait", "120", ...more);
}

export class Site implements AsyncDisposable {
  readonly port: number = freePort();
  readonly servers: Server[];
  /** The delay of the replication through the address. What is on its way when the address moves is lost. */
  lagMs = 0;
  readonly #sockets = new Set<Socket>();
  readonly #relay = createServer((client) => this.#forward(client)).listen(this.port, ADDRESS);

  private constructor(private readonly cluster: LoopbackCluster, flavor: Flavor, names: string) {
    this.servers = [...names].map((name, index) => new Server(name, flavor, `127.0.0.${11 + index}`, this.port));
  }

  /** Starts the Redis servers, but no agent. */
  static async create(flavor: Flavor, names = "ab", groupKeys = {}, resourceKeys = {}): Promise<Site> {
    const site = new Site(await Cluster.on(loopback), flavor, names);
    const each = (value: (server: Server) => object) =>
      Object.fromEntries(site.servers.map((server) => [server.name, value(server)]));
    const shared = { replicaOf: ADDRESS, service: "baton-test-none", ...resourceKeys };
    const resources = {
      db: { type: "redis", ...shared, individually: each(({ login }) => login) },
      vip: { type: "floating-ip", ip: SIMULATED_IP, nic: "eth0", probe: "50ms" },
    };
    const servers = each(({ host }) => ({ interconnect: `${host}:${freePort()}` }));
    const groups = { main: { stopTime: "5s", resources, ...groupKeys } };
    const file = JSON.stringify({ cluster: "lab", state: "state", servers, groups });
    for (const server of site.servers) {
      const options = { mac: `02:00:00:00:00:0${server.name}`, env: { AWS_EC2_METADATA_DISABLED: "true" } };
      server.machine = await site.cluster.add(server.name, file, options);
    }
    // A Redis connects to the relay at once, which looks at all machines.
    for (const server of site.servers) await server.start();
    return site;
  }

  /** Starts the agents, and returns the servers once they replicate, the active one first. */
  async run(): Promise<Server[]> {
    for (const server of this.servers) server.startAgent();
    await this.until("a server is active", () => this.servers.some(({ holdsAddress }) => holdsAddress));
    await this.settled();
    return this.servers.toSorted((a, b) => Number(b.holdsAddress) - Number(a.holdsAddress));
  }

  async until(what: string, met: () => boolean | Promise<boolean>): Promise<void> {
    await until(what, met, { withinMs: 120_000, everyMs: 100, describeFailure: () => this.cluster.logs() });
  }

  serves(server: Server): Promise<void> {
    return this.until(
      `${server.name} serves`,
      async () =>
        (await server.view())?.groups[0].status === "online" && await server.isPrimary() && server.holdsAddress,
    );
  }

  /** Waits until all standbys have the data, and are eligible. */
  async settled(): Promise<void> {
    const active = this.servers.find(({ holdsAddress }) => holdsAddress)!, token = crypto.randomUUID();
    await this.serves(active);
    await this.until(`${active.name} takes writes`, async () => await active.cli("set", "token", token) === "OK");
    for (const one of this.servers) {
      await this.until(`${one.name} replicates`, async () => await one.cli("get", "token") === token);
    }
    await this.until("all are eligible", async () => {
      const { groups, servers } = await active.view();
      return groups[0].servers.every(({ ready }: { ready: boolean }) => ready) &&
        !JSON.stringify(servers).includes('"blocks"');
    });
  }

  /** Waits until the status on `viewer` gives this reason why a standby is not ready. */
  reports(viewer: Server, reason: RegExp): Promise<void> {
    return this.until(
      `the status says ${reason}`,
      async () => reason.test(JSON.stringify((await viewer.view()).servers)),
    );
  }

  /** Adds numbers to the set `host` through that host until `signal` aborts. Returns those that were acknowledged. */
  async write(host: string, signal: AbortSignal): Promise<string[]> {
    const acknowledged: string[] = [];
    for (let number = 0; !signal.aborted; await sleep(10)) {
      const connection = new Connection(host, this.port, host);
      try {
        await connection.logIn(signal, undefined, PASSWORD);
        for (;; await sleep(1)) {
          await connection.send(signal, "SADD", host, `${++number}`);
          acknowledged.push(`${number}`);
        }
      } catch {
        connection.close();
      }
    }
    return acknowledged;
  }

  #forward(client: Socket): void {
    const holder = this.servers.find(({ holdsAddress }) => holdsAddress);
    if (!holder) return void client.destroy();
    const server = connect(this.port, holder.host);
    const close = () => [client, server].forEach((socket) => this.#sockets.delete(socket.destroy()));
    const pass = (to: Socket, chunk: Uint8Array) => holder.holdsAddress && !to.destroyed ? to.write(chunk) : close();
    for (const socket of [client, server]) this.#sockets.add(socket.setNoDelay().on("error", close).on("close", close));
    let isReplica = false;
    const queue: { chunk: Uint8Array; atMs: number }[] = [];
    const flush = () => {
      while (queue[0] && (!isReplica || queue[0].atMs + this.lagMs <= performance.now())) {
        pass(client, queue.shift()!.chunk);
      }
    };
    const timer = setInterval(flush, 20);
    client.on("close", () => clearInterval(timer)).on("data", (chunk) => {
      isReplica ||= chunk.includes("PSYNC");
      pass(server, chunk);
    });
    server.on("data", (chunk) => queue.push({ chunk, atMs: performance.now() }) && flush());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.servers) server.signal("SIGCONT");
    await Promise.all(this.servers.map(({ machine }) => machine.stop()));
    const logs = this.servers.map(({ machine }) => machine.log()).join();
    const closed = once(this.#relay.close(), "close");
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all([closed, ...this.servers.map((server) => server[Symbol.asyncDispose]())]);
    await this.cluster.close();
    assert.ok(!logs.includes(PASSWORD), "an agent has logged the password");
  }
}
