/**
 * Tracks how long each problem, the cluster's overall health (the verdict) and each group's state and location have
 * been unchanged. It polls the agent's view, because the engine knows such times only for its own server, and a single
 * snapshot says nothing about the past.
 *
 * @module
 */
import { later } from "../base/callbacks.ts";
import { type GroupLocation, groupLocationOf } from "../problems/location.ts";
import { keyOf, problemsOf, type Verdict, verdictOf } from "../problems/problems.ts";
import type { ObservedState } from "../problems/observed_state.ts";

/** A time that has passed since a change, in milliseconds. */
export interface Age {
  /** How long the current state has lasted, in milliseconds. */
  forMs: number;
  /** False if the state may have begun before the agent first observed it. */
  seen: boolean;
}

/**
 * How long the verdict, each problem and each group's state have lasted.
 *
 * @api Lasting
 */
export interface AgesView {
  verdict: Age;
  /** Each entry is how long the problem has lasted, in milliseconds. */
  problems: Record<string, number>;
  /** By the name of the group. */
  groups: Record<string, Age>;
}

/** The polling interval. A shorter one gives more exact times for groups on other servers; a longer one costs less. */
const POLL_INTERVAL_MS = 1_000;
/** Polling takes at most this share of the time, so the interval grows in a very large cluster. */
const MAX_SHARE = 0.003;
/** The longest interval to which the cost of polling can lead. */
const MAX_POLL_INTERVAL_MS = 5_000;

/**
 * Once nothing has changed for this long, a new problem can arise only from the passing of time, so polling slows down
 * to this interval.
 */
const IDLE_INTERVAL_MS = 15_000;

interface Since {
  ms: number;
  seen: boolean;
}

/** Polls a running agent, and slows down while nothing changes. */
export class StatusAges<View extends ObservedState> {
  #verdict: (Since & { is: Verdict }) | null = null;
  #problems = new Map<string, number>();
  readonly #groups = new Map<string, Since & { location: GroupLocation }>();
  /** The estimated duration of a poll. It grows slowly, because a single poll may have waited for a CPU. */
  #costMs = 1;
  #changedMs = performance.now();
  #isIdle = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly agent: { view(): View; isStarved?: boolean },
    private readonly nowMs = () => performance.now(),
  ) {}

  /** Starts polling. */
  start(afterMs = POLL_INTERVAL_MS): void {
    this.#timer = later("the check for problems", afterMs, () => {
      if (this.agent.isStarved) return this.start(MAX_POLL_INTERVAL_MS);
      const startedMs = performance.now();
      this.view();
      this.#costMs = Math.min(1.5 * this.#costMs, performance.now() - startedMs);
      this.#isIdle = startedMs - this.#changedMs > IDLE_INTERVAL_MS;
      this.start(
        this.#isIdle
          ? IDLE_INTERVAL_MS
          : Math.min(MAX_POLL_INTERVAL_MS, Math.max(POLL_INTERVAL_MS, this.#costMs / MAX_SHARE)),
      );
    });
  }

  /** Notes that something has changed, and returns to the short interval. */
  changed(): void {
    this.#changedMs = performance.now();
    if (!this.#isIdle) return;
    this.close();
    this.start(POLL_INTERVAL_MS / 2);
  }

  close(): void {
    this.#isIdle = false;
    clearTimeout(this.#timer);
  }

  /** Returns the agent's view, with the ages added. */
  view(): View & { lasting: AgesView } {
    const view = this.agent.view();
    const nowMs = this.nowMs();
    this.#update(view, nowMs);
    const ageOf = ({ ms, seen }: Since): Age => ({ forMs: Math.round(nowMs - ms), seen });
    return {
      ...view,
      lasting: {
        verdict: ageOf(this.#verdict!),
        problems: Object.fromEntries([...this.#problems].map(([key, ms]) => [key, Math.round(nowMs - ms)])),
        groups: Object.fromEntries([...this.#groups].map(([group, since]) => [group, ageOf(since)])),
      },
    };
  }

  #update(view: ObservedState, nowMs: number): void {
    const problems = problemsOf(view);
    const is = verdictOf(problems);
    if (this.#verdict?.is !== is) this.#verdict = { is, ms: nowMs, seen: this.#verdict !== null };
    this.#problems = new Map(problems.map(keyOf).map((key) => [key, this.#problems.get(key) ?? nowMs]));
    for (const group of view.view.groups) this.#updateGroup(group.name, groupLocationOf(group), nowMs);
  }

  #updateGroup(group: string, location: GroupLocation, nowMs: number): void {
    const before = this.#groups.get(group);
    if (before?.location.state === location.state && before.location.servers.join() === location.servers.join()) return;
    this.#groups.set(group, { location, ms: nowMs, seen: before !== undefined });
  }
}
