/** A builder for the plan of a history: a cursor in time, and the actions so far. */
import { type Action, type Plan, tenths, type Value } from "./plan.ts";
import type { Random } from "../../core/simulation/random.ts";

/** The parameters of an action; undefined ones are omitted. */
export type ActionParams = Readonly<Record<string, Value | undefined>>;

/** Collects actions. */
export class Draft {
  /** The current time of the plan, in milliseconds. */
  nowMs = 0;
  readonly #actions: Action[] = [];

  constructor(private random: Random) {}

  /** Uses `random` from here on. */
  withRandom(random: Random): this {
    this.random = random;
    return this;
  }

  /** Advances the time. */
  wait(ms: number): void {
    this.nowMs += ms;
  }

  /** Adds an action now, or `inMs` later. */
  act(what: string, words: ActionParams = {}, inMs = 0): void {
    const params: Record<string, Value> = {};
    for (const [key, value] of Object.entries(words)) if (value !== undefined) params[key] = short(value);
    this.#actions.push({ atMs: tenths(this.nowMs + inMs), what, params });
  }

  /** Returns a random number in a range, rounded so that plans are readable. */
  between(from: number, to: number): number {
    return brief(this.random.between(from, to));
  }

  /** Returns whether an action so far has this parameter. */
  uses(key: string): boolean {
    return this.#actions.some(({ params }) => key in params);
  }

  /** Returns whether there is such an action so far. */
  has(what: string): boolean {
    return this.#actions.some((action) => action.what === what);
  }

  plan(head: Omit<Plan, "quietMs" | "actions">): Plan {
    // The sort is stable, so simultaneous actions keep the order in which they were added.
    const actions = [...this.#actions].sort((a, b) => a.atMs - b.atMs);
    const quietMs = Math.max(this.nowMs, actions.at(-1)?.atMs ?? 0);
    return { ...head, quietMs: tenths(quietMs), actions };
  }
}

function short(value: Value): Value {
  if (typeof value === "number") return brief(value);
  return typeof value === "object" ? [brief(value[0]), brief(value[1])] : value;
}

/** Six decimals: enough for the rate of a clock. */
function brief(value: number): number {
  return Math.round(value * 1e6) / 1e6;
}
