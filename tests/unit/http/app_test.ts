import assert from "node:assert/strict";
import { join } from "node:path";
import type { AgentView } from "../../../core/agent/agent.ts";
import type { ForwardableRequest } from "../../../core/operations/operation.ts";
import type { DescribedProblem } from "../../../core/messages/problems/describe.ts";
import { authorized, tokenPath, writeToken } from "../../../core/http/tokens.ts";
import { inDirectory } from "../../kit/directory.ts";
import { viewOf } from "./agent_view.ts";
import { endpointOf, operationsOf, readFrom, TOKEN } from "./endpoint.ts";

function endpoint(view: AgentView = viewOf()) {
  const requests: ForwardableRequest[] = [];
  const answer = endpointOf({
    view: () => view,
    operations: operationsOf((request) => void requests.push(request)),
  });
  const call = async (path: string, init: RequestInit = {}) => {
    const response = await answer(new Request(`http://localhost${path}`, init));
    assert.equal(response.headers.get("Cache-Control"), "no-store");
    const text = await response.text();
    return { status: response.status, body: text.startsWith("{") ? JSON.parse(text) : text, headers: response.headers };
  };
  const operate = (operation: string, asked: object, token: string | null = TOKEN) =>
    call(`/api/v1/operations/${operation}`, {
      method: "POST",
      headers: token === null ? {} : { Authorization: `Bearer ${token}` },
      body: JSON.stringify(asked),
    });
  return { requests, call, operate };
}

Deno.test("the status is the whole view with the version", async () => {
  const { call } = endpoint();
  const { status, body } = await call("/api/v1/status");
  assert.equal(status, 200);
  assert.deepEqual(body, { verdict: "ok", version: "1.2.3", ...JSON.parse(JSON.stringify(viewOf())) });
});

Deno.test("the state route returns the engine's state, to operators only", async () => {
  const answer = endpointOf({ engineState: () => ({ local: { me: "server1\u001b[2J" } }) });
  const ask = (headers: HeadersInit) => answer(new Request("http://localhost/api/v1/state", { headers }));
  for (const headers of [new Headers(), new Headers({ Authorization: "Bearer wrong" })]) {
    const refused = await ask(headers);
    assert.deepEqual([refused.status, refused.headers.get("WWW-Authenticate")], [401, "Bearer"]);
    assert.doesNotMatch(await refused.text(), /server1/);
  }
  const { local: { me } } = await (await ask({ Authorization: `Bearer ${TOKEN}` })).json();
  assert.match(me, /^server1/);
  assert.ok(!me.includes("\u001b"));
});

Deno.test("the history route returns the requested records, to operators only", async () => {
  const asked: unknown[] = [];
  const joined = { server: "server1", nowMs: 1, records: [], missing: [] };
  const history = {
    why: () => assert.fail("nobody asks this"),
    read(query: unknown) {
      asked.push(query);
      return Promise.resolve(joined);
    },
  };
  const call = async (query: string, token = TOKEN) => {
    const headers = { Authorization: `Bearer ${token}` };
    const answer = await endpointOf({ history })(new Request(`http://localhost/api/v1/history${query}`, { headers }));
    return [answer.status, await answer.json()] as const;
  };
  assert.equal((await call("", "wrong"))[0], 401);
  assert.equal((await call("?from=yesterday"))[0], 400);
  assert.deepEqual(await call(""), [200, joined]);
  await call("?from=5&to=9&servers=server1,server2&limit=3");
  assert.deepEqual(asked, [{ limit: 1_000 }, { fromMs: 5, toMs: 9, servers: ["server1", "server2"], limit: 3 }]);
});

Deno.test("/ is the text of the status, and /api lists the routes", async () => {
  assert.match((await endpoint().call("/")).body, /^c: OK\n[^]*^failover1 +online +server1/m);
  const { status, body } = await endpoint().call("/api");
  assert.equal(status, 200);
  assert.match(body, /^GET {2}\/api\/v1\/status: /m);
  assert.match(body, /^POST \/api\/v1\/operations\/move: /m);
});

Deno.test("/healthz is 200 with quorum, and 503 without it or during a shutdown; /readyz is 503 with any critical problem", async () => {
  const waiting = (forMs: number): AgentView => {
    const disk = { lastMs: 1, waitingMs: forMs, slow: { kind: "disk-waits", forMs } } as const;
    return { ...viewOf(), view: { ...viewOf().view, disk } };
  };
  const cases: [view: AgentView, healthy: string, ready: string][] = [
    [viewOf(), "healthy", "ready"],
    [viewOf({ quorum: false }), "no-majority", "no-majority"],
    [viewOf({ leaving: true }), "leaving", "ready"],
    [viewOf({ status: "offline" }), "healthy", "group-down"],
    [{ ...viewOf(), stateFolder: "nothing can be written there" }, "state-folder", "state-folder"],
    [waiting(2_000), "healthy", "ready"],
    [waiting(6_000), "disk-slow", "disk-slow"],
  ];
  for (const [view, healthy, ready] of cases) {
    const { call } = endpoint(view);
    for (const [path, word, healthyWord] of [["/healthz", healthy, "healthy"], ["/readyz", ready, "ready"]] as const) {
      const answer = await call(path);
      assert.deepEqual([answer.status, answer.body], [word === healthyWord ? 200 : 503, `${word}\n`], path);
      if (word === healthyWord) continue;
      const { body } = await call("/api/v1/problems");
      assert.ok(body.problems.some(({ kind, todo }: DescribedProblem) => kind === word && todo.length > 0));
    }
  }
});

Deno.test("a load balancer may ask with HEAD", async () => {
  const { call } = endpoint(viewOf({ quorum: false }));
  assert.equal((await call("/healthz", { method: "HEAD" })).status, 503);
  assert.equal((await call("/groups/failover1/active", { method: "HEAD" })).status, 200);
});

Deno.test("/groups/NAME/active is 200 only where the group is online", async () => {
  for (const status of ["online", "offline", "online-pending", "offline-pending", "online-failure"] as const) {
    const answer = await endpoint(viewOf({ status })).call("/groups/failover1/active");
    assert.equal(answer.status, status === "online" ? 200 : 503, status);
    assert.equal(answer.body.active, status === "online");
  }
  const missing = await endpoint().call("/groups/nothing/active");
  assert.deepEqual([missing.status, missing.body.error], [404, "there is no group nothing (explain 311)"]);
});

Deno.test("/groups/NAME/active keeps clients on a blocked group only if it still serves", async () => {
  for (const [kind, expected] of [["still-serves", 200], ["manual-failover", 503]] as const) {
    const state = viewOf({ status: "offline-failure" });
    const why = { kind: "stop-failed", resource: "app", failure: { message: "status 1" }, staysOn: { kind } };
    Object.assign(state.view.groups[0]!.servers[0]!, { why: { kind: "stuck", why } });
    assert.equal((await endpoint(state).call("/groups/failover1/active")).status, expected, kind);
  }
});

Deno.test("operations without the token are refused and do not reach the agent", async () => {
  const { requests, operate, call } = endpoint();
  for (const token of [null, "", "x".repeat(64), TOKEN.slice(1), `${TOKEN}f`]) {
    const { status, headers } = await operate("stop", { group: "failover1" }, token);
    assert.equal(status, 401);
    assert.equal(headers.get("WWW-Authenticate"), "Bearer");
  }
  const headers = { Authorization: TOKEN };
  assert.equal((await call("/api/v1/operations/stop", { method: "POST", headers })).status, 401);
  assert.deepEqual(requests, []);
});

Deno.test("an unknown path is 404; a wrong method is 405, lists the allowed ones and changes nothing", async () => {
  const { requests, call, operate } = endpoint();
  assert.match(
    (await call("/nothing")).body.error,
    /^unknown path \/nothing; try .*\/api for all routes \(explain 311\)$/,
  );
  assert.equal((await operate("reboot", {})).status, 404);
  assert.equal((await operate("startx", {})).status, 404);
  const wrong: [method: string, path: string, allowed: string][] = [
    ["GET", "/api/v1/operations/start", "POST"],
    ["DELETE", "/api/v1/operations/fail", "POST"],
    ["POST", "/api/v1/status", "GET, HEAD"],
    ["PUT", "/", "GET, HEAD"],
    ["OPTIONS", "/groups/failover1/active", "GET, HEAD"],
  ];
  for (const [method, path, allowed] of wrong) {
    const headers = { Authorization: `Bearer ${TOKEN}` };
    const answer = await call(path, { method, headers });
    assert.deepEqual([answer.status, answer.headers.get("Allow")], [405, allowed], `${method} ${path}`);
    assert.match(answer.body.error, /^\/\S* accepts only .*, not [A-Z]+ \(explain 311\)$/);
  }
  assert.deepEqual(requests, []);
});

Deno.test("an error while building the view is a 500", async () => {
  const view = () => {
    throw new Error("oh no");
  };
  const response = await readFrom({ view }, "/api/v1/status");
  assert.deepEqual([response.status, await response.json()], [500, { error: "oh no (explain 99)" }]);
});

Deno.test("each run has a token of its own, which only its account can read", () =>
  inDirectory(async (dir) => {
    const path = tokenPath(dir);
    assert.equal(path, join(dir, "operator.token"));
    const first = await writeToken(dir);
    // A token file that was made readable is replaced, not overwritten in place.
    if (Deno.build.os !== "windows") await Deno.chmod(path, 0o644);
    const second = await writeToken(dir);
    assert.notEqual(first, second);
    assert.match(second, /^[0-9a-f]{64}$/);
    assert.equal(await Deno.readTextFile(path), second);
    if (Deno.build.os !== "windows") assert.equal((await Deno.stat(path)).mode! & 0o777, 0o600);
    assert.equal(authorized(`Bearer ${second}`, second), true);
    for (const header of [undefined, "", second, `bearer ${second}`, `Bearer ${first}`, `Bearer ${second} `]) {
      assert.equal(authorized(header, second), false);
    }
    await assert.rejects(writeToken(join(dir, "missing")), Deno.errors.NotFound);
  }));
