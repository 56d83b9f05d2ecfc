/**
 * Sends the due alerts to one notification receiver, unless another server has sent them. The *ledger* (`ledger.ts`)
 * tracks what was delivered.
 *
 * Servers that reach each other take turns by the one-bit algorithm (Burns and Lynch 1980, Lamport 1986): a server sets
 * its `turn` to `asks`, and then queries the others. It backs off for one that sends, or that asks and has an earlier
 * name. It waits for one with a later name. A server that does not respond is ignored, and every wait is bounded: an
 * alert may arrive twice, but no server can hold it back. An agent that is about to stop does not wait for its turn.
 *
 * @module
 */
import { bounded, delay, elapsed } from "../../base/deadline.ts";
import type { ReceiverConfig } from "../../config/receiver.ts";
import { type Alert, EVENT_TTL_MS, isFor, type Notification, notificationOf } from "./alert.ts";
import { Ledger, type SharedLedger } from "./ledger.ts";
import type { SavedReceiverState } from "./saved_state.ts";
import type { ReceiverState } from "./rpc.ts";
import type { Sender } from "./senders/sender.ts";

/** The intervals of a receiver, in milliseconds. */
export const RECEIVER_TIMES = {
  /** The polling interval, for due alerts and while another server has the turn. */
  pollMs: 500,
  /** The minimum time between two notifications. Alerts that come up meanwhile are batched. */
  apartMs: 3_000,
  /** The interval for querying the other servers while this one has nothing new to send. */
  askMs: 30_000,
  /** The delay after a failure doubles, from the first to the longest. */
  firstRetryMs: 2_000,
  longestRetryMs: 300_000,
};
/** The maximum numbers of alerts in a notification, and of queued events. */
const MAX_ALERTS = 50;
const MAX_EVENTS = 200;
/** The number of delivery attempts of an agent that is about to stop, one polling interval apart. */
const FLUSH_ATTEMPTS = 3;

/** The parts of the notifier that a receiver uses. */
export interface ReceiverParts {
  cluster: string;
  server: string;
  /** Sends `own` to the other servers. Returns the states of those that respond, by name. Never rejects. */
  askOthers(own: SharedLedger | null, signal: AbortSignal): Promise<Map<string, ReceiverState>>;
  /** Gets the first error of several in a row, and null when a notification has arrived. */
  onTrouble(thrown: unknown): void;
  /** The state that the previous agent saved, if any. */
  savedState?: SavedReceiverState | undefined;
  times?: typeof RECEIVER_TIMES;
}

/** One receiver, as one server sees it. */
export class Receiver {
  readonly #ledger: Ledger;
  #events: Alert[];
  /** The pending call of `flush`, if any. */
  #flushing: Promise<void> | null = null;
  #turn: ReceiverState["turn"] = "none";
  /** The notification that failed last. It is retried with the same id, so that the receiver can detect a duplicate. */
  #unsent: Notification | undefined;
  #failures = 0;
  #repeatedMs = performance.now();
  /** No attempt begins before this time. */
  #nextMs = 0;
  /** The problems that each other server has reported seeing, and when. */
  readonly #peerProblems = new Map<string, { seen: string[]; atMs: number }>();
  /** The keys of open problems that only other servers see. That this server does not see them is no reason to send. */
  #elsewhere = new Set<string>();
  readonly #times: typeof RECEIVER_TIMES;

  constructor(public config: ReceiverConfig, private sender: Sender, private readonly parts: ReceiverParts) {
    this.#ledger = new Ledger(config.afterMs, parts.savedState);
    this.#events = parts.savedState?.events ?? [];
    this.#times = parts.times ?? RECEIVER_TIMES;
  }

  get state(): ReceiverState {
    return { turn: this.#turn, ...this.#ledger.share() };
  }

  /** The state to save for the next agent. */
  get savedState(): SavedReceiverState {
    return { events: this.#events, ...this.#ledger.open };
  }

  /** Switches to new settings, and keeps the record of what was sent. */
  change(config: ReceiverConfig, sender: Sender): void {
    [this.config, this.sender, this.#ledger.afterMs] = [config, sender, config.afterMs];
    this.#failures = this.#nextMs = 0;
  }

  /** Records all current problems. `isUnsure`: whether a problem of the previous agent may still exist unseen. */
  observe(alerts: readonly Alert[], isUnsure: (alert: Alert) => boolean = () => false): void {
    this.#ledger.observe(alerts.filter((alert) => isFor(this.config, alert)), performance.now());
    this.#ledger.updateInherited(isUnsure);
  }

  /** Queues an event. Only this server knows of it. */
  add(event: Alert): void {
    if (isFor(this.config, event)) this.#events = [...this.#events, event].slice(-MAX_EVENTS);
  }

  /** Merges the ledgers of other servers, by name. */
  mergeLedgers(others: ReadonlyMap<string, SharedLedger>): void {
    const atMs = performance.now();
    for (const [server, { seen }] of others) this.#peerProblems.set(server, { seen, atMs });
    const own = new Set(this.#ledger.due().map(({ key }) => key));
    this.#ledger.merge([...others.values()]);
    for (const { key } of this.#ledger.due()) if (!own.has(key)) this.#elsewhere.add(key);
  }

  /** Sends until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { pollMs, apartMs, askMs, firstRetryMs, longestRetryMs } = this.#times;
    for (let askedMs = -Infinity; await elapsed(pollMs, signal);) {
      const nowMs = performance.now();
      if (nowMs < this.#nextMs || (nowMs - askedMs < askMs && !this.#hasSomethingToSend())) continue;
      askedMs = nowMs;
      try {
        const sent = await this.#send(await this.#takeTurn(signal), signal);
        await this.#repeat(signal);
        this.#failures = 0;
        this.#nextMs = performance.now() + (sent ? apartMs : 0);
      } catch (thrown) {
        if (signal.aborted) return;
        if (this.#failures === 0) this.parts.onTrouble(thrown);
        this.#nextMs = performance.now() +
          Math.min(longestRetryMs, this.sender.repeatMs ?? Infinity, firstRetryMs * 2 ** this.#failures++);
      } finally {
        this.#turn = "none";
      }
    }
  }

  /**
   * Sends the events immediately, because this agent is about to stop. `last`: no other server remains, so the critical
   * problems are sent too, however new they are. Never rejects.
   */
  flush(last: boolean, signal: AbortSignal): Promise<void> {
    const flushing: Promise<void> = (this.#flushing ?? Promise.resolve()).then(() => this.#flush(last, signal))
      .finally(() => this.#flushing === flushing && (this.#flushing = null));
    return this.#flushing = flushing;
  }

  async #flush(last: boolean, signal: AbortSignal): Promise<void> {
    for (let left = FLUSH_ATTEMPTS; left > 0; left--) {
      try {
        const problems = last ? this.#ledger.newOrWorse(0).filter(({ severity }) => severity === "critical") : [];
        // A receiver may take only a few alerts at a time.
        if (!await this.#deliver(problems, [], signal)) return;
      } catch (thrown) {
        if (signal.aborted) return;
        if (this.#failures++ === 0) this.parts.onTrouble(thrown);
        await elapsed(this.#times.pollMs, signal);
      }
    }
  }

  /**
   * Resends the open problems that this server sees to a receiver whose alerts expire. Such a receiver deduplicates
   * them across servers.
   */
  async #repeat(signal: AbortSignal): Promise<void> {
    if (performance.now() - this.#repeatedMs < (this.sender.repeatMs ?? Infinity)) return;
    const { open, seen } = this.#ledger.open;
    const again = notificationOf(this.config, this.parts, open.filter(({ key }) => seen.includes(key)));
    if (again.alerts.length > 0) {
      await bounded(signal, this.config.timeoutMs, (within) => this.sender.send(again, within));
    }
    this.#repeatedMs = performance.now();
  }

  #hasSomethingToSend(): boolean {
    const isNews = ({ key, status }: Alert) => status === "firing" || !this.#elsewhere.has(key);
    return this.#events.length > 0 || this.#ledger.due().some(isNews);
  }

  /** Waits until no other server sends, for at most the time of one attempt. Returns the states of the others. */
  async #takeTurn(signal: AbortSignal): Promise<Map<string, ReceiverState>> {
    const { server, askOthers } = this.parts;
    for (const endMs = performance.now() + this.config.timeoutMs;;) {
      this.#turn = "asks";
      const others = await askOthers(null, signal);
      const busy = [...others].filter(([, { turn }]) => turn !== "none");
      if (busy.length === 0 || performance.now() > endMs) {
        this.#turn = "sends";
        return others;
      }
      if (busy.some(([name, { turn }]) => turn === "sends" || name < server)) this.#turn = "none";
      await delay(this.#times.pollMs, signal);
    }
  }

  /** Returns false if nothing was left to send. */
  async #send(others: ReadonlyMap<string, SharedLedger>, signal: AbortSignal): Promise<boolean> {
    this.mergeLedgers(others);
    // A server's problems still count if it misses a response or two.
    const lately = [...this.#peerProblems.values()].filter(({ atMs }) =>
      performance.now() - atMs < 2.5 * this.#times.askMs
    );
    const due = this.#ledger.due(lately);
    this.#elsewhere = new Set(lately.flatMap(({ seen }) => seen).filter((key) => !this.#ledger.sees(key)));
    if (this.#flushing !== null || !await this.#deliver(due, [...others.values()], signal)) return false;
    // Share the ledger: if this server stops now, another one has to send the resolutions.
    await this.parts.askOthers(this.#ledger.share(), signal);
    return true;
  }

  /** Makes one attempt with the events and `problems`. Returns false if there are none. */
  async #deliver(problems: readonly Alert[], others: readonly SharedLedger[], signal: AbortSignal): Promise<boolean> {
    this.#events = this.#events.filter(({ since }) => Date.now() - Date.parse(since) < EVENT_TTL_MS);
    const fresh = notificationOf(this.config, this.parts, [...this.#events, ...problems]);
    fresh.alerts.splice(this.sender.maxAlerts ?? MAX_ALERTS);
    const before = this.#unsent;
    this.#unsent = undefined;
    if (fresh.alerts.length === 0) return false;
    const isRetry = before && !this.sender.repeatMs && contentOf(before.alerts) === contentOf(fresh.alerts);
    const sent = this.#unsent = isRetry ? before : fresh;
    await bounded(signal, this.config.timeoutMs, (within) => this.sender.send(sent, within));
    this.#unsent = undefined;
    this.#ledger.delivered(sent.alerts, others);
    this.#events = this.#events.filter((event) => !sent.alerts.includes(event));
    this.parts.onTrouble(null);
    return true;
  }
}

function contentOf(alerts: readonly Alert[]): string {
  return JSON.stringify(alerts.map(({ key, status, severity, since }) => [key, status, severity, since]));
}
