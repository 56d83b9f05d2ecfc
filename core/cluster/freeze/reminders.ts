/**
 * Counts how long groups have been frozen, if somebody has said how long they should be. Nothing ends a freeze but a
 * thaw; but once the time is over, the freeze is a problem (`core/problems/groups.ts`).
 *
 * No server reads the clock of another one. So each counts for itself and says in its heartbeats how long it was, and
 * the longest time counts. The disk has the time up to a minute ago. So only the time for which no agent runs is
 * missing.
 *
 * @module
 */
import type { Local } from "../local.ts";
import { MAX_CLOCK_MS } from "../numbers.ts";
import type { AdmittedHeartbeat, Intent } from "../protocol/message.ts";
import type { Intents } from "../groups/intents.ts";

/** The disk gets the time at least this often, in milliseconds. */
const NOTED_MS = 60_000;

/** When a freeze began, as far as this server knows. */
export interface FrozenSince {
  /** The version of the intent that froze the group. */
  version: number;
  /** On the clock of this life, so it may be before its beginning. */
  sinceMs: number;
}

/** The times of the freezes for which somebody has said how long they should last. */
export class Reminders {
  constructor(
    /** Group -> its freeze. */
    private readonly state: Map<string, FrozenSince>,
    private readonly local: Local,
    private readonly intents: Intents,
  ) {}

  /** Returns the intent of a group with how long its freeze has lasted up to now. */
  intent(group: string): Intent {
    const intent = this.intents.of(group);
    const { frozen } = intent;
    // A server that still has a removed group would store its default as a stop, and keep it down if it is added again.
    if (
      intent.version === 0 && !intent.run && this.local.spec.groups.some((one) => one.name === group && one.removed)
    ) {
      return { ...intent, run: true };
    }
    const since = this.state.get(group);
    if (frozen?.forMs === undefined || since?.version !== intent.version) return intent;
    const lastedMs = Math.min(MAX_CLOCK_MS, Math.round(this.local.nowMs - since.sinceMs));
    return { ...intent, frozen: { ...frozen, lastedMs } };
  }

  /**
   * Returns how long the freeze should still last, in milliseconds; negative if it should have ended; null if nobody
   * said it.
   */
  leftMs(group: string): number | null {
    const { forMs, lastedMs = 0 } = this.intent(group).frozen ?? {};
    return forMs === undefined ? null : forMs - lastedMs;
  }

  /** Learns from a server that has counted longer. */
  receive({ groups }: AdmittedHeartbeat): void {
    for (const [group, since] of this.state) {
      const { version, frozen } = groups[group]?.intent ?? {};
      if (version !== since.version || frozen?.lastedMs === undefined) continue;
      since.sinceMs = Math.min(since.sinceMs, this.local.nowMs - frozen.lastedMs);
    }
  }

  /** Begins to count for new freezes, and notes the times from time to time. */
  watch(): void {
    const { nowMs, durable: { intents }, spec: { groups } } = this.local;
    for (const { name } of groups) {
      const { version, frozen } = intents[name] ?? {};
      if (version === undefined || frozen?.forMs === undefined) {
        this.state.delete(name);
        continue;
      }
      const { lastedMs = 0 } = frozen;
      const since = this.state.get(name);
      if (since?.version !== version) this.state.set(name, { version, sinceMs: nowMs - lastedMs });
      else if (nowMs - since.sinceMs - lastedMs >= NOTED_MS) {
        intents[name] = this.intent(name);
        this.local.remember();
      }
    }
  }
}
