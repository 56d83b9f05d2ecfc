/** Two real agents, and an administrator who restarts a mock service, whose state is a file. */
import assert from "node:assert/strict";
import { contains } from "./facts.ts";
import { openPair, problemsOf } from "./pair.ts";
import { until } from "../../kit/wait.ts";
import { jsonOf } from "../../kit/agents.ts";

const SERVERS = ["server1", "server2"] as const;

Deno.test("service work: both servers report the wait, and a resource is suspended from the standby", async () => {
  await using pair = await openPair("", "{ detection: 6s }", (directory) =>
    `groups:
  orders:
    resources:
      db:
        type: service
        service: db
        check: { type: script, command: [sh, -c, "grep -q running ${directory}/*/machine/services/db"], interval: 200ms }`);
  const set = async (server: string, state: string): Promise<void> => {
    const directory = `${pair.directory}/${server}/machine/services`;
    await Deno.mkdir(directory, { recursive: true });
    await Deno.writeTextFile(`${directory}/next`, state);
    await Deno.rename(`${directory}/next`, `${directory}/db`);
  };
  const waitForOutput = (server: typeof SERVERS[number], command: string, words: RegExp) =>
    until(
      `${server} says ${words}`,
      async () => words.test((await pair.host(server).ask(...command.split(" "))).answer),
    );
  const journal = async (server: string) => (await jsonOf(pair.host(server))).reasons;
  for (const server of SERVERS) {
    await set(server, "stopped");
    pair.host(server).start();
  }
  await waitForOutput("server1", "status", /orders +online/);
  const { carrier: active } = await jsonOf(pair.host("server1"), "/groups/orders/active");
  const standby = SERVERS.find((server) => server !== active)!;

  const operate = async (...words: string[]): Promise<string> => (await pair.host(standby).ask(...words)).answer;

  await set(active, "starting");
  const waiting = { kind: "maintenance-wait", subject: { name: "db" }, why: /starting db/ };
  for (const server of SERVERS) {
    await until(`${server} reports the wait`, async () => contains(await problemsOf(pair.host(server)), waiting));
  }
  await set(active, "running");
  const over = { kind: "maintenance-over", resource: "db", outcome: "back" };
  await until("the wait is over", async () => contains(await journal(active), over));

  assert.match(await operate("suspend", "db-check"), /includes\s+dbw/);
  assert.match(await operate("suspend", "db", "--on", active), /includes\s+db.*\s+and\s+db/);
  assert.match(
    (await operate("resume", "dbw")).replaceAll(/\s+/g, " "),
    /dbw stays suspended.*db-check/,
  );
  await set(active, "stopped");
  const hasFailed = async () => contains(await journal(active), { kind: "monitor-error" });
  assert.equal(await hasFailed(), false);
  assert.match(await operate("resume", "orders"), /orders is monitored again/);
  await until("the monitor fails", hasFailed);
});
