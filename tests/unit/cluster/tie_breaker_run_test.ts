import assert from "node:assert/strict";
import { joinedDurableState } from "../../../core/cluster/votes/durable.ts";
import { Engine } from "../../../core/cluster/engine.ts";
import type { Event } from "../../../core/cluster/events.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { step } from "./quick_disk.ts";

/** Returns when a server that reaches only the tie-breaker claims the group, if each probe takes `tookMs`. */
function claimsAtMs(tookMs: number): number {
  const spec = clusterOf("two-and-tie-breaker", 1);
  const engine = new Engine({
    spec,
    me: "server1",
    incarnation: "1",
    durable: joinedDurableState("server1"),
    remembers: true,
    nowMs: 0,
    seed: 1,
  });
  let claimed: number | undefined;
  const at = (event: Event, nowMs: number) => {
    if (step(engine, event, nowMs).reasons.some(({ code }) => code === "claim")) claimed ??= nowMs;
  };
  at({ type: "tick" }, 0);
  at({ type: "swept", group: "failover1" }, 1);
  const { detectionMs } = spec.timing;
  for (let ms = 0; claimed === undefined && ms < 3 * detectionMs; ms += 10) {
    at({ type: "tick" }, ms);
    // The first probe starts while the other side still reaches the tie-breaker, and is answered once this side does.
    const startedMs = ms - tookMs;
    if (ms >= detectionMs && ms % 100 === 0) at({ type: "tie-breaker", startedMs, reached: true, message: "" }, ms);
  }
  return claimed ?? assert.fail("it never claims");
}

Deno.test("a tie-breaker supports a claim a detection time after its first answer, however long that was in flight", () => {
  const { detectionMs } = clusterOf("two-and-tie-breaker", 1).timing;
  for (const tookMs of [0, 10, 150, 250]) {
    const claimed = claimsAtMs(tookMs);
    assert.ok(claimed >= 2 * detectionMs && claimed < 2 * detectionMs + 400, `${claimed} ms with ${tookMs} ms`);
  }
});
