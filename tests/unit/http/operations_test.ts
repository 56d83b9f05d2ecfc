import assert from "node:assert/strict";
import { ApplyRefused } from "../../../core/features/apply/coordinator.ts";
import type { Reason } from "../../../core/cluster/reasons.ts";
import type { Why } from "../../../core/cluster/reasons/why.ts";
import type { StatusSource } from "../../../core/http/source.ts";
import type { ForwardableRequest } from "../../../core/operations/operation.ts";
import { messageOf } from "../../../core/messages/journal.ts";
import { endpointOf, journalOf, operationsOf, TOKEN } from "./endpoint.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

function endpoint(more: Partial<StatusSource["operations"]> = {}) {
  const asked: (readonly [ForwardableRequest, string | undefined])[] = [];
  const operations = { ...operationsOf((request, on) => void asked.push([request, on])), ...more };
  const answer = endpointOf({ operations });
  const operate = async (name: string, body: unknown) => {
    const init = { method: "POST", headers: { Authorization: `Bearer ${TOKEN}` }, body: JSON.stringify(body) };
    const response = await answer(new Request(`http://localhost/api/v1/operations/${name}`, init));
    return { status: response.status, body: await response.json() };
  };
  return { asked, operate };
}

Deno.test("operations: each route creates the matching request, with its author", async () => {
  const { asked, operate } = endpoint();
  const by = "alice";
  const bodies: [string, Record<string, unknown>, ForwardableRequest][] = [
    ["start", { group: "g" }, { op: "start", group: "g", by }],
    ["stop", { group: "g" }, { op: "stop", group: "g", by }],
    ["move", { group: "g", to: "server2" }, { op: "move", group: "g", to: "server2", by }],
    ["freeze", { group: "g", reason: "r" }, { op: "freeze", group: "g", note: { reason: "r" }, by }],
    ["freeze", { group: "g", forMs: 5_000 }, { op: "freeze", group: "g", note: { forMs: 5_000 }, by }],
    ["thaw", { group: "g" }, { op: "thaw", group: "g", by }],
    ["reset", { group: "g" }, { op: "reset", group: "g", by }],
    ["fail", { monitor: "m" }, { op: "fail-monitor", monitor: "m", clear: false, by }],
    ["clear", { monitor: "m" }, { op: "fail-monitor", monitor: "m", clear: true, by }],
    ["suspend", { monitor: "m" }, { op: "suspend", monitor: "m", by }],
    [
      "suspend",
      { monitor: "m", forMs: 5, reason: "a\u0007b" },
      { op: "suspend", monitor: "m", by, forMs: 5, reason: "a b" },
    ],
    ["resume", { monitor: "m" }, { op: "resume", monitor: "m", by }],
    ["drain", { server: "s", force: true, reason: "r" }, { op: "drain", server: "s", force: true, by, reason: "r" }],
    ["drain", { server: "s" }, { op: "drain", server: "s", force: false, by }],
    ["undrain", { server: "s" }, { op: "undrain", server: "s", by }],
    ["unblock", { group: "g" }, { op: "unblock", group: "g", by }],
    ["raise-version", {}, { op: "raise-version", by }],
    ["discard", { group: "g", server: "s" }, { op: "discard", group: "g", server: "s", by }],
    ["confirm-stopped", { server: "s" }, { op: "confirm-stopped", server: "s", by }],
  ];
  for (const [name, body, request] of bodies) {
    const { status, body: answer } = await operate(name, { ...body, by, on: "server2" });
    assert.deepEqual([status, answer], [200, { accepted: true, on: "server2" }]);
    assert.deepEqual(asked.pop(), [request, "server2"], name);
  }
});

Deno.test("operations: the author and the reason stay readable in any language, without control characters", async () => {
  const { asked, operate } = endpoint();
  const texts: [given: string | undefined, by: string, reason?: string][] = [
    ["José", "José", "José"],
    ["山田", "山田", "山田"],
    ["👩‍💻 zoe", "👩‍💻 zoe", "👩‍💻 zoe"],
    ["\x1b[2Jzoe\n\u202e", "[2Jzoe", "[2Jzoe"],
    ["x".repeat(200), "x".repeat(64), "x".repeat(200)],
    // The length limit would split this character.
    [`${"x".repeat(63)}🙂`, "x".repeat(63), `${"x".repeat(63)}🙂`],
    ["\n", "operator"],
    [undefined, "operator"],
  ];
  for (const [given, by, reason] of texts) {
    await operate("drain", { server: "s", by: given, reason: given });
    const request = { op: "drain", server: "s", force: false, by, ...(reason === undefined ? {} : { reason }) };
    assert.deepEqual(asked.pop()?.[0], request);
  }
});

Deno.test("operations: an invalid request is refused before it reaches the agent", async (t) => {
  const { asked, operate } = endpoint();
  const wrong: [name: string, body: unknown, status: number][] = [
    ["fly", {}, 404],
    ["constructor", {}, 404],
    ["stop", null, 400],
    ["stop", {}, 400],
    ["move", { group: "g" }, 400],
    ["stop", { group: "g", gruop: "h" }, 400],
    ["suspend", { monitor: "m", forMs: -1 }, 400],
    ["drain", { server: "s", reason: "x".repeat(201) }, 400],
  ];
  const errors: string[] = [];
  for (const [name, body, status] of wrong) {
    const answer = await operate(name, body);
    assert.equal(answer.status, status, name);
    errors.push(`${name}: ${answer.body.error}`);
  }
  await wording(t, errors);
  assert.deepEqual(asked, []);
});

Deno.test("operations: a refusal is 409, with its message and its reason as data", async (t) => {
  const why: Why = { kind: "target-not-ready", group: "failover1", server: "server2", is: { kind: "left" } };
  const refuses = endpoint({ execute: () => Promise.resolve({ on: "server1", refused: why }) });
  const { status, body } = await refuses.operate("move", { group: "failover1", to: "server2" });
  assert.equal(status, 409);
  const { error, ...rest } = body;
  assert.deepEqual(rest, { why });
  await wording(t, error);
  const silent = endpoint({ execute: () => Promise.reject(new Error("no response from server2")) });
  const answer = await silent.operate("undrain", { server: "s", on: "server2" });
  assert.deepEqual([answer.status, answer.body], [409, { error: "no response from server2 (explain 313)" }]);
});

Deno.test("operations: a dry run submits no request", async () => {
  const { asked, operate } = endpoint();
  const { body } = await operate("move", { group: "g", to: "s", dryRun: true });
  assert.deepEqual(body, { accepted: false, took: { startMs: 5, stopMs: null } });
  const others = {
    group: ["start", "stop", "freeze", "thaw", "reset"],
    server: ["drain", "undrain"],
    monitor: ["suspend", "resume"],
  };
  for (const [subject, names] of Object.entries(others)) {
    for (const name of names) {
      assert.equal((await operate(name, { [subject]: "x", dryRun: true })).body.accepted, false, name);
    }
  }
  assert.deepEqual(asked, []);
});

Deno.test("the journal records who requested what, from where, and the outcome", async (t) => {
  const reasons: Reason[] = [];
  const journal = journalOf((recorded) => void reasons.push(...recorded));
  const refusals: (Why | undefined)[] = [undefined, { kind: "nothing-waits" }];
  const answer = endpointOf({
    journal,
    operations: operationsOf(() => refusals.shift()),
    apply: () => Promise.reject(new ApplyRefused({ kind: "failed", message: "server2: no" })),
  });
  const asked: [operation: string, fields: object][] = [
    ["move", { group: "web", to: "server2", by: "ann" }],
    ["confirm-stopped", { server: "server2" }],
    ["apply", { file: "x".repeat(1_000), without: ["a", "b"] }],
  ];
  for (const [operation, fields] of asked) {
    const init = { method: "POST", headers: { Authorization: `Bearer ${TOKEN}` }, body: JSON.stringify(fields) };
    await answer(new Request(`http://localhost/api/v1/operations/${operation}`, init));
  }
  await answer(new Request("http://localhost/api/v1/operations/move", { method: "POST" }));
  const headers = { Authorization: `Bearer ${TOKEN}` };
  await answer(new Request("http://localhost/api/v1/operations/move", { method: "POST", headers, body: "[" }));
  await wording(t, reasons.map(messageOf));
  assert.equal(reasons[0]!.group, "web");
});
