/**
 * The cases of the `sql-server` check. The lab runs them with Microsoft's go-sqlcmd, and the gate with the output that
 * the lab has recorded in `recorded.json`.
 */
import { join } from "node:path";
import type { PluginContext } from "../../../../core/plugin/contract.ts";
import { createBench } from "../../conformance/bench.ts";
import sqlServer from "../../../../plugins/sql-server/monitor.ts";
import { type Behavior, SECRET, TdsMock, USER } from "./tds_mock.ts";

export const RECORDING = new URL("recorded.json", import.meta.url);

const state = (number: number): Behavior => ({ prints: [`baton:state=${number}`] });
const caught = (number: number): Behavior => ({ prints: [`baton:error=${number} Fehler 5, Ebene 21, Status 1`] });
/** For the cases in which the client waits for half of the timeout. */
const SHORT = { requestTimeout: 6_000 };
const QUERY = { query: "SELECT 1 FROM orders" };

/** The server's behavior, the status and symptom that it must cause, and options of the check. */
export const CASES: Record<string, [Behavior, string, object?]> = {
  "online": [{}, "normal"],
  "recovering": [state(2), "error starting"],
  "listed as online, but not recovered yet": [caught(922), "error starting"],
  "not ready for logins": [{ loginError: 17187 }, "error starting"],
  "script upgrade": [{ loginError: 18401 }, "error starting"],
  "closes connections before it has ever answered": [{ greeting: "close" }, "error starting"],
  "wrong password": [{ loginError: 18456 }, "error login-refused"],
  "unknown login error": [{ loginError: 17892 }, "error login-refused"],
  "failed login with forced encryption": [{ requiresEncryption: true }, "error login-refused"],
  "no user in the database": [caught(916), "normal"],
  "no user for the query": [caught(916), "error login-refused", QUERY],
  "not attached": [state(-1), "warning database-unavailable"],
  "restoring": [state(1), "warning database-unavailable"],
  "connection limit": [{ loginError: 17809 }, "warning overloaded"],
  "no memory": [caught(701), "warning overloaded"],
  "lock": [caught(1222), "warning lock-wait", QUERY],
  "slow query": [{ prints: [], then: "wait" }, "warning overloaded", { ...QUERY, ...SHORT }],
  "recovery pending": [state(3), "error answer-wrong"],
  "suspect": [state(4), "error answer-wrong"],
  "fatal I/O error": [
    { prints: [{ number: 823, severity: 24, text: "E/A" }], then: "close" },
    "error answer-wrong",
    SHORT,
  ],
  "session cut, but the server still responds": [{ prints: [], then: "close" }, "warning overloaded", SHORT],
  "unknown error": [caught(50000), "unknown answer-wrong"],
  "failed query": [caught(208), "error answer-wrong", QUERY],
  "another protocol": [{ greeting: "http" }, "error answer-wrong"],
};

/** Starts a mock, and returns a check of it. `wrap` can replace or observe the runs of the client. */
export async function site(
  behavior: Behavior,
  more: object = {},
  wrap = (exec: PluginContext["exec"]): PluginContext["exec"] => exec,
) {
  const [bench, mock] = [await createBench(), await TdsMock.start(behavior)];
  const file = join(bench.folder, "password");
  await Deno.writeTextFile(file, SECRET, { mode: 0o600 });
  const options = {
    host: "127.0.0.1",
    port: mock.port,
    database: "orders",
    user: USER,
    password: file,
    sqlcmd: "sqlcmd",
    requestTimeout: 30_000,
    ...more,
  };
  const context = (parsed = options, signal?: AbortSignal) => {
    const plain = bench.context(parsed, { signal });
    return { ...plain, exec: wrap(plain.exec) };
  };
  const verdict = () => sqlServer.check(context());
  return {
    mock,
    file,
    options,
    context,
    verdict,
    check: async () => {
      const { status, symptom = "" } = await verdict();
      return `${status} ${symptom}`.trim();
    },
    async [Symbol.asyncDispose]() {
      await mock[Symbol.asyncDispose]();
      await bench[Symbol.asyncDispose]();
    },
  };
}
