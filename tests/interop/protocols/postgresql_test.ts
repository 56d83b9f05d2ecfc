/** The monitor `postgresql` against Debian's server. */
import pg from "pg";
import postgresql from "../../../plugins/postgresql/monitor.ts";
import { until } from "../../kit/wait.ts";
import { AS_NOBODY, PASSWORD, ServerFixture } from "./fixture.ts";
import { databaseSteps } from "./database_steps.ts";

const MAX_CONNECTIONS = 8;

Deno.test("postgresql", async (t) => {
  await using db = await ServerFixture.create(postgresql);
  const { directory, port } = db;
  const bin = `/usr/lib/postgresql/${[...Deno.readDirSync("/usr/lib/postgresql")][0]!.name}/bin`;
  const caFile = await db.certificate();
  await db.run("chown", "-R", "nobody", ".");
  await db.run(...AS_NOBODY, `${bin}/initdb`, "-D", "data", "-U", "postgres", "--no-sync", "--no-locale");
  await Deno.writeTextFile(
    `${directory}/data/pg_hba.conf`,
    "local all all trust\nhost all kerberos all gss\nhost all all all scram-sha-256\n",
  );
  const settings = [
    `--port=${port}`,
    `--unix_socket_directories=${directory}`,
    `--max_connections=${MAX_CONNECTIONS}`,
    "--fsync=off",
    "--ssl=on",
    `--ssl_cert_file=${caFile}`,
    `--ssl_key_file=${directory}/tls.key`,
  ];
  const start = (...more: string[]): void =>
    db.start(...AS_NOBODY, `${bin}/postgres`, "-D", "data", ...settings, ...more);
  const sql = (text: string): Promise<string> =>
    db.run(`${bin}/psql`, "-XAt", "-h", directory, "-p", `${port}`, "-U", "postgres", "-c", text);
  const login = { user: "checker", password: await db.secret("password", PASSWORD) };

  await db.expect("error connection-refused");
  start();
  await db.until("normal");
  await sql(`CREATE USER checker PASSWORD '${PASSWORD}'`);
  await databaseSteps(t, {
    type: "postgresql",
    db,
    login,
    caFile,
    socket: directory,
    sql,
    createTable: "CREATE SCHEMA lab AUTHORIZATION checker CREATE TABLE orders (n int)",
    async lock() {
      const session = new pg.Client({ host: directory, port, user: "postgres" });
      await session.connect();
      await session.query("BEGIN; ALTER TABLE lab.orders ADD note text");
      return { [Symbol.asyncDispose]: () => session.end() };
    },
    slowQuery: "SELECT pg_sleep(60)",
    forbiddenQuery: "SELECT * FROM pg_authid",
    connections: () => sql("SELECT count(*) FROM pg_stat_activity WHERE usename = 'checker'"),
    setPassword: (password) => sql(`ALTER USER checker PASSWORD '${password}'`),
  });
  await t.step("a session that hangs after the login is no answer", async () => {
    const checked = db.expect("error silent", { ...login, query: "SELECT pg_sleep(60)" });
    const sleeper = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
    let pid = 0;
    await until("the query", async () => (pid = Number(await sql(sleeper))) > 0);
    Deno.kill(pid, "SIGSTOP");
    await checked.finally(() => Deno.kill(pid, "SIGCONT"));
  });
  await t.step("a login method that the driver lacks does not end the process", async () => {
    for (const tls of ["none", "unverified"]) await db.expect("error login-refused", { user: "kerberos", tls });
  });
  await t.step("overload is a warning, unless the role was wrong", async () => {
    await db.expect("error role-wrong", { ...login, role: "replica" });
    await using clients = new AsyncDisposableStack();
    for (let count = 0; count < MAX_CONNECTIONS; count++) {
      await clients.adopt(new pg.Client({ host: directory, port, user: "postgres" }), (client) => client.end())
        .connect();
    }
    for (const written of [{}, login]) await db.expect("warning overloaded", written);
    await db.expect("error role-wrong", { ...login, role: "replica" });
  });
  await t.step("a shutdown is not a start", async () => {
    const client = new pg.Client({ host: directory, port, user: "postgres" });
    await client.connect();
    await Promise.all([db.stop(), db.until("error connection-refused").finally(() => client.end())]);
  });
  await t.step("starting, replica, promoted", async () => {
    await db.run("touch", "data/standby.signal");
    start("--hot_standby=off");
    await db.until("error starting");
    await db.expect("error starting", login);
    await db.stop();
    start("--ssl=off");
    await db.until("normal", { ...login, role: "replica" });
    await db.expect("error role-wrong", { ...login, role: "primary" });
    await sql("SELECT pg_promote()");
    await db.expect("normal", { ...login, role: "primary" });
    await db.expect("error answer-wrong", { ...login, caFile });
  });
});
