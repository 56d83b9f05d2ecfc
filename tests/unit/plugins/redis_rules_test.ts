import assert from "node:assert/strict";
import { Fault } from "../../../core/base/fault.ts";
import { decide, formerCopyOf, type Reading, type Situation } from "../../../plugins/redis/data_rules.ts";
import type { State } from "../../../plugins/redis/state.ts";

const NOW_MS = 1_000_000;
const copy = (facts: Partial<State> = {}) =>
  ({ history: "h", offset: 100, hasKeys: true, stampMs: NOW_MS, isLoading: false, ...facts }) as State;
const CURRENT = copy(), BEHIND = copy({ offset: 90 }), OLD = copy({ offset: 10, stampMs: 1 });
const RESTARTED = copy({ history: "r", offset: 0 }), FLUSHED = copy({ offset: 110, hasKeys: false, stampMs: 0 });
const EMPTY = copy({ history: "e", offset: 0, hasKeys: false, stampMs: 0 }), LOADING = { ...EMPTY, isLoading: true };
const UNSTAMPED = { ...EMPTY, hasKeys: true }, DIVERGED = copy({ history: "d", offset: 999, stampMs: NOW_MS - 1 });
const DOWN = new Fault(5, "", { symptom: "connection-refused" }), SILENT = new Fault(6, "", { symptom: "silent" });
const GONE = { isCandidate: false }, MOVE = { reason: "move" } as const, RECOVER = { reason: "recover" } as const;
const DRAINED = { isCandidate: false, isHeldBack: true, wasActive: false };
const LAGGED = { ...GONE, isDrained: true, former: { server: "b", ...CURRENT } };

type Facts = Partial<Situation & Situation["peers"][number]>;

function outcome(own: Reading, others: Reading[], facts: Facts = {}): string {
  const peer = { name: "b", host: "b", isActive: false, wasActive: true, isCandidate: true, hasFailed: false };
  const decision = decide({
    ...{ reason: "failover", writtenMs: 0, isVolatile: false, isForced: false, nowMs: NOW_MS, waitedMs: 60_000 },
    own,
    peers: others.map((reading) => ({ ...peer, ...facts, reading })),
    ...facts,
  });
  return decision.do === "refuse" ? decision.why : decision.do;
}

Deno.test("redis: the decision for each pair of copies", () => {
  const cases: [own: Reading, other: Reading, expected: string, facts?: Facts][] = [
    [CURRENT, CURRENT, "promote", MOVE],
    [BEHIND, CURRENT, "behind", { ...MOVE, ...GONE }],
    [CURRENT, DOWN, "unverified", MOVE],
    [CURRENT, DOWN, "promote", { ...MOVE, wasActive: false }],
    [LOADING, OLD, "unavailable", MOVE],
    [CURRENT, SILENT, "unverified"],
    [CURRENT, SILENT, "promote", { hasFailed: true }],
    [BEHIND, CURRENT, "promote", GONE],
    [copy({ offset: 90, writer: "b" }), copy({ writer: "b" }), "behind", DRAINED],
    [copy({ offset: 90, writer: "b" }), copy({ writer: "b" }), "promote", GONE],
    [copy({ offset: 90, writer: "c" }), copy({ writer: "c" }), "promote", DRAINED],
    [copy({ offset: 90, writer: "c", stampMs: NOW_MS - 1 }), copy({ writer: "b" }), "behind", DRAINED],
    [copy({ writer: "b" }), SILENT, "unverified", DRAINED],
    [copy({ writer: "c" }), SILENT, "promote", DRAINED],
    [copy({ offset: 90, writer: "b" }), copy({ writer: "b" }), "behind", { ...GONE, isDrained: true }],
    [copy({ writer: "b" }), copy({ writer: "b" }), "promote", { ...GONE, isDrained: true }],
    [copy({ offset: 90, writer: "c" }), copy({ writer: "c" }), "promote", { ...GONE, isDrained: true }],
    [BEHIND, DOWN, "behind", LAGGED],
    [BEHIND, LOADING, "behind", LAGGED],
    [BEHIND, CURRENT, "behind", LAGGED],
    [RESTARTED, SILENT, "behind", LAGGED],
    [BEHIND, EMPTY, "promote", LAGGED],
    [BEHIND, DOWN, "promote", { ...LAGGED, isDrained: false }],
    [BEHIND, DOWN, "promote", { ...LAGGED, name: "c" }],
    [BEHIND, DOWN, "promote", { ...LAGGED, isForced: true }],
    [BEHIND, LOADING, "behind", { ...LAGGED, isDrained: false, isCandidate: true }],
    [BEHIND, DOWN, "promote", { ...LAGGED, isDrained: false, isCandidate: true }],
    [copy({ offset: 99 }), DOWN, "behind", LAGGED],
    [CURRENT, DOWN, "promote", LAGGED],
    [FLUSHED, DOWN, "promote", LAGGED],
    [copy({ offset: 0, stampMs: NOW_MS + 1 }), DOWN, "promote", LAGGED],
    [OLD, CURRENT, "behind", GONE],
    [OLD, SILENT, "promote", GONE],
    [OLD, LOADING, "wait"],
    [CURRENT, LOADING, "promote"],
    [LOADING, SILENT, "wait", GONE],
    [DIVERGED, CURRENT, "behind"],
    [FLUSHED, CURRENT, "promote"],
    [FLUSHED, SILENT, "promote", GONE],
    [RESTARTED, CURRENT, "behind", RECOVER],
    [RESTARTED, OLD, "promote", RECOVER],
    [LOADING, CURRENT, "unavailable", RECOVER],
    [LOADING, CURRENT, "wait", { ...RECOVER, writtenMs: NOW_MS + 1 }],
    [DOWN, OLD, "fail", RECOVER],
    [DOWN, CURRENT, "fail", { ...RECOVER, ...GONE }],
    [DOWN, SILENT, "wait", { ...RECOVER, ...GONE }],
    [EMPTY, EMPTY, "promote"],
    [EMPTY, DOWN, "wait", { waitedMs: 0 }],
    [EMPTY, UNSTAMPED, "empty", GONE],
    [EMPTY, SILENT, "empty", { ...GONE, isVolatile: true }],
    [EMPTY, SILENT, "empty", { ...RECOVER, ...GONE }],
    [EMPTY, SILENT, "promote", { ...RECOVER, ...GONE, isVolatile: true }],
    [EMPTY, CURRENT, "promote", { isForced: true }],
  ];
  for (const [index, [own, other, expected, facts]] of cases.entries()) {
    assert.equal(outcome(own, [other], facts), expected, `case ${index}`);
  }
});

Deno.test("redis: of any three copies, one may be promoted, and an empty one only among its like", () => {
  const copies = [CURRENT, BEHIND, OLD, RESTARTED, FLUSHED, EMPTY, UNSTAMPED, DIVERGED];
  for (const three of copies.flatMap((a) => copies.flatMap((b) => copies.map((c) => [a, b, c])))) {
    const promoted = three.filter((own, index) => outcome(own, three.toSpliced(index, 1)) === "promote");
    assert.ok(promoted.length > 0, JSON.stringify(three));
    assert.equal(promoted.includes(EMPTY), three.every((one) => one === EMPTY));
  }
});

Deno.test("redis: a failed attempt records the former primary that an operator holds back", () => {
  const recorded = (...peers: object[]) => {
    const former = formerCopyOf({ own: DOWN, peers, former: { server: "b", ...BEHIND } } as Situation);
    return former && `${former.server} ${former.offset}`;
  };
  const b = { name: "b", isDrained: true }, c = { name: "c", isDrained: true };
  assert.equal(recorded({ ...b, reading: copy({ writer: "b" }) }), "b 100");
  assert.equal(recorded({ name: "b", isHeldBack: true, isCandidate: true, reading: CURRENT }), "b 100");
  assert.equal(recorded({ name: "b", isCandidate: true, reading: copy({ writer: "b" }) }), undefined);
  assert.equal(recorded({ ...c, reading: copy({ writer: "b" }) }), undefined, "a drained standby is not recorded");
  assert.equal(recorded({ ...b, reading: EMPTY }), undefined);
  assert.equal(recorded({ ...c, reading: { ...OLD, writer: "c" } }, { ...b, reading: DOWN }), "b 90");
  assert.equal(recorded({ ...b, reading: LOADING }, { ...c, reading: copy({ writer: "c" }) }), "c 100");
});
