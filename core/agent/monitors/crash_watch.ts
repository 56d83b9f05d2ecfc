/**
 * Brings the checks of an `exec` or OCF resource forward, so that a crash does not wait for the interval. It judges
 * nothing: only the resource's own action `monitor` does. So a program that ends by design is no failure.
 *
 * While the resource has members, a check comes when one of them has ended, and costs nothing otherwise. Without
 * members a check comes every second. Checks that find nothing new are rationed, because they start a user's program.
 *
 * Failures are hurried only after a pass, and only until the recovery begins. At other times an early check is
 * reported as `isExtra`, and the engine does not count its failure.
 *
 * @module
 */
import { elapsed } from "../../base/deadline.ts";
import { CRASH_CHECK_MS } from "../../config/recovery_times.ts";
import type { Verdict } from "../../plugin/verdict.ts";

/** The pause between two looks at the members, and before a failure is checked again. In milliseconds. */
const LOOK_MS = 500;
/** The shortest pause after a check that has found nothing new, in milliseconds. */
const REST_MS = CRASH_CHECK_MS;
/** That pause is so many times as long as the check, for each watch that shares the ration: 5 % of a processor. */
const REST = 20;

/** The watch of one monitor, from its start to its stop. */
export class CrashWatch {
  #members: readonly number[] = [];
  #hasLost = false;
  /** When the members were last seen complete. */
  #intactMs = 0;
  /** The failures that still come early. Zero before the first pass, and once the recovery has begun. */
  #left = 0;
  #isFailing = false;
  #checkedMs = 0;
  #tookMs = 0;

  constructor(
    private readonly retries: number,
    private readonly members: () => readonly number[],
    /** The watches of this server that want a check now. */
    private readonly rationed: Set<CrashWatch>,
  ) {}

  /** Resolves with true when a check should come early; with false at `untilMs` or when `signal` aborts. */
  async due(untilMs: number, signal: AbortSignal): Promise<boolean> {
    while (performance.now() + LOOK_MS < untilMs && await elapsed(LOOK_MS, signal)) {
      const before = this.#members;
      const members = this.#members = this.members();
      const known = new Set(members);
      this.#hasLost ||= before.some((pid) => !known.has(pid));
      if (!this.#hasLost) this.#intactMs = performance.now();
      if (this.#left > 0 && (this.#isFailing || (before.length > 0 && members.length === 0))) return true;
      if (this.#left > 0 && members.length > 0 && !this.#hasLost) {
        this.rationed.delete(this);
        continue;
      }
      this.rationed.add(this);
      const restMs = Math.max(REST_MS, REST * this.rationed.size * this.#tookMs);
      if (performance.now() - this.#checkedMs >= restMs) return true;
    }
    return false;
  }

  /**
   * Notes that a check begins. It can't speak for a member that ends from now on. If one has ended since the previous
   * check, returns when it was last seen.
   */
  begins(): number | undefined {
    const intactMs = this.#hasLost ? this.#intactMs : undefined;
    this.#members = this.members();
    this.#hasLost = false;
    this.#intactMs = performance.now();
    return intactMs;
  }

  /** True if an early check would only look for a pass, because there was none yet or the recovery has begun. */
  get awaitsPass(): boolean {
    return this.#left === 0;
  }

  /** Notes the result of a check. */
  checked({ status }: Verdict, tookMs: number): void {
    this.#checkedMs = performance.now();
    this.#tookMs = tookMs;
    this.#isFailing = status === "error";
    if (status === "normal" || status === "warning") this.#left = this.retries + 1;
    else this.#left = this.#isFailing ? Math.max(0, this.#left - 1) : 0;
  }

  /** Leaves the ration to the others. */
  end(): void {
    this.rationed.delete(this);
  }
}
