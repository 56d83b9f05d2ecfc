import assert from "node:assert/strict";
import { keyOf, problemsAbout, problemsOf, verdictOf } from "../../../core/problems/problems.ts";
import { PROBLEM_KINDS, type ProblemKind, type Severity } from "../../../core/problems/problem.ts";
import type { ObservedState } from "../../../core/problems/observed_state.ts";
import { describeProblem } from "../../../core/messages/problems/describe.ts";
import { healthy, viewAfter } from "./healthy.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const NO_CHANGE = { removedBy: null, later: null, uncleared: [], givers: [], retimes: [] };

const TWO = ["cluster servers=server1,server2 tie-breaker", "group failover1", "start all", "run 5s"];
type Case = [severity: Severity, change: (seen: Required<ObservedState>) => void];

const group = ({ view }: Required<ObservedState>) => view.groups[0]!;
const monitor = ({ view }: Required<ObservedState>) => view.monitors[0]!;
const other = ({ view }: Required<ObservedState>) => view.servers[1]!;

/** The severity of each kind of problem, and how to provoke it. */
const CASES: Record<ProblemKind, Case> = {
  "dual-active": ["critical", (seen) => {
    group(seen).servers[1]!.status = "online";
  }],
  "group-down": ["critical", (seen) => {
    seen.view = viewAfter(...TWO, "tolerate", "cut server1 server2", "run 5s", "heal", "run 5s");
  }],
  "group-unknown": ["critical", (seen) => {
    seen.view = viewAfter(...TWO, "tie-breaker server1 off", "cut server1 server2", "run 5s");
  }],
  "group-stuck": ["critical", (seen) => {
    group(seen).servers[1]!.status = "offline-failure";
  }],
  "group-blocked": ["critical", (seen) => {
    group(seen).servers[0]!.status = "offline-failure";
    group(seen).blocked = { server: "server1", settled: true };
  }],
  "agent-restarting": ["warning", (seen) => {
    group(seen).restarting = { server: "server1", leftMs: 12_000 };
  }],
  "no-majority": ["critical", (seen) => {
    seen.view = viewAfter(...TWO, "tie-breaker server1 off", "cut server1 server2", "run 5s");
  }],
  "state-folder": ["critical", (seen) => {
    seen.stateFolder = "no space left on device";
  }],
  "monitor-error": ["critical", (seen) => {
    Object.assign(monitor(seen), { status: "error", code: 3, message: "refused", failures: 2 });
  }],
  "group-unchecked": ["critical", (seen) => {
    seen.troubles = [{ server: "server1", kind: "unchecked", group: "failover1", name: "tcp1", unserved: true }];
  }],
  "service-stalled": ["critical", (seen) => {
    seen.troubles = [{ server: "server1", kind: "stalled", group: "failover1", name: "tcp1", message: "full" }];
  }],
  "not-listening": ["warning", (seen) => {
    const is = { kind: "address", name: "10.1.0.20" } as const;
    seen.troubles = [{ server: "server1", kind: "not-listening", group: "failover1", name: "tcp1", is, port: 5432 }];
  }],
  "group-unpausable": ["notice", (seen) => {
    const message = "it runs a container";
    seen.troubles = [{ server: "server1", kind: "unpausable", group: "failover1", name: "app1", message }];
  }],
  "resource-stray": ["critical", (seen) => {
    const is = { kind: "unit", name: "db" } as const;
    seen.troubles = [{ server: "server2", kind: "stray", group: "failover1", name: "app1", is }];
  }],
  "no-reserve": ["warning", (seen) => {
    Object.assign(seen.preflight.readiness[1]!, { ready: false, message: "server2 has no route" });
  }],
  "groups-together": ["warning", (seen) => {
    const db = { ...structuredClone(group(seen)), name: "db" };
    group(seen).apartFrom = [{ rule: "apart", groups: ["db"] }];
    seen.view.groups.unshift(db);
  }],
  "service-unmanaged": ["notice", (seen) => {
    group(seen).preexisting = ["server2"];
  }],
  "resource-down": ["critical", (seen) => {
    group(seen).resources.at(-1)!.status = "online-failure";
  }],
  "witness-read-only": ["warning", (seen) => {
    other(seen).obstacles = [{ kind: "write", name: "votes", code: 5, message: "full" }];
  }],
  "witness-untested": ["notice", (seen) => {
    other(seen).obstacles = [{ kind: "write-untested", name: "votes", code: 5, message: "denied" }];
  }],
  "vote-unreachable": ["warning", (seen) => {
    Object.assign(seen.view.witness!, { reached: false });
    Object.assign(seen.witness!, { reached: false, message: "timed out" });
  }],
  "fence-failed": ["warning", (seen) => {
    seen.view.fence!.targets = [{ server: "server2", stopped: false, said: "no answer" }];
  }],
  "fence-unready": ["warning", (seen) => {
    Object.assign(seen.fence!.targets[0]!, { ready: "error", code: 5, message: "denied" });
  }],
  "server-unclear": ["warning", (seen) => {
    other(seen).unclear = { cause: "key", message: "it has another key" };
  }],
  "server-silent": ["warning", (seen) => {
    Object.assign(other(seen), { status: "offline", silentMs: 9_000 });
  }],
  "server-not-ready": ["warning", (seen) => {
    const [, second] = group(seen).servers;
    group(seen).servers.push({ ...second!, name: "server3", ready: false, why: { kind: "cools-down", forMs: 9_000 } });
    seen.view.servers.push({ ...other(seen), name: "server3" });
  }],
  "group-frozen": ["warning", (seen) => {
    const cluster = ["cluster servers=server1,server2,server3", "group failover1 servers=server2,server1,server3"];
    const frozen = ["start all", "run 5s", "freeze failover1", "run 1s", "leave server2", "run 5s"];
    seen.view = viewAfter(...cluster, ...frozen);
  }],
  "disk-slow": ["warning", (seen) => {
    seen.view.disk.slow = { kind: "disk-took", tookMs: 3_000 };
  }],
  "server-late": ["warning", (seen) => {
    group(seen).servers[1]!.why = { kind: "answered-late", byMs: 2_000 };
  }],
  "answers-late": ["warning", (seen) => {
    other(seen).late = { tookMs: 2_000, waitsMs: 4_200 };
  }],
  "path-down": ["warning", (seen) => {
    Object.assign(seen.paths[1]!, { down: true, silentMs: 40_000 });
  }],
  "clocks-differ": ["warning", (seen) => {
    Object.assign(seen.preflight.own!.findings[0]!, {
      status: "warning",
      code: 40,
      message: "its clock is 9 s ahead",
    });
  }],
  "instance-off": ["warning", (seen) => {
    Object.assign(seen.view.servers[1]!, { status: "offline", silentMs: 9_000 });
    Object.assign(seen, instance({ state: "stopped" }));
  }],
  "instance-impaired": ["warning", (seen) => {
    Object.assign(seen, instance({ impaired: ["system", "attached EBS"] }));
  }],
  "instance-event": ["warning", (seen) => {
    Object.assign(seen, instance({ events: [{ code: "instance-retirement", notBefore: "2027-01-15T12:00:00Z" }] }));
  }],
  "instances-unknown": ["warning", (seen) => {
    Object.assign(seen, { instances: { failure: { code: 6, message: "timed out" }, servers: [] } });
  }],
  "file-differs": ["warning", (seen) => {
    seen.file!.others[0]!.digest = "b";
  }],
  "drop-ins-differ": ["warning", (seen) => {
    seen.file!.dropIns = { "lag.sh": "a", "same.ts": "s" };
    seen.file!.others[0]!.dropIns = { "lag.sh": "b", "same.ts": "s" };
  }],
  "address-unconfirmed": ["warning", (seen) => {
    const message = "DescribeRouteTables of vpc-1 was throttled by AWS";
    seen.troubles = [{ server: "server1", kind: "unconfirmed", group: "failover1", name: "vip1", code: 5, message }];
  }],
  "maintenance-wait": ["warning", (seen) => {
    const message = "systemd is starting db";
    seen.troubles = [{ server: "server1", kind: "maintenance", group: "failover1", name: "app1", message }];
  }],
  "monitor-unsure": ["warning", (seen) => {
    Object.assign(monitor(seen), { status: "unknown", code: 106, message: "timed out" });
  }],
  "monitor-forced": ["warning", (seen) => {
    Object.assign(monitor(seen), { status: "error", forcedBy: "alice" });
  }],
  "recovery-loop": ["warning", (seen) => {
    monitor(seen).begun = 5;
  }],
  "drop-in-outdated": ["warning", (seen) => {
    seen.dropIns[0]!.outdated = "A bracket is missing";
  }],
  "history-waits": ["warning", (seen) => {
    seen.history = { kind: "full", message: "" };
  }],
  "power-withheld": ["warning", (seen) => {
    seen.noPower = { withheld: [{ text: "Not done: reboot." }] };
  }],
  "group-stopped": ["notice", (seen) => {
    seen.view = viewAfter(...TWO, "stop failover1", "run 5s");
  }],
  "server-drained": ["notice", (seen) => {
    seen.view = viewAfter(...TWO, 'drain server2 "kernel"', "run 1s");
  }],
  "monitor-suspended": ["notice", (seen) => {
    monitor(seen).suspended = { by: "alice", reason: null, leftMs: 7_200_000, unheard: [] };
  }],
  "failback-waits": ["notice", (seen) => {
    seen.view.groups[0]!.failback = { to: "server2", monitor: "tcp1", passesMs: 20_000 };
  }],
  "leaving": ["notice", (seen) => {
    seen.view.leaving = true;
  }],
  "server-left": ["notice", (seen) => {
    Object.assign(other(seen), { status: "offline", left: true });
  }],
  "versions-differ": ["notice", (seen) => {
    seen.preflight.peers["server2"]!.version = "2";
  }],
  "version-can-rise": ["notice", (seen) => {
    seen.view.version = { uses: 1, couldUse: 2 };
  }],
  "server-too-old": ["warning", (seen) => {
    seen.view.servers[1]!.speaks = 1;
  }],
  "server-removed": ["critical", (seen) => {
    seen.view.files = { ...NO_CHANGE, removedBy: 4 };
  }],
  "file-missing": ["warning", (seen) => {
    seen.view.files = { ...NO_CHANGE, later: { generation: 4, servers: ["server2"] } };
  }],
  "not-seen-down": ["warning", (seen) => {
    seen.view.files = { ...NO_CHANGE, uncleared: ["old"], givers: ["old"] };
  }],
  "timing-changes": ["notice", (seen) => {
    seen.view.files = { ...NO_CHANGE, retimes: ["server2"] };
  }],
  "replacement-waits": ["warning", (seen) => {
    seen.view.servers[1]!.replacement = true;
  }],
  "key-change": ["notice", (seen) => {
    seen.keys = { accepted: 2, waiting: ["server2"] };
  }],
  "no-power": ["notice", (seen) => {
    other(seen).noPower = true;
  }],
};

Deno.test("problems: a healthy cluster has none", () => {
  assert.deepEqual(problemsOf(healthy()), []);
  assert.equal(verdictOf([]), "ok");
});

for (const kind of PROBLEM_KINDS) {
  Deno.test(`problems: ${kind} is found, is described, and has a next step`, async (t) => {
    const [severity, change] = CASES[kind];
    const seen = healthy();
    change(seen);
    const problems = problemsOf(seen);
    const found = problems.filter((problem) => problem.kind === kind);
    assert.deepEqual(found.map((problem) => problem.severity), [severity], problems.map(keyOf).join("\n"));
    const { what, why, todo } = describeProblem(found[0]!);
    await wording(t, [what, why, ...todo]);
    assert.ok(todo.length > 0);
    assert.match(why, /[.)]$/);
    for (const text of [what, ...todo]) assert.doesNotMatch(text, /\.$/);
    assert.equal(new Set(problems.map(keyOf)).size, problems.length, "each has a key of its own");
  });
}

Deno.test("problems: the worst comes first, and notices do not change the verdict", () => {
  const seen = healthy();
  seen.keys = { accepted: 2, waiting: [] };
  assert.equal(verdictOf(problemsOf(seen)), "ok");
  seen.view.disk.slow = { kind: "disk-took", tookMs: 3_000 };
  assert.equal(verdictOf(problemsOf(seen)), "warning");
  group(seen).servers[1]!.status = "online";
  const problems = problemsOf(seen);
  assert.equal(verdictOf(problems), "critical");
  assert.deepEqual(problems.map(({ severity }) => severity), ["critical", "warning", "notice"]);
  assert.deepEqual(problemsAbout(problems, "failover1").map(({ kind }) => kind), ["dual-active"]);
  assert.deepEqual(problemsAbout(problems, "failover2"), []);
});

Deno.test("problems: an exclusion rule that keeps a server idle is no problem", () => {
  const seen = healthy();
  const is = { kind: "excluded", group: "failover1", groups: ["failover2"], rule: "apart" } as const;
  Object.assign(group(seen).servers[1]!, { ready: false, why: is });
  assert.deepEqual(problemsOf(seen), []);
});

Deno.test("problems: a server that has lost its state waits for the others, or until they are confirmed to be off", async (t) => {
  const [file] = TWO;
  const view = viewAfter(file!, "group failover1", "start server1", "run 5s");
  await wording(t, describeProblem(problemsOf({ ...healthy(), view })[0]!).todo);
});

Deno.test("problems: a group that waits for a server with another key does not start by itself", async (t) => {
  const [file, ...more] = TWO;
  for (const before of ["acquaint", "run 0s"]) {
    const view = viewAfter(file!, "group failover1", before, "rekey server2", ...more.slice(1));
    const described = describeProblem(problemsOf({ ...healthy(), view })[0]!);
    await wording(t, [described.what, ...described.todo]);
  }
});

Deno.test("problems: a group is not reported as down while its active server still writes to the witness", async (t) => {
  const file = ["cluster servers=server1,server2 witness", "group failover1 servers=server2,server1"];
  const view = viewAfter(...file, "start all", "run 10s", "cut server1 server2", "run 20s");
  const [problem] = problemsOf({ ...healthy(), view });
  assert.equal(problem!.kind, "group-unknown");
  const described = describeProblem(problem!);
  await wording(t, [described.what, described.why]);
  assert.equal(view.groups[0]!.known, false);
});

function instance(facts: object) {
  const running = { server: "server2", id: "i-2", state: "running", impaired: [], events: [] };
  return { instances: { failure: null, servers: [{ ...running, ...facts }] } };
}

Deno.test("problems: a former active server is no standby while it still stops the group", () => {
  const seen = healthy();
  group(seen).servers[1]!.status = "offline-pending";
  const [problem, ...others] = problemsOf(seen);
  assert.deepEqual([problem?.kind, others], ["no-reserve", []]);
  assert.match(JSON.stringify(describeProblem(problem!)), /server2 is not ready/);
});
