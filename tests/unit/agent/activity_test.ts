/** Tests how Baton tells a busy service from a broken one, by the activity of its processes. */
import assert from "node:assert/strict";
import { ActivityWatch, type Sample } from "../../../core/agent/monitors/activity.ts";

const KIB = 1024;
const { signal } = new AbortController();

Deno.test("activity: a crash recovery is progress, and logging or an earlier burst is not", async () => {
  const counters = { diskBytes: 0, readBytes: 0 };
  let nowMs = 0, more: Partial<Sample> = {};
  const sample = () =>
    Promise.resolve({ io: new Map([[7, { ...counters }]]), isBlocked: false, isAbsent: false, ...more });
  const watch = new ActivityWatch(sample, () => nowMs);
  const after = (ms: number, diskKiB: number, readKiB = 0) => {
    nowMs += ms;
    counters.diskBytes += diskKiB * KIB;
    counters.readBytes += readKiB * KIB;
    return watch.measure(signal);
  };
  assert.equal(await after(1_000, 5_000), "busy");
  assert.equal(await after(1_000, 40, 200), undefined);
  assert.equal(await after(100, 40), undefined, "one log line in a short time is no high rate");
  assert.equal(await after(20_000, 800), undefined);
  assert.equal(await after(1_000, 0, 50_000), "busy", "a dump is loaded from the page cache");
  more = { isStarved: true };
  assert.equal(await after(1_000, 0), "starved");
  more = { isBlocked: true };
  assert.equal(await after(1_000, 0), "blocked");
  more = { io: new Map(), isAbsent: true };
  assert.equal(await after(1_000, 0), "absent");
});

Deno.test("activity: a process scan runs during a check that is about to time out, and not during a quick check", async () => {
  let [nowMs, samples] = [0, 0];
  const begun = Promise.withResolvers<void>();
  const watch = new ActivityWatch(() => {
    samples++;
    begun.resolve();
    return Promise.resolve({ io: new Map(), isBlocked: true, isAbsent: false });
  }, () => nowMs += 1_000);
  watch.duringCheck(2, signal).checkEnded();
  const slow = watch.duringCheck(20, signal);
  await begun.promise;
  slow.checkEnded();
  assert.deepEqual([await slow.activity(), samples], ["blocked", 1]);
});
