/** The monitor `mysql` against Oracle's MySQL with its default authentication. */
import assert from "node:assert/strict";
import { join } from "node:path";
import monitor from "../../../plugins/mysql/monitor.ts";
import { sleep, until } from "../../kit/wait.ts";
import { AS_NOBODY, PASSWORD, relayFrom, ServerFixture } from "./fixture.ts";
import { databaseSteps, mysqlTable } from "./database_steps.ts";

Deno.test("mysql: MySQL", async (t) => {
  const bin = Deno.env.get("BATON_TEST_MYSQL");
  assert.ok(
    bin,
    "set BATON_TEST_MYSQL to the directory with MySQL's mysqld and mysql, or run `.ci/labs tests/interop/protocols`",
  );
  await using db = await ServerFixture.create(monitor);
  const { directory, port } = db;
  const caFile = await db.certificate();
  const socket = join(directory, "socket");
  const server = [
    ...AS_NOBODY,
    `${bin}/mysqld`,
    "--no-defaults",
    `--datadir=${directory}/data`,
    "--innodb-redo-log-capacity=8M",
  ];
  const sql = (text: string) => db.run(`${bin}/mysql`, "--no-defaults", "-S", socket, "-uroot", "-Ne", text);
  const login = { user: "checker", password: await db.secret("password", PASSWORD) };
  const start = async () => {
    db.start(
      ...server,
      `--port=${port}`,
      "--bind-address=127.0.0.1",
      `--socket=${socket}`,
      "--mysqlx=off",
      "--max-connect-errors=3",
      `--ssl-cert=${caFile}`,
      `--ssl-key=${directory}/tls.key`,
    );
    await db.until("normal");
  };
  await db.run("chown", "-R", "nobody", ".");
  await db.run(...server, "--initialize-insecure");
  await start();
  await sql(`CREATE USER checker IDENTIFIED BY '${PASSWORD}'`);

  await t.step("the first login after a restart passes, when the server has not cached the password", async () => {
    await db.stop();
    await start();
    await db.expect("normal", { ...login, role: "primary" });
    for (const host of [socket, "localhost"]) {
      await sql("FLUSH PRIVILEGES");
      await db.expect("normal", { ...login, role: "primary", host });
    }
  });
  await t.step("a login from another host needs TLS, and the message says so", async () => {
    // This address leads to this machine, but is no loopback address.
    const remote = { ...login, host: "0.0.0.0" };
    await sql("FLUSH PRIVILEGES");
    await db.expect("error login-refused", remote);
    assert.match((await db.check(remote)).message, /set `tls` or `caFile`$/);
    await db.expect("normal", { ...remote, tls: "unverified" });
  });
  await t.step("handshakes from another host pass, and don't get it blocked", async () => {
    await using other = await relayFrom("127.0.0.2", port);
    await db.loggedBy("normal", { port: other.port });
    await db.expect("normal", { ...login, port: other.port });
  });
  await t.step("an account with sha256_password logs in", async () => {
    await sql(`CREATE USER older IDENTIFIED WITH sha256_password BY '${PASSWORD}'`);
    for (const host of ["127.0.0.1", socket]) await db.expect("normal", { ...login, user: "older", host });
  });
  await databaseSteps(t, {
    type: "mysql",
    db,
    login,
    caFile,
    socket,
    sql,
    ...mysqlTable(socket),
    slowQuery: "SELECT 1 FROM (SELECT 1 UNION SELECT 2) AS two WHERE SLEEP(60)",
    forbiddenQuery: "SELECT * FROM mysql.user",
    logsRejections: false,
    connections: () => sql("SELECT count(*) FROM performance_schema.processlist WHERE user = 'checker'"),
    setPassword: (password) => sql(`ALTER USER checker IDENTIFIED BY '${password}'`),
  });
  await t.step("an expired password is a rejected login", async () => {
    await sql(`CREATE USER expired IDENTIFIED BY '${PASSWORD}' PASSWORD EXPIRE`);
    await db.expect("error login-refused", { ...login, user: "expired" });
  });
  await t.step("an unknown reply to the login is no failure, but a missing database is", async () => {
    await sql("SET GLOBAL offline_mode = ON");
    await db.expect("unknown answer-wrong", login);
    await db.expect("unknown role-unknown", { ...login, role: "primary", requestTimeout: "4s" });
    await sql("SET GLOBAL offline_mode = OFF; GRANT SELECT ON missing.* TO checker");
    await db.expect("error answer-wrong", { ...login, database: "missing" });
  });

  await sql("INSTALL COMPONENT 'file://component_connection_control'");
  const delayed = async () =>
    Number(await sql("SELECT count(*) FROM performance_schema.processlist WHERE state LIKE '%connection_control%'"));
  await t.step("connection control: a delayed handshake is a warning, and takes one connection", async () => {
    await db.until("warning login-refused");
    assert.match((await db.check({})).message, /give the check a `user`/);
    for (let count = 0; count < 40; count++) {
      await sleep(200).then(() => db.expect("warning login-refused"));
      assert.ok(await delayed() <= 1);
    }
    await db.expect("normal", login);
  });
  await t.step("connection control: a check without a usable password finds no hang, and recovers", async () => {
    const wrong = { ...login, password: "file:changing", requestTimeout: "900ms" };
    await db.expect("error login-refused", wrong);
    for (let count = 0; count < 6; count++) {
      await db.secret("changing", `wrong-${count}`);
      for (let again = 0; again < 2; again++) await db.expect("error login-refused", wrong);
    }
    await db.secret("changing", PASSWORD);
    await db.until("normal", wrong);
  });
  await t.step("connection control: a hang is still noticed, and a restart at once", async () => {
    const quick = { requestTimeout: "1s" };
    await db.expect("warning login-refused", quick);
    {
      using _ = db.freeze();
      await db.until("error silent", quick);
    }
    await db.until("warning login-refused", quick);
    await db.stop();
    await db.expect("error connection-refused", quick);
    await start();
    await until("no delay", async () => await delayed() === 0, { withinMs: 5_000 });
    await db.expect("normal", quick);
  });
});
