/** The type `sql-server`, with a mock server and the recorded output of Microsoft's go-sqlcmd. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { until } from "../../../core/base/deadline.ts";
import sqlServer from "../../../plugins/sql-server/monitor.ts";
import { answerOf } from "../../../plugins/sql-server/sqlcmd.ts";
import { monitorSuite } from "../conformance/monitor_suite.ts";
import { CASES, RECORDING, site } from "./sql_server/cases.ts";
import { SECRET } from "./sql_server/tds_mock.ts";

const RECORDED = JSON.parse(await Deno.readTextFile(RECORDING));

/** Returns a client that repeats the recording of a case. */
function client(name: string) {
  const replay = {
    name,
    runs: [] as { command: string[]; env: Record<string, string> }[],
    wrap: () => async (command, { env, signal }) => {
      replay.runs.push({ command, env });
      if (replay.name === "hung") await until(new Promise(() => {}), signal);
      const result = RECORDED[replay.name];
      return { truncated: false, elapsedMs: result.stdout.includes("Timeout expired") ? 60_000 : 1, ...result };
    },
  };
  return replay;
}

for (const [name, [behavior, expected, options]] of Object.entries(CASES)) {
  Deno.test(`sql-server: ${name}`, async () => {
    await using server = await site(behavior, options, client(name).wrap);
    assert.equal(await server.check(), expected);
  });
}

monitorSuite("sql-server", sqlServer, async () => {
  const replay = client("online"), server = await site({}, {}, replay.wrap);
  const { requestTimeout: _, ...options } = server.options;
  return {
    ...server,
    options: { ...options, password: `file:${server.file}` },
    breakIt: () => void (replay.name = "suspect"),
    hideIt: () => void (replay.name = "unknown error"),
    hang: () => void (replay.name = "hung"),
  };
});

Deno.test("sql-server: a closed port, a hang, and a full server that has answered before", async () => {
  const replay = client("online");
  await using server = await site({}, { requestTimeout: 1_000 }, replay.wrap);
  assert.equal(await server.check(), "normal");
  [replay.name, server.mock.behavior] = ["closes connections before it has ever answered", { greeting: "close" }];
  assert.equal(await server.check(), "warning overloaded");
  assert.equal((await sqlServer.check({ ...server.context(), isDeserted: () => true })).symptom, "connection-reset");
  assert.equal((await sqlServer.check({ ...server.context(), isStarting: true })).symptom, "starting");
  replay.name = "hung";
  assert.equal(await server.check(), "error silent");
  await server.mock[Symbol.asyncDispose]();
  assert.equal(await server.check(), "error connection-refused");
});

Deno.test("sql-server: a rejected login is not repeated at once, and hides no hang", async () => {
  const replay = client("wrong password");
  await using server = await site({}, { requestTimeout: 1_000 }, replay.wrap);
  for (let count = 0; count < 3; count++) assert.equal(await server.check(), "error login-refused");
  assert.equal(replay.runs.length, 2);
  assert.deepEqual(server.mock.logins, [{ user: "baton-probe", password: "", database: "" }]);
  server.mock.behavior = { greeting: "hang" };
  assert.equal(await server.check(), "error silent");
  replay.name = "recovering";
  await Deno.writeTextFile(server.file, "another");
  assert.equal(await server.check(), "error starting");
});

Deno.test("sql-server: a server that becomes ready during a check has not refused the login", async () => {
  const names = ["not ready for logins", "recovering"];
  await using server = await site({}, {}, () => (...args) => client(names.shift()!).wrap()(...args));
  assert.equal(await server.check(), "error starting");
});

Deno.test("sql-server: a crash during the batch is not taken for a slow query", async () => {
  await using server = await site({}, {}, () => async (...args) => {
    await server.mock[Symbol.asyncDispose]();
    return client("slow query").wrap()(...args);
  });
  assert.equal(await server.check(), "error connection-refused");
});

Deno.test("sql-server: a missing client counts as a refused login, is found in advance, and hides no hang", async () => {
  await using server = await site({}, { sqlcmd: "baton-no-sqlcmd", requestTimeout: 2_000 });
  assert.equal(await server.check(), "error login-refused");
  const findings = await sqlServer.preflight(server.context());
  assert.deepEqual(findings.map(({ status, missing }) => [status, missing]), [
    ["warning", "baton-no-sqlcmd"],
    ["ok", undefined],
  ]);
  server.mock.behavior = { greeting: "hang" };
  assert.equal(await server.check(), "error silent");
});

Deno.test("sql-server: names stay text, and the password is in no argument or message", async () => {
  const database = `a'];$(PATH)"%x%\u53d7`, replay = client("online");
  await using server = await site({}, { database, query: "GO\n:!! x" }, replay.wrap);
  await server.check();
  const [{ command, env }] = replay.runs;
  assert.deepEqual(env, { SQLCMDPASSWORD: SECRET });
  assert.doesNotMatch(command.join(" "), /[$"%\n\u53d7]|w0rd/);
  assert.ok(command.at(-1)!.includes(Buffer.from(database, "utf16le").toString("hex")));
  assert.deepEqual(answerOf({ stdout: `bad ${SECRET}`, stderr: "" }, SECRET).message, "bad (secret)");

  await using own = await site({}, { user: undefined, password: undefined }, replay.wrap);
  await own.check();
  assert.deepEqual([replay.runs[1].command.includes("-E"), replay.runs[1].env], [true, {}]);
});

// Written after Microsoft's documentation, because the ODBC client has not been run.
Deno.test("sql-server: the output of the ODBC client, also translated or cut off", () => {
  const answer = (stdout: string, more = {}) => answerOf({ stdout, stderr: "", ...more });
  const stderr = "Sqlcmd: Error: Microsoft ODBC Driver 18 for SQL Server : Login failed for user 'sa'..\r\n";
  assert.equal(answer("", { stderr }).kind, "no-login");
  assert.deepEqual(answer("baton:login\r\nChanged database context to 'a'.\r\nbaton:state=0\r\n").state, 0);
  for (const heading of ["Msg 824, Level 24, State 2, Server A", 'Meldung "824", Ebene "24", Status "2"']) {
    assert.deepEqual(answer(`baton:login\r\n${heading}\r\nI/O\r\n`), { kind: "error", number: 824, message: "I/O" });
  }
  assert.equal(answer("baton:login\r\nrow", { truncated: true, lastLines: ["row", "baton:state=0"] }).state, 0);
});

Deno.test("sql-server: invalid options", () => {
  const valid = { sqlcmd: "sqlcmd" };
  assert.deepEqual(sqlServer.validate(valid), []);
  for (const wrong of [{ user: "a" }, { password: "file:/a" }, { query: "x".repeat(4_001) }, { sqlcmd: "bin/a" }]) {
    assert.equal(sqlServer.validate({ ...valid, ...wrong }).length, 1);
  }
  for (const [option, wrong] of [["host", ".\\SQLEXPRESS"], ["host", "a,1"], ["user", "-Q"], ["database", ""]]) {
    assert.doesNotMatch(wrong, sqlServer.options[option].pattern.test);
  }
});
