/**
 * The type `sql-server` with Microsoft's go-sqlcmd against a mock server. BATON_TEST_SQLCMD names the client. With
 * BATON_TEST_RECORD set, its output replaces the recording that the gate uses.
 */
import assert from "node:assert/strict";
import { CASES, RECORDING, site } from "../../integration/plugins/sql_server/cases.ts";
import { SECRET, USER } from "../../integration/plugins/sql_server/tds_mock.ts";

const sqlcmd = Deno.env.get("BATON_TEST_SQLCMD") ?? "sqlcmd";

Deno.test("sql-server: each case has its verdict, and the client prints what the gate replays", async () => {
  const recorded: Record<string, object> = {}, verdicts: Record<string, string> = {};
  for (const [name, [behavior, , options]] of Object.entries(CASES)) {
    await using server = await site(behavior, { ...options, sqlcmd }, (exec) => async (...args) => {
      const result = await exec(...args);
      const fixed = (text: string) => text.replace(/127\.0\.0\.1:\d+/g, "127.0.0.1:PORT");
      recorded[name] = { status: result.status, stdout: fixed(result.stdout), stderr: fixed(result.stderr) };
      return result;
    });
    verdicts[name] = await server.check();
  }
  if (Deno.env.has("BATON_TEST_RECORD")) await Deno.writeTextFile(RECORDING, `${JSON.stringify(recorded, null, 2)}\n`);
  assert.deepEqual(verdicts, Object.fromEntries(Object.entries(CASES).map(([name, [, verdict]]) => [name, verdict])));
  assert.deepEqual(recorded, JSON.parse(await Deno.readTextFile(RECORDING)));
});

Deno.test("sql-server: the client logs in to master with the password, and sends the batch unchanged", async () => {
  let command: readonly string[] = [];
  const options = { sqlcmd, database: "a'];$(PATH)", query: "SELECT '$(HOME)'\nGO" };
  await using server = await site({}, options, (exec) => (...args) => (command = args[0], exec(...args)));
  assert.equal(await server.check(), "normal");
  assert.deepEqual(server.mock.logins, [{ user: USER, password: SECRET, database: "master" }]);
  assert.deepEqual(server.mock.batches.map((batch) => batch.trim()), [command.at(-1)]);
});

Deno.test("sql-server: a hung server is silent, and the agent's own account can be refused", async () => {
  await using hung = await site({ greeting: "hang" }, { sqlcmd, requestTimeout: 1_500 });
  assert.equal(await hung.check(), "error silent");
  await using own = await site({}, { sqlcmd, user: undefined, password: undefined });
  assert.equal(await own.check(), "error login-refused");
});
