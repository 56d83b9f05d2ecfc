/** Checks that states with equal fingerprints behave the same, whatever happens next. */
import { strict as assert } from "node:assert";
import { Random } from "../../../core/simulation/random.ts";
import { Violation } from "../../../core/simulation/trace.ts";
import { CLUSTER_NAMES } from "./clusters.ts";
import { Fingerprints } from "./fingerprint.ts";
import { type Move, movesOf } from "./moves.ts";
import { firstWorld } from "./search.ts";
import type { SmallWorld } from "./small_world.ts";

/** The number of random states, and of the steps applied to each pair with equal fingerprints. */
const WORLDS = 2_000;
const STEPS = 25;
/** The share of instants at which a move is made. */
const BUSY = 0.25;

/** Makes a move, and lets an interval pass. Returns the violation, if any. */
function advance(world: SmallWorld, move: Move | undefined): string | undefined {
  try {
    move?.act(world);
    world.pass();
  } catch (thrown) {
    if (!(thrown instanceof Violation)) throw thrown;
    return thrown.message;
  }
  return undefined;
}

for (const small of CLUSTER_NAMES) {
  Deno.test(`states with equal fingerprints behave the same (${small})`, () => {
    const random = new Random(7);
    const moves = movesOf(small).filter(({ theme }) => theme !== "both-sides");
    const prints = new Fingerprints();
    const known = new Map<string, SmallWorld>();
    let pairs = 0;
    let world = firstWorld(small);
    for (let count = 0; count < WORLDS; count++) {
      if (random.chance(0.03)) world = firstWorld(small);
      world = world.fork();
      const possible = moves.filter((move) => move.possible(world));
      const move = random.chance(BUSY) ? random.pick(possible) : undefined;
      // So many faults at once may break a rule. That is for the search to find.
      if (advance(world, move) !== undefined) {
        world = firstWorld(small);
        continue;
      }
      const print = prints.of(world).join();
      const twin = known.get(print);
      if (!twin) known.set(print, world);
      else if (twin.nowMs !== world.nowMs) {
        pairs += 1;
        goOnAlike(twin.fork(), world.fork());
      }
    }
    assert.ok(pairs > 100, `${pairs} pairs`);

    function goOnAlike(one: SmallWorld, other: SmallWorld): void {
      const done: string[] = [];
      for (let step = 0; step < STEPS; step++) {
        const move = random.chance(BUSY) ? random.pick(moves.filter((move) => move.possible(one))) : undefined;
        assert.ok(move?.possible(other) ?? true, `${done.join("; ")}: ${move?.text} is possible in one only`);
        done.push(...(move ? [move.text] : []), "pass");
        const broken = advance(one, move);
        assert.equal(advance(other, move), broken, done.join("; "));
        if (broken !== undefined) return;
        if (prints.of(one).join() === prints.of(other).join()) continue;
        const mine = prints.describe(one);
        const theirs = prints.describe(other);
        const differences = mine.filter((text, index) => text !== theirs[index]).slice(0, 5);
        assert.fail(`after ${done.join("; ")} they differ in\n${differences.join("\n")}`);
      }
    }
  });
}
