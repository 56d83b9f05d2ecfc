import assert from "node:assert/strict";
import { sharedRead } from "../../../core/base/shared_read.ts";
import { sleep, until } from "../../kit/wait.ts";
import { timerTest } from "../fake_clock.ts";

const NEVER = new AbortController().signal;
const turn = () => sleep(0);

/** Returns a shared read whose underlying reads the test completes. */
function reader() {
  const readings: (PromiseWithResolvers<number> & { signal: AbortSignal })[] = [];
  const read = sharedRead<number>((signal) => {
    const reading = { ...Promise.withResolvers<number>(), signal };
    signal.addEventListener("abort", () => reading.reject(signal.reason));
    readings.push(reading);
    return reading.promise;
  });
  return { read, readings };
}

Deno.test("shared read: callers share a read, but never one that began before their call", async () => {
  const { read, readings } = reader();
  const first = [read(NEVER), read(NEVER)];
  await turn();
  const second = [read(NEVER), read(NEVER)];
  readings[0]!.resolve(1);
  await turn();
  readings[1]!.resolve(2);
  assert.deepEqual([await Promise.all([...first, ...second]), readings.length], [[1, 1, 2, 2], 2]);
});

Deno.test("shared read: a read that hangs does not delay the next one, and is aborted with its last caller", async () => {
  const { read, readings } = reader();
  const [one, two] = [new AbortController(), new AbortController()];
  const hanging = [one, two].map(({ signal }) => assert.rejects(read(signal), /gone/));
  await turn();
  const later = read(NEVER);
  await until("a second reading", () => readings.length >= 2, { everyMs: 0 });
  readings[1]!.resolve(2);
  assert.equal(await later, 2);
  one.abort(new Error("gone"));
  await hanging[0];
  assert.equal(readings[0]!.signal.aborted, false);
  two.abort(new Error("gone"));
  await hanging[1];
  assert.equal(readings[0]!.signal.aborted, true);
});

Deno.test("shared read: a caller does not join a read that was aborted", async () => {
  const { read, readings } = reader();
  const hanging = read(NEVER);
  await turn();
  const stop = new AbortController();
  const given = assert.rejects(read(stop.signal), /gone/);
  stop.abort(new Error("gone"));
  await turn();
  const later = read(NEVER);
  readings[0]!.resolve(1);
  await until("a second reading", () => readings.length >= 2, { everyMs: 0 });
  readings[1]!.resolve(2);
  assert.deepEqual(await Promise.all([hanging, later, given]), [1, 2, undefined]);
});

timerTest("shared read: while reads are slow, only a few more are started", async () => {
  const { read, readings } = reader();
  const all = [];
  for (let ms = 0; ms < 1_000; ms += 5) {
    all.push(read(NEVER));
    await sleep(5);
  }
  assert.equal(readings.length, 3);
  for (let ended = 0; ended < readings.length; await turn()) readings[ended++]!.resolve(ended);
  await Promise.all(all);
});
