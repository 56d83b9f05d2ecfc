/** Tests the preconditions that the cluster must meet before `baton apply` accepts a change. */
import assert from "node:assert/strict";
import { unmetPreconditions } from "../../../../core/features/apply/preconditions.ts";
import type { ApplyObstacle } from "../../../../core/cluster/reasons/configuration.ts";
import type { View } from "../../../../core/cluster/view.ts";
import { changeOf } from "../../../../core/config/change.ts";
import { pluginLoader } from "../../../../core/config/context.ts";
import type { Condition } from "../../../../core/cluster/reasons/why.ts";
import { builtIns } from "../../../../plugins/mod.ts";
import { read, yaml } from "../../config/fakes.ts";
import { fromText } from "../../config/from_text.ts";

/** The only group is up on server1. */
const view = { servers: [], groups: [{ name: "g", carrier: "server1", intent: { run: true } }] } as unknown as View;

/** Returns the unmet preconditions of a change that replaces `from` with `to` in the minimal configuration. */
async function preconditionsOf(from: string, to: string, mayMove = false, of?: string): Promise<ApplyObstacle[]> {
  const before = yaml({ monitors: "monitors: { m: { type: aws-az, zone: a } }" });
  assert.ok(before.includes(from));
  return unmetPreconditions(view, changeOf(await read(before), await read(before.replace(from, to))), { mayMove }, of);
}

Deno.test("a change to how a running group starts needs permission to move the group", async () => {
  const started = ["start: [a]", "start: [c]"] as const;
  assert.deepEqual(await preconditionsOf(...started), [
    { kind: "has-to-move", groups: [{ group: "g", server: "server1" }], restart: false },
  ]);
  assert.deepEqual(await preconditionsOf(...started, true), []);
  assert.deepEqual(await preconditionsOf(...started, false, "server2"), []);
});

Deno.test("a change that agents apply without a restart has no preconditions", async () => {
  assert.deepEqual(await preconditionsOf("zone: a", "zone: b"), []);
});

/**
 * Returns the unmet preconditions for replacing the servers of a mirror (server1, server2), given the state of server1.
 */
async function replaced(
  servers: string,
  known: { ready?: boolean; why?: Condition; activeServer?: string; status?: string },
): Promise<ApplyObstacle[]> {
  const config = (servers: string) =>
    fromText(
      yaml({
        servers: "servers: { server1: { interconnect: 10.0.0.1 }, server2: { interconnect: 10.0.0.2 }, " +
          "server3: { interconnect: 10.0.0.3 } }",
        quorum: "",
        groups: "groups:\n  failover1:\n" + `    servers: ${servers}\n    resources:\n` +
          "      md: { type: mirror-disk, dataPartition: /dev/vdb, mountPoint: /data }",
      }),
      pluginLoader({ builtIns, dropInDirs: [] }),
    );
  const { ready = false, why = null, activeServer = null, status = "online" } = known;
  const seen = {
    servers: [{ name: "server1", status }],
    groups: [{
      name: "failover1",
      carrier: activeServer,
      intent: { run: true },
      servers: [{ name: "server1", ready, why }],
    }],
  } as unknown as View;
  return unmetPreconditions(seen, changeOf(await config("[server1, server2]"), await config(servers)), {
    mayMove: true,
  });
}

Deno.test("a server leaves its mirror only if a remaining server has all data", async () => {
  const lost: ApplyObstacle = { kind: "takes-data", group: "failover1", leave: ["server2"], stay: ["server1"] };
  assert.deepEqual(await replaced("[server1, server3]", { why: { kind: "copy", state: "outdated" } }), [lost]);
  assert.deepEqual(await replaced("[server1, server3]", { ready: true, status: "offline" }), [lost]);
  // The state of its replica is not known yet.
  assert.deepEqual(await replaced("[server1, server3]", { why: { kind: "copy-unseen" } }), [lost]);
  assert.deepEqual(await replaced("[server1, server3]", { ready: true }), []);
  assert.deepEqual(await replaced("[server1, server3]", { activeServer: "server1" }), []);
  assert.deepEqual(await replaced("[server2, server1]", { why: { kind: "copy", state: "outdated" } }), []);
});

Deno.test("no resource may move out of a group that has no valid replica of its data", () => {
  const change = { givers: ["g"], moves: [], movesOn: {}, down: [], gone: [], copies: [], restarts: [] };
  const seen = (...whys) => ({
    servers: [],
    groups: [{ name: "g", carrier: null, intent: { run: false }, servers: whys.map((why) => ({ why })) }],
  });
  const lacks = { kind: "copy-lacks" };
  assert.deepEqual(unmetPreconditions(seen(lacks, lacks), change, { mayMove: true }), [{
    kind: "no-valid-copy",
    group: "g",
  }]);
  assert.deepEqual(unmetPreconditions(seen(lacks, null), change, { mayMove: true }), []);
});

Deno.test("without a configuration revision, a group in startup cleanup on some server does not count as down", () => {
  const change = { timing: true, givers: [], down: [], gone: [], copies: [] };
  const kinds = (why: Condition | null) => {
    const groups = [{ name: "g", carrier: null, intent: { run: false }, servers: [{ name: "server1", why }] }];
    return unmetPreconditions({ servers: [], groups }, change, { mayMove: true }, undefined, ["server2"]).map((
      { kind },
    ) => kind);
  };
  assert.deepEqual([kinds({ kind: "sweeping" }), kinds(null)], [["up"], []]);
});
