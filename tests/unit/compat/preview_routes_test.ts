/** Tests compatibility with the HTTP routes and metrics of the preview release. */
import assert from "node:assert/strict";
import type { AgentView } from "../../../core/agent/agent.ts";
import { FEATURES } from "../../../core/features/registry.ts";
import { Access } from "../../../core/http/access.ts";
import { createApp } from "../../../core/http/app.ts";
import { EventFeed } from "../../../core/http/event_feed.ts";
import { viewOf } from "../http/agent_view.ts";
import { agentOf, endpointOf, journalOf, operationsOf, readFrom, TOKEN } from "../http/endpoint.ts";
import { measuredView } from "../http/measured_view.ts";

const post = (path, { token = TOKEN, body = "" as BodyInit } = {}) =>
  new Request(`http://localhost${path}`, { method: "POST", headers: { Authorization: `Bearer ${token}` }, body });

Deno.test("preview: GET /status has the old field names, and messages in place of reasons", async () => {
  const line = { code: "lease-lost", level: "error", text: "Lost.", failure: { code: 5, message: "m" } };
  const tieBreakers = [{ name: "gateway", type: "ping", reached: true, message: "" }];
  const view = { ...viewOf(), tieBreakers, reasons: [line] } as unknown as AgentView;
  const [group] = view.view.groups;
  group!.leaseLeftMs = 1_234;
  const status = await (await readFrom({ view: () => view }, "/status")).json();
  const { permitLeftMs, register, why, waiting } = status.view.groups[0];
  assert.deepEqual([permitLeftMs, register, why, waiting], [1_234, group!.voteRecord, group!.why.text, null]);
  assert.equal(typeof why, "string");
  assert.deepEqual([status.version, status.devices], ["1.2.3", tieBreakers]);
  assert.deepEqual(status.reasons, [{ ...line, code: "permit-lost", number: 5 }]);
});

Deno.test("preview: /healthz is JSON for a client that asks for it, and one word for all others", async () => {
  for (const quorum of [true, false]) {
    const view = viewOf({ quorum });
    const ask = (Accept) =>
      endpointOf({ view: () => view })(new Request("http://localhost/healthz", { headers: { Accept } }));
    const answer = await ask("application/json");
    assert.deepEqual([answer.status, answer.headers.get("Content-Type")], [quorum ? 200 : 503, "application/json"]);
    const { visible, majority } = view.view.votes;
    assert.deepEqual(await answer.json(), {
      server: view.server,
      healthy: quorum,
      votes: visible.length,
      majority,
      leaving: false,
    });
    assert.equal(await (await ask("*/*")).text(), quorum ? "healthy\n" : "no-majority\n");
  }
});

Deno.test("preview: each operation reaches the agent, and only with the token", async () => {
  const { server } = viewOf();
  const OPERATIONS = {
    "/groups/g/start?by=ann": [{ op: "start", group: "g", by: "ann" }, undefined],
    "/groups/g/stop": [{ op: "stop", group: "g", by: "operator" }, undefined],
    "/groups/g/move?to=b": [{ op: "move", group: "g", to: "b", by: "operator" }, undefined],
    "/monitors/m/fail": [{ op: "fail-monitor", monitor: "m", clear: false, by: "operator" }, server],
    "/monitors/m/clear": [{ op: "fail-monitor", monitor: "m", clear: true, by: "operator" }, server],
    "/servers/b/confirm-stopped": [{ op: "confirm-stopped", server: "b", by: "operator" }, undefined],
  };
  for (const [path, expected] of Object.entries(OPERATIONS)) {
    const [asked, noted]: unknown[][] = [[], []];
    const execute = (request, on) => (asked!.push([request, on]), Promise.resolve({ on: server }));
    const ask = endpointOf({
      view: viewOf,
      journal: journalOf((reasons) => noted!.push(...reasons)),
      operations: { ...operationsOf(() => undefined), execute },
    });
    assert.equal((await ask(post(path, { token: "wrong" }))).status, 401);
    assert.deepEqual([asked!.length, noted!.length], [0, 1]);
    assert.equal((await (await ask(post(path, { body: "was never read" }))).json()).accepted, true);
    assert.deepEqual([asked, noted!.length], [[expected], 2]);
  }
});

Deno.test("preview: refusals have their old statuses", async () => {
  const refused = { kind: "unknown-server", server: "x", servers: ["a"] } as const;
  const ask = endpointOf({ view: viewOf, operations: operationsOf(() => refused) });
  for (
    const [request, status] of [
      [post("/groups/g/move"), 400],
      [post("/groups/g/move?to=x"), 409],
      [post("/file", { body: new Uint8Array([0xff]) }), 413],
    ] as const
  ) {
    const answer = await ask(request);
    assert.deepEqual([answer.status, typeof (await answer.json()).error], [status, "string"]);
  }
});

Deno.test("preview: the configuration is the request body, and the other parameters are in the query", async () => {
  const asked: unknown[] = [];
  const outcome = { generation: 1, digest: "d", reach: "live" as const, order: [], late: [], warnings: [] };
  const ask = endpointOf({
    view: viewOf,
    apply: (request) => (asked.push(request), Promise.resolve(outcome)),
    preflight: (all) => Promise.resolve({ all } as never),
  });
  const answer = await ask(post("/file?without=a,b&restart=allow", { body: "cluster: ü\n" }));
  assert.deepEqual(await answer.json(), { accepted: true, outcome: { ...outcome, reach: "monitors" } });
  assert.deepEqual(asked, [{ text: "cluster: ü\n", without: ["a", "b"], mayMove: true, by: "operator" }]);
  assert.deepEqual(await (await ask(post("/preflight?all=true"))).json(), { all: true });
  assert.deepEqual(await (await ask(post("/preflight"))).json(), { all: false });
});

Deno.test("preview: the old metrics are served next to the new ones", async () => {
  const view = { ...measuredView(), tieBreakers: [{ name: "gateway", reached: true }] };
  view.checks = { m: { elapsedMs: 1, verdict: { status: "normal", measurements: { tookMs: 20, rows: 3 } } } } as never;
  const lines = (await (await readFrom({ view: () => view as AgentView }, "/metrics")).text()).split("\n");
  assert.deepEqual(lines.filter((line) => /^baton_(?:\w+_reached|monitor_measurement)/.test(line)), [
    'baton_monitor_measurement{monitor="m",name="took_seconds"} 0.02',
    'baton_monitor_measurement{monitor="m",name="tookMs"} 20',
    'baton_monitor_measurement{monitor="m",name="rows"} 3',
    'baton_tie_breaker_reached{tie_breaker="gateway"} 1',
    'baton_device_reached{device="gateway"} 1',
  ]);
});

Deno.test("preview: without TLS, another machine can read what it could before, and nothing more", async () => {
  const agent = agentOf({ view: viewOf });
  const app = await createApp(agent, "1", new EventFeed(agent.journal), FEATURES);
  for (const open of [true, false]) {
    const access = new Access({ token: TOKEN, open, record: () => {} });
    const statusOf = async (request: Request) =>
      (await app.fetch(request, access.unencrypted("2001:db8::7", new URL(request.url).pathname)!)).status;
    const read = (path) => statusOf(new Request(`http://localhost${path}`));
    assert.equal(await read("/healthz"), 200);
    for (const path of ["/", "/status", "/metrics", "/api/v1/status"]) assert.equal(await read(path), open ? 200 : 403);
    for (const path of ["/api/v1/why", "/api/v1/state", "/console/what-if"]) assert.equal(await read(path), 403, path);
    for (const path of ["/groups/g/stop", "/file", "/api/v1/operations/stop", "/console/login"]) {
      assert.equal(await statusOf(post(path)), 403, path);
    }
    for (const from of ["127.0.0.1", "::1", "::ffff:127.0.0.1"]) assert.equal(access.unencrypted(from, "/"), undefined);
  }
});
