import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { COMMANDS } from "../../../core/app/commands.ts";
import { meaningOf } from "../../../core/explain/codes.ts";
import { reasonOf, REASONS } from "../../../core/explain/reasons.ts";

Deno.test("every journal code is explained, and no other", async () => {
  const path = fileURLToPath(new URL("../../../core/cluster/reasons/code.ts", import.meta.url));
  const union = /export type ReasonCode =([^;]+);/.exec(await Deno.readTextFile(path))![1]!;
  const words = [...union.matchAll(/"([a-z-]+)"/g)].map((match) => match[1]!);
  assert.ok(words.length > 40);
  assert.deepEqual(Object.keys(REASONS).sort(), words.sort());
});

Deno.test("the advice for a journal code names only commands that exist", () => {
  const commands = new Set(COMMANDS.map(({ name }) => name));
  for (const [word, { meaning, todo = "" }] of Object.entries(REASONS)) {
    assert.ok(meaning.endsWith("."), word);
    for (const [, name] of `${meaning} ${todo}`.matchAll(/\bbaton ([a-z-]+)/g)) assert.ok(commands.has(name!), name);
  }
});

Deno.test("no journal code is a number, so the argument of baton explain is unambiguous", () => {
  for (const word of Object.keys(REASONS)) assert.equal(meaningOf(Number(word)), undefined);
  assert.equal(reasonOf("constructor"), undefined);
});
