/**
 * Fake servers that cost almost nothing: they speak the real protocol with one agent, grant whatever it claims, and
 * report that they run the other groups. They have no engine, and don't talk to each other.
 *
 * @module
 */
import { handler } from "../../core/agent/channel/rpc.ts";
import { handleLongPoll } from "../../core/features/history/agent_history.ts";
import { longPollRpc } from "../../core/features/history/rpcs.ts";
import { type PreflightAnswer, preflightRpc } from "../../core/features/preflight/rpc.ts";
import { Inbox } from "../../core/agent/inbox.ts";
import { Interconnect } from "../../core/agent/interconnect/interconnect.ts";
import { KeyRing } from "../../core/agent/keys/key_ring.ts";
import type { Heartbeat, HeartbeatGroup } from "../../core/cluster/protocol/message.ts";
import type { Endpoint } from "../../core/plugin/options.ts";

const ANSWER_MS = 1_000;

/** The settings of a fake server. */
export interface FakeServerParts {
  cluster: string;
  key: Uint8Array;
  name: string;
  at: Endpoint;
  agent: { name: string; at: Endpoint };
  intervalMs: number;
  /** Returns the server that runs a group. */
  activeServerOf(group: string): string;
}

/** One server. */
export class FakeServer implements AsyncDisposable {
  readonly #incarnation = crypto.randomUUID();
  #interconnect: Interconnect | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #latestHeartbeat: Heartbeat | undefined;
  #groups: Heartbeat["groups"] = {};
  #sequence = 0;

  private constructor(private readonly parts: FakeServerParts) {}

  /** Starts the server. Its heartbeats have a random phase, as those of real servers do. */
  static async start(parts: FakeServerParts): Promise<FakeServer> {
    const { cluster, key, name, at, agent, intervalMs } = parts;
    const server = new FakeServer(parts);
    // All fake servers share one thread. Responding to each heartbeat of a burst would block it for seconds.
    const inbox: Inbox = new Inbox(() => {
      for (const event of inbox.take()) if (event.type === "heartbeat") server.#receive(event.heartbeat);
    });
    server.#interconnect = await Interconnect.open({
      cluster,
      me: name,
      keys: new KeyRing([key]),
      own: [at],
      peers: new Map([[agent.name, [agent.at]]]),
      intervalMs,
      handlers: [handler(longPollRpc, handleLongPoll), handler(preflightRpc, () => server.#preflight())],
      onHeartbeat: (heartbeat) => inbox.put({ type: "heartbeat", heartbeat }),
      onUnclear: () => {},
      onTrouble: () => {},
    });
    server.#sendAfter(Math.random() * intervalMs);
    return server;
  }

  /** Answers with the agent's own report, which is as long as a real one. */
  async #preflight(): Promise<PreflightAnswer> {
    const { name: server, agent } = this.parts;
    const ask = () =>
      this.#interconnect!.ask(agent.name, preflightRpc, { fresh: false }, AbortSignal.timeout(ANSWER_MS));
    // Each real agent also sends this request once a minute.
    const { state } = await ask();
    return { wallMs: Date.now(), state: { ...state, report: state.report && { ...state.report, server } } };
  }

  #sendAfter(ms: number): void {
    this.#timer = setTimeout(() => {
      this.#send();
      this.#sendAfter(this.parts.intervalMs);
    }, ms);
  }

  #receive(heartbeat: Heartbeat): void {
    const isSame = heartbeat.groups === this.#latestHeartbeat?.groups;
    this.#latestHeartbeat = heartbeat;
    if (isSame) return;
    const before = this.#groups;
    const groups = Object.entries(heartbeat.groups);
    this.#groups = Object.fromEntries(groups.map(([name, news]) => [name, this.#newsOf(name, news)]));
    // A real server answers a claim at once.
    if (groups.some(([name]) => before[name]?.voteRecord.epoch !== this.#groups[name]!.voteRecord.epoch)) this.#send();
  }

  #newsOf(group: string, { voteRecord: theirs, intent, served }: HeartbeatGroup): HeartbeatGroup {
    const { name, agent, activeServerOf } = this.parts;
    const holder = activeServerOf(group);
    const voteRecord = holder === agent.name ? theirs : { epoch: 1, holder, won: true, released: false };
    const open = voteRecord.holder === null || voteRecord.released;
    const status = holder === name ? "online" : "offline";
    return { voteRecord, open, idle: holder !== name, status, ready: true, errors: 0, intent, served };
  }

  #send(): void {
    if (this.#latestHeartbeat === undefined) return;
    const { name } = this.parts;
    const { from, incarnation, sentMs, voterSet, detectionMs } = this.#latestHeartbeat;
    this.#interconnect?.send({
      from: name,
      incarnation: this.#incarnation,
      sequence: ++this.#sequence,
      sentMs: performance.now(),
      acks: { [from]: { incarnation, sentMs, taken: true } },
      votes: [name],
      voterSet,
      groups: this.#groups,
      leaving: false,
      left: false,
      voteTransfer: { held: {}, closed: { [name]: 0 }, unsure: [], detectionMs },
      third: false,
      detectionMs,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearTimeout(this.#timer);
    await this.#interconnect?.close();
  }
}
