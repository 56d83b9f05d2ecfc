/**
 * Measures how long a group has been frozen (`baton freeze`), if the operator gave a planned duration. Only a thaw ends
 * a freeze, but one that outlasts its planned duration is reported as a problem (`core/problems/groups.ts`).
 *
 * Servers never compare clocks. Each one measures the duration itself and reports it in its heartbeats, as part of the
 * group's *intent* (the operator's latest request), and the longest duration wins. The persisted value is at most a
 * minute old. So only the time during which no agent runs is missed.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import { MAX_CLOCK_MS } from "../numbers.ts";
import type { AdmittedHeartbeat, Intent } from "../protocol/message.ts";
import type { Intents } from "../groups/intents.ts";

/** The interval at which the duration is persisted, in milliseconds. */
const PERSIST_INTERVAL_MS = 60_000;

/** When a freeze began, as far as this server knows. */
export interface FrozenSince {
  /** The version of the intent that froze the group. */
  version: number;
  /** On this agent's clock. It may precede the agent's start. */
  sinceMs: number;
}

/** The durations of the freezes that have a planned duration. */
export class FreezeDurations {
  constructor(
    /** Group -> when its freeze began. */
    private readonly state: Map<string, FrozenSince>,
    private readonly local: LocalContext,
    private readonly intents: Intents,
  ) {}

  /** Returns the intent of a group, updated with the current duration of its freeze. */
  intent(group: string): Intent {
    const intent = this.intents.of(group);
    const { frozen } = intent;
    // Report a group that was removed from the configuration as wanted. Otherwise a server that still has the group in
    // its configuration would persist the default intent as a stop request, which would keep the group down if it is
    // added again.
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
   * Returns the rest of the freeze's planned duration, in milliseconds; negative if it is overdue; null if no duration
   * was given.
   */
  leftMs(group: string): number | null {
    const { forMs, lastedMs = 0 } = this.intent(group).frozen ?? {};
    return forMs === undefined ? null : forMs - lastedMs;
  }

  /** Adopts the sender's durations where they are longer. */
  receive({ groups }: AdmittedHeartbeat): void {
    for (const [group, since] of this.state) {
      const { version, frozen } = groups[group]?.intent ?? {};
      if (version !== since.version || frozen?.lastedMs === undefined) continue;
      since.sinceMs = Math.min(since.sinceMs, this.local.nowMs - frozen.lastedMs);
    }
  }

  /** Starts timing new freezes, and periodically persists the durations. */
  updateDurations(): void {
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
      else if (nowMs - since.sinceMs - lastedMs >= PERSIST_INTERVAL_MS) {
        intents[name] = this.intent(name);
        this.local.markDirty();
      }
    }
  }
}
