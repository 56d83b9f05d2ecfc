import assert from "node:assert/strict";
import { MAX_TRANSMISSIONS, Retransmitter } from "../../../core/agent/interconnect/interconnect.ts";

const PACKET = new Uint8Array(1);

/**
 * Sends a heartbeat every 100 ms for a second, and returns the number of retransmissions. `answer` returns what the
 * peer has acknowledged at a given time.
 */
function retransmissions(answer: (nowMs: number) => number | undefined): number {
  const repeats = new Retransmitter(100);
  let count = 0;
  for (let nowMs = 0; nowMs < 1_000; nowMs += 100 / MAX_TRANSMISSIONS) {
    const acknowledgedMs = answer(nowMs);
    if (acknowledgedMs !== undefined) repeats.noteAck("server2", acknowledgedMs, nowMs);
    if (nowMs % 100 === 0) repeats.sent("server2", PACKET, nowMs);
    count += repeats.due(nowMs).length;
  }
  return count;
}

Deno.test("repeats: a heartbeat is retransmitted only if it is not acknowledged within an interval, and until it is", () => {
  assert.equal(retransmissions((nowMs) => nowMs - 100), 0);
  assert.equal(retransmissions((nowMs) => nowMs < 500 ? nowMs - 300 : nowMs - 100), 5 * (MAX_TRANSMISSIONS - 1));
});

Deno.test("repeats: a peer that was never seen gets no retransmissions, and one that went silent only for a while", () => {
  assert.equal(retransmissions(() => undefined), 0);
  const repeats = new Retransmitter(100);
  repeats.noteAck("server2", 0, 0);
  let latestMs = 0;
  for (let nowMs = 0; nowMs < 10_000; nowMs += 25) {
    if (nowMs % 100 === 0) repeats.sent("server2", PACKET, nowMs);
    if (repeats.due(nowMs).length > 0) latestMs = nowMs;
  }
  assert.ok(latestMs > 1_500 && latestMs <= 2_000, `${latestMs}`);
});
