/**
 * The network of the guests, in the namespace in which this process runs: a bridge for each link, with a port for each
 * guest. The firewall of the bridges cuts any direction between any two guests, or between a guest and this process,
 * which plays everything else (AWS, a witness, clients).
 *
 * @module
 */
import { run } from "../commands.ts";

/** The names of the namespaces that are made for guests begin with this. */
export const NAMESPACE = "guests";

/**
 * The networks of the guests: heartbeats and clients use the interconnect, DRBD the mirror link. The shell's is never
 * cut.
 */
export type Link = "interconnect" | "mirror";

/** The number that stands for this process instead of a guest. It has 10.77.0.254 and 10.78.0.254. */
export const OUTSIDE = 0;

export const LINKS = ["interconnect", "mirror", "shell"] as const;
export const BRIDGES: Readonly<Record<typeof LINKS[number], string>> = {
  interconnect: "inter",
  mirror: "mirror",
  shell: "shell",
};
const NETS: Readonly<Record<typeof LINKS[number], string>> = {
  interconnect: "10.77.0",
  mirror: "10.78.0",
  shell: "10.79.0",
};

/** One direction on a link, between numbers of guests. */
export interface Cut {
  link: Link;
  from: number;
  to: number;
  /** Only packets to this port of UDP and TCP. */
  only: number | undefined;
}

/** The address of a guest on a link; {@linkcode OUTSIDE} is this process. */
export function addressOf(guest: number, link: typeof LINKS[number] = "interconnect"): string {
  return `${NETS[link]}.${guest === OUTSIDE ? 254 : guest}`;
}

/** The hardware address of a guest on a link. */
export function hardwareAddress(link: typeof LINKS[number], guest: number): string {
  return `52:54:00:7${7 + LINKS.indexOf(link)}:00:0${guest}`;
}

/** A kernel opens tap devices that exist already. A container adds its own ports at each boot. */
export type Ports = "taps" | "own";

/** The bridges and their ports. */
export class GuestNetwork {
  #cuts: readonly Cut[] = [];
  #loaded = Promise.resolve();

  private constructor(private readonly guests: readonly number[], private readonly taps: readonly number[]) {}

  /** Makes the network. Throws in the namespace of the machine, where it could disturb others. */
  static async make(guests: readonly number[], ports: Ports): Promise<GuestNetwork> {
    if (!(await run(["ip", "netns", "identify"])).startsWith(NAMESPACE)) {
      throw new Error("guests need a network namespace of their own: use the lab's task");
    }
    const network = new GuestNetwork(guests, ports === "taps" ? guests : []);
    const lines = LINKS.flatMap((link) => [
      `link add name ${BRIDGES[link]} type bridge forward_delay 0 mcast_snooping 0`,
      // Otherwise its hardware address would change with its ports.
      `link set ${BRIDGES[link]} address ${hardwareAddress(link, OUTSIDE)} up`,
      `addr add ${addressOf(OUTSIDE, link)}/24 dev ${BRIDGES[link]}`,
      ...network.taps.flatMap((guest) => [
        `tuntap add ${port(link, guest)} mode tap`,
        `link set ${port(link, guest)} master ${BRIDGES[link]} up`,
      ]),
    ]);
    await run(["ip", "-batch", "-"], `${lines.join("\n")}\n`);
    return network;
  }

  /**
   * Drops everything on `link` between guest `one` and `other`, or between `one` and all others when `other` is left
   * out. The network cards keep their carrier, as with a broken path behind a switch.
   */
  async cut(link: Link, one: number, other?: number): Promise<void> {
    const others = other === undefined ? [OUTSIDE, ...this.guests].filter((guest) => guest !== one) : [other];
    await this.drop(link, others.flatMap((guest) => [[one, guest], [guest, one]] as const));
  }

  /** Drops only these directions: everything, or `only` what goes to this port of UDP and TCP. */
  async drop(link: Link, directions: readonly (readonly [from: number, to: number])[], only?: number): Promise<void> {
    await this.replace([...this.#cuts, ...directions.map(([from, to]) => ({ link, from, to, only }))]);
  }

  /** The cuts that are in effect. */
  get cuts(): readonly Cut[] {
    return this.#cuts;
  }

  /** Replaces all cuts by these, in one step. */
  async replace(cuts: readonly Cut[]): Promise<void> {
    this.#cuts = cuts;
    // Serialized, so that an earlier set of rules never replaces a later one.
    await (this.#loaded = this.#loaded.then(() => this.#load()));
  }

  /** Heals a link, or everything. */
  async heal(link?: Link): Promise<void> {
    await this.replace(this.#cuts.filter((cut) => link !== undefined && cut.link !== link));
  }

  /** Removes the bridges and ports. No guest may run any more. */
  async remove(): Promise<void> {
    await this.heal();
    const lines = LINKS.flatMap((link) => [
      ...this.taps.map((guest) => `link del ${port(link, guest)}`),
      `link del ${BRIDGES[link]}`,
    ]);
    await run(["ip", "-batch", "-"], `${lines.join("\n")}\n`);
  }

  async #load(): Promise<void> {
    const rules = { forward: [] as string[], input: [] as string[], output: [] as string[] };
    for (const { link, from, to, only } of this.#cuts) {
      const drop = only === undefined ? "drop" : `meta l4proto { tcp, udp } th dport ${only} drop`;
      if (to === OUTSIDE) rules.input.push(`iifname "${port(link, from)}" ${drop}`);
      else if (from === OUTSIDE) rules.output.push(`oifname "${port(link, to)}" ${drop}`);
      else rules.forward.push(`iifname "${port(link, from)}" oifname "${port(link, to)}" ${drop}`);
    }
    const chains = Object.entries(rules).map(([hook, lines]) =>
      `chain ${hook} { type filter hook ${hook} priority 0\n${lines.join("\n")}\n}`
    );
    await run(
      ["nft", "-f", "-"],
      `table bridge cut\ndelete table bridge cut\ntable bridge cut {\n${chains.join("\n")}\n}\n`,
    );
  }
}

/** The port of a guest: the device on the bridge that its network card is connected to. */
export function port(link: typeof LINKS[number], guest: number): string {
  return `${BRIDGES[link]}${guest}`;
}
