import assert from "node:assert/strict";
import { UsageError } from "../../../core/cli/command.ts";
import type { OptionNames } from "../../../core/cli/command.ts";
import { readOptions } from "../../../core/cli/options.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const NAMES: OptionNames = {
  string: ["config", "wait"],
  boolean: ["all"],
  list: ["option"],
  args: ["GROUP", "SERVER?"],
};
const read = (...argv: string[]) => readOptions("move", argv, NAMES);

/** The message of the usage error for these arguments. */
function refusal(...argv: string[]): string {
  try {
    read(...argv);
  } catch (thrown) {
    assert.ok(thrown instanceof UsageError, String(thrown));
    return thrown.message;
  }
  return assert.fail(`accepted: ${argv.join(" ")}`);
}

Deno.test("options: values, lists, switches and arguments, in any order", () => {
  const options = read("g1", "--wait", "0", "-c", "a.yaml", "--option", "a=1", "--json", "--option=b=-2", "s2");
  assert.deepEqual(options.args, ["g1", "s2"]);
  assert.deepEqual([options.string("wait"), options.string("config")], ["0", "a.yaml"]);
  assert.deepEqual(options.list("option"), ["a=1", "b=-2"]);
  assert.equal(options.boolean("json"), true);
});

Deno.test("options: an omitted option is undefined, false or an empty list, and the last of two values counts", () => {
  const options = read("g1");
  assert.deepEqual([options.string("wait"), options.boolean("json"), options.list("option")], [undefined, false, []]);
  assert.equal(read("g1", "--wait", "1", "--wait=2").string("wait"), "2");
});

Deno.test("options: everything after -- is an argument, and so is -", () => {
  assert.deepEqual(read("--", "--json", "-").args, ["--json", "-"]);
});

Deno.test("options: invalid arguments are refused with a hint", async (t) => {
  const wrong = [
    ["g1", "--jsn"],
    ["g1", "--wiat=3"],
    ["g1", "-x"],
    [],
    ["a", "b", "c"],
    ["g1", "--wait"],
    ["g1", "--wait="],
    ["g1", "--wait", "--json"],
    ["g1", "--option"],
    ["g1", "--json=no"],
  ];
  await wording(t, wrong.map((argv) => `${["move", ...argv].join(" ")}: ${refusal(...argv)}`));
});
