/** Tests how the history dates the exit of a peer's agent, by watching a connection to it. */
import assert from "node:assert/strict";
import { watchPeerExit } from "../../../core/features/history/agent_history.ts";
import { timerTest } from "../fake_clock.ts";

Deno.test("exit watch: a server that is reachable again is soon watched, and its exit is reported once", async () => {
  const stopped = new AbortController();
  const results = ["unreached", "unreached", "unreached", "closed"] as const;
  const calls: number[] = [];
  let ends = 0;
  const hold = (signal: AbortSignal) => {
    const result = results[calls.length];
    calls.push(performance.now());
    if (result !== undefined) return Promise.resolve(result);
    return new Promise<"unreached">((resolve) => signal.addEventListener("abort", () => resolve("unreached")));
  };
  const closed = () => {
    ends += 1;
    stopped.abort();
  };
  await watchPeerExit(hold, closed, stopped.signal);
  assert.equal(ends, 1);
  // Three retry delays. A busy machine makes each of them longer.
  const waitedMs = calls.at(-1)! - calls[0]!;
  assert.ok(waitedMs > 1_000 && waitedMs < 6_000, `${waitedMs} ms`);
});

timerTest("exit watch: no connection is attempted while the server is unreachable", async () => {
  const [stopped, startedMs] = [new AbortController(), performance.now()];
  const attempts = [];
  const hold = () => {
    attempts.push(performance.now() - startedMs);
    return Promise.resolve("closed");
  };
  await watchPeerExit(hold, () => stopped.abort(), stopped.signal, () => performance.now() - startedMs >= 60_000);
  assert.deepEqual(attempts, [60_000]);
});
