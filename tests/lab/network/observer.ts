/**
 * Samples the ground truth of the network lab: which namespace has the VIP on a NIC, and in which one something listens
 * on the service's port. It reads /proc, which is cheap and unaffected by network cuts. The list of sockets is slow to
 * read (the kernel walks one table for all namespaces), so the continuous sampling only checks whether the service's
 * process is alive.
 *
 * @module
 */
import { nowMs } from "../../kit/commands.ts";
import type { Interval } from "../../kit/intervals.ts";
import { overlapMs, Presence } from "../../kit/overlap.ts";
import type { Network } from "./network.ts";
import { Pressure } from "./pressure.ts";

/** The sampling interval. */
const SAMPLE_INTERVAL_MS = 5;

/** A longer gap between two samples is recorded as a stall. */
const LATE_MS = 40;
/** A longer gap between two samples counts as unknown, not as a time in which the state held. */
const MAX_GAP_MS = 500;

/** The parts of the group that a server has. */
export interface GroupParts {
  address: boolean;
  service: boolean;
}

/** Watches some hosts of a network. */
export class Observer {
  readonly #activity = new Map<string, Presence>();
  readonly #timer: ReturnType<typeof setInterval>;
  readonly #listening: RegExp;
  /** The number of samples so far. */
  looks = 0;
  /** Long gaps between samples, in which the lab itself was stalled. */
  #pauses: Interval[] = [];
  readonly pressure = new Pressure();
  #sampledMs = nowMs();
  /** When the service of a server was kept waiting for a processor. */
  #starved: Interval[] = [];
  /** By process: how long it has waited for a processor in all, in milliseconds. */
  readonly #waitedMs = new Map<string, number>();

  constructor(
    private readonly network: Network,
    private readonly servers: readonly string[],
    private readonly vip: string,
    port: number,
    /** Where the service of a server writes its process id. */
    private readonly pidFile: (server: string) => string,
  ) {
    this.#listening = new RegExp(
      `^ *\\d+: [0-9A-F]{8}:${port.toString(16).toUpperCase().padStart(4, "0")} \\S+ 0A `,
      "m",
    );
    this.forget();
    this.#timer = setInterval(() => this.#sample(), SAMPLE_INTERVAL_MS);
  }

  /** Returns the parts that a server has now. */
  sees(server: string): GroupParts {
    const sockets = Deno.readTextFileSync(`/proc/${this.network.holder(server)}/net/tcp`);
    return { address: this.#hasAddress(server), service: this.#listening.test(sockets) };
  }

  /** The routing table lists each local address as a host route. */
  #hasAddress(server: string): boolean {
    return Deno.readTextFileSync(`/proc/${this.network.holder(server)}/net/fib_trie`).includes(`|-- ${this.vip}\n`);
  }

  #serves(server: string): boolean {
    try {
      const pid = Deno.readTextFileSync(this.pidFile(server)).trim();
      // The command line of a zombie is empty.
      return pid !== "" && Deno.readTextFileSync(`/proc/${pid}/cmdline`) !== "" && this.#noteWaiting(server, pid);
    } catch {
      return false;
    }
  }

  /** The second number of schedstat is the time on the run queue; it grows when the waiting is over. Always true. */
  #noteWaiting(server: string, pid: string): true {
    const key = `${server} ${pid}`;
    const waitedMs = Number(Deno.readTextFileSync(`/proc/${pid}/schedstat`).split(" ")[1]) / 1e6;
    const moreMs = waitedMs - (this.#waitedMs.get(key) ?? waitedMs);
    if (!this.#waitedMs.has(key)) this.#waitedMs.clear();
    this.#waitedMs.set(key, waitedMs);
    const atMs = nowMs();
    if (moreMs > LATE_MS) this.#starved.push({ fromMs: atMs - moreMs, toMs: atMs });
    return true;
  }

  /** Servers with anything of the group on them now. */
  activeServers(): string[] {
    return this.servers.filter((server) => this.#hasAddress(server) || this.#serves(server));
  }

  /** Returns when a server had any part of the group. */
  times(server: string): readonly Interval[] {
    return this.#activity.get(server)!.times;
  }

  /** Returns how long two servers had any part of the group, by default since {@linkcode forget}. */
  overlapMs(fromMs?: number, toMs?: number): number {
    return overlapMs(this.servers.map((server) => this.times(server)), fromMs, toMs);
  }

  /** The stalls of the lab itself. */
  get pauses(): readonly Interval[] {
    return this.#pauses;
  }

  /** When a service was ready to run and did not, because the machine was busy; by the kernel's own count. */
  get starved(): readonly Interval[] {
    return this.#starved;
  }

  forget(): void {
    this.#pauses = [];
    this.#starved = [];
    this.pressure.forget();
    for (const server of this.servers) this.#activity.set(server, new Presence(MAX_GAP_MS));
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    this.looks += 1;
    this.pressure.read();
    const beginMs = nowMs();
    if (beginMs - this.#sampledMs > LATE_MS) this.#pauses.push({ fromMs: this.#sampledMs, toMs: beginMs });
    this.#sampledMs = beginMs;
    for (const server of this.servers) {
      const atMs = nowMs();
      // Both are read, because the second also records how long the service has waited for a processor.
      const [address, service] = [this.#hasAddress(server), this.#serves(server)];
      this.#activity.get(server)!.note(address || service, atMs);
    }
  }
}
