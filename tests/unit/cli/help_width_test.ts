import assert from "node:assert/strict";
import { overview } from "../../../core/cli/help.ts";
import { typeHelp, typeNames } from "../../../core/cli/help_type.ts";
import { COMMANDS, TASKS } from "../../../core/app/commands.ts";

Deno.test("help: every text fits a terminal of 80 columns", async () => {
  const texts = [overview(TASKS)];
  for (const { load } of COMMANDS) texts.push((await load()).help);
  for (const type of typeNames()) texts.push(await typeHelp(type, "cluster.yaml") ?? assert.fail(type));
  const long = texts.flatMap((text) => text.split("\n")).filter((line) => line.length > 80);
  assert.deepEqual(long, []);
});
