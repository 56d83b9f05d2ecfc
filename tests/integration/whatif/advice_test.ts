import assert from "node:assert/strict";
import type { ClusterSpec, MonitorSpec } from "../../../core/cluster/spec.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { advise } from "../../../core/features/whatif/model/advice.ts";
import { simulateScenario } from "../../../core/features/whatif/model/outcome.ts";
import { DEFAULT_TIMES, type Fault, type Scenario } from "../../../core/features/whatif/model/scenario.ts";
import { gather, report } from "../../../core/features/whatif/model/report.ts";
import { CRASH, CUT, specOf, whatIf } from "../../unit/whatif/bench.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** Returns the changes that were tried and helped, by configuration key. */
function adviceOn(question: Scenario): Record<string, string[]> {
  const advice = advise(question, simulateScenario(question));
  return Object.fromEntries(advice.map(({ keyPath, tried }) => [keyPath.join("."), tried.map(({ label }) => label)]));
}

/** Returns all advice as lines for a snapshot. */
function adviceLines(question: Scenario): string[] {
  return Object.entries(adviceOn(question)).flatMap(([key, labels]) => labels.map((label) => `${key}: ${label}`));
}

function withGroup(spec: ClusterSpec, change: Partial<ClusterSpec["groups"][number]>, name = "failover1"): ClusterSpec {
  return { ...spec, groups: spec.groups.map((group) => group.name === name ? { ...group, ...change } : group) };
}

const CRASH_BOTH: Fault = { kind: "crash", servers: ["server1", "server2"] };

Deno.test("a harmless fault gets no advice", () => {
  assert.deepEqual(adviceOn(whatIf(specOf("three"), [CUT])), {});
  assert.deepEqual(adviceOn(whatIf(specOf("three"), [CRASH])), {}, "nothing is faster than fast");
  assert.deepEqual(adviceOn(whatIf(specOf("two"), [{ kind: "stop", group: "failover1" }])), {});
});

Deno.test("a single server is advised to add a second one", async (t) => {
  const spec = specOf("two");
  const one = { ...withGroup(spec, { servers: ["server1"] }), servers: ["server1"] };
  await wording(t, adviceLines(whatIf(one, [CRASH])));
});

Deno.test("two servers without a third vote are advised to add one", async (t) => {
  await wording(t, adviceLines(whatIf(specOf("two"), [CRASH])));
});

Deno.test("a weak vote that both sides got: the strong alternatives are named, and were simulated", async (t) => {
  const question = whatIf(specOf("two-and-tie-breaker"), [CUT]);
  const [advice, ...others] = advise(question, simulateScenario(question));
  assert.deepEqual(others, []);
  assert.deepEqual(advice?.keyPath, ["quorum"]);
  await wording(t, advice.tried.map(({ label }) => label));
  for (const { label, outcome } of advice.tried) {
    assert.deepEqual([outcome.groups[0]?.two, outcome.groups[0]?.down], [null, false], label);
  }
});

Deno.test("a witness that was lost with the link: only a third server is advised", () => {
  const question = whatIf(specOf("two-and-witness"), [{ kind: "witness-outage" }, CUT]);
  assert.deepEqual(adviceOn(question), { quorum: ["with a third server instead of the quorum witness"] });
});

Deno.test("slow detection: the faster timings are advised, with their results", () => {
  const relaxed = whatIf(specOf("three", { timing: TIMING_PRESETS.relaxed }), [CRASH]);
  const [advice] = advise(relaxed, simulateScenario(relaxed));
  assert.deepEqual(advice?.keyPath, ["timing"]);
  const outages = advice.tried.map(({ label, outcome }) => [label, outcome.groups[0]!.outageMs] as const);
  assert.deepEqual(outages.map(([label]) => label), ["with `timing: standard`", "with `timing: fast`"]);
  assert.ok(outages[0]![1] < 11_000 && outages[1]![1] < 3_300, JSON.stringify(outages));
});

Deno.test("an outage that is caused by slow activation is not blamed on the timing", () => {
  const times = { ...DEFAULT_TIMES, activationMs: 60_000 };
  assert.deepEqual(adviceOn(whatIf(specOf("three", { timing: TIMING_PRESETS.standard }), [CRASH], { times })), {});
});

Deno.test("a stalled machine: fencing is advised, or a timing that covers the stall", async (t) => {
  const still: Fault = { kind: "pause", server: "server1", forMs: 9_000 };
  const { fence } = adviceOn(whatIf(specOf("three"), [still]));
  await wording(t, fence!);
  const suspended = adviceOn(whatIf(specOf("three"), [{ ...still, kind: "suspend" } as Fault]));
  assert.deepEqual(suspended["fence"], [fence![0]], "no timing helps when the clock stops too");
});

Deno.test("slow or failing fencing: votes that need no fencing are advised", async (t) => {
  const slow = whatIf(specOf("two-and-tie-breaker-and-fence"), [CRASH]);
  await wording(t, adviceLines(slow));
  const broken = whatIf(specOf("two-and-tie-breaker-and-fence"), [{ kind: "fence-fails" }, CRASH]);
  assert.deepEqual(adviceOn(broken), { fence: adviceOn(slow).quorum });
  const always = whatIf({ ...specOf("three"), fence: { wait: "always" } }, [CRASH]);
  assert.deepEqual(adviceOn(always), { "fence.wait": ["with `fence.wait: auto`"] });
});

Deno.test("settings that wait for an operator: the automatic ones are advised", () => {
  const manual = whatIf(withGroup(specOf("three"), { failover: "manual" }), [CRASH]);
  assert.deepEqual(adviceOn(manual), { "groups.failover1.failover": ["with `failover: auto`"] });
  const started = whatIf(withGroup(specOf("three"), { startup: "manual" }), [CRASH]);
  assert.deepEqual(adviceOn(started), { "groups.failover1.startup": ["with `startup: auto`"] });
  assert.deepEqual(simulateScenario(started).startedByHand.get("failover1"), { kind: "manual-startup" });
  const two = whatIf(specOf("two-and-tie-breaker"), [CUT], { healMs: 10_000 });
  assert.deepEqual(adviceOn(two)["survivor"], ["with `survivor: server1`"]);
});

Deno.test("placement limits: advice on the group's servers, exclusions and `healthy`", async (t) => {
  const few = whatIf(withGroup(specOf("five"), { servers: ["server1", "server2"] }), [CRASH_BOTH]);
  assert.deepEqual(adviceOn(few), {
    "groups.failover1.servers": ["with server3, server4 and server5 among the group's servers"],
  });
  const rule = { name: "apart", groups: ["failover1", "failover2"], kind: "absolute" as const };
  const groups = specOf("three", { groups: 2 }).groups.map((group, index) => ({
    ...group,
    servers: index === 0 ? ["server1", "server2"] : ["server2", "server1"],
  }));
  const excluded = whatIf({ ...specOf("three"), groups, exclusions: [rule] }, [CRASH]);
  await wording(t, adviceOn(excluded)["exclusions.apart.kind"]!);
});

const MONITOR: MonitorSpec = {
  name: "azw",
  timing: "always",
  retries: 0,
  recovery: {
    target: { kind: "local-server" },
    maxReactivations: 0,
    maxFailovers: 0,
    finalAction: "none",
    onUnknown: "warn",
  },
};

function monitorError(server: string): Fault {
  return { kind: "monitor", monitor: "azw", server, status: "error" };
}

Deno.test("monitors: advice when no server is healthy, and when a final action shuts all of them down", async (t) => {
  const monitorIntervals = new Map([["azw", 1_000]]);
  const healthy = { monitors: ["azw"], otherwise: "none" as const };
  const spec = withGroup({ ...specOf("three"), monitors: [MONITOR] }, { healthy });
  const unhealthy: Scenario = {
    ...whatIf(spec, [monitorError("server2"), monitorError("server3")], { monitorIntervals }),
  };
  const crashed = { ...unhealthy, faults: [...unhealthy.faults, { atMs: 5_000, fault: CRASH }] };
  await wording(t, adviceLines(crashed));
  const shuttingDown: MonitorSpec = { ...MONITOR, recovery: { ...MONITOR.recovery, finalAction: "shutdown" } };
  const all = whatIf(
    { ...specOf("three"), monitors: [shuttingDown] },
    ["server1", "server2", "server3"].map(monitorError),
    {
      monitorIntervals,
    },
  );
  assert.deepEqual(adviceOn(all)["monitors.azw.recovery.finalAction"], ["with `finalAction: none`"]);
});

Deno.test("a stop that exceeds its time limit: a longer detection time is advised", () => {
  const times = { ...DEFAULT_TIMES, deactivationMs: 4_000 };
  const advice = adviceOn(whatIf(specOf("two"), [CUT], { times, healMs: 30_000 }));
  assert.equal(advice["timing"]?.length, 1);
  assert.match(advice["timing"][0]!, /^with `timing: \{ detection: \d+s \}`$/);
});

Deno.test("two of three servers in one zone: moving one of them is advised", () => {
  const zone: Fault = { kind: "crash", servers: ["server1", "server2"], zone: "a" };
  assert.deepEqual(adviceOn(whatIf(specOf("three"), [zone])), { servers: ["with server2 in another zone"] });
});

Deno.test("the same advice for several scenarios is given once, and lists each of them", () => {
  const spec = specOf("two");
  const reports = [whatIf(spec, [CRASH]), whatIf(spec, [{ kind: "isolate", server: "server1" }])].map((question) =>
    report(question)
  );
  const { common, numbers } = gather(reports);
  assert.deepEqual(numbers, [[1], [1]]);
  assert.equal(common.length, 1);
  const made = new Set<string>();
  const again = [CRASH, CRASH].map((fault) => report(whatIf(spec, [fault]), made).advice.length);
  assert.deepEqual(again, [1, 0], "where trying takes long, it is tried once");
  assert.deepEqual(common[0]!.changes[0]!.tried.map(({ name }) => name), [
    "server1 loses power",
    "server1 is isolated",
  ]);
});
