/** The executor of stop plans on a scripted machine in virtual time. */
import assert from "node:assert/strict";
import { runStop } from "../../../core/cluster/stopping/executor.ts";

const RESOURCES = {
  ip: { fencedBy: "address", address: true },
  vip: { fencedBy: "routed-address", address: true },
  db: { fencedBy: "processes" },
  script: { fencedBy: "stop", programs: true },
  unstarted: { fencedBy: "stop", programs: true, excused: true },
  mirror: { fencedBy: "exclusive-storage", storage: true },
  nfs: { fencedBy: "stop", storage: true },
};
const BUDGET_MS = { graceful: 2_977, kill: 510, pause: 510 };

/** `machine` maps a step to its duration or to "fails" or "overruns"; a list has one entry for each attempt. */
function run(mode, names, machine = {}) {
  let [nowMs, timers, left] = [0, [], undefined];
  const [log, at] = [[], {}];
  const note = (line) => (log.push(line), at[line] ??= nowMs);
  const after = (ms, then) => {
    const timer = { dueMs: nowMs + ms, fire: then };
    if (ms < Infinity) timers.push(timer);
    return () => timers = timers.filter((one) => one !== timer);
  };
  const port = {
    nowMs: () => nowMs,
    after,
    fence: (resource, how) => (note(`${how}! ${resource}`), machine[`${how}! ${resource}`]),
    run(step, { timeoutMs }, done) {
      const name = [step.do, step.resource].filter(Boolean).join(" ");
      note(name);
      const takes = (machine[name]?.shift ? machine[name].shift() : machine[name]) ?? (name === "hold" ? Infinity : 0);
      if (takes === "fails") after(1, () => done({ message: "failed" }));
      else if (takes === "overruns") after(timeoutMs + 200, done);
      else after(Math.min(takes, timeoutMs), () => done(takes > timeoutMs ? { message: "late" } : undefined));
    },
    report: ({ kind }) => note(kind),
  };
  const resources = names.map((name) => ({ name, address: false, timeoutMs: 60_000, ...RESOURCES[name] }));
  const request = { mode, resources, budgetMs: BUDGET_MS[mode], timing: { killsFirst: mode !== "graceful" } };
  runStop(request, port, (failures) => left = failures.map(({ resource }) => resource ?? "members"));
  for (let timer; (timer = timers.sort((a, b) => a.dueMs - b.dueMs).shift());) {
    nowMs = timer.dueMs;
    timer.fire();
  }
  return { log, at, left, endMs: nowMs };
}

Deno.test("executor: a pause halts the processes, removes the address, and leaves the storage alone", () => {
  const { log, left } = run("pause", ["ip", "db", "mirror"]);
  assert.deepEqual(log, ["freeze! db", "remove! ip", "fenced", "confirm-freeze", "paused", "hold"]);
  assert.equal(left, undefined);
});

for (const machine of [{ "freeze! db": "no cgroup" }, { "confirm-freeze": Infinity }, { hold: "fails" }]) {
  Deno.test(`executor: a pause whose ${Object.keys(machine)} fails becomes a kill in time, before any stop`, () => {
    const { log, at, left } = run("pause", ["ip", "db"], machine);
    const rest = ["pause-failed", "remove! ip", "kill! db", "fenced", "reap-members", "stop ip", "stop db"];
    assert.deepEqual([log.slice(-rest.length), left], [rest, []]);
    assert.ok(at["kill! db"] <= BUDGET_MS.pause);
  });
}

Deno.test("executor: after a failed pause, a service that can't be killed is not fenced", () => {
  const { log, left } = run("pause", ["db"], {
    hold: "fails",
    "kill! db": "no",
    "kill db": "fails",
    "stop db": "fails",
  });
  assert.deepEqual([log.slice(log.indexOf("pause-failed")).includes("fenced"), left], [false, ["db"]]);
});

Deno.test("executor: a killed service is fenced at once, and its slow exit only delays the end", () => {
  const { log, at, left, endMs } = run("kill", ["ip", "db"], { "stop db": 30_000, "reap-members": 5_000 });
  assert.deepEqual([log.slice(0, 3), at.fenced, left, endMs], [["remove! ip", "kill! db", "fenced"], 0, [], 35_000]);
});

Deno.test("executor: only an address that neighbors can reach has to be gone by the deadline", () => {
  const stuck = (name) => run("kill", [name], { [`remove! ${name}`]: "no", [`stop ${name}`]: Infinity });
  assert.deepEqual([stuck("vip").at.fenced, stuck("vip").left], [0, ["vip"]]);
  assert.deepEqual([stuck("ip").at.fenced, stuck("ip").left], [undefined, ["ip"]]);
  assert.ok(stuck("ip").endMs <= BUDGET_MS.kill);
});

for (const name of ["script", "nfs"]) {
  Deno.test(`executor: ${name} is fenced only by its stop, and fails within the budget`, () => {
    const { at, left, endMs } = run("graceful", [name], { [`stop ${name}`]: Infinity });
    assert.deepEqual([at.fenced, left, endMs <= BUDGET_MS.graceful], [undefined, [name], true]);
  });
}

Deno.test("executor: processes that got no SIGKILL keep a group from being fenced", () => {
  const { at, left } = run("graceful", ["script"], { "kill-members": "fails" });
  assert.deepEqual([at.fenced, left], [undefined, ["members"]]);
});

Deno.test("executor: the failing stop of a resource that was never started costs nothing", () => {
  const { log, left } = run("graceful", ["unstarted", "mirror"], { "stop unstarted": "fails" });
  assert.deepEqual([log.includes("fenced"), left], [true, []]);
});

for (const storage of ["mirror", "nfs"]) {
  Deno.test(`executor: ${storage} is not touched while the service above it can run`, () => {
    const { log, left } = run("graceful", ["db", storage], { "stop db": [Infinity] });
    assert.deepEqual([log.slice(0, 2), log.includes(`stop ${storage}`), left], [["stop db", "kill! db"], true, []]);
  });
}

Deno.test("executor: storage is forced only while killed processes don't exit", () => {
  assert.ok(!run("kill", ["db", "mirror"]).log.includes("kill mirror"));
  assert.deepEqual(run("kill", ["db", "mirror"], { "stop db": 900 }).log.slice(-3), [
    "stop db",
    "kill mirror",
    "stop mirror",
  ]);
});

Deno.test("executor: a startup cleanup continues after a failure, and retries a stop after killing the processes", () => {
  const { log, left } = run("sweep", ["db", "script"], {
    "stop db": "fails",
    "stop script": ["fails"],
    "await-members script": "fails",
  });
  assert.deepEqual([log.filter((line) => line === "stop script").length, left], [2, ["db"]]);
});

Deno.test("executor: storage is not stopped under a service that survives its kill and its stop", () => {
  const { log, left } = run("graceful", ["db", "nfs"], { "kill! db": "no", "kill db": "fails", "stop db": "fails" });
  assert.deepEqual([log.includes("stop nfs"), left], [false, ["db"]]);
});

Deno.test("executor: a kill that completes after its share of the time still fences the group", () => {
  const slow = run("kill", ["db"], { "kill! db": "no", "kill db": 400, "stop db": ["fails"] });
  assert.deepEqual([slow.at.fenced, slow.left], [400, []]);
  const late = run("graceful", ["script"], { "kill-members": "overruns" });
  assert.deepEqual([late.log.includes("fenced"), late.left], [true, []]);
});
