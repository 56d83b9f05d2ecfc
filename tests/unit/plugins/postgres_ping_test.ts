import assert from "node:assert/strict";
import postgresPing from "../../../examples/plugins/postgres-ping.ts";

Deno.test("postgres-ping passes psql the configured password file, and otherwise none", async () => {
  const given: Record<string, string>[] = [];
  const options = { host: "db", port: 5432, user: "baton", database: "postgres", role: "any", program: "psql" };
  const ask = (more: { passwordFile?: string }) =>
    postgresPing.check(
      {
        options: { ...options, connectTimeout: 3_000, ...more },
        exec: (_command: string[], { env }: { env: Record<string, string> }) => {
          given.push(env);
          return Promise.resolve({ status: 0, stdout: "f\n", stderr: "", elapsedMs: 1 });
        },
      } as never,
    );
  await ask({ passwordFile: "/etc/baton/pgpass" });
  await ask({});
  assert.equal(given[0]!.PGPASSFILE, "/etc/baton/pgpass");
  assert.ok(!("PGPASSFILE" in given[1]!));
  assert.equal(given[1]!.PGCONNECT_TIMEOUT, "3");
});

Deno.test("postgres-ping: a psql that could not run or was killed says nothing about the service", async () => {
  const options = { host: "db", port: 5432, user: "baton", database: "postgres", role: "any", program: "psql" };
  const of = async (status: number, stderr = "") =>
    (await postgresPing.check(
      {
        options: { ...options, connectTimeout: 3_000 },
        exec: () => Promise.resolve({ status, stdout: "", stderr, elapsedMs: 1 }),
      } as never,
    )).status;
  // 1 and 2 are psql's own: the query failed, the connection failed.
  assert.deepEqual(await Promise.all([1, 2, 126, 127, 137, 143].map((status) => of(status))), [
    ...["error", "error", "unknown", "unknown", "unknown", "unknown"],
  ]);
  assert.equal(await of(2, 'FATAL: password authentication failed for user "baton"'), "unknown");
});
