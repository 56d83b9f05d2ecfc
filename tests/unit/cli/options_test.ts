import assert from "node:assert/strict";
import { UsageError } from "../../../core/cli/command.ts";
import type { OptionNames } from "../../../core/cli/command.ts";
import { readOptions } from "../../../core/cli/options.ts";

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

Deno.test("options: what is not given is undefined, false or an empty list; of two values the last counts", () => {
  const options = read("g1");
  assert.deepEqual([options.string("wait"), options.boolean("json"), options.list("option")], [undefined, false, []]);
  assert.equal(read("g1", "--wait", "1", "--wait=2").string("wait"), "2");
});

Deno.test("options: behind -- everything is an argument, and - is one", () => {
  assert.deepEqual(read("--", "--json", "-").args, ["--json", "-"]);
});

Deno.test("options: what can't be understood is refused with what would be right", () => {
  const help = "(see baton help move)";
  assert.equal(refusal("g1", "--jsn"), `baton move has no option --jsn; did you mean --json? ${help}`);
  assert.equal(refusal("g1", "--wiat=3"), `baton move has no option --wiat; did you mean --wait? ${help}`);
  assert.equal(refusal("g1", "-x"), `baton move has no option -x ${help}`);
  assert.equal(refusal(), `baton move needs GROUP ${help}`);
  assert.equal(refusal("a", "b", "c"), `baton move does not accept the extra argument "c" ${help}`);
  for (const argv of [["--wait"], ["--wait="], ["--wait", "--json"], ["--option"]]) {
    assert.equal(refusal("g1", ...argv), `${argv[0]!.replace("=", "")} needs a value ${help}`, argv.join(" "));
  }
  assert.equal(refusal("g1", "--json=no"), `--json takes no value ${help}`);
});
