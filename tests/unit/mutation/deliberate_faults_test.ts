import assert from "node:assert/strict";
import { KNOWN, OUT_OF_SCOPE } from "../../sim/explore/known.ts";
import { EQUIVALENT } from "../../sim/random_mutations/equivalent.ts";
import { MUTANTS } from "../../sim/mutations/mutants.ts";

Deno.test("every deliberate fault of the engine matches exactly one place in the source", async () => {
  const misfits: string[] = [];
  for (const { name, file, from } of new Set([...MUTANTS, ...KNOWN.map(({ fault }) => fault)])) {
    const source = await Deno.readTextFile(new URL(`../../../core/cluster/${file}`, import.meta.url));
    if (source.split(from).length !== 2) misfits.push(`${name} (${file})`);
  }
  assert.ok(MUTANTS.length > 50);
  assert.deepEqual(misfits, []);
});

Deno.test("every mutant that is listed as equivalent names a line of the source", async () => {
  for (const { file, from } of EQUIVALENT) {
    const source = await Deno.readTextFile(new URL(`../../../${file}`, import.meta.url));
    assert.ok(source.split("\n").some((line) => line.trim() === from), `${file} has no line ${from}`);
  }
});

Deno.test("each saved history has a targeted search, or a reason why it has none", () => {
  const kept = [...Deno.readDirSync(new URL("../../sim/scenarios/histories/", import.meta.url))].map(({ name }) => name)
    .filter((name) => name.endsWith(".txt")).map((name) => name.slice(0, -".txt".length));
  assert.deepEqual([...KNOWN.map(({ history }) => history), ...Object.keys(OUT_OF_SCOPE)].sort(), kept.sort());
});
