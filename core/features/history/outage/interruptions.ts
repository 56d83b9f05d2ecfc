/**
 * Finds in the history the periods in which a group was online but did not serve clients, each dated by its first
 * evidence.
 *
 * One failed check is only a suspicion, and a pass within its retries clears it. An interruption begins when the
 * service or the clients' path is found broken, when an administrator has taken the service down, or when the group is
 * stopped under suspicion. It dates back to the oldest open suspicion, and lasts until all of its causes are over.
 *
 * @module
 */
import type { Reason } from "../../../cluster/reasons.ts";
import { groupOf, type HistoryRecord } from "./record.ts";
import type { PlacedRecord, Timeline } from "./timeline.ts";

/** A sign that clients were not served. Times are on the timeline. */
interface Evidence {
  epoch: number;
  /** When the latest passing check began; null if none had passed since the start. */
  passedMs: number | null;
  /** When the first failing check began. */
  failedMs: number;
  /** The line of the journal that describes it. */
  reason: Reason;
}

/** A time in which a group was online but did not serve. */
export interface Interruption extends Evidence {
  /** The record that confirmed it, and its time. */
  record: HistoryRecord;
  ms: number;
  /** The record that ended it, and when clients were served. Absent: it goes on, or a start has ended it. */
  end?: PlacedRecord & { servedMs: number };
}

/**
 * The reasons why an interruption lasts: the service fails, the group was stopped (only a start ends that), a monitor
 * of the clients' `path` fails, an administrator's maintenance (`work`) is in progress, or it has ended without
 * bringing the service back (`unfinished`).
 */
type Cause = "service" | "stop" | "unfinished" | `path ${string}` | `work ${string}`;

/** Cached, because an outage report needs the interruptions once for each start of the group. */
const CACHE = new WeakMap<Timeline, Map<string, Interruption[]>>();

/** Returns the interruptions of a group, the earliest first. */
export function interruptionsOf(timeline: Timeline, group: string): Interruption[] {
  const cached = CACHE.get(timeline) ?? new Map<string, Interruption[]>();
  if (cached.has(group)) return cached.get(group)!;
  const found: Interruption[] = [];
  const servers = new Map<string, Tracker>();
  for (const placed of timeline.placed) {
    const { record } = placed;
    if ((groupOf(record) ?? group) !== group) continue;
    if (!servers.has(record.server)) servers.set(record.server, new Tracker(found));
    servers.get(record.server)!.read(placed);
  }
  CACHE.set(timeline, cached.set(group, found));
  return found;
}

/** Follows one group on one server. */
class Tracker {
  /** Monitor -> its first failure since it last passed. */
  readonly #suspicions = new Map<string, Evidence>();
  /** The monitors that check the clients' path. */
  readonly #paths = new Set<string>();
  readonly #causes = new Set<Cause>();
  /** Address -> the latest time in which AWS did not say where it leads. */
  readonly #unanswered = new Map<string, { fromMs: number; untilMs: number }>();
  #ongoing: Interruption | undefined;
  /** The adoption of a frozen group that lacked a resource. An operator may yet start that resource by hand. */
  #incomplete: { placed: PlacedRecord; evidence: Evidence } | undefined;
  #latest: PlacedRecord | undefined;
  /** When the previous agent wrote its last record. */
  #previousAgentMs: number | null = null;
  /** The latest record, if it was that of a failed check. The journal's line about it comes next. */
  #lastFailedCheck: Extract<HistoryRecord["event"], { type: "check-failed" }> | undefined;

  constructor(private readonly found: Interruption[]) {}

  read(placed: PlacedRecord): void {
    const { event, incarnation } = placed.record;
    if (this.#latest && this.#latest.record.incarnation !== incarnation) this.#previousAgentMs = this.#latest.ms;
    this.#latest = placed;
    if (event.type === "check-passed") this.#passed(event.monitor, placed);
    if (event.type === "reason") this.#readLine(event.reason, placed);
    this.#lastFailedCheck = event.type === "check-failed" ? event : undefined;
  }

  #readLine(reason: Reason, placed: PlacedRecord): void {
    const evidence = (of: { epoch: number; passedAgoMs: number | null; failedAgoMs: number }): Evidence => ({
      epoch: of.epoch,
      passedMs: of.passedAgoMs === null ? null : placed.ms - of.passedAgoMs,
      failedMs: placed.ms - of.failedAgoMs,
      reason,
    });
    if (this.#lastFailedCheck && this.#lastFailedCheck.monitor === reason.monitor) {
      this.#suspicions.set(reason.monitor, evidence(this.#lastFailedCheck));
      if (this.#lastFailedCheck.of === "path") this.#paths.add(reason.monitor);
    }
    switch (reason.kind) {
      case "monitor-error":
        if (this.#paths.has(reason.monitor) && this.#suspicions.has(reason.monitor)) {
          this.#begin(`path ${reason.monitor}`, placed);
        }
        // Forget the suspicion, so that it does not become the start of an outage when the group stops days later. If
        // the error does affect clients, a `service-fails` entry follows with its own evidence.
        return void this.#suspicions.delete(reason.monitor);
      case "monitor-suspended":
        return this.#passed(reason.monitor, placed);
      case "service-fails":
        this.#causes.delete("unfinished");
        return this.#begin("service", placed, evidence(reason));
      case "service-answers":
        return reason.again ? this.#end(["service"], placed, reason.agoMs) : undefined;
      case "repaired":
        this.#begin(`path ${reason.monitor}`, placed, evidence(reason));
        return this.#passed(reason.monitor, placed);
      case "address-unanswered":
        return void this.#unanswered.set(reason.resource, { fromMs: placed.ms, untilMs: Infinity });
      case "address-confirmed":
        return void this.#unanswered.set(reason.resource, { fromMs: placed.ms - reason.forMs, untilMs: placed.ms });
      case "address-reconciled": {
        const failedMs = placed.ms - reason.failedAgoMs, unanswered = this.#unanswered.get(reason.resource);
        // It may have led elsewhere for as long as AWS could not be read.
        const passedMs = unanswered && unanswered.untilMs >= failedMs
          ? Math.min(unanswered.fromMs, failedMs)
          : failedMs;
        this.#begin(`path ${reason.resource}`, placed, { epoch: reason.epoch, passedMs, failedMs, reason });
        return this.#end([`path ${reason.resource}`], placed);
      }
      case "maintenance-wait":
        return this.#begin(`work ${reason.resource}`, placed, evidence(reason));
      case "maintenance-over":
        if (this.#ongoing && (reason.outcome === "failed" || reason.outcome === "timeout")) {
          this.#causes.add("unfinished");
        }
        return this.#end([`work ${reason.resource}`], placed);
      case "deactivating":
        if (this.#incomplete && reason.why.kind === "not-whole") {
          this.#begin("stop", this.#incomplete.placed, this.#incomplete.evidence);
        }
        this.#incomplete = undefined;
        return this.#begin("stop", placed);
      case "lease-lost":
        return this.#ongoing && void this.#causes.add("stop");
      // The next agent's checks start from scratch.
      case "inherited":
      case "adopted":
        this.#suspicions.clear();
        if (reason.kind !== "adopted" || !reason.failure) this.#incomplete = undefined;
        else {
          const evidence = { epoch: reason.epoch ?? 0, passedMs: this.#previousAgentMs, failedMs: placed.ms, reason };
          this.#incomplete ??= { placed, evidence };
        }
        return this.#end([...this.#causes], placed);
      case "online":
      case "online-without":
      case "resumed":
        this.#suspicions.clear();
        this.#causes.clear();
        this.#ongoing = undefined;
    }
  }

  #passed(monitor: string, placed: PlacedRecord): void {
    this.#suspicions.delete(monitor);
    this.#end([`path ${monitor}`, "unfinished"], placed);
  }

  /** Adds a cause, unless there is no evidence at all. */
  #begin(cause: Cause, placed: PlacedRecord, own?: Evidence): void {
    const [first] = [this.#ongoing, own, ...this.#suspicions.values()].filter((one) => one !== undefined)
      .sort((a, b) => a.failedMs - b.failedMs);
    if (first === undefined) return;
    this.#causes.add(cause);
    if (this.#ongoing) Object.assign(this.#ongoing, first);
    else this.found.push(this.#ongoing = { ...first, ...placed });
  }

  #end(causes: readonly Cause[], placed: PlacedRecord, agoMs = 0): void {
    for (const cause of causes) this.#causes.delete(cause);
    if (this.#ongoing === undefined || this.#causes.size > 0) return;
    this.#ongoing.end = { ...placed, servedMs: placed.ms - agoMs };
    this.#ongoing = undefined;
  }
}
