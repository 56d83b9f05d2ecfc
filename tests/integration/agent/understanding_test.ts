/**
 * Servers that do not understand each other, with a tie-breaker that both reach; and the change of a key, which is none
 * of that.
 */
import { problemsOf } from "../../../core/problems/problems.ts";
import { tellProblem } from "../../../core/sentences/problems/tell.ts";
import assert from "node:assert/strict";
import { newKey } from "../../../core/agent/keys/key.ts";
import { UNCLEAR_CODE } from "../../../core/cluster/protocol/presence.ts";
import { eventually, sleep } from "../../unit/agent/helpers.ts";
import { DETECTION_MS, pair, type Server } from "./two_agents.ts";

/** Looks, 100 ms apart, for longer than both would need to take the other one for silent. */
const LOOKS = 1.5 * DETECTION_MS / 100;

const groupOf = ({ agent }: Server) => agent.view().view.groups[0]!;
const keysOf = ({ agent }: Server) => agent.view().keys!;

Deno.test("the key is changed over a cluster that runs: server after server, in two steps, and no group moves", async () => {
  const [old, next] = [newKey(), newKey()];
  await pair([old, old], async (one, two) => {
    await eventually("server1 carries", () => groupOf(one).status === "online");
    const { epoch } = groupOf(one);
    const lines = () => [one, two].flatMap(({ agent }) => agent.view().reasons);
    // On a busy machine the second server may start so late that the first one takes it for silent.
    const earlier = new Set(lines().map((line) => JSON.stringify(line)));
    await one.write(next, old);
    await eventually("it waits for server2", () => keysOf(one).accepted === 2 && keysOf(one).waiting.length === 1);
    await two.write(next, old);
    await eventually("both accept both", () => [one, two].every((each) => keysOf(each).waiting.length === 0));
    assert.equal(keysOf(two).accepted, 2);
    await one.write(next);
    await eventually("server1 has the new one alone", () => keysOf(one).accepted === 1);
    await two.write(next);
    await eventually("server2 as well", () => keysOf(two).accepted === 1);
    // Also the hard way: out of the file on one before the other has the next one.
    const third = newKey();
    await one.write(third);
    await eventually("the former one stays for server2", () => keysOf(one).accepted === 2);
    assert.deepEqual(keysOf(one).waiting, ["server2"]);
    await two.write(third);
    await eventually("nobody needs it any more", () => [one, two].every((each) => keysOf(each).accepted === 1));
    assert.deepEqual([groupOf(one).status, groupOf(one).epoch], ["online", epoch], "no group has moved");
    const codes = lines().filter((line) => !earlier.has(JSON.stringify(line))).map(({ code }) => code);
    for (const code of ["lease-lost", "peer-silent", "peer-unclear"]) assert.ok(!codes.includes(code as never), code);
  });
});

/** Returns what the status of a server says about its problems. */
function toldBy({ agent }: Server): string {
  return problemsOf(agent.view()).map(tellProblem).map(({ what, why, todo }) => [what, why, ...todo].join("\n")).join(
    "\n",
  );
}

Deno.test("two servers with two keys and a tie-breaker: nobody carries, both say why, and one key ends it", async () => {
  const [ours, theirs] = [newKey(), newKey()];
  await pair([ours, theirs], async (one, two) => {
    const unclear = ({ agent }: Server) => agent.view().view.servers.find(({ unclear }) => unclear)?.unclear;
    await eventually("both know that the other one is there", () => unclear(one)?.cause === "key" && !!unclear(two));
    for (let look = 0; look < LOOKS; look++) {
      await sleep(100);
      assert.deepEqual([groupOf(one).status, groupOf(two).status], ["offline", "offline"]);
    }
    assert.match(groupOf(one).waiting?.text ?? "", /must first learn the cluster's state from server2/);
    assert.match(toldBy(one), /find out why the packets from server2 can't be read: baton explain server2/);
    assert.ok(one.agent.view().reasons.some(({ code, text }) => code === "peer-unclear" && /\(151 : /.test(text)));
    assert.match(one.agent.view().view.servers[1]!.unclear!.message, /127\.0\.0\.1/);
    // An operator who asks about all servers is told the same, and not that one does not answer.
    const { own } = await one.agent.api.preflight(true);
    const found = own!.findings.filter(({ subject, status }) => subject === "server2" && status === "error");
    assert.deepEqual(found.map(({ code }) => code), [UNCLEAR_CODE]);
    assert.match(found[0]!.message, /packets arrive from server2 but can't be used: .*a different key/);
    await two.write(ours);
    await eventually("server1 carries", () => groupOf(one).status === "online");
    assert.equal(unclear(one), undefined);
  });
});

Deno.test("a path that loses large packets, and a tie-breaker: nobody carries, both name the cause, and a wide path ends it", async () => {
  const key = newKey();
  let most = 548;
  await pair([key, key], async (one, two) => {
    const unclear = ({ agent }: Server) => agent.view().view.servers.find(({ unclear }) => unclear)?.unclear;
    await eventually("both know that the other one is there", () => unclear(one)?.cause === "size" && !!unclear(two));
    for (let look = 0; look < LOOKS; look++) {
      await sleep(100);
      assert.deepEqual([groupOf(one).status, groupOf(two).status], ["offline", "offline"]);
    }
    assert.match(groupOf(one).waiting?.text ?? "", /must first learn the cluster's state from server2/);
    assert.match(toldBy(one), /find out why the packets from server2 can't be read: baton explain server2/);
    most = Infinity;
    await eventually("server1 carries", () => groupOf(one).status === "online");
    // From now on they have understood each other: the carrier goes on, the other one does not begin.
    const { epoch } = groupOf(one);
    most = 548;
    await eventually("both know it again", () => unclear(one)?.cause === "size" && unclear(two)?.cause === "size");
    for (let look = 0; look < LOOKS; look++) {
      await sleep(100);
      assert.equal(groupOf(two).status, "offline");
    }
    assert.equal(groupOf(one).epoch, epoch);
  }, () => most);
});
