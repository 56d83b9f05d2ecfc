/**
 * The AWS of an episode: the project's mock of EC2, S3 and the metadata service, and a network that leads clients to
 * wherever the mock's route or association points.
 *
 * @module
 */
import {
  type Call,
  eipTopology,
  type Sandbox,
  startSandbox,
  type Topology,
  vipTopology,
} from "../../../sandbox/mod.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import { addressOf, OUTSIDE } from "../../kit/guests/network.ts";
import { useSandbox, withGuests } from "../../kit/guests/sandbox.ts";
import { run } from "../../kit/commands.ts";
import { Loops } from "../../kit/loops.ts";
import { EC2_LATENCY_MS } from "../network/kinds.ts";
import { API_FAULTS, type ApiFault } from "./api_faults.ts";
import { VIP } from "./groups.ts";
import type { CloudAddress } from "./plan.ts";
import type { ApiCall } from "./record.ts";

export const BUCKET = "votes";
const FOLLOW_MS = 50;

/** A running region. Its times are those of `nowMs`. */
export class Region implements AsyncDisposable {
  readonly #calls: Call[] = [];
  readonly #faults: number[] = [];
  readonly #loops = new Loops();
  /** The address of the server to which this machine routes the VIP. */
  #routed: string | undefined;

  private constructor(
    private readonly type: CloudAddress,
    private readonly topology: Topology,
    private readonly sandbox: Sandbox,
  ) {
    this.#loops.repeat(FOLLOW_MS, () => this.#follow());
  }

  /** Starts a region whose instances are these two guests. The address leads to the first. */
  static async start(type: CloudAddress, guests: readonly Guest[]): Promise<Region> {
    const servers: [string, string] = [guests[0]!.name, guests[1]!.name];
    const layout = type === "aws-vip" ? vipTopology({ servers, vip: `${VIP}/32` }) : eipTopology({ servers });
    const topology = withGuests(layout, guests);
    const sandbox = await startSandbox(topology, { host: addressOf(OUTSIDE), buckets: [BUCKET] });
    const region = new Region(type, topology, sandbox);
    sandbox.faults.add({ kind: "latency", ms: EC2_LATENCY_MS });
    try {
      await Promise.all(guests.map((guest) => useSandbox(guest, sandbox)));
    } catch (error) {
      await region[Symbol.asyncDispose]();
      throw error;
    }
    return region;
  }

  /** Returns the port at which a server reaches a service. */
  portOf(service: "ec2" | "s3", { name }: Guest): number {
    return Number(new URL(this.sandbox.endpoints(name)[service]).port);
  }

  /** Returns the server to which the address leads the clients, who are in a public subnet. */
  target(): Topology["servers"][number] | undefined {
    const { addresses, routeTables } = this.sandbox.region;
    const holder = this.type === "aws-eip"
      ? addresses[0]!.association
      : routeTables.find(({ tags }) => tags.Name === "Public-AB")!.routes
        .find(({ destination }) => destination === `${VIP}/32`);
    return this.topology.servers.find(({ eniId }) => eniId === holder?.eniId);
  }

  /** Returns where a client's packets go: the internet gateway translates an Elastic IP, or drops them. */
  destinations(): string[] {
    const address = this.type === "aws-vip" ? VIP : this.target()?.privateIp;
    return address === undefined ? [] : [address];
  }

  /** Starts a fault, which lasts until {@linkcode heal}. */
  fail(verb: ApiFault): void {
    this.#faults.push(...API_FAULTS[verb].map((fault) => this.sandbox.faults.add(fault)));
  }

  heal(): void {
    for (const id of this.#faults.splice(0)) this.sandbox.faults.remove(id);
  }

  /** Returns the calls to EC2 that have ended, in the order of their arrival. */
  calls(): ApiCall[] {
    return this.#calls.toSorted((a, b) => a.at - b.at).map(({ at: atMs, server, action, params, outcome }) => ({
      ...{ atMs, server, action, outcome },
      kind: action.startsWith("Describe") ? "read" : params.DryRun === "true" ? "dry run" : "change",
    }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loops[Symbol.asyncDispose]().finally(() => this.sandbox.close());
  }

  /** Plays the VPC's router, and saves the calls before the mock's short log drops them. */
  async #follow(): Promise<void> {
    // The log has the calls to S3 too.
    this.#calls.push(...this.sandbox.calls.list().filter(({ params }) => !("bucket" in params)));
    this.sandbox.calls.clear();
    const via = this.target()?.privateIp;
    if (this.type !== "aws-vip" || via === this.#routed) return;
    this.#routed = via;
    await run(["ip", "route", "replace", ...via ? [VIP, "via", via] : ["blackhole", VIP]]);
  }
}
