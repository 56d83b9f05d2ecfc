/** Tests which replica of a mirror Baton suggests discarding when no server can start the group. */
import assert from "node:assert/strict";
import type { Condition } from "../../../core/cluster/reasons/why.ts";
import { discardsOf } from "../../../core/problems/outage.ts";
import type { OfflineServer, UnreadyServer } from "../../../core/problems/problem.ts";
import { describeOutage } from "../../../core/messages/problems/outage.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const AWAY: OfflineServer = { server: "server2", left: false, silentMs: 60_000, unclear: null, arriving: [] };

function unready(server: string, is: Condition | null, away: OfflineServer | null = null): UnreadyServer {
  return { server, is, found: null, failed: false, failure: null, away };
}

const behind = (replaced: boolean): Condition => ({ kind: "copy-behind", current: ["server2"], epoch: 4, replaced });

Deno.test("discard: the replica that lacks the least is kept", () => {
  const lacks = unready("server1", { kind: "copy-lacks" });
  const copied = unready("server2", { kind: "copy", state: "inconsistent" });
  assert.deepEqual(discardsOf([lacks, copied]), [{ keeps: "server1", gives: "server2" }]);
  assert.deepEqual(discardsOf([copied, lacks]), [{ keeps: "server1", gives: "server2" }]);
});

Deno.test("discard: an unreachable server may have more data, which can be discarded", async (t) => {
  const servers = [unready("server1", behind(false)), unready("server2", null, AWAY)];
  assert.deepEqual(discardsOf(servers), [{ keeps: "server1", gives: "server2" }]);
  const { todo } = describeOutage({ kind: "no-server-ready", servers, discard: discardsOf(servers) }, "shop");
  await wording(t, todo);
});

Deno.test("discard: nothing is discarded for a failed disk, or while a complete replica waits for something else", () => {
  const diskless = unready("server1", { kind: "copy", state: "diskless" });
  assert.deepEqual(discardsOf([diskless, unready("server2", null, AWAY)]), []);
  assert.deepEqual(discardsOf([unready("server1", behind(false)), unready("server2", { kind: "not-ready" })]), []);
});

Deno.test("discard: an incomplete replica is never offered, and a volume with another id may be the newer one", () => {
  const half = unready("server1", { kind: "copy", state: "inconsistent" });
  assert.deepEqual(discardsOf([half, unready("server2", null, AWAY)]), []);
  assert.equal(discardsOf([unready("server1", behind(true)), unready("server2", behind(false))]).length, 2);
});

Deno.test("discard: between replicas that lack the same amount, the operator has to choose", () => {
  const servers = ["server1", "server2"].map((server) => unready(server, { kind: "copies-apart" }));
  const discard = discardsOf(servers);
  assert.equal(discard.length, 2);
  const { todo } = describeOutage({ kind: "no-server-ready", servers, discard }, "shop");
  assert.match(todo.join("\n"), /^compare the replicas.*--discard SERVER --yes/s);
});
