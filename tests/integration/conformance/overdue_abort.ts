import assert from "node:assert/strict";
import { onCatchUp } from "../../../core/base/stalls.ts";

/** Asserts that `start` gives up if its signal aborts only when the engine catches up, as it does after a stall. */
export async function assertNoticesStall(start: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
  const order = new AbortController();
  const off = onCatchUp(() => order.abort(new Error("the lease has expired")));
  await assert.rejects(async () => await start(order.signal), /the lease has expired/).finally(off);
}
