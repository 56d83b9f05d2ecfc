/**
 * Samples the ground truth of the network lab: which namespace has the VIP on a NIC, and in which one something listens
 * on the service's port. It reads /proc, which is cheap and unaffected by network cuts. The list of sockets is slow to
 * read (the kernel walks one table for all namespaces), so the continuous sampling only checks whether the service's
 * process is alive.
 *
 * @module
 */
import { nowMs } from "../../kit/commands.ts";
import { type Interval, pairwiseMs } from "../../kit/intervals.ts";
import type { Network } from "./network.ts";
import { Pressure } from "./pressure.ts";

/** The sampling interval. */
const SAMPLE_INTERVAL_MS = 5;

/** A longer gap between two samples is recorded as a stall. */
const LATE_MS = 40;

/** The parts of the group that a server has. */
export interface GroupParts {
  address: boolean;
  service: boolean;
}

/** Watches some hosts of a network. */
export class Observer {
  readonly #times = new Map<string, { address: Interval[]; service: Interval[]; any: Interval[] }>();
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

  /** Returns when a server had any part of the group, the address, or the service. */
  times(server: string, what: "any" | "address" | "service"): readonly Interval[] {
    return this.#times.get(server)![what];
  }

  /** How long two had anything of the group, and how long two had the address, in milliseconds. */
  twoMs(fromMs: number, toMs: number): { any: number; address: number } {
    const of = (what: "any" | "address") =>
      pairwiseMs(this.servers.map((server) => this.#times.get(server)![what]), fromMs, toMs);
    return { any: of("any"), address: of("address") };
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
    for (const server of this.servers) this.#times.set(server, { address: [], service: [], any: [] });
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
      const seen = { address: this.#hasAddress(server), service: this.#serves(server) };
      const times = this.#times.get(server)!;
      note(times.address, seen.address, atMs);
      note(times.service, seen.service, atMs);
      note(times.any, seen.address || seen.service, atMs);
    }
  }
}

/** A longer gap between two samples counts as unknown, not as a time in which the state held. */
const MAX_GAP_MS = 500;

function note(intervals: Interval[], now: boolean, atMs: number): void {
  const last = intervals.at(-1);
  const open = last !== undefined && openIntervals.has(last);
  if (now && open && atMs - last.toMs <= MAX_GAP_MS) last.toMs = atMs;
  else if (now) {
    const interval = { fromMs: atMs, toMs: atMs };
    openIntervals.add(interval);
    intervals.push(interval);
  } else if (open) openIntervals.delete(last);
}

/** The intervals that were still open at the latest sample. */
const openIntervals = new WeakSet<Interval>();
