import assert from "node:assert/strict";
import * as fc from "fast-check";
import { parseOption, parseOptions } from "../../../core/plugin/option_values.ts";
import type { OptionSpec } from "../../../core/plugin/options.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const CONTEXT = { baseDir: "/etc/baton" };
const spec = (type: OptionSpec["type"], more: Partial<OptionSpec> = {}): OptionSpec => ({
  type,
  description: "what it is",
  ...more,
});

const good: [OptionSpec, unknown, unknown][] = [
  [spec("string"), "x y", "x y"],
  [spec("integer"), -3, -3],
  [spec("number"), 0.5, 0.5],
  [spec("boolean"), false, false],
  [spec("duration"), "500ms", 500],
  [spec("duration"), "5s", 5_000],
  [spec("duration"), "1.5s", 1_500],
  [spec("duration"), "2m", 120_000],
  [spec("duration"), "1 h", 3_600_000],
  [spec("address"), "10.1.0.20", "10.1.0.20"],
  [spec("address"), "FD00:0::20", "fd00::20"],
  [spec("endpoint"), "nat.example:443", { host: "nat.example", port: 443 }],
  [spec("endpoint"), "[FD00::1]:443", { host: "fd00::1", port: 443 }],
  [spec("path"), "scripts/start.sh", "/etc/baton/scripts/start.sh"],
  [spec("path"), "/opt/start.sh", "/opt/start.sh"],
  [spec("strings"), ["a", "b"], ["a", "b"]],
  [spec("integers", { min: 1 }), [1, 2], [1, 2]],
  [spec("addresses"), ["10.0.0.1", "fd00::1"], ["10.0.0.1", "fd00::1"]],
  [spec("endpoints"), ["a:1"], [{ host: "a", port: 1 }]],
  [spec("string", { oneOf: ["a", "b"] }), "b", "b"],
  [spec("duration", { min: 100, max: 1_000 }), "1s", 1_000],
  [spec("string", { pattern: { test: /^vpc-/g, expected: "a VPC" } }), "vpc-1", "vpc-1"],
];
for (const [declared, value, expected] of good) {
  Deno.test(`option ${declared.type}: ${JSON.stringify(value)} is fine`, () => {
    for (let round = 0; round < 2; round++) {
      assert.deepEqual(parseOption(declared, value, CONTEXT), { ok: true, value: expected });
    }
  });
}

const bad: [OptionSpec, unknown][] = [
  [spec("address"), "10.1.0.20/32"],
  [spec("address"), "FD00::20/128"],
  [spec("address"), "10.1.0"],
  [spec("string"), 443],
  [spec("string"), ""],
  [spec("string"), "a\0b"],
  [spec("integer"), 1.5],
  [spec("integer"), "1"],
  [spec("number"), Infinity],
  [spec("boolean"), "yes"],
  [spec("duration"), 5],
  [spec("duration"), "soon"],
  [spec("duration", { min: 100 }), "50ms"],
  [spec("integer", { max: 65_535 }), 70_000],
  [spec("endpoint"), "fd00::1:443"],
  [spec("endpoint"), "host:70000"],
  [spec("endpoint"), "[10.0.0.1]:1"],
  [spec("strings"), "a"],
  [spec("strings"), []],
  [spec("addresses"), ["10.0.0.1", "x"]],
  [spec("string", { oneOf: ["a", "b"] }), "c"],
  [spec("string", { pattern: { test: /^vpc-/, expected: "the id of a VPC" } }), "x"],
  [spec("string", { secret: true, oneOf: ["a"] }), "hunter2"],
];
for (const [declared, value] of bad) {
  Deno.test(`option ${declared.type}: ${JSON.stringify(value)} is refused with a hint`, async (t) => {
    const { problem, ...rest } = parseOption(declared, value, CONTEXT);
    assert.deepEqual(rest, { ok: false });
    assert.doesNotMatch(problem, /hunter2/);
    await wording(t, problem);
  });
}

Deno.test("no value of any shape makes parsing throw, and what is shown of it is short", async () => {
  const types = ["string", "integer", "duration", "address", "endpoint", "path", "strings", "addresses"] as const;
  await fc.assert(fc.property(fc.constantFrom(...types), fc.anything(), (type, value) => {
    const result = parseOption(spec(type), value, CONTEXT);
    if (!result.ok) assert.ok(result.problem.length < 300);
  }));
});

Deno.test("parseOptions: defaults as written, missing ones, unknown ones with the nearest name", async (t) => {
  const specs = {
    host: spec("string", { required: true }),
    port: spec("integer", { default: 443 }),
    connectTimeout: spec("duration", { default: "5s" }),
    note: spec("string"),
  };
  assert.deepEqual(parseOptions(specs, { host: "a" }, CONTEXT), {
    values: { host: "a", port: 443, connectTimeout: 5_000 },
    problems: [],
  });
  const { problems } = parseOptions(specs, { hots: "a", port: "x", toString: 1 }, CONTEXT);
  assert.deepEqual(problems.map(({ option }) => option), ["hots", "toString", "host", "port"]);
  await wording(t, problems.map(({ option, problem }) => `${option}: ${problem}`));
});
