import assert from "node:assert/strict";
import { QUIET_MS, WaitReporter } from "../../../core/cli/waiting.ts";
import { timerTest } from "../fake_clock.ts";

/** Takes a little longer than the delay after which a progress message appears. */
const slow = () => new Promise<string>((resolve) => setTimeout(() => resolve("done"), QUIET_MS + 100));

timerTest("waiting: an operation that takes more than a second is announced once, and no other is", async () => {
  const printed: string[] = [];
  const waiting = new WaitReporter(false, (text) => void printed.push(text));
  assert.equal(await waiting.for("server2", () => Promise.resolve(1)), 1);
  assert.equal(await waiting.for("all servers", slow), "done");
  assert.equal(await waiting.for("all servers", slow), "done");
  assert.deepEqual(printed, ["Waiting for all servers ..."]);
  await assert.rejects(waiting.for("nobody", () => Promise.reject(new Error("gone"))), /gone/);
});

timerTest("waiting: machine-readable output has no such message", async () => {
  const printed: string[] = [];
  await new WaitReporter(true, (text) => void printed.push(text)).for("all servers", slow);
  assert.deepEqual(printed, []);
});
