/** Tests when a heartbeat contains the sender's full state, and when only a digest of it. */
import assert from "node:assert/strict";
import { StateSender } from "../../../core/agent/interconnect/heartbeat_state.ts";
import { heartbeatOf, manyGroups } from "./helpers.ts";

const INTERVAL_MS = 100;
const MANY = manyGroups(100);

/** Returns a function that sends the next heartbeat, and says whether server2 gets only the digest. */
function sender() {
  const revisions = new StateSender(INTERVAL_MS);
  let sequence = 0;
  const send = (groups = MANY) => {
    revisions.next(heartbeatOf("server1", ++sequence, { sentMs: sequence * INTERVAL_MS, groups }));
    return revisions.isKnownTo("server2");
  };
  return { send, acknowledge: (ago = 0) => revisions.noteAck("server2", (sequence - ago) * INTERVAL_MS) };
}

Deno.test("heartbeat state: it is sent in full until a heartbeat that contains it is acknowledged", () => {
  const { send, acknowledge } = sender();
  assert.deepEqual([send(), send()], [false, false]);
  acknowledge();
  assert.equal(send(), true);
  const changed = manyGroups(101);
  assert.equal(send(changed), false);
  acknowledge(1);
  assert.equal(send(changed), false, "that was the heartbeat before the change");
  acknowledge(1);
  assert.equal(send(changed), true);
});

Deno.test("heartbeat state: a server that stops acknowledging gets it again, because it may have restarted", () => {
  const { send, acknowledge } = sender();
  send();
  acknowledge();
  assert.deepEqual([send(), send(), send(), send()], [true, true, false, false]);
});

Deno.test("heartbeat state: it is always sent in full if it fits one frame, and otherwise periodically", () => {
  for (const [groups, wanted] of [[manyGroups(2), 100], [MANY, 5]] as const) {
    const { send, acknowledge } = sender();
    const digests = Array.from({ length: 100 }, () => [send(groups), acknowledge()][0]);
    assert.ok(Math.abs(digests.filter((isDigest) => !isDigest).length - wanted) <= 1, digests.join());
  }
});
