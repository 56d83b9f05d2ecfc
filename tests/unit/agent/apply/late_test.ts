import assert from "node:assert/strict";
import { fakeCoordinator } from "./fake_coordinator.ts";

Deno.test("late: a server that prepared a configuration but does not confirm the commit is named, with its error", async () => {
  const coordinator = fakeCoordinator({
    change: { reach: "live" },
    committed: (server) =>
      server === "server3" ? Promise.reject(new Error("no space left on device")) : Promise.resolve(),
  });
  const request = { text: "the new file", without: [], mayMove: false, by: "test" };
  const { late, generation } = await coordinator.apply(request, AbortSignal.timeout(5_000));
  assert.deepEqual([generation, late], [2, [{ server: "server3", why: "no space left on device" }]]);
});
