/**
 * A cluster of the demo: a topology of the guide in the sandbox, machines with a `cluster.yaml` each, the
 * connections between them, and functions that break them.
 */
import type { Kind } from "./kind.ts";
import { join } from "node:path";
import { eipTopology, type Sandbox, startSandbox, type Topology, vipTopology } from "../mod.ts";
import PORT443 from "../../examples/plugins/port443.ts" with { type: "text" };
import APP from "./app.sh" with { type: "text" };
import { eipFile, type FileParts, threeFile, vipFile, witnessFile } from "./cluster_file.ts";
import { RegionalEndpoint } from "./endpoint.ts";
import { Machine } from "./machine.ts";
import { Observer } from "./observer.ts";
import { freePort } from "./ports.ts";
import { SHORTEST, type Times } from "./times.ts";
import { Wire } from "./wire.ts";

/** The latency of every EC2 call in the demo, in milliseconds. */
export const EC2_LATENCY_MS = 150;
/** The latency of S3 in the region, in milliseconds. */
const S3_LATENCY_MS = 20;
/** The EC2 calls of a VIP. */
const VIP_ACTIONS = ["Describe*", "*Route", "*NetworkInterface*"] as const;

const THREE = ["server1", "server2", "server3"] as const;

const BUCKET = "demo-votes";

const NATS = ["10.0.10.100", "10.0.20.100"] as const;

/** A running cluster of the demo. */
export class DemoCluster {
  readonly observer: Observer;
  #closed: Promise<void> | undefined;

  private constructor(
    readonly kind: Kind,
    readonly topology: Topology,
    readonly sandbox: Sandbox,
    readonly machines: readonly Machine[],
    private readonly wires: readonly Wire[],
    readonly endpoints: ReadonlyMap<string, RegionalEndpoint>,
    readonly times: Times,
  ) {
    this.observer = new Observer(this);
  }

  /**
   * Creates all files under `directory`; no agent runs yet. With a compiled `executable`, each server gets its own copy of
   * it, of the key and of the service, and needs nothing else.
   */
  static async make(kind: Kind, directory: string, executable?: string, times = SHORTEST): Promise<DemoCluster> {
    const topology = kind === "eip" ? eipTopology() : vipTopology(kind === "three" ? { servers: THREE } : {});
    const played = new Map<string, Machine>();
    const wires: Wire[] = [];
    const sandbox = await startSandbox(topology, {
      ...(kind === "witness" ? { buckets: [BUCKET] } : {}),
      // Stopping an instance turns its machine off, and starting it boots the machine with its agent.
      power: (name, power) => power === "off" ? turnOff(played.get(name), wires) : turnOn(played.get(name), wires),
    });
    addLatency(sandbox, kind);
    const names = topology.servers.map(({ name }) => name);
    const ports = names.map(() => freePort());
    // wires[i] relays the packets to server i.
    wires.push(...await Promise.all(ports.map((port) => Wire.open(port))));
    const endpoints = new Map(names.map((name) => [name, new RegionalEndpoint()]));
    await Deno.mkdir(join(directory, "plugins"), { recursive: true });
    await Deno.writeTextFile(join(directory, "baton.key"), crypto.getRandomValues(new Uint8Array(32)).toHex(), {
      mode: 0o600,
    });
    const machines = await Promise.all(topology.servers.map(async (server, me) => {
      const home = join(directory, server.name);
      await Deno.mkdir(home, { recursive: true });
      await Deno.writeTextFile(join(home, "app.sh"), APP);
      const machine = await Machine.make({
        name: server.name,
        directory: home,
        app: join(home, "app.sh"),
        ...(executable === undefined ? {} : await install(executable, home, join(directory, "baton.key"))),
        mac: server.mac,
        reachable: NATS,
        statusPort: freePort(),
        env: sandbox.env(server.name),
      });
      const parts = {
        timing: times.timing,
        statusUrl: machine.statusUrl,
        interconnect: names.map((name, at) => ({ name, port: at === me ? ports[at]! : wires[at]!.port })),
        enis: topology.servers.map(({ name, eniId }) => ({ name, eni: eniId })),
        start: machine.appCommand("start"),
        stop: machine.appCommand("stop"),
        endpointPort: endpoints.get(server.name)!.port,
        nats: NATS,
        bucket: BUCKET,
        key: executable === undefined ? "../baton.key" : "baton.key",
      };
      await Deno.writeTextFile(join(machine.directory, "cluster.yaml"), FILES[kind](parts));
      if (kind === "eip") await dropIn(machine.directory);
      played.set(server.name, machine);
      return machine;
    }));
    return new DemoCluster(kind, topology, sandbox, machines, wires, endpoints, times);
  }

  machine(name: string): Machine {
    return this.machines.find((machine) => machine.name === name)!;
  }

  other(machine: Machine): Machine {
    return this.machines.find((candidate) => candidate !== machine)!;
  }

  /** Cuts the connection between the servers; both still reach everything else. */
  cut(): void {
    for (const wire of this.wires) wire.cut = true;
  }

  /** True while the servers can't reach each other. */
  get isCut(): boolean {
    return this.wires.some(({ cut }) => cut);
  }

  /** Isolates the server: no interconnect, no tie-breaker, no EC2. */
  isolate(machine: Machine): void {
    this.cut();
    machine.reach(false);
    this.endpoints.get(machine.name)!.listen(false);
    this.sandbox.faults.add({ kind: "unreachable", server: machine.name });
  }

  /** Restores all connections. */
  heal(): void {
    for (const wire of this.wires) wire.cut = false;
    for (const machine of this.machines) {
      machine.reach(true);
      this.endpoints.get(machine.name)!.listen(true);
    }
    this.sandbox.faults.clear();
    addLatency(this.sandbox, this.kind);
  }

  /** Returns the server that all routes, or the Elastic IP, point to; null when they disagree. */
  target(): string | null {
    const { region } = this.sandbox;
    const enis = this.kind !== "eip"
      ? region.routeTables.flatMap(({ routes }) => routes.filter(({ destination }) => destination === "10.1.0.20/32"))
        .map((
          { eniId },
        ) => eniId)
      : region.addresses.map(({ association }) => association?.eniId);
    const [first, ...others] = enis;
    if (first === undefined || others.some((eni) => eni !== first)) return null;
    return this.topology.servers.find(({ eniId }) => eniId === first)?.name ?? null;
  }

  /** Returns the availability zone of a server. */
  zoneOf(machine: Machine): string {
    const { instanceId } = this.topology.servers.find(({ name }) => name === machine.name)!;
    return this.sandbox.region.instances.find(({ id }) => id === instanceId)!.zone;
  }

  /** Fails the zone: its server loses its power, and AWS reports the zone as impaired. */
  async loseZone(machine: Machine): Promise<void> {
    const { region } = this.sandbox;
    const { instanceId } = this.topology.servers.find(({ name }) => name === machine.name)!;
    region.zones.find(({ name }) => name === this.zoneOf(machine))!.state = "unavailable";
    region.instances.find(({ id }) => id === instanceId)!.state = "stopped";
    await turnOff(machine, this.wires);
  }

  /** Makes AWS report all zones and instances as healthy again. */
  restoreZones(): void {
    for (const zone of this.sandbox.region.zones) zone.state = "available";
    for (const instance of this.sandbox.region.instances) instance.state = "running";
  }

  /** Shuts the cluster down. Further calls do nothing. */
  close(): Promise<void> {
    return this.#closed ??= this.#close();
  }

  async #close(): Promise<void> {
    this.observer.stop();
    await Promise.all(this.machines.map((machine) => machine.stop()));
    for (const machine of this.machines) machine.endApp();
    for (const endpoint of this.endpoints.values()) endpoint.close();
    await Promise.all(this.wires.map((wire) => wire.close()));
    await this.sandbox.close();
  }
}

const FILES: Readonly<Record<Kind, (parts: FileParts) => string>> = {
  vip: vipFile,
  eip: eipFile,
  witness: witnessFile,
  three: threeFile,
};

/**
 * A machine without power sends nothing, not even a TCP reset. With two servers, that is equivalent to cutting the
 * interconnect.
 */
async function turnOff(machine: Machine | undefined, wires: readonly Wire[]): Promise<void> {
  for (const wire of wires) wire.cut = true;
  await machine?.powerOff();
}

function turnOn(machine: Machine | undefined, wires: readonly Wire[]): void {
  for (const wire of wires) wire.cut = false;
  machine?.start();
}

/** EC2 is slow, S3 is fast. */
function addLatency({ faults }: Sandbox, kind: Kind): void {
  const near = ["GetObject", "PutObject"].map((action) => ({ action, ms: S3_LATENCY_MS }));
  const far = kind === "witness"
    ? VIP_ACTIONS.map((action) => ({ action, ms: EC2_LATENCY_MS }))
    : [{ ms: EC2_LATENCY_MS }];
  for (const scope of kind === "witness" ? [...near, ...far] : far) faults.add({ kind: "latency", ...scope });
}

/** Copies the files that a compiled Baton needs to a server. */
async function install(executable: string, home: string, key: string): Promise<{ executable: string }> {
  const installed = { executable: join(home, "baton") };
  await Deno.copyFile(executable, installed.executable);
  await Deno.copyFile(key, join(home, "baton.key"));
  return installed;
}

/** Puts the guide's custom monitor beside the `cluster.yaml`, as an operator would. */
async function dropIn(directory: string): Promise<void> {
  await Deno.mkdir(join(directory, "plugins"), { recursive: true });
  await Deno.writeTextFile(join(directory, "plugins", "port443.ts"), PORT443);
}
