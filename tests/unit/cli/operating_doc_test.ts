/** The page for operators names only commands and options that there are. */
import assert from "node:assert/strict";
import { COMMANDS } from "../../../core/app/commands.ts";
import { readOptions } from "../../../core/cli/options.ts";

const PAGE = new URL("../../../docs/operating.md", import.meta.url);

/** Returns the arguments of each command on the page, in blocks and within sentences. */
function commandsOf(text: string): string[][] {
  const inBlocks = [...text.matchAll(/^ {4}baton (.+)$/gm)];
  const inSentences = [...text.matchAll(/`baton ([^`]+)`/g)];
  return [...inBlocks, ...inSentences].map(([, line = ""]) =>
    [...line.matchAll(/"([^"]*)"|(\S+)/g)].map(([, quoted, word = ""]) => quoted ?? word)
  );
}

Deno.test("docs/operating.md: each command is understood", async () => {
  const commands = commandsOf(await Deno.readTextFile(PAGE));
  assert.ok(commands.length > 12);
  for (const [name, ...args] of commands) {
    const command = COMMANDS.find((each) => each.name === name);
    assert.ok(command, `baton ${name}`);
    // Those that come without their arguments are only mentioned.
    if (args.length === 0) continue;
    const { options } = await command.load();
    assert.doesNotThrow(() => readOptions(name!, args, options), `baton ${name} ${args.join(" ")}`);
  }
});
