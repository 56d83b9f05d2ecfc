/**
 * Bounds what others can make this server report, whatever entrance they use. A refusal is reported once, then counted,
 * and the count is reported once a minute. However much a stranger sends, the journal grows by a few lines an hour.
 *
 * @module
 */
import { TokenBucket } from "../../base/token_bucket.ts";
import { defined } from "../../base/defined.ts";
import type { Happening, Trouble } from "../../cluster/reasons/happening.ts";

/** The same refusal is reported again after this time, with the number of times that it has come meanwhile. */
const PAUSE_MS = 60_000;
/** The number of kinds that are told apart. Further ones are counted together. */
const MAX_KINDS = 20;
/**
 * The number of lines per second on average, and at once. A stranger who invents ever new kinds is no louder than the
 * clock.
 */
const LINES = { perSecond: 1 / 60, atOnce: MAX_KINDS };
const OTHERS: Trouble = { kind: "more-trouble" };

interface Kind {
  /** The time of the last report. */
  saidMs: number;
  /** The time of the latest refusal. */
  latestMs: number;
  /** The number of refusals since the last report. */
  unsaid: number;
}

/** Reports refusals, within bounds. */
export class Refusals {
  readonly #kinds = new Map<string, Kind>();
  readonly #lines = new TokenBucket(LINES.perSecond, LINES.atOnce);

  constructor(private readonly say: (happening: Happening) => void, private readonly nowMs = () => performance.now()) {}

  /**
   * Counts a refusal, or other trouble. Equal facts are one kind. `from`, the address of the sender, is reported, but
   * makes no other kind: a stranger who invents addresses must not fill the journal.
   */
  count(trouble: Trouble, from?: string): void {
    const nowMs = this.nowMs();
    let key = JSON.stringify(trouble);
    let kind = this.#kinds.get(key);
    if (!kind && this.#kinds.size >= MAX_KINDS) {
      // Only kinds that have not come for long make room for new ones.
      for (const [old, { latestMs }] of this.#kinds) if (nowMs - latestMs >= PAUSE_MS) this.#kinds.delete(old);
      if (this.#kinds.size >= MAX_KINDS) {
        trouble = OTHERS;
        from = undefined;
        key = JSON.stringify(trouble);
        kind = this.#kinds.get(key);
      }
    }
    if (!kind) this.#kinds.set(key, kind = { saidMs: -Infinity, latestMs: nowMs, unsaid: 0 });
    kind.latestMs = nowMs;
    kind.unsaid += 1;
    if (nowMs - kind.saidMs < PAUSE_MS || !this.#lines.take(nowMs)) return;
    const times = kind.unsaid;
    Object.assign(kind, { saidMs: nowMs, unsaid: 0 });
    this.say({ ...trouble, ...defined({ from }), times } as Happening);
  }
}
