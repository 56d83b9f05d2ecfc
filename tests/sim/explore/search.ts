/**
 * The explorer's search: tries every history within its bounds, which limit the kinds of moves and their total cost. A
 * fault costs one and a repair nothing; acting at an instant when the cluster has not settled costs one more. So long
 * histories of well-separated faults are reached as early as short ones with faults in quick succession.
 *
 * Time needs no limit: an undisturbed cluster returns to a state that was already visited, and the history ends there.
 * The search is depth-first, because a state takes much memory and the path to it hardly any.
 *
 * States that differ only in the names of the servers are not merged: if two could start a group, the first one does.
 */
import { Violation } from "../../../core/simulation/trace.ts";
import { CLUSTER_NAMES, type ClusterName, smallCluster } from "./clusters.ts";
import { Fingerprints } from "./fingerprint.ts";
import { isAmong, isTheme, type Move, movesOf, type Theme } from "./moves.ts";
import type { VisitedStates } from "./seen.ts";
import { SmallWorld } from "./small_world.ts";
import { rejectUnknown } from "../../../core/simulation/options.ts";

/** The path to a state: the index of each move, and {@linkcode PASS} for an interval that passes. */
export type Path = readonly number[];

/** Time passes. */
export const PASS = -1;

/** An undisturbed cluster must return to a visited state within this many intervals. */
const LONGEST_CHAIN = 300;

/** The possible faults, and their limits. */
export interface Bounds {
  small: ClusterName;
  /** Themes, or prefixes of moves: see {@linkcode isAmong}. */
  only: readonly string[];
  /** The allowed repairs, in the same form. Default: all. */
  repairs?: readonly string[];
  /** The budget for all of them. */
  budget: number;
  /** The extra cost of acting at an instant when the cluster has not settled. */
  haste: number;
  /** Each of `only` happens once, in that order. Default: any number of times, in any order. */
  inTurn?: true;
}

/** A state that remains to be explored, with the budget that is left. */
export interface Task {
  way: Path;
  left: number;
}

/** A task with the state in which its last move is to be made. If that is {@linkcode PASS}, it is already made. */
interface Pending {
  world: SmallWorld;
  steps: Steps | null;
  move: number;
  left: number;
}

/** A path as a linked list, so that paths can share a prefix. */
interface Steps {
  before: Steps | null;
  step: number;
}

/** The statistics of a search. */
export interface Stats {
  /** The number of distinct states, and of states that were explored again with a larger remaining budget. */
  worlds: number;
  again: number;
  /** Intervals that passed in all, and in the longest history. */
  passes: number;
  longest: number;
  /** How many faults and requests of each theme were tried. */
  faults: Partial<Record<Theme, number>>;
}

/** A history that breaks an invariant. */
export interface Found {
  way: Path;
  why: string;
}

/** Returns empty statistics. */
export function emptyStats(): Stats {
  return { worlds: 0, again: 0, passes: 0, longest: 0, faults: {} };
}

/** Returns the initial state, in which all servers have just started for the first time. */
export function firstWorld(small: ClusterName): SmallWorld {
  const world = new SmallWorld(smallCluster(small));
  for (const server of world.servers) world.start(server);
  return world;
}

/** A search in one thread. */
export class Search {
  figures: Stats = emptyStats();
  found: Found | null = null;
  readonly #moves: readonly Move[];
  /** For each entry of `only` that may come next, or for all of them, which moves it names. */
  readonly #allowed: readonly (readonly boolean[])[];
  readonly #fingerprints = new Fingerprints();
  readonly #stack: Pending[] = [];

  constructor(private readonly bounds: Bounds, private readonly seen: VisitedStates) {
    rejectUnknown("the bounds of a search", Object.keys(bounds), [
      "small",
      "only",
      "repairs",
      "budget",
      "haste",
      "inTurn",
    ]);
    rejectUnknown("the clusters", [bounds.small], CLUSTER_NAMES);
    this.#moves = movesOf(bounds.small);
    const { only, repairs = ["repair"], inTurn, haste, budget } = bounds;
    if (inTurn && (budget !== only.length || (haste > 0 && haste <= budget))) {
      throw new Error("faults in turn cost one each, and nothing else may cost anything");
    }
    for (const word of [...only, ...repairs]) {
      // A cluster need not have moves of every theme.
      if (isTheme(word) || this.#moves.some((move) => isAmong([word], move))) continue;
      throw new Error(`"${word}" is no theme, and begins no move of the cluster ${bounds.small}`);
    }
    const turns = inTurn ? [...only.map((one) => [one, ...repairs]), repairs] : [[...only, ...repairs]];
    this.#allowed = turns.map((words) => this.#moves.map((move) => isAmong(words, move)));
  }

  /** The number of states that this search has yet to explore. */
  get pending(): number {
    return this.#stack.length;
  }

  /** Takes a task. */
  add({ way, left }: Task): void {
    const world = firstWorld(this.bounds.small);
    const before = way.slice(0, -1);
    for (const step of before) this.#take(world, step);
    const steps = before.reduce<Steps | null>((steps, step) => ({ before: steps, step }), null);
    this.#stack.push({ world, steps, move: way.at(-1) ?? PASS, left });
  }

  /** Gives away the `count` tasks that are likely to be the largest. */
  give(count: number): Task[] {
    return this.#stack.splice(0, count).map(({ steps, move, left }) => ({
      way: pathOf({ before: steps, step: move }),
      left,
    }));
  }

  /** Searches while `shouldContinue`, until nothing is left or a violation is found. */
  work(shouldContinue: () => boolean): void {
    while (this.found === null && shouldContinue()) {
      const next = this.#stack.pop();
      if (!next) return;
      const steps = { before: next.steps, step: next.move };
      const world = next.world.fork();
      this.#count(next.move);
      if (this.#try(steps, () => this.#take(world, next.move))) this.#follow(world, steps, next.left);
    }
  }

  #count(move: number): void {
    const { faults } = this.figures;
    const theme = this.#moves[move]?.theme;
    if (theme !== undefined && theme !== "repair") faults[theme] = (faults[theme] ?? 0) + 1;
  }

  #take(world: SmallWorld, step: number): void {
    if (step === PASS) world.pass();
    else this.#moves[step]!.act(world);
  }

  /** Queues further moves at the same instant, and at all later instants until the cluster reaches a visited state. */
  #follow(world: SmallWorld, steps: Steps, left: number): void {
    if (steps.step !== PASS) this.#push(world, steps, left);
    // If the budget allows no move before the cluster settles, the instants until then need no copies.
    const hasty = left >= this.bounds.haste;
    const chain: { world: SmallWorld; steps: Steps; key: string }[] = [];
    let now = world.fork();
    let way = steps;
    for (;;) {
      way = { before: way, step: PASS };
      if (!this.#try(way, () => now.pass())) return;
      this.figures.passes += 1;
      const print = this.#fingerprintOf(now, left);
      const key = print.join();
      const note = this.seen.visit(print, left);
      if (note === "known") {
        const circle = chain.findIndex((one) => one.key === key);
        const before = circle === -1 ? chain : chain.slice(0, circle);
        if (hasty) { for (const one of before) this.#push(one.world, one.steps, left - this.bounds.haste); }
        if (circle !== -1) this.#exploreCycle(now, way, left, chain.length - circle);
        break;
      }
      if (note === "new") this.figures.worlds += 1;
      else this.figures.again += 1;
      chain.push({ world: now, steps: way, key });
      if (chain.length > LONGEST_CHAIN) {
        this.#try(way, () => this.#reportLivelock(now));
        return;
      }
      if (hasty) now = now.fork();
    }
    this.figures.longest = Math.max(this.figures.longest, pathOf(way).filter((step) => step === PASS).length);
  }

  /** If the faults have a fixed order, equal states with different remaining faults are distinct. */
  #fingerprintOf(world: SmallWorld, left: number): [number, number] {
    const [a, b] = this.#fingerprints.of(world);
    return this.bounds.inTurn ? [Math.imul(a ^ left, 0x9e3779b1), b] : [a, b];
  }

  /** Tries the possible moves in each state of the cycle that a settled cluster repeats. */
  #exploreCycle(world: SmallWorld, steps: Steps, left: number, states: number): void {
    let now = world;
    let way = steps;
    for (let count = 1; count <= states; count++) {
      this.#push(now, way, left);
      if (count === states) return;
      now = now.fork();
      now.pass();
      way = { before: way, step: PASS };
    }
  }

  /** Queues the possible moves of an instant that come after its latest move. */
  #push(world: SmallWorld, steps: Steps, left: number): void {
    if (left < 0) return;
    const allowed = this.#allowed[this.bounds.inTurn ? this.bounds.budget - left : 0]!;
    for (let move = steps.step + 1; move < this.#moves.length; move++) {
      const { cost, possible } = this.#moves[move]!;
      if (allowed[move] && cost <= left && possible(world)) {
        this.#stack.push({ world, steps, move, left: left - cost });
      }
    }
  }

  /** Reports a cluster that keeps changing although it is undisturbed. */
  #reportLivelock(world: SmallWorld): never {
    const before = this.#fingerprints.describe(world);
    world.pass();
    const now = this.#fingerprints.describe(world).filter((text, index) => text !== before[index]);
    throw new Violation(`the cluster never comes to rest: ${now.slice(0, 3).join(", ")}`);
  }

  /** Returns false if an invariant was violated. A failed assertion in the engine counts as a violation. */
  #try(steps: Steps, act: () => void): boolean {
    try {
      act();
      return true;
    } catch (thrown) {
      if (!(thrown instanceof Error)) throw thrown;
      this.found ??= { way: pathOf(steps), why: thrown.message };
      return false;
    }
  }
}

function pathOf(steps: Steps): Path {
  const way: number[] = [];
  for (let at: Steps | null = steps; at; at = at.before) way.push(at.step);
  return way.reverse();
}
