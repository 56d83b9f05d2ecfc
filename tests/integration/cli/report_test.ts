/** The content of `baton report`, from a fake agent. */
import assert from "node:assert/strict";
import { readOptions } from "../../../core/cli/options.ts";
import { collect } from "../../../core/features/report/sections.ts";
import { tokenPath } from "../../../core/http/tokens.ts";
import { inDirectory } from "../../kit/directory.ts";
import { statusOf } from "../../unit/cli/healthy_status.ts";

Deno.test("report: a warning about reaching the agent is printed once", () =>
  inDirectory(async (dir) => {
    const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, () => Response.json(statusOf()));
    const { error } = console;
    const warnings: string[] = [];
    console.error = (text: string) => void warnings.push(text);
    try {
      const config = `${dir}/cluster.yaml`;
      await Deno.writeTextFile(config, `servers: [\nstatus: 127.0.0.1:${server.addr.port}\nstate: ${dir}\n`);
      await collect(readOptions("report", ["-c", config], { string: ["config"] }));
      assert.equal(
        warnings.filter((text) => text.includes("previous configuration")).length,
        1,
        warnings.join("\n"),
      );
    } finally {
      console.error = error;
      await server.shutdown();
    }
  }));

/** Returns the report's sections, keyed by title, for an agent that responds with `answers`. */
function sectionsOf(answers: Readonly<Record<string, unknown>>): Promise<Map<string, string>> {
  return inDirectory(async (dir) => {
    const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, ({ url }) => {
      const answer = answers[new URL(url).pathname];
      return answer === undefined
        ? Response.json({ error: "there is no such request" }, { status: 404 })
        : Response.json(answer);
    });
    try {
      const config = `${dir}/cluster.yaml`;
      await Deno.writeTextFile(
        config,
        `cluster: demo
state: ${dir}
status: 127.0.0.1:${server.addr.port}
servers: { server1: { interconnect: 10.0.0.1 }, server2: { interconnect: 10.0.0.2 } }
groups: { failover1: { resources: { app: { type: script, start: [a], stop: [b] } } } }
`,
      );
      await Deno.writeTextFile(tokenPath(dir), "t", { mode: 0o600 });
      const { sections } = await collect(readOptions("report", ["-c", config], { string: ["config"] }));
      return new Map(sections.map(({ title, text }) => [title, text]));
    } finally {
      await server.shutdown();
    }
  });
}

const RECORD = {
  server: "server2",
  incarnation: "i",
  number: 1,
  atMs: 1,
  wallMs: 1,
  event: { type: "connection-closed", peer: "server1" },
};
const PATH = { server: "server2", path: 0, address: "10.0.0.2:7700", silentMs: 200, down: false };

Deno.test("report: includes each server's view, and names a server that did not respond", async () => {
  const own = statusOf({ paths: [PATH, { ...PATH, server: "server3", silentMs: null, down: true }] });
  const sections = await sectionsOf({
    "/api/v1/status": own,
    "/api/v1/statuses": {
      server: "server1",
      statuses: {
        server1: own,
        server2: statusOf({ server: "server2", paths: [] }),
        server4: { version: "9", paths: [] },
      },
      missing: [{ server: "server3", why: "nobody listens there" }],
    },
    "/api/v1/history": { server: "server1", nowMs: 2, records: [RECORD], missing: [] },
  });
  const others = sections.get("Status as the other servers see it")!;
  assert.match(others, /^server3 did not respond: nobody listens there\.\n\n-- server2\n\n.*demo/);
  assert.match(others, /-- server4\n\nserver4 .*Baton 9\b.*format/);
  assert.deepEqual(Object.keys(JSON.parse(sections.get("Status of all servers as JSON")!)), [
    "server1",
    "server2",
    "server4",
  ]);
  assert.equal(
    sections.get("Heartbeat paths between the servers"),
    "server1 - server2, path 1, 10.0.0.2:7700: last heartbeat 200 ms ago\n" +
      "server1 - server3, path 1, 10.0.0.2:7700: down, no heartbeat received",
  );
  const history = sections.get("History of all servers as JSON: resource operations, results, clock offsets")!;
  assert.deepEqual(JSON.parse(history), RECORD);
  assert.match(sections.get("Network of this server")!, /^lo .*127\.0\.0\.1\/8/);
});

Deno.test("report: includes the local view even if the agent can't query the others", async () => {
  const sections = await sectionsOf({ "/api/v1/status": statusOf() });
  assert.match(
    sections.get("Status as the other servers see it")!,
    /^server2 did not respond: there is no such request\./,
  );
  assert.deepEqual(Object.keys(JSON.parse(sections.get("Status of all servers as JSON")!)), ["server1"]);
});
