import assert from "node:assert/strict";
import { SpawnQueue } from "../../../core/drop_ins/spawn_queue.ts";

/** Blocks the thread, as spawning a program does. */
function blockThread(ms: number): void {
  for (const untilMs = performance.now() + ms; performance.now() < untilMs;);
}

const FOREVER = new AbortController().signal;

Deno.test("spawn queue: the event loop runs between spawns, however many are queued", async () => {
  const turns = new SpawnQueue();
  const lane = {};
  let begun = 0;
  const seen: number[] = [];
  const timer = setInterval(() => seen.push(begun), 1);
  await Promise.all(Array.from({ length: 12 }, async () => {
    await turns.next(lane, FOREVER);
    blockThread(3);
    begun += 1;
  }));
  await turns.idle();
  clearInterval(timer);
  assert.equal(begun, 12);
  // The timer could run between any two spawns. On a busy machine it may have missed a few.
  assert.ok(new Set(seen).size >= 8, `the loop turned after ${[...new Set(seen)].join(", ")} starts`);
});

Deno.test("spawn queue: a lane with many spawns does not make another lane wait for all of them", async () => {
  const turns = new SpawnQueue();
  const [greedy, modest] = [{}, {}];
  const order: string[] = [];
  const begin = async (lane: object, name: string) => {
    await turns.next(lane, FOREVER);
    order.push(name);
  };
  const all = Array.from({ length: 10 }, () => begin(greedy, "greedy"));
  all.push(begin(modest, "modest"));
  await Promise.all(all);
  await turns.idle();
  assert.ok(order.indexOf("modest") <= 2, order.join(" "));
});

Deno.test("spawn queue: a cancelled spawn neither starts nor delays the next", async () => {
  const turns = new SpawnQueue();
  const abort = new AbortController();
  await turns.next({}, FOREVER);
  const called = turns.next({}, abort.signal);
  const next = turns.next({}, FOREVER);
  abort.abort(new Error("not wanted"));
  await assert.rejects(called, /not wanted/);
  await next;
  await turns.idle();
});
