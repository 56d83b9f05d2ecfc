/**
 * Reads and writes the witness's records for the engine. Each request gets a result within its timeout. Any uncertain
 * outcome is `unreached`: the engine then retries, and never concludes from a lost response that a write did not
 * happen. An overdue request continues alongside the next one, and if the store responds after all, the engine gets
 * that result too: a slow witness is not a dead one.
 *
 * @module
 */
import type { Command, Event, WitnessOutcome } from "../../cluster/events.ts";
import type { Unprepared } from "../../cluster/reasons/journal_events.ts";
import type { ReportedFailure } from "../../cluster/reasons/kinds.ts";
import { formatWithCode } from "../../cluster/numbers.ts";
import type { WitnessConfig } from "../../config/config.ts";
import { soon } from "../../base/callbacks.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import { atMost, bounded, timeoutError } from "../../base/deadline.ts";
import type { Contexts } from "../contexts.ts";
import { failureDetailsOf } from "../fault_text.ts";
import { type ClusterMark, foreignFailure } from "./cluster_mark.ts";
import { readRecord, recordText } from "./witness_record.ts";
import { isDenied } from "./write_probe.ts";

/** A command of the engine for the witness. */
export type WitnessCommand = Extract<Command, { do: "witness-read" | "witness-write" }>;

/** The latest answer of the witness, about any group. */
export interface WitnessState {
  /** The name in cluster.yaml. */
  name: string;
  /** The type in cluster.yaml. */
  type: string;
  /** True if the witness or tie-breaker is reachable; null if not contacted yet. */
  reached: boolean | null;
  /** The response of the witness or tie-breaker, or why there was none. */
  message: string;
  /** The failure of the latest request, if it has a numeric code; otherwise null. */
  failure: ReportedFailure | null;
  /** The witness's latest response time, in milliseconds. */
  latencyMs: number | null;
}

/** The timeout for preloading the plugin. */
const PREPARE_TIMEOUT_MS = 15_000;
/** The maximum number of requests for one group that may queue behind the one in flight. */
const MAX_WAITING = 4;
/** An overdue request is aborted after this many timeouts. By default that equals one lease. */
const OVERDUE_TIMEOUT_FACTOR = 4;
/** A write that takes more than this share of its time limit is slow. */
const SLOW_SHARE = 0.5;

interface Queue {
  waiting: number;
  ended: Promise<void>;
}

/** The witness of one agent. */
export class WitnessRunner {
  readonly state: WitnessState;
  /** True if a write was denied, and none has succeeded since. */
  isWriteDenied = false;
  readonly #stop = new AbortController();
  readonly #queues = new Map<string, Queue>();
  /** For each group, why its record belongs to another cluster; null if it belongs to this one. */
  readonly #foreign = new Map<string, ReportedFailure | null>();
  /** The overdue requests that are still running. */
  readonly #overdue = new Set<Promise<void>>();

  constructor(
    private config: WitnessConfig,
    private readonly cluster: string,
    private servers: readonly string[],
    private readonly contexts: Contexts,
    private readonly report: (event: Extract<Event, { type: "witness" }>) => void,
    /** Returns whether a drill isolates this server, which then reaches nothing. */
    private readonly isolated: () => boolean = () => false,
    /**
     * Identifies this cluster in the records. If absent, records get no mark, and any mark counts as this cluster's.
     */
    private readonly marks?: Pick<ClusterMark, "isOwn" | "keep" | "forWriting">,
    private readonly isOverloaded: () => boolean = () => false,
  ) {
    this.state = {
      name: config.name,
      type: config.type,
      reached: null,
      message: "not checked yet",
      failure: null,
      latencyMs: null,
    };
  }

  /** Loads what is slow to load, so that a failover need not wait for it. Resolves with the reason if that failed. */
  async prepare(): Promise<Unprepared | undefined> {
    const { plugin, name } = this.config;
    if (!plugin.prepare) return undefined;
    try {
      await bounded(this.#stop.signal, PREPARE_TIMEOUT_MS, (signal) => plugin.prepare!(this.#context(signal)));
    } catch (error) {
      if (!this.#stop.signal.aborted) {
        return { name, failure: failureDetailsOf(error) };
      }
    }
    return undefined;
  }

  /** Applies a new name, timeout or list of servers to the same witness. */
  change(config: WitnessConfig, servers = this.servers): void {
    this.servers = servers;
    this.config = config;
    this.state.name = config.name;
  }

  /** Executes a command, after the earlier ones of the same group. The result is reported; nothing is thrown. */
  submit(command: WitnessCommand): void {
    const queue = this.#queues.get(command.group) ?? { waiting: 0, ended: Promise.resolve() };
    this.#queues.set(command.group, queue);
    if (queue.waiting > MAX_WAITING) {
      const message = `responses are so slow that ${MAX_WAITING} requests for group ${command.group} are still waiting`;
      // The result must not be delivered within the engine step that issued the command.
      return soon("the answer of a witness", () => this.#answer(command, { kind: "unreached", message }));
    }
    queue.waiting += 1;
    queue.ended = queue.ended.then(async () => {
      const startedMs = performance.now();
      const outcome = await this.#outcomeWithinTimeout(command);
      queue.waiting -= 1;
      if (this.#stop.signal.aborted) return;
      this.state.reached = outcome.kind !== "unreached";
      this.state.message = outcome.kind === "unreached" ? outcome.message : "responded";
      this.state.failure = outcome.kind === "unreached" ? outcome.failure ?? null : null;
      const tookMs = performance.now() - startedMs;
      if (this.state.reached) this.state.latencyMs = Math.round(tookMs);
      const isSlow = command.do === "witness-write" && tookMs > SLOW_SHARE * this.config.timeoutMs;
      this.#answer(command, outcome, isSlow && this.isOverloaded());
    });
  }

  /** Aborts the requests in flight. Nothing is reported any more. */
  async close(): Promise<void> {
    this.#stop.abort(new DOMException("the agent is stopping", "AbortError"));
    await Promise.all([...this.#queues.values()].map(({ ended }) => ended));
    await Promise.all(this.#overdue);
  }

  /** Returns the outcome within the time limit. A later one is reported when it comes. */
  async #outcomeWithinTimeout(command: WitnessCommand): Promise<WitnessOutcome> {
    const { timeoutMs } = this.config;
    const request = this.#execute(command, OVERDUE_TIMEOUT_FACTOR * timeoutMs);
    if (await atMost(timeoutMs, request)) return await request;
    // The delay is probably this server's own. A second request beside each slow one would double its load.
    const isExtended = this.isOverloaded();
    if (isExtended && await atMost(timeoutMs, request)) return await request;
    const late: Promise<void> = request.then((outcome) => {
      this.#overdue.delete(late);
      if (outcome.kind !== "unreached") this.#answer(command, outcome);
    });
    this.#overdue.add(late);
    return unreached(failureDetailsOf(timeoutError(isExtended ? 2 * timeoutMs : timeoutMs)));
  }

  #answer({ group, request }: WitnessCommand, outcome: WitnessOutcome, isStrained = false): void {
    if (this.#stop.signal.aborted) return;
    this.report({ type: "witness", group, request, outcome, ...isStrained && { strained: true } });
  }

  async #execute(command: WitnessCommand, timeoutMs: number): Promise<WitnessOutcome> {
    const { signal } = this.#stop;
    const key = `${this.cluster}/${command.group}`;
    // This also applies to a command that is still queued when the agent stops: no agent would track such a write.
    if (signal.aborted) return { kind: "unreached", message: "the agent is stopping" };
    if (this.isolated()) {
      return { kind: "unreached", message: "a failover drill has cut the local server off from the cluster" };
    }
    try {
      return await bounded(
        signal,
        timeoutMs,
        (within) =>
          command.do === "witness-read" ? this.#read(key, command, within) : this.#write(key, command, within),
      );
    } catch (error) {
      if (command.do === "witness-write" && isDenied(error)) this.isWriteDenied = true;
      return unreached(failureDetailsOf(error));
    }
  }

  async #read(key: string, { group }: WitnessCommand, signal: AbortSignal): Promise<WitnessOutcome> {
    const { plugin, type } = this.config;
    const found: unknown = await plugin.read(this.#context(signal, group), key);
    if (found === null) {
      this.#foreign.delete(group);
      // If all known records belong to another cluster, do not create a new one in that store.
      const failures = [...this.#foreign.values()];
      return failures[0] && !failures.includes(null) ? unreached(failures[0]) : { kind: "none" };
    }
    const { version, text } = (found ?? {}) as Record<string, unknown>;
    if (!isVersion(version) || typeof text !== "string") {
      throw new TypeError(
        `the witness plugin "${type}" returned an invalid result for a read of the record ${key}. ` +
          "The result must have the fields `version` and `text`",
      );
    }
    const read = readRecord(text);
    if ("record" in read) {
      // Another cluster's record counts neither as free nor as held: a majority that included its vote would not be a
      // real one.
      const { mark } = read;
      const isOwn = mark === undefined || !this.marks ? null : this.marks.isOwn(mark);
      const foreign = foreignFailure({ ...read, isOwn }, this.cluster, group, this.servers);
      if (isOwn) this.marks?.keep([mark!]);
      this.#foreign.set(group, foreign ?? null);
      return foreign === undefined ? { kind: "record", version, record: read.record } : unreached(foreign);
    }
    const message =
      `the witness record ${key} can't be parsed (${read.problem}): it was written by another program or by ` +
      "a later version of Baton; stop all servers before you remove the record";
    return { kind: "unreached", message };
  }

  async #write(
    key: string,
    { group, expected, record }: Extract<WitnessCommand, { do: "witness-write" }>,
    signal: AbortSignal,
  ): Promise<WitnessOutcome> {
    const { plugin, type } = this.config;
    const written: unknown = await plugin.write(
      this.#context(signal, group),
      key,
      expected,
      recordText(record, this.marks?.forWriting()),
    );
    if (written === "conflict") return { kind: "conflict" };
    const { version } = (written ?? {}) as Record<string, unknown>;
    if (!isVersion(version)) {
      throw new TypeError(
        `the witness plugin "${type}" returned an invalid result for a write to the record ${key}. ` +
          "The result must have the field `version`",
      );
    }
    this.isWriteDenied = false;
    return { kind: "written", version };
  }

  #context(signal: AbortSignal, group?: string): PluginContext {
    const { name, options } = this.config;
    return this.contexts.of({ name, options, ...(group === undefined ? {} : { group }) }, signal);
  }
}

function unreached(failure: ReportedFailure): WitnessOutcome {
  return { kind: "unreached", message: formatWithCode(failure.code, failure.message), failure };
}

/** Returns true if a value is a version. A drop-in in plain JavaScript may return anything. */
function isVersion(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}
