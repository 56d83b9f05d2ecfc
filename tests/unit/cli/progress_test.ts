/** Tests how a command such as `baton move` decides from the status whether its request has completed. */
import assert from "node:assert/strict";
import { localClock } from "../../../core/base/local_time.ts";
import type { Why } from "../../../core/cluster/reasons/why.ts";
import { type DescribedGroup, type DescribedView, describeWhy } from "../../../core/messages/view.ts";
import { drainProgress, type GroupRequest, type Progress, progressOf } from "../../../core/cli/operations/progress.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const NOW = Date.parse("2026-01-01T14:15:05.000Z");

type Server = DescribedGroup["servers"][number];

function viewOf(more: Partial<DescribedGroup>, servers: Partial<Server>[] = []): DescribedView {
  const group = {
    name: "web",
    epoch: 4,
    carrier: null,
    known: true,
    lastKnown: null,
    waiting: null,
    why: { kind: "never-active", text: "it is so" },
    voteRecord: { epoch: 4, holder: null, won: false, released: false },
    intent: { version: 3, run: true, by: "alice" },
    servers: ["server1", "server2"].map((name, index) => ({
      name,
      status: "offline",
      ready: true,
      why: null,
      errors: 0,
      ...servers[index],
    })),
    ...more,
  } as DescribedGroup;
  return { groups: [group], servers: [] } as unknown as DescribedView;
}

const progressFor = (view: DescribedView, request: GroupRequest): Progress => progressOf(view, "web", request, NOW);
const toServer2 = { version: 3, run: true, to: "server2", by: "alice" };

Deno.test("progress: a request is done when the group is in the requested state", async (t) => {
  const online = viewOf({ carrier: "server1", intent: { ...toServer2, to: "server1" } }, [{ status: "online" }]);
  for (const request of [{ op: "start" }, { op: "move", to: "server1" }] as const) {
    assert.deepEqual(progressFor(online, request), { is: "done", text: "web is online on server1, epoch 4" });
  }
  const stopped = { version: 3, run: false, by: "alice" };
  assert.equal(progressFor(viewOf({ intent: stopped }), { op: "stop" }).is, "done");
  const lastKnown = { server: "server2", agoMs: 5_000 };
  const { text, is } = progressFor(viewOf({ intent: stopped, known: false, lastKnown }), { op: "stop" });
  assert.equal(is, "in progress", "a server in a minority does not know that the group is down");
  await wording(t, text.replace(localClock(NOW - 5_000), "TIME"));
});

Deno.test("progress: a superseded request is over at once", async (t) => {
  const stopped = viewOf({ intent: { version: 4, run: false, by: "the failed start of vip1 on server1" } });
  const elsewhere = viewOf({ intent: { version: 4, run: true, to: "server1", by: "bob" } });
  const move = { op: "move", to: "server2" } as const;
  const outcomes = {
    "start, then stopped": progressFor(stopped, { op: "start" }),
    "move, then stopped": progressFor(stopped, move),
    "move, then moved elsewhere": progressFor(elsewhere, move),
    "move, then started": progressFor(viewOf({}), move),
    "stop, then started": progressFor(viewOf({}), { op: "stop" }),
  };
  for (const { text: _, ...progress } of Object.values(outcomes)) {
    assert.deepEqual(progress, { is: "over", final: true });
  }
  await wording(t, Object.entries(outcomes).map(([label, { text }]) => `${label}: ${text}`));
  assert.deepEqual(progressFor({ groups: [] } as unknown as DescribedView, { op: "stop" }).is, "over");
});

Deno.test("progress: a dead target and a failed stop are reported, and a pending start is not", () => {
  const dead = [{ status: "offline-pending" as const }, {
    status: "unknown" as const,
    ready: false,
    why: { kind: "silent" as const, forMs: 900, text: "has been silent for 900 ms" },
  }];
  assert.deepEqual(
    progressFor(viewOf({ carrier: "server1", intent: toServer2 }, dead), { op: "move", to: "server2" }),
    {
      is: "over",
      text: "web can't move to server2, which has been silent for 900 ms; web is on server1",
      final: false,
    },
  );
  const starting = [{}, { status: "online-pending" as const, ready: false, why: null }];
  assert.deepEqual(
    progressFor(viewOf({ carrier: "server2", intent: toServer2 }, starting), { op: "move", to: "server2" }),
    {
      is: "in progress",
      text: "online-pending on server2; it is so",
      brief: "starting on server2",
      isAdvancing: true,
    },
  );
  const stopped = { version: 3, run: false, by: "alice" };
  const stuck = viewOf({ carrier: "server1", intent: stopped }, [{ status: "offline-failure" }]);
  assert.match(progressFor(stuck, { op: "stop" }).text, /not be stopped on server1.*baton explain web/);
});

Deno.test("progress: the short line names a wait only if the state does not imply it", async (t) => {
  const briefOf = (waiting: Why | null, status?: Server["status"]): string | undefined => {
    const group = { carrier: status ? "server1" : null, waiting: waiting && describeWhy(waiting), startAfter: [] };
    const progress = progressFor(viewOf({ ...group, intent: toServer2 }, status && [{ status }]), {
      op: "move",
      to: "server2",
    });
    return progress.is === "in progress" ? progress.brief : assert.fail(progress.text);
  };
  await wording(t, [
    briefOf({ kind: "carried", server: "server1", status: "offline-pending" }, "offline-pending")!,
    briefOf({ kind: "stops-after", groups: ["db"] }, "online")!,
    briefOf({ kind: "awaits-monitors", monitors: ["app-check"] }, "online-pending")!,
    briefOf(null, "offline-failure")!,
    briefOf(null)!,
    briefOf({ kind: "starts-after", group: "db", on: null })!,
    briefOf({ kind: "too-few-agree", votes: ["server2"], total: 3, needed: 2, third: [] })!,
    briefOf({ kind: "starts-at-once", server: "server2", limit: 1 })!,
  ]);
});

Deno.test("progress: a freeze or a thaw is done when enough voters have stored it", () => {
  const frozen = { server: "server1", confirmed: true, ending: false, missing: [], leftMs: null };
  const freeze = (more: Partial<DescribedGroup>) => progressFor(viewOf(more), { op: "freeze" });
  const thaw = (more: Partial<DescribedGroup>) => progressFor(viewOf(more), { op: "thaw" });
  assert.equal(freeze({ frozen }).is, "done");
  assert.equal(freeze({ frozen: { ...frozen, confirmed: false } }).is, "in progress");
  assert.equal(freeze({ frozen: { ...frozen, server: null, confirmed: false } }).is, "in progress");
  assert.deepEqual(freeze({}), { is: "over", text: "alice has thawed web in the meantime", final: true });
  const why = { kind: "unseen", resource: "app1" } as const;
  const refused = { version: 4, run: true, by: "server1", because: { kind: "freeze-refused", server: "server1", why } };
  const answer = freeze({ intent: refused as unknown as DescribedGroup["intent"] });
  assert.match(answer.text, /^web can't be frozen: .*app1/);
  assert.equal(thaw({}).is, "done");
  assert.equal(thaw({ thawUnconfirmed: true }).is, "in progress");
  for (const status of ["offline", "unknown"] as const) {
    const progress = progressFor(viewOf({ carrier: "server1" }, [{}, { status }]), { op: "thaw" });
    assert.deepEqual([progress.is, "warning" in progress], ["done", status === "unknown"]);
  }
  assert.equal(thaw({ frozen: { ...frozen, ending: true } }).is, "in progress");
  assert.equal(thaw({ frozen }).is, "over");
});

Deno.test("progress: a stop and a drain wait for a restarted agent that is still in its startup cleanup", () => {
  const intent = { version: 4, run: false, by: "alice" };
  const cleaning = [{}, { ready: false, why: { kind: "sweeping", group: "web", text: "is cleaning up" } }];
  const drained = [{ name: "server2", status: "online", drained: { left: [], known: true } }];
  for (
    const [holder, released, expected] of [
      ["server2", false, "in progress"],
      ["server2", true, "done"],
      ["server1", true, "done"],
    ]
  ) {
    const view = viewOf({ intent, voteRecord: { epoch: 4, holder, won: true, released } }, cleaning);
    assert.equal(progressFor(view, { op: "stop" }).is, expected);
    assert.equal(drainProgress({ ...view, servers: drained }, "server2", false).is, expected);
  }
});

Deno.test("progress: a move whose start has failed names the resource's error", () => {
  const cooling = { ready: false, why: { kind: "cools-down", forMs: 9_000, text: "cools down" } };
  const view = viewOf({ carrier: "server1", intent: toServer2 }, [{ status: "online" }, cooling]);
  const obstacles = ["other", "web"].map((group) => ({
    kind: "start",
    group,
    name: "nginx",
    code: 9,
    message: `${group} can't bind`,
  }));
  view.servers = [{ name: "server2", obstacles }];
  const { is, text } = progressFor(view, { op: "move", to: "server2" });
  assert.equal(is, "over");
  assert.match(text, /nginx.*web can't bind/);
});
