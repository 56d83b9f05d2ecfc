/**
 * Rate-limits the log messages that remote senders can trigger, over UDP or TCP. A refusal is logged once. Repetitions
 * are counted, and the count is logged once a minute. However much an attacker sends, the journal grows by at most one
 * line a minute on average.
 *
 * @module
 */
import { TokenBucket } from "../../base/token_bucket.ts";
import { defined } from "../../base/defined.ts";
import type { JournalEvent, TrafficError } from "../../cluster/reasons/journal_events.ts";

/** The same refusal is logged again after this time, with the number of repetitions. */
const REPORT_INTERVAL_MS = 60_000;
/** The number of kinds that are told apart. Further ones are counted together. */
const MAX_KINDS = 20;
/**
 * The limit on log lines: the average per second, and the burst. It holds even for a sender that causes ever new kinds.
 */
const LINE_RATE = { perSecond: 1 / 60, atOnce: MAX_KINDS };
const OVERFLOW_KIND: TrafficError = { kind: "more-trouble" };

interface Kind {
  /** The time of the last report. */
  reportedMs: number;
  /** The time of the latest refusal. */
  latestMs: number;
  /** The number of refusals since the last report. */
  unreported: number;
}

/** Reports refusals, within bounds. */
export class RefusalLog {
  readonly #kinds = new Map<string, Kind>();
  readonly #lines = new TokenBucket(LINE_RATE.perSecond, LINE_RATE.atOnce);

  constructor(
    private readonly report: (journalEvent: JournalEvent) => void,
    private readonly nowMs = () => performance.now(),
  ) {}

  /**
   * Counts a refusal, or other trouble. Entries with equal fields are one kind. `from`, the sender's address, is logged
   * but does not make a new kind, so that spoofed addresses can't fill the journal.
   */
  count(trouble: TrafficError, from?: string): void {
    const nowMs = this.nowMs();
    let key = JSON.stringify(trouble);
    let kind = this.#kinds.get(key);
    if (!kind && this.#kinds.size >= MAX_KINDS) {
      // Only kinds that have not come for long make room for new ones.
      for (const [old, { latestMs }] of this.#kinds) {
        if (nowMs - latestMs >= REPORT_INTERVAL_MS) this.#kinds.delete(old);
      }
      if (this.#kinds.size >= MAX_KINDS) {
        trouble = OVERFLOW_KIND;
        from = undefined;
        key = JSON.stringify(trouble);
        kind = this.#kinds.get(key);
      }
    }
    if (!kind) this.#kinds.set(key, kind = { reportedMs: -Infinity, latestMs: nowMs, unreported: 0 });
    kind.latestMs = nowMs;
    kind.unreported += 1;
    if (nowMs - kind.reportedMs < REPORT_INTERVAL_MS || !this.#lines.take(nowMs)) return;
    const times = kind.unreported;
    Object.assign(kind, { reportedMs: nowMs, unreported: 0 });
    this.report({ ...trouble, ...defined({ from }), times } as JournalEvent);
  }
}
