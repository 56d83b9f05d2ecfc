/** The commands on the pages are right: commands of `baton`, their options and their arguments. */
import assert from "node:assert/strict";
import { relative } from "node:path";
import { COMMANDS } from "../../core/app/commands.ts";
import { readOptions } from "../../core/cli/options.ts";
import { type Call, callsIn } from "./docs_calls.ts";
import { pages, ROOT } from "./docs_pages.ts";

/** The mistake in a call; undefined when nothing is. */
async function wrongWith({ text, words: [name = "", ...rest], named }: Call): Promise<string | undefined> {
  const command = await COMMANDS.find((each) => each.name === name)?.load();
  if (command === undefined) return `${text}: there is no command ${name}`;
  if (named || rest.includes("--help")) return undefined;
  try {
    readOptions(name, rest, command.options);
    return undefined;
  } catch (thrown) {
    return `${text}: ${(thrown as Error).message}`;
  }
}

Deno.test("docs: every command of baton that a page shows exists, with its options and arguments", async () => {
  const wrong: string[] = [];
  let count = 0;
  // That page is the help itself, with its lines of usage.
  for (const page of (await pages(ROOT)).filter((one) => !one.endsWith("reference/commands.md"))) {
    for (const call of callsIn(await Deno.readTextFile(page))) {
      count += 1;
      const problem = await wrongWith(call);
      if (problem !== undefined) wrong.push(`${relative(ROOT, page)}: ${problem}`);
    }
  }
  assert.ok(count > 200, `${count} calls`);
  assert.deepEqual(wrong, [], wrong.join("\n"));
});

Deno.test("docs: a command that does not exist or lacks something is found, and a name between words is none", async () => {
  const page = "type `baton fly`, or `baton move G`: see `baton move`\n\n    baton check --everywhere\n" +
    '    baton drain server1 --reason "a new kernel"  # this server\n';
  assert.deepEqual(await Promise.all(callsIn(page).map(wrongWith)), [
    "baton fly: there is no command fly",
    "baton move G: baton move needs SERVER (see baton help move)",
    undefined,
    "baton check --everywhere: baton check has no option --everywhere (see baton help check)",
    undefined,
  ]);
});
