/** Tests the supervision of a host, the separate process in which drop-in plugins run. */
import assert from "node:assert/strict";
import { HostSupervisor } from "../../../core/drop_ins/host_supervisor.ts";
import { RateLimiter } from "../../../core/drop_ins/frames.ts";
import type { HostProcess } from "../../../core/drop_ins/host_process.ts";

const fakeHost = () => ({ close: () => Promise.resolve() }) as unknown as HostProcess;

Deno.test("host supervisor: concurrent callers share one host process, and get a new one after it was dropped", async () => {
  let started = 0;
  const cell = new HostSupervisor("key", () => {
    started += 1;
    return Promise.resolve(fakeHost());
  });
  const [first, second] = await Promise.all([cell.host(), cell.host()]);
  assert.equal(first, second);
  cell.drop(fakeHost());
  assert.equal(await cell.host(), first);
  cell.drop(first);
  assert.notEqual(await cell.host(), first);
  assert.equal(started, 2);
});

Deno.test("host supervisor: the delay before a new host doubles with each consecutive failure, up to a limit", () => {
  const cell = new HostSupervisor("key", () => Promise.resolve(fakeHost()), 1_000);
  const pauses = Array.from({ length: 6 }, () => {
    cell.failed("it fell");
    return Math.ceil(cell.restartDelayMs / 10) * 10;
  });
  assert.deepEqual(pauses, [0, 250, 500, 1_000, 1_000, 1_000]);
  cell.succeeded();
  cell.failed("it fell");
  assert.equal(cell.restartDelayMs, 0);
});

Deno.test("host supervisor: during the delay it reports the reason and the remaining time", async () => {
  const cell = new HostSupervisor("key", () => Promise.resolve(fakeHost()));
  cell.failed("it fell");
  cell.failed("it fell over");
  await assert.rejects(cell.host(), /was killed \(it fell over\) and restarts in \d+ ms/);
  await cell.close();
  await assert.rejects(cell.host(), /the agent is stopping/);
});

Deno.test("flow: no more than the limit passes in a time window", () => {
  const flow = new RateLimiter(10, 60_000);
  assert.deepEqual([flow.take(6), flow.take(4), flow.take(1)], [true, true, false]);
});
