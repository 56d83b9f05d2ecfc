import assert from "node:assert/strict";
import { keyOf, problemsAbout, problemsOf, verdictOf } from "../../../core/problems/problems.ts";
import { PROBLEM_KINDS, type ProblemKind, type Severity } from "../../../core/problems/problem.ts";
import type { Seen } from "../../../core/problems/seen.ts";
import { tellProblem } from "../../../core/sentences/problems/tell.ts";
import { healthy, viewAfter } from "./healthy.ts";

const NO_CHANGE = { removedBy: null, later: null, uncleared: [], givers: [], retimes: [] };

const TWO = ["cluster servers=server1,server2 tie-breaker", "group failover1", "start all", "run 5s"];
type Case = [severity: Severity, says: RegExp, change: (seen: Required<Seen>) => void];

const group = ({ view }: Required<Seen>) => view.groups[0]!;
const monitor = ({ view }: Required<Seen>) => view.monitors[0]!;
const other = ({ view }: Required<Seen>) => view.servers[1]!;

/** How each kind of problem comes about, and what is said of it. */
const CASES: Record<ProblemKind, Case> = {
  "dual-active": ["critical", /failover1 is online on server1 and server2 at the same time/, (seen) => {
    group(seen).servers[1]!.status = "online";
  }],
  "group-down": ["critical", /failover1 is down after a split brain/, (seen) => {
    seen.view = viewAfter(...TWO, "tolerate", "cut server1 server2", "run 5s", "heal", "run 5s");
  }],
  "group-unknown": ["critical", /server1 can't determine whether failover1 is online/, (seen) => {
    seen.view = viewAfter(...TWO, "tie-breaker server1 off", "cut server1 server2", "run 5s");
  }],
  "group-stuck": ["critical", /server2 could not stop failover1/, (seen) => {
    group(seen).servers[1]!.status = "offline-failure";
  }],
  "group-blocked": [
    "critical",
    /failover1 is blocked by a failed stop on server1[^]*baton unblock failover1 --yes/,
    (seen) => {
      group(seen).servers[0]!.status = "offline-failure";
      group(seen).blocked = { server: "server1", settled: true };
    },
  ],
  "agent-restarting": [
    "warning",
    /the agent of server1 restarts[^]*will fail over\. The failover is due 12/,
    (seen) => {
      group(seen).restarting = { server: "server1", leftMs: 12_000 };
    },
  ],
  "no-majority": ["critical", /server1 has 1 of the 2 votes required for quorum \(3 votes in total\)/, (seen) => {
    seen.view = viewAfter(...TWO, "tie-breaker server1 off", "cut server1 server2", "run 5s");
  }],
  "state-folder": ["critical", /server1 can't use its state directory.*no space/s, (seen) => {
    seen.stateFolder = "no space left on device";
  }],
  "monitor-error": ["critical", /clients of failover1 may not be served\. \(3 : refused\)/, (seen) => {
    Object.assign(monitor(seen), { status: "error", code: 3, message: "refused", failures: 2 });
  }],
  "group-unchecked": ["critical", /failover1 is not responding on server1.*onTimeout: recover/s, (seen) => {
    seen.troubles = [{ server: "server1", kind: "unchecked", group: "failover1", name: "tcp1", unserved: true }];
  }],
  "not-listening": ["warning", /does not listen on 10.1.0.20.*port 5432.*0\.0\.0\.0/s, (seen) => {
    const is = { kind: "address", name: "10.1.0.20" } as const;
    seen.troubles = [{ server: "server1", kind: "not-listening", group: "failover1", name: "tcp1", is, port: 5432 }];
  }],
  "group-unpausable": [
    "notice",
    /failover1 needs a stopTime.*"app1" \(it runs a container\).*stopTime: 30s/s,
    (seen) => {
      const message = "it runs a container";
      seen.troubles = [{ server: "server1", kind: "unpausable", group: "failover1", name: "app1", message }];
    },
  ],
  "resource-stray": [
    "critical",
    /the resource "app1" of failover1 is running on server2.*systemctl disable --now db/s,
    (seen) => {
      const is = { kind: "unit", name: "db" } as const;
      seen.troubles = [{ server: "server2", kind: "stray", group: "failover1", name: "app1", is }];
    },
  ],
  "no-reserve": [
    "warning",
    /If server1 fails, no other server can take over failover1\. server2 has no route/,
    (seen) => {
      Object.assign(seen.preflight.readiness[1]!, { ready: false, message: "server2 has no route" });
    },
  ],
  "groups-together": [
    "warning",
    /failover1 runs on the same server \(server1\) as db[^]*baton move failover1 server2/,
    (seen) => {
      const db = { ...structuredClone(group(seen)), name: "db" };
      group(seen).apartFrom = [{ rule: "apart", groups: ["db"] }];
      seen.view.groups.unshift(db);
    },
  ],
  "service-unmanaged": [
    "notice",
    /is running on server2, but Baton does not manage it yet[^]*without a restart/,
    (seen) => {
      group(seen).preexisting = ["server2"];
    },
  ],
  "resource-down": ["critical", /failover1 is online, but its resource "\w+1" is not running/, (seen) => {
    group(seen).resources.at(-1)!.status = "online-failure";
  }],
  "witness-read-only": ["warning", /accepts no writes from server2.*\(5 : full\).*do not stop any server/s, (seen) => {
    other(seen).obstacles = [{ kind: "write", name: "votes", code: 5, message: "full" }];
  }],
  "witness-untested": ["notice", /server2 can't test write access to the witness.*baton iam-policy/s, (seen) => {
    other(seen).obstacles = [{ kind: "write-untested", name: "votes", code: 5, message: "denied" }];
  }],
  "vote-unreachable": ["warning", /the witness votes is unreachable.*timed out/s, (seen) => {
    Object.assign(seen.view.witness!, { reached: false });
    Object.assign(seen.witness!, { reached: false, message: "timed out" });
  }],
  "fence-failed": ["warning", /fencing could not power off server2.*no answer/s, (seen) => {
    seen.view.fence!.targets = [{ server: "server2", stopped: false, said: "no answer" }];
  }],
  "fence-unready": ["warning", /the fence aws-stop can't power off server2.*\(5 : denied\)/s, (seen) => {
    Object.assign(seen.fence!.targets[0]!, { ready: "error", code: 5, message: "denied" });
  }],
  "server-unclear": ["warning", /server2 is running, but its packets can't be read.*another key/s, (seen) => {
    other(seen).unclear = { cause: "key", message: "it has another key" };
  }],
  "server-silent": ["warning", /make sure that packets from server1 reach server2.*10\.0\.0\.2:7710/s, (seen) => {
    Object.assign(other(seen), { status: "offline", silentMs: 9_000 });
  }],
  "server-not-ready": ["warning", /server3 is not ready to take over failover1/, (seen) => {
    const [, second] = group(seen).servers;
    group(seen).servers.push({ ...second!, name: "server3", ready: false, why: { kind: "cools-down", forMs: 9_000 } });
    seen.view.servers.push({ ...other(seen), name: "server3" });
  }],
  "group-frozen": [
    "warning",
    /failover1 is in maintenance mode \(frozen\) on server2, whose agent is unreachable.*baton thaw failover1/s,
    (seen) => {
      const cluster = ["cluster servers=server1,server2,server3", "group failover1 servers=server2,server1,server3"];
      const frozen = ["start all", "run 5s", "freeze failover1", "run 1s", "leave server2", "run 5s"];
      seen.view = viewAfter(...cluster, ...frozen);
    },
  ],
  "disk-slow": ["warning", /the disk of server1 is slow\nserver1 took 3\.0 s/, (seen) => {
    seen.view.disk.slow = { kind: "disk-took", tookMs: 3_000 };
  }],
  "server-late": [
    "warning",
    /server2 is slow\nserver2 is overloaded or has a slow network \(heartbeat round trip: 2\.0 s\)/,
    (seen) => {
      group(seen).servers[1]!.why = { kind: "answered-late", byMs: 2_000 };
    },
  ],
  "answers-late": [
    "warning",
    /server2 responds slowly\nserver2 takes 2\.0 s to acknowledge heartbeats.*a failover from server1 to server2 now starts only after 4\.2 s/,
    (seen) => {
      other(seen).late = { tookMs: 2_000, waitsMs: 4_200 };
    },
  ],
  "path-down": ["warning", /path 2 to server2 is down\nNothing has arrived for 40 s from 10\.0\.1\.2:7710/, (seen) => {
    Object.assign(seen.paths[1]!, { down: true, silentMs: 40_000 });
  }],
  "clocks-differ": ["warning", /Its clock is 9 s ahead/, (seen) => {
    Object.assign(seen.preflight.own!.findings[0]!, {
      status: "warning",
      code: 40,
      message: "its clock is 9 s ahead",
    });
  }],
  "instance-off": ["warning", /instance of server2 as stopped\n.*does not prove that i-2 is off/, (seen) => {
    Object.assign(seen.view.servers[1]!, { status: "offline", silentMs: 9_000 });
    Object.assign(seen, instance({ state: "stopped" }));
  }],
  "instance-impaired": ["warning", /the system and attached EBS status of i-2 as impaired/, (seen) => {
    Object.assign(seen, instance({ impaired: ["system", "attached EBS"] }));
  }],
  "instance-event": ["warning", /Scheduled for i-2: instance-retirement \(2027-01-/, (seen) => {
    Object.assign(seen, instance({ events: [{ code: "instance-retirement", notBefore: "2027-01-15T12:00:00Z" }] }));
  }],
  "instances-unknown": ["warning", /server1 can't query EC2 .*timed out/s, (seen) => {
    Object.assign(seen, { instances: { failure: { code: 6, message: "timed out" }, servers: [] } });
  }],
  "file-differs": ["warning", /server2 has a different cluster\.yaml/, (seen) => {
    seen.file!.others[0]!.digest = "b";
  }],
  "drop-ins-differ": ["warning", /server2 has a different version of plugins\/lag\.sh\b[^]*baton reload/, (seen) => {
    seen.file!.dropIns = { "lag.sh": "a", "same.ts": "s" };
    seen.file!.others[0]!.dropIns = { "lag.sh": "b", "same.ts": "s" };
  }],
  "maintenance-wait": ["warning", /of app1 on server1.*systemd is starting db.*baton suspend app1/s, (seen) => {
    const message = "systemd is starting db";
    seen.troubles = [{ server: "server1", kind: "maintenance", group: "failover1", name: "app1", message }];
  }],
  "monitor-unsure": ["warning", /the monitor tcp1 can't check its target.*\(106 : timed out\)/s, (seen) => {
    Object.assign(monitor(seen), { status: "unknown", code: 106, message: "timed out" });
  }],
  "monitor-forced": ["warning", /alice has forced the monitor tcp1 to fail/, (seen) => {
    Object.assign(monitor(seen), { status: "error", forcedBy: "alice" });
  }],
  "recovery-loop": ["warning", /Recovery has started 5 times within an hour/, (seen) => {
    monitor(seen).begun = 5;
  }],
  "drop-in-outdated": ["warning", /the new version of the drop-in plugin port443 is not in use\nA bracket/, (seen) => {
    seen.dropIns[0]!.outdated = "A bracket is missing";
  }],
  "history-waits": ["warning", /server1 can't write its history database\n.*its disk is full/, (seen) => {
    seen.history = { kind: "full", message: "" };
  }],
  "power-withheld": ["warning", /server1 has skipped a power action because of --no-power\nNot done/, (seen) => {
    seen.noPower = { withheld: [{ text: "Not done: reboot." }] };
  }],
  "group-stopped": ["notice", /alice has stopped failover1/, (seen) => {
    seen.view = viewAfter(...TWO, "stop failover1", "run 5s");
  }],
  "server-drained": [
    "notice",
    /alice has drained server2 \(kernel\)\nserver2 runs no groups, and will not take over any/,
    (seen) => {
      seen.view = viewAfter(...TWO, 'drain server2 "kernel"', "run 1s");
    },
  ],
  "monitor-suspended": ["notice", /alice has suspended the monitor tcp1\n.* The suspension ends in 2 h\./, (seen) => {
    monitor(seen).suspended = { by: "alice", reason: null, leftMs: 7_200_000, unheard: [] };
  }],
  "failback-waits": [
    "notice",
    /failback of failover1 to server2 is on hold.*tcp1 must first pass for 20 s/s,
    (seen) => {
      seen.view.groups[0]!.failback = { to: "server2", monitor: "tcp1", passesMs: 20_000 };
    },
  ],
  "leaving": ["notice", /server1 is leaving the cluster/, (seen) => {
    seen.view.leaving = true;
  }],
  "server-left": ["notice", /server2 has left the cluster gracefully/, (seen) => {
    Object.assign(other(seen), { status: "offline", left: true });
  }],
  "versions-differ": ["notice", /server2 runs Baton 2, and server1 runs 1/, (seen) => {
    seen.preflight.peers["server2"]!.version = "2";
  }],
  "version-can-rise": [
    "notice",
    /cluster version \(the protocol between servers\) is 1, but all servers support version 2/,
    (seen) => {
      seen.view.version = { uses: 1, couldUse: 2 };
    },
  ],
  "server-too-old": ["warning", /server2 supports only cluster version 1, but the cluster uses 2/, (seen) => {
    seen.view.servers[1]!.speaks = 1;
  }],
  "server-removed": ["critical", /server1 was removed from the cluster in configuration generation 4/, (seen) => {
    seen.view.files = { ...NO_CHANGE, removedBy: 4 };
  }],
  "file-missing": ["warning", /is missing configuration generation 4[^]*start Baton on server2[^]*--gone/, (seen) => {
    seen.view.files = { ...NO_CHANGE, later: { generation: 4, servers: ["server2"] } };
  }],
  "not-seen-down": [
    "warning",
    /old may still be running[^]*A change to cluster\.yaml may have moved resources from the group old to other groups\. A moved resource must not run twice, so the groups that gained resources can't start until Baton has confirmed that old has stopped[^]*confirm-stopped/,
    (seen) => {
      seen.view.files = { ...NO_CHANGE, uncleared: ["old"], givers: ["old"] };
    },
  ],
  "timing-changes": ["notice", /the change of the cluster's timing settings is waiting for server2/, (seen) => {
    seen.view.files = { ...NO_CHANGE, retimes: ["server2"] };
  }],
  "replacement-waits": ["warning", /is waiting to replace server2[^]*confirm-stopped server2 --yes/, (seen) => {
    seen.view.servers[1]!.replacement = true;
  }],
  "key-change": ["notice", /the cluster key is being rotated\nserver2 does not have the new key/, (seen) => {
    seen.keys = { accepted: 2, waiting: ["server2"] };
  }],
  "no-power": ["notice", /server2 runs with --no-power/, (seen) => {
    other(seen).noPower = true;
  }],
};

Deno.test("problems: a healthy cluster has none", () => {
  assert.deepEqual(problemsOf(healthy()), []);
  assert.equal(verdictOf([]), "ok");
});

for (const kind of PROBLEM_KINDS) {
  Deno.test(`problems: ${kind} is found, said, and has a next step`, () => {
    const [severity, says, change] = CASES[kind];
    const seen = healthy();
    change(seen);
    const problems = problemsOf(seen);
    const found = problems.filter((problem) => problem.kind === kind);
    assert.deepEqual(found.map((problem) => problem.severity), [severity], problems.map(keyOf).join("\n"));
    const { what, why, todo } = tellProblem(found[0]!);
    assert.match([what, why, ...todo].join("\n"), says);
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

Deno.test("problems: an exclusion rule that keeps a server free is as the file wants it", () => {
  const seen = healthy();
  const is = { kind: "excluded", group: "failover1", groups: ["failover2"], rule: "apart" } as const;
  Object.assign(group(seen).servers[1]!, { ready: false, why: is });
  assert.deepEqual(problemsOf(seen), []);
});

Deno.test("problems: a server that has forgotten all waits for the others, or until they are off for certain", () => {
  const [file] = TWO;
  const view = viewAfter(file!, "group failover1", "start server1", "run 5s");
  assert.deepEqual(tellProblem(problemsOf({ ...healthy(), view })[0]!).todo, [
    "start the agent on server2, or fix the network to it; one successful contact is enough",
    "if server2 can't be started now: make sure that server2 is off, then run: baton confirm-stopped server2 --yes",
  ]);
});

Deno.test("problems: a group that waits for a server with another key does not start by itself", () => {
  const [file, ...more] = TWO;
  for (const [before, what] of [["acquaint", "failover1 is down"], ["run 0s", "failover1 is waiting for server2"]]) {
    const view = viewAfter(file!, "group failover1", before!, "rekey server2", ...more.slice(1));
    const told = tellProblem(problemsOf({ ...healthy(), view })[0]!);
    assert.deepEqual([told.what, told.todo], [what, [
      "find out why the packets from server2 can't be read: baton explain server2",
    ]]);
  }
});

Deno.test("problems: a group is not called down while the witness hears its carrier", () => {
  const file = ["cluster servers=server1,server2 witness", "group failover1 servers=server2,server1"];
  const view = viewAfter(...file, "start all", "run 10s", "cut server1 server2", "run 20s");
  const told = tellProblem(problemsOf({ ...healthy(), view })[0]!);
  assert.equal(told.what, "server1 can't determine whether failover1 is online");
  assert.match(told.why, /server2 has recently written to the witness.*server2 is still running failover1/);
  assert.equal(view.groups[0]!.known, false);
});

function instance(facts: object) {
  const well = { server: "server2", id: "i-2", state: "running", impaired: [], events: [] };
  return { instances: { failure: null, servers: [{ ...well, ...facts }] } };
}

Deno.test("problems: a former active server is no standby while it still stops the group", () => {
  const seen = healthy();
  group(seen).servers[1]!.status = "offline-pending";
  const [problem, ...others] = problemsOf(seen);
  assert.deepEqual([problem?.kind, others], ["no-reserve", []]);
  assert.match(JSON.stringify(tellProblem(problem!)), /server2 is not ready/);
});
