import assert from "node:assert/strict";
import { startingFor, trackProgram, watchPrograms } from "../../../core/os/programs.ts";
import { turnToStart } from "../../../core/os/spawn_pacing.ts";
import { sleep } from "../../kit/wait.ts";

Deno.test("programs: a dead man's switch is notified of its group's programs, and of those that no other switch covers", async () => {
  const notified: string[] = [];
  const watch = (mark: string) =>
    watchPrograms({
      mark,
      begun: (pid) => notified.push(`${mark}+${pid}`),
      ended: (pid) => notified.push(`${mark}-${pid}`),
    });
  const stops = [watch("a"), watch("b")];
  try {
    const ends = [
      await startingFor("a", () => Promise.resolve().then(() => trackProgram(-1))),
      trackProgram(-2),
      startingFor("unarmed", () => trackProgram(-3)),
    ];
    // A switch that was killed is armed again.
    stops.push(watch("c"), watch("a"));
    ends[0]!.end();
    const text = notified.join(" ");
    ends.forEach(({ end }) => end());
    assert.equal(text, "a+-1 a+-2 b+-2 a+-3 b+-3 c+-2 c+-3 a+-1 a+-2 a+-3 a--1 a--1");
  } finally {
    stops.forEach((stop) => stop());
  }
});

Deno.test("programs: of many that start at once, most let a timer go first, and all keep their order", async () => {
  const order: (number | "timer")[] = [];
  const starts = Array.from({ length: 100 }, async (_, n) => {
    await turnToStart();
    order.push(n);
  });
  setTimeout(() => order.push("timer"), 0);
  await Promise.all(starts);
  assert.ok(order.indexOf("timer") >= 0 && order.indexOf("timer") <= 24, order.join());
  assert.deepEqual(order.filter((n) => n !== "timer"), Array.from({ length: 100 }, (_, n) => n));
  await sleep(2);
});
