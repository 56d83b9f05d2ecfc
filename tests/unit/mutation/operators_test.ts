import assert from "node:assert/strict";
import { faultsOf, matters, withFault } from "../../sim/random_mutations/operators.ts";

const SOURCE = `
interface Shape {
  left: number; // a < b
}
/** if (a < b) nothing happens */
export async function f(a: number, b: number, log: Shape[]): Promise<number> {
  if (a < b && b > 0) {
    log.push({ left: a });
    await Promise.resolve(a);
  }
  const text = "a < b && c";
  return Math.min(a, text.length);
}
`;

const mutantsOf = (what: string) =>
  faultsOf(SOURCE).filter((fault) => fault.what === what && matters(SOURCE, fault)).map((
    { line, to },
  ) => [line, to.trim()]);

Deno.test("mutants: conditions, bounds and calls of code, and nothing in comments, strings or types", () => {
  assert.deepEqual(mutantsOf("condition negated"), [[7, "if (!(a < b && b > 0)) {"]]);
  assert.deepEqual(mutantsOf("bound moved"), [[7, "if (a <= b && b > 0) {"], [7, "if (a < b && b >= 0) {"]]);
  assert.deepEqual(mutantsOf("or for and"), [[7, "if (a < b || b > 0) {"]]);
  assert.deepEqual(mutantsOf("await left out"), [[9, "Promise.resolve(a);"]]);
  assert.deepEqual(mutantsOf("largest for smallest"), [[12, "return Math.max(a, text.length);"]]);
  assert.deepEqual(mutantsOf("line left out"), [[8, ""], [9, ""]]);
});

Deno.test("mutants: an await is left out only where the function has something left to do", () => {
  const lines = [
    "return await g(1, [a, b]);",
    "const h = async () => await g();",
    "return await g() === 2;",
    "try { return await g(); } catch { return 0; }",
    "if (a) { using file = open(); return await g(); }",
    "for (const each of await g()) { try { each(); } catch { a(); } return await new Promise(each); }",
  ];
  const left = lines.map((line) => {
    const source = `async function f() {\n${line}\n}`;
    return faultsOf(source).filter(({ what }) => what === "await left out").length;
  });
  assert.deepEqual(left, [0, 0, 1, 1, 1, 1]);
});

Deno.test("mutants: a fault changes one line and no other", () => {
  for (const fault of faultsOf(SOURCE)) {
    const [before, after] = [SOURCE.split("\n"), withFault(SOURCE, fault).split("\n")];
    assert.equal(after.length, before.length);
    assert.deepEqual(before.filter((line, index) => line !== after[index]).length, 1);
  }
});

Deno.test("mutants: a change that does not compile, or compiles to the same code, is no mutant", () => {
  const fault = { line: 3, what: "line left out", from: "  left: number;", to: "" };
  assert.equal(matters(SOURCE, fault), false);
  assert.equal(matters(SOURCE, { ...fault, line: 7, to: "  if (" }), false);
});
