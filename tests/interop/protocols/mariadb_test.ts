/** The monitor `mysql` against Debian's MariaDB. */
import assert from "node:assert/strict";
import mysql from "../../../plugins/mysql/monitor.ts";
import { AS_NOBODY, PASSWORD, relayFrom, ServerFixture } from "./fixture.ts";
import { databaseSteps, mysqlTable } from "./database_steps.ts";

const MAX_CONNECTIONS = 10;

Deno.test("mysql: MariaDB", async (t) => {
  await using db = await ServerFixture.create(mysql);
  const { directory, port } = db;
  const caFile = await db.certificate();
  const socket = `${directory}/socket`;
  const common = ["--no-defaults", `--datadir=${directory}/data`, "--innodb-log-file-size=4M"];
  const sql = (text: string): Promise<string> =>
    db.run("mariadb", "--no-defaults", "-S", socket, "-uroot", "-Ne", text);
  const login = { user: "checker", password: await db.secret("password", PASSWORD) };
  await db.run("chown", "-R", "nobody", ".");
  await db.run(...AS_NOBODY, "mariadb-install-db", ...common, "--skip-test-db", "--skip-name-resolve");

  await db.expect("error connection-refused");
  db.start(
    ...AS_NOBODY,
    "/usr/sbin/mariadbd",
    ...common,
    `--port=${port}`,
    "--bind-address=127.0.0.1",
    `--socket=${socket}`,
    `--max-connections=${MAX_CONNECTIONS}`,
    "--max-connect-errors=3",
    "--performance-schema",
    `--ssl-cert=${caFile}`,
    `--ssl-key=${directory}/tls.key`,
  );
  await db.until("normal");
  await sql(`CREATE USER checker IDENTIFIED BY '${PASSWORD}'`);
  await databaseSteps(t, {
    type: "mysql",
    db,
    login,
    caFile,
    socket,
    sql,
    ...mysqlTable(socket),
    slowQuery: "SELECT SLEEP(60)",
    forbiddenQuery: "SELECT * FROM mysql.global_priv",
    connections: () => sql("SELECT count(*) FROM information_schema.processlist WHERE user = 'checker'"),
    setPassword: (password) => sql(`ALTER USER checker IDENTIFIED BY '${password}'`),
  });
  await t.step("handshakes from another host don't get it blocked", async () => {
    await using other = await relayFrom("127.0.0.2", port);
    await db.loggedBy("normal", { port: other.port });
    const errors = await sql("SELECT sum_connect_errors FROM performance_schema.host_cache WHERE ip = '127.0.0.2'");
    assert.equal(errors, "0");
    await db.expect("normal", { ...login, port: other.port });
  });
  await t.step("a read-only server is a replica", async () => {
    await sql("SET GLOBAL read_only = ON");
    await db.expect("normal", { ...login, role: "replica" });
    await db.expect("error role-wrong", { ...login, role: "primary" });
  });
  await t.step(
    "the error of a Galera node that is not ready means starting",
    () => db.expect("error starting", { ...login, query: "SIGNAL SQLSTATE '08S01' SET MYSQL_ERRNO = 1047" }),
  );
  await t.step("an expired password is a rejected login", async () => {
    await sql("CREATE USER expired PASSWORD EXPIRE");
    await db.expect("error login-refused", { user: "expired" });
  });
  await t.step("overload is a warning", async () => {
    using clients = new DisposableStack();
    for (let count = 0; count <= MAX_CONNECTIONS; count++) {
      clients.use(await Deno.connect({ hostname: "127.0.0.1", port }));
    }
    for (const written of [{}, login]) await db.expect("warning overloaded", written);
  });
});
