/** The simulator in the ordinary test run: a few hundred histories, the split brain of a weak vote, and one mutant. */
import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { textOf } from "../../core/simulation/trace.ts";
import { history } from "./history.ts";
import { KINDS } from "./kinds.ts";
import { hunt } from "./mutations/mutate.ts";
import { CLAIM_RULE, MUTANTS } from "./mutations/mutants.ts";
import { weakVote } from "./weak_vote.ts";

for (const kind of KINDS) {
  Deno.test(`simulator: no history of ${kind} breaks an invariant`, () => {
    let faults = 0;
    for (let seed = 1; seed <= 60; seed++) {
      const result = history(seed, { kind });
      assert.equal(result.violation, undefined, `seed ${seed}: deno task sim --kind ${kind} --trace ${seed}`);
      faults += result.plan.actions.length;
    }
    assert.ok(faults > 300, `${faults} faults are too few to mean anything`);
  });
}

Deno.test("simulator: a broken service fails over in time, and one with a broken check is served", () => {
  // The last ones are rare: failbacks during an incident, two incidents in a row, and two broken servers of three.
  for (const seed of [...Array(40).keys(), 1744, 1866, 2124, 2899, 5067]) {
    assert.equal(history(seed, { recovery: true }).violation, undefined, `deno task sim --recovery --trace ${seed}`);
  }
});

Deno.test("simulator: a group leaves a hung disk with the help of a fence, and stays without any third vote", () => {
  for (const kind of ["two", "two-and-fence", "two-and-tie-breaker-and-fence"] as const) {
    for (let seed = 1; seed <= 8; seed++) {
      const { violation } = history(seed, { recovery: true, kind });
      assert.equal(violation, undefined, `deno task sim --recovery --kind ${kind} --trace ${seed}`);
    }
  }
});

Deno.test("simulator: the roles that a plan names are resolved to servers", () => {
  // An unresolved role would turn its fault into a silent no-op.
  for (const seed of [6, 15, 180]) {
    const { plan, resolved } = history(seed);
    const count = (actions) => JSON.stringify(actions).split('"@carrier"').length;
    // While no group runs, nobody has the role.
    assert.ok(count(resolved) < count(plan.actions), `seed ${seed}`);
  }
});

Deno.test("simulator: an administrator's restart causes no recovery, and a crash or a locked route does", () => {
  for (let seed = 1; seed <= 30; seed++) {
    assert.equal(history(seed, { admin: true }).violation, undefined, `deno task sim --admin --trace ${seed}`);
  }
});

Deno.test("simulator: a failed stop costs the machine exactly if another server then serves", () => {
  for (let seed = 1; seed <= 22; seed++) {
    assert.equal(history(seed, { stops: true }).violation, undefined, `deno task sim --stops --trace ${seed}`);
  }
});

Deno.test("simulator: clients are served while the AWS API fails, wherever that is possible", () => {
  for (let seed = 1; seed <= 40; seed++) {
    assert.equal(history(seed, { aws: true }).violation, undefined, `deno task sim --aws --trace ${seed}`);
  }
});

function fingerprint(seed: number): string {
  const { world, violation, heartbeats, simulatedMs } = history(seed, { keepTrace: true });
  const traceLines = world.trace.map((line) => `${line.ms} ${line.server} ${line.reason.code} ${textOf(line)}`);
  assert.ok(traceLines.length > 20, `seed ${seed} has a trace`);
  return createHash("sha256").update(JSON.stringify([traceLines, violation, heartbeats, simulatedMs])).digest("hex");
}

Deno.test("simulator: the same seed reproduces exactly the same history", () => {
  const first = [11, 12, 13, 14, 15].map(fingerprint);
  assert.deepEqual([11, 12, 13, 14, 15].map(fingerprint), first);
  assert.equal(new Set(first).size, first.length, "and another seed is another one");
});

Deno.test("simulator: the split brain that a weak vote allows is detected, and both servers stop and wait for an operator", () => {
  const { bothActiveMs, detectedAfterMs, lines } = weakVote();
  assert.ok(bothActiveMs > 0);
  assert.ok(detectedAfterMs > 0 && detectedAfterMs < 3_000, `${detectedAfterMs} ms`);
  assert.deepEqual(weakVote().lines, lines);
});

Deno.test("simulator: it notices a voter that does not wait for the holder's silence", async () => {
  const caught = await hunt(CLAIM_RULE, 200);
  assert.match(caught?.how ?? "not noticed", /active on \w+ and \w+ at once/);
  const harmless = { ...CLAIM_RULE, to: CLAIM_RULE.from };
  assert.equal(await hunt(harmless, 3, { likely: caught!.seed }), null, "a fault that changes nothing was noticed");
});

Deno.test("simulator: every deliberate fault fits the source in exactly one place", () => {
  assert.ok(MUTANTS.length >= 12);
  assert.equal(new Set(MUTANTS.map(({ name }) => name)).size, MUTANTS.length);
  for (const { name, file, from, to } of MUTANTS) {
    const source = Deno.readTextFileSync(new URL(`../../core/cluster/${file}`, import.meta.url));
    assert.equal(source.split(from).length, 2, `"${name}" in ${file}`);
    assert.notEqual(from, to);
  }
});
