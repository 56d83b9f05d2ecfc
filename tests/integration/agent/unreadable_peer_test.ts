/**
 * Two servers with a tie-breaker that can't read each other's packets run no group. A key rotation does not cause that.
 */
import { problemsOf } from "../../../core/problems/problems.ts";
import { describeProblem } from "../../../core/messages/problems/describe.ts";
import assert from "node:assert/strict";
import { newKey } from "../../../core/agent/keys/key.ts";
import { UNCLEAR_CODE } from "../../../core/cluster/protocol/unusable_packets.ts";
import { sleep, until } from "../../kit/wait.ts";
import { DETECTION_MS, elected, pair, type Server } from "./two_agents.ts";

/** Enough polls, 100 ms apart, to outlast the detection time. */
const POLLS = 1.5 * DETECTION_MS / 100;

const groupOf = ({ agent }: Server) => agent.view().view.groups[0]!;
const keysOf = ({ agent }: Server) => agent.view().keys!;

Deno.test("the key is rotated in a running cluster, server by server and in two steps, and no group moves", async () => {
  const [old, next] = [newKey(), newKey()];
  await pair([old, old], async (one, two) => {
    const [active] = await elected(one, two);
    const { epoch } = groupOf(active);
    const lines = () => [one, two].flatMap(({ agent }) => agent.view().reasons);
    // On a busy machine the second server may start so late that the first one reports it as unreachable.
    const earlier = new Set(lines().map((line) => JSON.stringify(line)));
    await one.write(next, old);
    await until("it waits for server2", () => keysOf(one).accepted === 2 && keysOf(one).waiting.length === 1);
    await two.write(next, old);
    await until("both accept both", () => [one, two].every((each) => keysOf(each).waiting.length === 0));
    assert.equal(keysOf(two).accepted, 2);
    await one.write(next);
    await until("server1 has the new one alone", () => keysOf(one).accepted === 1);
    await two.write(next);
    await until("server2 as well", () => keysOf(two).accepted === 1);
    // The hard way too: one server drops a key from its file before the other has the next one.
    const third = newKey();
    await one.write(third);
    await until("the former one stays for server2", () => keysOf(one).accepted === 2);
    assert.deepEqual(keysOf(one).waiting, ["server2"]);
    await two.write(third);
    await until("nobody needs it any more", () => [one, two].every((each) => keysOf(each).accepted === 1));
    assert.deepEqual([groupOf(active).status, groupOf(active).epoch], ["online", epoch], "no group has moved");
    const codes = lines().filter((line) => !earlier.has(JSON.stringify(line))).map(({ code }) => code);
    for (const code of ["lease-lost", "peer-silent", "peer-unclear"]) assert.ok(!codes.includes(code as never), code);
  });
});

/** Returns what the status of a server says about its problems. */
function problemsText({ agent }: Server): string {
  return problemsOf(agent.view()).map(describeProblem).map(({ what, why, todo }) => [what, why, ...todo].join("\n"))
    .join(
      "\n",
    );
}

Deno.test("two servers with different keys and a tie-breaker: neither runs the group and both report why, until the keys match", async () => {
  const [ours, theirs] = [newKey(), newKey()];
  await pair([ours, theirs], async (one, two) => {
    const unclear = ({ agent }: Server) => agent.view().view.servers.find(({ unclear }) => unclear)?.unclear;
    await until("both know that the other one is there", () => unclear(one)?.cause === "key" && !!unclear(two));
    for (let poll = 0; poll < POLLS; poll++) {
      await sleep(100);
      assert.deepEqual([groupOf(one).status, groupOf(two).status], ["offline", "offline"]);
    }
    assert.match(JSON.stringify(groupOf(one).waiting), /"kind":"vote-forgotten","unheard":\["server2"\]/);
    assert.match(problemsText(one), /baton explain server2/);
    assert.ok(one.agent.view().reasons.some(({ code, text }) => code === "peer-unclear" && /\(151 : /.test(text)));
    assert.match(one.agent.view().view.servers[1]!.unclear!.message, /127\.0\.0\.1/);
    // A preflight of all servers gives the same cause, and does not just say that a server is not responding.
    const { own } = await one.agent.api.preflight(true);
    const found = own!.findings.filter(({ subject, status }) => subject === "server2" && status === "error");
    assert.deepEqual(found.map(({ code }) => code), [UNCLEAR_CODE]);
    assert.match(found[0]!.message, /packets arrive from server2 but can't be used: .*a different key/);
    await two.write(ours);
    const [active] = await elected(one, two);
    assert.equal(unclear(active), undefined);
  });
});

Deno.test("a path that drops large packets, and a tie-breaker: neither runs the group and both report why, until it is fixed", async () => {
  const key = newKey();
  let most = 548;
  await pair([key, key], async (one, two) => {
    const unclear = ({ agent }: Server) => agent.view().view.servers.find(({ unclear }) => unclear)?.unclear;
    await until("both know that the other one is there", () => unclear(one)?.cause === "size" && !!unclear(two));
    for (let poll = 0; poll < POLLS; poll++) {
      await sleep(100);
      assert.deepEqual([groupOf(one).status, groupOf(two).status], ["offline", "offline"]);
    }
    assert.match(JSON.stringify(groupOf(one).waiting), /"kind":"vote-forgotten","unheard":\["server2"\]/);
    assert.match(problemsText(one), /baton explain server2/);
    most = Infinity;
    const [active, standby] = await elected(one, two);
    // Now that they have communicated, the active server keeps the group, and the standby does not start it.
    const { epoch } = groupOf(active);
    most = 548;
    await until("both know it again", () => unclear(one)?.cause === "size" && unclear(two)?.cause === "size");
    for (let poll = 0; poll < POLLS; poll++) {
      await sleep(100);
      assert.equal(groupOf(standby).status, "offline");
    }
    assert.equal(groupOf(active).epoch, epoch);
  }, { most: () => most });
});
