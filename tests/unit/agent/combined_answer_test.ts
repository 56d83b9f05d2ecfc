/**
 * Tests how the answers of several tie-breakers combine into one vote, with `tieBreaker: any` and `tieBreaker: all`.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { CombinedAnswer, type CombinedResult, type TieBreakerAnswer } from "../../../core/agent/votes/tie_breakers.ts";

const answer = (name: string, startedMs: number, reached = true, tookMs = 1): TieBreakerAnswer => ({
  name,
  startedMs,
  endedMs: startedMs + tookMs,
  reached,
  message: reached ? "answers" : "is silent",
});

/** Returns the combined result of the tie-breakers after each of the answers. */
function after(
  mode: "any" | "all",
  answers: TieBreakerAnswer[],
  tieBreakers = ["a", "b"],
): (CombinedResult | undefined)[] {
  const combined = new CombinedAnswer(tieBreakers, mode);
  return answers.map((one) => combined.add(one));
}

Deno.test("all: there is no result until every tie-breaker has answered, and it dates from the oldest probe", () => {
  const [first, second, third] = after("all", [answer("a", 100), answer("b", 103), answer("a", 120)]);
  assert.equal(first, undefined);
  assert.deepEqual(second, { startedMs: 100, reached: true, message: "a: answers; b: answers" });
  assert.equal(third?.startedMs, 103);
});

Deno.test("all: one unreachable tie-breaker fails the result at once, even before the others are probed", () => {
  const [first, second] = after("all", [answer("a", 100, false), answer("b", 103)]);
  assert.deepEqual(first, { startedMs: 100, reached: false, message: "a: is silent" });
  assert.deepEqual([second?.reached, second?.message], [false, "a: is silent"]);
});

Deno.test("all: every unreachable tie-breaker is named", () => {
  const results = after("all", [answer("a", 1, false), answer("b", 2, false)]);
  assert.equal(results.at(-1)?.message, "a: is silent; b: is silent");
});

Deno.test("all: after a failure, only probes that began later count", () => {
  const outcomes = after("all", [
    answer("a", 100),
    answer("b", 105, false, 20),
    answer("a", 120),
    answer("b", 130),
    answer("a", 140),
  ]);
  assert.deepEqual(outcomes.map((one) => one?.reached), [undefined, false, false, undefined, true]);
  assert.equal(outcomes.at(-1)?.startedMs, 130);
});

Deno.test("any: a result dates from its own probe, and fails only if all tie-breakers are unreachable", () => {
  const outcomes = after("any", [answer("a", 1, false), answer("b", 2), answer("a", 3, false), answer("b", 4, false)]);
  assert.deepEqual(outcomes, [
    undefined,
    { startedMs: 2, reached: true, message: "b: answers" },
    undefined,
    { startedMs: 4, reached: false, message: "b: is silent" },
  ]);
});

const history = fc.array(
  fc.record({
    tieBreaker: fc.nat(2),
    gapMs: fc.integer({ min: 1, max: 50 }),
    reached: fc.nat(9).map((one) => one > 0),
  }),
  { maxLength: 40 },
);

Deno.test("all: no tie-breaker has been unreachable since the time from which a result dates", async () => {
  const tieBreakers = ["a", "b", "c"];
  let reachedCount = 0;
  await fc.assert(
    fc.property(history, (steps) => {
      let nowMs = 0;
      const answers: TieBreakerAnswer[] = [];
      const combined = new CombinedAnswer(tieBreakers, "all");
      let beforeMs = -Infinity;
      for (const { tieBreaker, gapMs, reached } of steps) {
        const name = tieBreakers[tieBreaker]!;
        answers.push(answer(name, nowMs, reached, gapMs));
        nowMs += gapMs;
        const together = combined.add(answers.at(-1)!);
        if (!together?.reached) continue;
        reachedCount += 1;
        for (const wanted of tieBreakers) {
          const since = answers.filter((one) => one.name === wanted && one.endedMs > together.startedMs);
          assert.ok(since.length > 0 && since.every((one) => one.reached), wanted);
        }
        assert.ok(together.startedMs >= beforeMs, "the time never goes back");
        beforeMs = together.startedMs;
      }
    }),
    { numRuns: 500 },
  );
  assert.ok(reachedCount > 50, `${reachedCount}`);
});
