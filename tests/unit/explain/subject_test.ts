import assert from "node:assert/strict";
import { localClock } from "../../../core/base/local_time.ts";
import type { AgentView } from "../../../core/agent/agent.ts";
import { causesOf, meaningOf } from "../../../core/explain/codes.ts";
import type { Explanation } from "../../../core/explain/explanation.ts";
import { failuresIn } from "../../../core/explain/facts.ts";
import { explainName, knownNames } from "../../../core/explain/subject.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const at = "2026-01-01T00:00:00.000Z";
const NOW = Date.parse(at);
const line = (code: string, level: string, text: string, facts = {}) => ({
  time: at,
  server: "server1",
  code,
  level,
  text,
  ...facts,
});

const TIMED_OUT = { code: 6, message: "the read timed out" };
const COOLING_DOWN = { kind: "cools-down", forMs: 9_000, text: "failed to start it and waits 9 s" };

/**
 * Returns the view of a cluster in trouble: server2 and the witness are unreachable, the fence is denied, and app1 does
 * not start.
 */
function viewOf(): AgentView {
  const failure = { code: 1, symptom: "program-failed", message: "start: /opt/app ended with status 3: no licence" };
  return {
    cluster: "c",
    server: "server1",
    view: {
      me: "server1",
      leaving: false,
      votes: { held: ["server1"], total: 3, majority: 2, visible: ["server1"], quorum: false },
      tieBreaker: null,
      witness: { reached: false, message: "(6 : timed out)", weak: false },
      disk: { lastMs: 3, waitingMs: null, slow: null },
      fence: {
        required: true,
        targets: [{ server: "server2", stopped: false, said: "(6 : no answer)", message: "(6 : no answer)" }],
      },
      servers: [
        { name: "server1", status: "online", silentMs: null, votes: ["server1"] },
        { name: "server2", status: "offline", silentMs: 12_345, votes: ["server2"] },
      ],
      groups: [{
        name: "web",
        status: "online-failure",
        epoch: 4,
        carrier: null,
        known: false,
        lastKnown: { server: "server2", agoMs: 12_345 },
        byHand: false,
        startAfter: [],
        forMs: 5_000,
        leaseLeftMs: null,
        why: {
          kind: "start-failed",
          resource: "app1",
          failure,
          text: "app1 failed (1 : start: /opt/app ended with status 3: no licence)",
        },
        waiting: {
          kind: "server",
          server: "server1",
          is: COOLING_DOWN,
          text: "server1 failed to start it and waits 9 s",
        },
        intent: { version: 0, run: true, by: "" },
        voteRecord: { epoch: 4, holder: "server2", won: true, released: false },
        resources: [{ name: "app1", status: "online-failure", failure }],
        servers: [{ name: "server1", status: "online-failure", ready: false, why: COOLING_DOWN, errors: 1 }],
      }],
      monitors: [{
        name: "nat1",
        status: "error",
        code: 6,
        symptom: "ping-silent",
        message: "no answer to a ping within 1000 ms from 10.0.10.100",
        failures: 2,
        reactivations: 1,
        failovers: 0,
      }, { name: "idle1", status: "offline", code: null, message: "", failures: 0, reactivations: 0, failovers: 0 }],
    },
    tieBreakers: [],
    fence: {
      type: "aws-stop",
      wait: "auto",
      targets: [{ target: "server2", ready: "unknown", code: 105, message: "denied (UnauthorizedOperation)" }],
    },
    witness: {
      name: "votes",
      type: "s3",
      reached: false,
      message: "(6 : the read timed out)",
      latencyMs: null,
      failure: TIMED_OUT,
    },
    paths: [],
    checks: {},
    modules: [
      { name: "app1", kind: "resource", type: "script", description: "Starts and stops.", group: "web" },
      { name: "nat1", kind: "monitor", type: "ip", description: "Pings." },
      { name: "idle1", kind: "monitor", type: "ip", description: "Pings." },
      { name: "votes", kind: "quorum", type: "s3", description: "A witness." },
      { name: "fence", kind: "fence", type: "aws-stop", description: "Stops." },
    ],
    reasons: [
      line("peer-silent", "warning", "server2 is silent.", { peer: "server2" }),
      line("peer-silent", "warning", "server20 is silent.", { peer: "server20" }),
      line("activation-failed", "error", "app1 failed (1 : ...)", {
        group: "web",
        resource: "app1",
      }),
      line("witness-lost", "warning", "The witness is not reached: (6 : the read timed out)."),
    ],
  } as unknown as AgentView;
}

const only = (name: string) => {
  const found = explainName(viewOf(), name, NOW);
  assert.equal(found.length, 1);
  return found[0]!;
};

Deno.test("a group is explained by its resources, its servers and what an operator has to do", async (t) => {
  const { kind, state, failures, why, todo, reasons } = only("web");
  assert.equal(kind, "group");
  await wording(t, state.replace(localClock(NOW - 13_000), "TIME"));
  assert.deepEqual(failures.map(({ of, code }) => [of, code]), [["app1", 1]]);
  await wording(t, why.map((line) => line.replace(localClock(NOW - 5_000), "TIME")));
  assert.ok(todo.some((step) => step.startsWith("bring back server2 (unreachable for 12 s)")), todo.join("\n"));
  assert.deepEqual(reasons.map(({ code }) => code), ["activation-failed"]);
});

Deno.test("a resource is explained by its latest failure and the cause that its symptom shows", () => {
  const { failures, todo, is } = only("app1");
  assert.match(is, /resource .*script .*group web/);
  const { shown } = causesOf(meaningOf(failures[0]!.code)!.entry, failures[0]!);
  assert.match(shown[0]!.what, /reported a failure/);
  assert.ok(todo.some((step) => step.includes("by hand")));
});

Deno.test("a monitor is explained by its verdict; one that does not run needs nothing", async (t) => {
  const { failures, why } = only("nat1");
  assert.equal(failures[0]?.code, 6);
  await wording(t, why);
  const idle = only("idle1");
  assert.deepEqual([idle.failures, idle.todo], [[], []]);
  assert.match(idle.why[0]!, /is not running on server1/);
});

Deno.test("for a monitor that was forced to fail, the next step is to clear the failure", async (t) => {
  const view = viewOf();
  view.view.monitors[0]!.forcedBy = "alice";
  const [forced] = explainName(view, "nat1", NOW);
  await wording(t, forced!.todo);
  assert.ok(forced!.why.some((line) => /^alice .*forced/.test(line)));
});

Deno.test("a witness, a fence and a server are explained too", () => {
  assert.deepEqual(only("votes").failures, [{ type: "s3", code: 6, message: "the read timed out" }]);
  assert.deepEqual(only("votes").reasons.map(({ code }) => code), ["witness-lost"]);
  assert.deepEqual(only("fence").failures.map(({ of, code }) => [of, code]), [["server2", 105]]);
  const server2 = only("server2");
  assert.deepEqual(server2.reasons.map(({ text }) => text), ["server2 is silent."], "not those of server20");
  assert.ok(server2.todo.some((step) => step.includes("baton confirm-stopped server2 --yes")));
  assert.match(only("server1").todo[0]!, /^bring back server2/);
});

Deno.test("fencing is ready only once the check of every target has passed", () => {
  const stateWith = (...checks) => {
    const view = viewOf();
    view.fence.targets = checks.map((ready, at) => ({ target: `server${at + 2}`, ready, code: null, message: "" }));
    return explainName(view, "fence", NOW)[0].state;
  };
  assert.equal(stateWith("normal", "normal"), "ready");
  assert.equal(stateWith("normal", null), "not checked yet");
  assert.equal(stateWith(null, "error"), "not ready");
});

Deno.test("a server with unusable packets is explained by the cause, whatever the message says", () => {
  const view = viewOf();
  const server2 = view.view.servers.find(({ name }) => name === "server2")!;
  for (const [cause, what] of [["key", /different keys/], ["size", /loses large packets/]] as const) {
    server2.unclear = { cause, message: "in words that nobody knows" };
    const [{ failures, todo }] = explainName(view, "server2", NOW) as [Explanation];
    const { shown } = causesOf(meaningOf(failures[0]!.code)!.entry, failures[0]!);
    assert.deepEqual(shown.map((each) => what.test(each.what)), [true]);
    assert.ok(todo.includes(`remedy: ${shown[0]!.remedy}`), todo.join("\n"));
    assert.ok(todo.at(-1)?.endsWith("baton confirm-stopped server2 --yes"));
  }
});

Deno.test("an unknown name is not explained, and every existing name is listed", () => {
  assert.deepEqual(explainName(viewOf(), "app2", NOW), []);
  const names = knownNames(viewOf());
  assert.deepEqual(names, ["web", "app1", "nat1", "idle1", "votes", "fence", "server1", "server2"]);
  for (const name of names) assert.ok(explainName(viewOf(), name, NOW).length > 0, name);
});

Deno.test("codes are found in the facts of a reason, at any depth", () => {
  const failure = { code: 5, message: "no such id" };
  const why = { kind: "lease-ended", group: "g", why: { kind: "stuck", why: { kind: "stop-failed", failure } } };
  assert.deepEqual(failuresIn(why), [failure]);
  assert.deepEqual(failuresIn({ kind: "witness-lost", message: "without a number" }), []);
});
