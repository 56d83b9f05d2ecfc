/**
 * The network lab's client. It records when the VIP responded and from which server, and when each server's own address
 * responded.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { Client, type Timed } from "../../kit/client.ts";
import { linesOf, signalTo } from "../../kit/commands.ts";
import { type Interval, longestMs, merged } from "../../kit/intervals.ts";
import type { Network } from "./network.ts";

/** The interval between two requests to the VIP. */
const VIP_EVERY_MS = 5;
/** The interval between two requests to a server's own address. */
const SERVER_EVERY_MS = 10;
/** Responses of one server that are at most this far apart belong to one interval of service. */
const TOGETHER_MS = 60;

const PROBER = fileURLToPath(new URL("./prober.ts", import.meta.url));

/** An answer, as the client has got it. */
export interface Answer extends Timed {
  /** The server that gave it. */
  who: string;
  /** The number that the client had sent; 0 where it did not ask to count. */
  number: number;
  /** The epoch of the server's service. */
  epoch: number;
  /** When the server gave it, on a clock that all servers share. */
  givenMs: number;
}

/** The client of one network. Its {@linkcode answers} are those on the VIP. */
export class ProbeClient extends Client<Answer> {
  /** The answers at each server's own address. */
  readonly #direct = new Map<string, Answer[]>();
  #pauses: Interval[] = [];

  constructor(private readonly network: Network, private readonly port: number) {
    super();
  }

  /** Begins to probe `vip` and the servers' own addresses. */
  start(vip: string, servers: readonly { name: string; ip: string }[]): void {
    const targets = [
      `vip=${vip}=${VIP_EVERY_MS}`,
      ...servers.map(({ name, ip }) => `${name}=${ip}=${SERVER_EVERY_MS}`),
    ];
    for (const { name } of servers) this.#direct.set(name, []);
    this.loops.start(() => this.#probe(targets));
  }

  /** Drops the records before `ms`, to bound the memory of a long run. */
  forget(ms: number): void {
    for (const answers of [this.answers, ...this.#direct.values()]) {
      answers.splice(0, answers.findLastIndex(({ atMs }) => atMs < ms) + 1);
    }
    this.#pauses = this.#pauses.filter(({ toMs }) => toMs >= ms);
  }

  /** The last server that answered on the VIP, if that was within `ms`. */
  latest(nowMs: number, ms: number): string | undefined {
    return this.servedSince(nowMs - ms) ? this.answers.at(-1)!.who : undefined;
  }

  /** The longest time without an answer on the VIP, from the last answer before `fromMs` until `toMs`. */
  outageMs(fromMs: number, toMs: number): number {
    return longestMs(this.outages(this.answers.findLast(({ atMs }) => atMs <= fromMs)?.atMs ?? fromMs, toMs));
  }

  /** The first answer on the VIP of another server than `who` after `fromMs`, as milliseconds since then. */
  firstOtherMs(who: string, fromMs: number): number | null {
    const first = this.answers.find((answer) => answer.atMs > fromMs && answer.who !== who);
    return first === undefined ? null : first.atMs - fromMs;
  }

  /**
   * Returns when each server answered at its own address. By `givenMs`, that is exact however late the client read the
   * responses.
   */
  activity(clock: "atMs" | "givenMs"): Interval[][] {
    return [...this.#direct.values()]
      .map((answers) => merged(answers.map((answer) => answer[clock]).sort((a, b) => a - b), TOGETHER_MS));
  }

  /** The stalls of the client itself. */
  get pauses(): readonly Interval[] {
    return this.#pauses;
  }

  async #probe(targets: readonly string[]): Promise<void> {
    const prober = new Deno.Command("ip", {
      args: [
        ...["netns", "exec", this.network.namespace("client")],
        ...[Deno.execPath(), "run", "-A", "-q", PROBER, String(this.port), ...targets],
      ],
      stdin: "null",
      stdout: "piped",
      stderr: "inherit",
    }).spawn();
    const kill = (): void => signalTo(prober.pid, "SIGKILL");
    this.loops.signal.addEventListener("abort", kill);
    for await (const line of linesOf(prober.stdout)) this.#record(line);
    this.loops.signal.removeEventListener("abort", kill);
    await prober.status;
  }

  #record(line: string): void {
    const [at, asked = "", number, who = "", epoch, , given] = line.split(" ");
    const atMs = Number(at);
    if (asked === "pause") return void this.#pauses.push({ fromMs: atMs - Number(number), toMs: atMs });
    const answers = asked === "vip" ? this.answers : this.#direct.get(asked)!;
    answers.push({ atMs, who, number: Number(number), epoch: Number(epoch), givenMs: Number(given) / 1_000 });
  }
}
