import assert from "node:assert/strict";
import { candidates } from "../../../core/cli/completion/candidates.ts";
import { COMMANDS } from "../../../core/app/commands.ts";

const NAMES = { GROUP: ["orders"], SERVER: ["server1", "server2"], MONITOR: ["web"], RESOURCE: ["db"] };
const MOVE = { string: ["config", "on"], boolean: ["dry-run"], args: ["GROUP", "SERVER"] };
const of = (options: Parameters<typeof candidates>[0], ...words: string[]) =>
  candidates(options, words, NAMES).map(({ word }) => word);

Deno.test("completion: arguments are completed by position, whatever options come between them", () => {
  assert.deepEqual(of(MOVE, ""), ["orders"]);
  assert.deepEqual(of(MOVE, "--on", "server1", "--dry-run", "orders", ""), ["server1", "server2"]);
  assert.deepEqual(of(MOVE, "orders", "server1", ""), []);
  assert.deepEqual(of({ args: ["view|operate"] }, "v"), ["view"]);
  assert.deepEqual(of({ args: ["WHAT?"] }, ""), ["orders", "server1", "server2", "web"]);
});

Deno.test("completion: each option is offered once, names are offered as values, and nothing is offered for a path", () => {
  assert.deepEqual(of(MOVE, "--dry-run", "--"), ["--config", "--on", "--json", "--help"]);
  assert.deepEqual(of(MOVE, "--on", "server"), ["server1", "server2"]);
  assert.deepEqual(of(MOVE, "-c", ""), []);
  assert.deepEqual(of({ list: ["option"] }, "--option", "a=1", "--o"), ["--option"]);
});

Deno.test("commands: each has a help text that begins with its name and lists every option", async () => {
  for (const { name, load } of COMMANDS) {
    const { help, options } = await load();
    assert.ok(help.startsWith(`baton ${name}`), name);
    for (const option of [...options.string ?? [], ...options.boolean ?? [], ...options.list ?? [], "json"]) {
      assert.match(help, new RegExp(`--${option}\\b`), `baton help ${name}`);
    }
  }
});
