/** The behaviour that both database monitors must have. */
import assert from "node:assert/strict";
import mysql from "mysql2";
import type { DatabaseOptions } from "../../../plugins/lib/database_monitor.ts";
import { setEnv } from "../../integration/environment/variables.ts";
import { until } from "../../kit/wait.ts";
import { PASSWORD, type ServerFixture } from "./fixture.ts";

/** A running primary with TLS and the user `checker`. */
interface Subject {
  type: string;
  db: ServerFixture<DatabaseOptions>;
  login: { user: string; password: string };
  caFile: string;
  socket: string;
  slowQuery: string;
  forbiddenQuery: string;
  /** False if the server's default settings log no rejected login. */
  logsRejections?: boolean;
  /** Returns the number of connections of `checker`. */
  connections(): Promise<string>;
  sql(text: string): Promise<string>;
  /** Locks the table `lab.orders` in a session of its own. */
  lock(): Promise<AsyncDisposable>;
  /** The statements that create the table `lab.orders`, and let `checker` read it. */
  createTable: string;
  setPassword(password: string): Promise<unknown>;
}

/** Returns the table and its lock for MySQL and MariaDB. */
export function mysqlTable(socketPath: string): Pick<Subject, "createTable" | "lock"> {
  return {
    createTable: "CREATE DATABASE lab; CREATE TABLE lab.orders (n int); GRANT SELECT ON lab.* TO checker",
    async lock() {
      const session = mysql.createConnection({ socketPath, user: "root" }).promise();
      await session.query("LOCK TABLES lab.orders WRITE");
      return { [Symbol.asyncDispose]: () => session.end() };
    },
  };
}

export async function databaseSteps(t: Deno.TestContext, subject: Subject): Promise<void> {
  const { type, db, login, caFile } = subject;
  const noneLeft = (): Promise<void> =>
    until("no connection", async () => await subject.connections() === "0", { withinMs: 20_000 });

  await t.step("passing checks leave no log line and no connection", async () => {
    for (const written of [{}, { caFile }, login, { ...login, caFile, query: "SELECT 1" }]) {
      assert.deepEqual(await db.loggedBy("normal", written), [], JSON.stringify(written));
    }
    await noneLeft();
  });
  await t.step("queries, role and Unix socket", async () => {
    await db.expect("normal", { ...login, role: "primary", host: subject.socket });
    await db.expect("error connection-refused", { host: `${subject.socket}-missing` });
    await db.expect("error role-wrong", { ...login, role: "replica" });
    await db.expect("error answer-wrong", { ...login, query: `SELEC '${PASSWORD}'` });
    await db.expect("error login-refused", { ...login, query: subject.forbiddenQuery });
  });
  await t.step("a slow query that the server cancels is a warning", async () => {
    await db.expect("warning overloaded", { ...login, query: subject.slowQuery, requestTimeout: "3500ms" });
    await noneLeft();
  });
  await t.step("a lock wait is a warning unless the timeout is strict, and hides no wrong role", async () => {
    await subject.sql(subject.createTable);
    const reading = { ...login, query: "SELECT 1 FROM lab.orders", role: "primary", requestTimeout: "3500ms" };
    {
      await using _ = await subject.lock();
      await Promise.all([
        db.expect("warning lock-wait", reading),
        db.check(reading, { hasStrictTimeout: true }).then(({ symptom }) => assert.equal(symptom, "silent")),
        db.expect("error role-wrong", { ...reading, role: "replica" }),
      ]);
      await noneLeft();
    }
    await db.expect("normal", reading);
  });
  await t.step("TLS verifies the issuer and the name", async () => {
    await db.expect("normal", { ...login, tls: "unverified" });
    await db.expect("error certificate-invalid", { ...login, tls: "verify" });
    await db.expect("error certificate-invalid", { ...login, caFile, host: "localhost" });
  });
  await t.step("a wrong password is not retried at every check, but a new one is", async () => {
    const wrong = { ...login, password: await db.secret("rotated", `${PASSWORD}-old`) };
    const logged = await db.loggedBy("error login-refused", wrong);
    assert.ok((logged.length > 0 || subject.logsRejections === false) && logged.length < 10, logged.join("\n"));
    await db.secret("rotated", PASSWORD);
    await db.expect("normal", wrong);
  });
  await t.step("a hang is noticed also by a check that can't log in", async () => {
    const requestTimeout = "1s";
    const refused = [{ user: login.user, requestTimeout }, { ...login, password: "file:missing", requestTimeout }];
    for (const written of refused) await db.until("error login-refused", written);
    using _ = db.freeze();
    await Promise.all(
      [{}, login, ...refused].map((written) => db.expect("error silent", { ...written, requestTimeout })),
    );
  });
  await t.step("a password from Secrets Manager is cached until it is rejected", async () => {
    let [requests, SecretString] = [0, PASSWORD];
    await using aws = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => {
      requests++;
      return Response.json({ SecretString }, { headers: { Connection: "close" } });
    });
    using parts = new DisposableStack();
    parts.defer(setEnv({
      AWS_ENDPOINT_URL: `http://127.0.0.1:${aws.addr.port}`,
      AWS_ACCESS_KEY_ID: "mock",
      AWS_SECRET_ACCESS_KEY: "mock",
      AWS_EC2_METADATA_DISABLED: "true",
      NO_PROXY: "127.0.0.1",
    }));
    const written = { ...login, password: "aws:db" };
    for (let count = 0; count < 3; count++) await db.until("normal", written);
    assert.equal(requests, 1);
    await subject.setPassword(SecretString = `${PASSWORD}-new`);
    await db.expect("error login-refused", written);
    await db.until("normal", written);
    assert.equal(requests, 2);
    await subject.setPassword(PASSWORD);
  });
  await t.step("an agent logs in over TLS", () => db.passesInAgent({ type, ...login, caFile, query: "SELECT 1" }));
}
