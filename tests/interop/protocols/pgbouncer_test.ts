/** The monitor `postgresql` against Debian's PgBouncer in front of PostgreSQL. */
import assert from "node:assert/strict";
import pg from "pg";
import postgresql from "../../../plugins/postgresql/monitor.ts";
import { sleep } from "../../kit/wait.ts";
import { AS_NOBODY, PASSWORD, ServerFixture } from "./fixture.ts";

const MAX_CLIENTS = 4;

Deno.test("postgresql: PgBouncer", async (t) => {
  await using db = await ServerFixture.create(postgresql);
  await using pooler = await ServerFixture.create(postgresql);
  const bin = `/usr/lib/postgresql/${[...Deno.readDirSync("/usr/lib/postgresql")][0]!.name}/bin`;
  const sql = (text: string) =>
    db.run(`${bin}/psql`, "-XAt", "-h", db.directory, "-p", `${db.port}`, "-U", "postgres", "-c", text);
  await db.run("chown", "-R", "nobody", ".");
  await db.run(...AS_NOBODY, `${bin}/initdb`, "-D", "data", "-U", "postgres", "--no-sync", "--no-locale");
  await Deno.writeTextFile(`${db.directory}/data/pg_hba.conf`, "local all all trust\nhost all all all scram-sha-256\n");
  db.start(...AS_NOBODY, `${bin}/postgres`, "-D", "data", "-F", "-p", `${db.port}`, "-k", db.directory);
  await db.until("normal");
  await sql(`CREATE USER lookup SUPERUSER PASSWORD '${PASSWORD}'; CREATE USER checker PASSWORD '${PASSWORD}'`);
  await sql(`CREATE USER expired PASSWORD '${PASSWORD}' VALID UNTIL '2000-01-01'`);
  await sql(`CREATE USER listed PASSWORD '${PASSWORD}' VALID UNTIL '2000-01-01'`);

  await Deno.writeTextFile(`${pooler.directory}/users`, `"lookup" "${PASSWORD}"\n"listed" "${PASSWORD}"\n`);
  await Deno.writeTextFile(
    `${pooler.directory}/pgbouncer.ini`,
    `[databases]
postgres = host=127.0.0.1 port=${db.port} auth_user=lookup
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${pooler.port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users
max_client_conn = ${MAX_CLIENTS}
`,
  );
  await pooler.run("chown", "-R", "nobody", ".");
  pooler.start(...AS_NOBODY, "/usr/sbin/pgbouncer", "pgbouncer.ini");
  const login = { user: "checker", password: await pooler.secret("password", PASSWORD) };
  await pooler.until("normal", { ...login, role: "primary" });

  await t.step("the handshake passes", () => pooler.expect("normal"));
  await t.step("a wrong or expired password and an unknown user are rejected logins", async () => {
    await pooler.expect("error login-refused", { ...login, password: await pooler.secret("wrong", "wrong") });
    for (const user of ["expired", "listed", "unknown"]) await pooler.expect("error login-refused", { ...login, user });
  });
  await t.step(
    "a password that PostgreSQL rejects stays a rejected login while the pooler holds its logins",
    async () => {
      // PgBouncer makes no new attempt for 15 s, and the check makes its next one after 10 s.
      await sleep(10_100);
      await pooler.expect("error login-refused", { ...login, user: "listed" });
    },
  );
  await t.step("a failed query and a wrong role need a recovery", async () => {
    await pooler.expect("error answer-wrong", { ...login, query: "SELEC" });
    await pooler.expect("error role-wrong", { ...login, role: "replica" });
  });
  await t.step("the limit of clients is a warning", async () => {
    await using clients = new AsyncDisposableStack();
    const place = { host: "127.0.0.1", port: pooler.port, user: "checker", password: PASSWORD, database: "postgres" };
    for (let count = 0; count < MAX_CLIENTS; count++) {
      await clients.adopt(new pg.Client(place), (client) => client.end()).connect();
    }
    for (const written of [{}, login]) await pooler.expect("warning overloaded", written);
  });
  await t.step("a database that is down behind the pooler is an error", async () => {
    await db.run(...AS_NOBODY, `${bin}/pg_ctl`, "-D", "data", "stop", "-m", "fast");
    for (let count = 0; count < 3; count++) {
      const { status, symptom = "", message } = await pooler.check({ ...login, requestTimeout: "1s" });
      assert.match(`${status} ${symptom}`, /^error (?:silent|connection-refused|connection-reset)$/, message);
    }
  });
});
