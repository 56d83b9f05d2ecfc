/**
 * Notifies the receivers in `cluster.yaml` of problems and failovers. It only reads the agent's view, and no cluster
 * decision waits for it. Only a shutdown by a final recovery action does, for as long as `core/agent/exit.ts` allows.
 *
 * @module
 */
import type { Ask } from "../../agent/channel/rpc.ts";
import type { JournalLine } from "../../agent/journal.ts";
import { elapsed, withDeadline } from "../../base/deadline.ts";
import { plainValue } from "../../base/plain_text.ts";
import type { ClusterConfig } from "../../config/config.ts";
import type { ReceiverConfig } from "../../config/receiver.ts";
import { problemsOf } from "../../problems/problems.ts";
import type { ObservedState } from "../../problems/observed_state.ts";
import { type Alert, alertOf, withoutLog } from "./alert.ts";
import { EventDetector, type EventsParts } from "./events.ts";
import type { SavedState } from "./saved_state.ts";
import { type ReceiverRequest, receiverRpc, type ReceiverState } from "./rpc.ts";
import { Receiver } from "./receiver.ts";
import { RequestedOutages } from "./requested.ts";
import type { Sender } from "./senders/sender.ts";

/** The interval between two scans of the problems, and the timeout of an RPC to another server. */
const SCAN_INTERVAL_MS = 1_000;
const RPC_TIMEOUT_MS = 2_000;
/** The server that found a problem has the full message, so it gets this head start over the others. */
const HEAD_START_MS = 3_000;
/**
 * Within this time after its start, an agent has rediscovered the problems that its predecessor saw. The longer time
 * applies to a monitor that has no result yet.
 */
const REDISCOVERY_MS = 30_000;
const MONITOR_REDISCOVERY_MS = 900_000;

/** The parts of the agent that the notifier uses. */
export interface NotifierParts extends Pick<EventsParts, "askedToLeave"> {
  server: string;
  /** Returns the running configuration. */
  config(): Pick<ClusterConfig, "cluster" | "notify">;
  view(): ObservedState;
  ask: Ask;
  /** The state that the previous agent saved. */
  savedState: SavedState;
  /** Saves the state for the next agent. Never rejects. */
  save(savedState: SavedState): Promise<void>;
  openSender(receiver: ReceiverConfig): Sender;
  /** Gets the error when a receiver begins to fail, and null when it works again. */
  onTrouble(receiver: string, thrown: unknown): void;
}

/** Sends the notifications of one agent. */
export class Notifier {
  readonly #receivers = new Map<string, { receiver: Receiver; removed: AbortController }>();
  readonly #events: EventDetector;
  readonly #requested = new RequestedOutages();
  readonly #failing = new Set<string>();
  readonly #startedMs = performance.now();
  /** The saved state of the receivers that have not been opened yet. */
  readonly #savedReceivers: Map<string, SavedState["receivers"][number]>;
  /** When each failure that another server reports was first seen here. */
  #firstSeenMs = new Map<string, number>();
  /** True after a final action that stops this agent. */
  #isTerminating = false;

  /** The notifier works until `signal` aborts. `spawn` runs background work, which also ends then. */
  constructor(
    private readonly parts: NotifierParts,
    private readonly signal: AbortSignal,
    private readonly spawn: (work: Promise<unknown>) => void,
  ) {
    const { savedState, view, askedToLeave } = parts;
    this.#events = new EventDetector({ view: () => view().view, askedToLeave }, savedState.arrivals);
    this.#savedReceivers = new Map(savedState.receivers.map((one) => [one.name, one]));
  }

  /** Handles another server's RPC about a receiver. */
  handleRpc({ name, ledger }: ReceiverRequest, server: string): ReceiverState | null {
    const receiver = this.#receivers.get(name)?.receiver;
    if (ledger !== null) receiver?.mergeLedgers(new Map([[server, ledger]]));
    return receiver?.state ?? null;
  }

  /** Reads a line of the journal. */
  readLine(line: JournalLine): void {
    const event = this.#events.read(line);
    if (event !== undefined) this.#receivers.forEach(({ receiver }) => receiver.add(withoutLog(event)));
    if (event !== undefined || line.kind === "won") this.spawn(this.save());
    if (event?.kind !== "final-action") return;
    this.#isTerminating = true;
    this.spawn(this.#flush(false));
  }

  /** Sends what must go out before a final action stops this agent. Resolves when that is done, or has failed. */
  async flushBeforeExit(): Promise<void> {
    if (!this.#isTerminating) return;
    const { me, servers } = this.parts.view().view;
    this.#scan();
    await this.#flush(servers.every(({ name, status }) => name === me || status !== "online"));
  }

  /** Saves the state for the next agent. */
  save(): Promise<void> {
    const receivers = [...this.#receivers].map(([name, { receiver }]) => ({ name, ...receiver.savedState }));
    return this.parts.save({ arrivals: this.#events.arrivals, receivers });
  }

  /** Opens the receivers at once, and then follows the problems. */
  async run(): Promise<void> {
    do {
      try {
        this.#syncReceivers();
        if (this.#receivers.size > 0) this.#scan();
        this.spawn(this.save());
      } catch (thrown) {
        for (const { name } of this.parts.config().notify) if (!this.#failing.has(name)) this.#report(name, thrown);
      }
    } while (await elapsed(SCAN_INTERVAL_MS, this.signal));
  }

  async #flush(last: boolean): Promise<void> {
    await Promise.all([...this.#receivers.values()].map(({ receiver }) => receiver.flush(last, this.signal)));
    await this.save();
  }

  #scan(): void {
    const nowMs = Date.now();
    const whole = this.parts.view();
    const seen = this.#withHeadStart(whole);
    this.#requested.observe(seen.view.groups);
    this.#events.observe(seen.view);
    const alerts = problemsOf(seen).filter((one) => !this.#requested.includes(one, whole)).map((one) =>
      plainValue(alertOf(one, nowMs - (one.forMs ?? 0)))
    ).map(withoutLog);
    this.#receivers.forEach(({ receiver }) => receiver.observe(alerts, (alert) => this.#isUnsure(alert, seen)));
  }

  /** Omits the failures that other servers have only just reported, to give those servers their head start. */
  #withHeadStart(seen: ObservedState): ObservedState {
    const [before, nowMs] = [this.#firstSeenMs, performance.now()];
    this.#firstSeenMs = new Map();
    const troubles = (seen.troubles ?? []).filter(({ server, kind, name }) => {
      const key = `${server} ${kind} ${name}`;
      const sinceMs = before.get(key) ?? nowMs;
      this.#firstSeenMs.set(key, sinceMs);
      return server === seen.view.me || nowMs - sinceMs >= HEAD_START_MS;
    });
    return { ...seen, troubles };
  }

  /** Returns whether a problem of the previous agent may still exist, although this agent does not see it yet. */
  #isUnsure({ subject }: Alert, { view: { monitors, groups } }: ObservedState): boolean {
    const ageMs = performance.now() - this.#startedMs;
    if (ageMs < REDISCOVERY_MS) return true;
    if (ageMs >= MONITOR_REDISCOVERY_MS) return false;
    return monitors.some(({ name, group, status, failures, suspended }) => {
      if (subject.kind !== "monitor" || subject.name !== name) return false;
      const runsHere = group === null || groups.some((one) => one.name === group && one.status === "online");
      return !suspended && runsHere && (status === "offline" || status === "unknown" || failures > 0);
    });
  }

  #syncReceivers(): void {
    const { signal, spawn } = this;
    const { cluster, notify } = this.parts.config();
    for (const [name, { removed }] of this.#receivers) {
      if (notify.some((config) => config.name === name)) continue;
      removed.abort();
      this.#receivers.delete(name);
    }
    for (const config of notify) {
      const { name } = config;
      const known = this.#receivers.get(name)?.receiver;
      if (JSON.stringify(known?.config) === JSON.stringify(config)) continue;
      const sender = this.parts.openSender(config);
      spawn(sender.prepare());
      known?.change(config, sender);
      if (known !== undefined) continue;
      const receiver = new Receiver(config, sender, {
        cluster,
        server: this.parts.server,
        askOthers: (ledger, within) => this.#askOthers({ name, ledger }, within),
        onTrouble: (thrown) => this.#report(name, thrown),
        savedState: this.#savedReceivers.get(name),
      });
      this.#savedReceivers.delete(name);
      const removed = new AbortController();
      this.#receivers.set(name, { receiver, removed });
      spawn(receiver.run(AbortSignal.any([signal, removed.signal])));
    }
  }

  #report(name: string, thrown: unknown): void {
    if (thrown !== null) this.#failing.add(name);
    if (thrown !== null || this.#failing.delete(name)) this.parts.onTrouble(name, thrown);
  }

  async #askOthers(request: ReceiverRequest, signal: AbortSignal): Promise<Map<string, ReceiverState>> {
    const { server, view, ask } = this.parts;
    const reachable = view().view.servers.filter(({ name, status }) => name !== server && status === "online");
    const states = new Map<string, ReceiverState>();
    await Promise.allSettled(reachable.map(async ({ name }) => {
      const state = await withDeadline(signal, RPC_TIMEOUT_MS, (within) => ask(name, receiverRpc, request, within));
      if (state !== null) states.set(name, state);
    }));
    return states;
  }
}
