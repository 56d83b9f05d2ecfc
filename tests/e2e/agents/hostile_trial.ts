/** Checks that a misbehaving drop-in (`hostile_drop_ins.ts`) can't disturb its agent. */
import assert from "node:assert/strict";
import { timeoutError } from "../../../core/base/deadline.ts";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import { DropInAgent, latenessDuring } from "./drop_in_agent.ts";
import { fileOf, type Hostile } from "./hostile_drop_ins.ts";
import { Stopwatch } from "../../unit/stopwatch.ts";

/** The greatest tolerated lateness of a heartbeat. */
const LATE_MS = 50;
/** The check timeout for drop-ins that hang. */
const TIMEOUT_MS = 1_200;
/** The check timeout for drop-ins that fail by themselves, which takes processor time. */
const LONG_MS = 30_000;
/** Other load on this machine can delay a heartbeat or a timer once, but hardly in every attempt. */
const ATTEMPTS = 3;

/**
 * Lets a drop-in misbehave, and asserts that the check returns `unknown` in time and with a reason, that the next check
 * passes, and that no heartbeat is late. `command` starts the host, if that is not this program.
 */
export async function assertContained(hostile: Hostile, command?: readonly [string, ...string[]]): Promise<void> {
  const timeoutMs = hostile.code === FAULT_CODES.timeout ? TIMEOUT_MS : LONG_MS;
  let latenessMs = Infinity;
  for (let attempt = 1; attempt <= ATTEMPTS && latenessMs > LATE_MS; attempt++) {
    let isDisturbed = false;
    await DropInAgent.with({ "hostile.js": fileOf(hostile) }, async (agent) => {
      const plugin = await agent.load("hostile", "monitor", hostile.settings);
      latenessMs = await latenessDuring(async () => {
        const watch = new Stopwatch();
        const verdict = await agent.check(plugin, timeoutMs);
        assert.ok(watch.ownMs < timeoutMs + 600, "the verdict came too late");
        assert.equal(verdict.status, "unknown", verdict.message);
        // After a stall, the agent's own wait can end before the shorter one that names the drop-in and kills its host.
        isDisturbed = attempt < ATTEMPTS && verdict.message === `Timeout occurred: ${timeoutError(timeoutMs).message}`;
        if (isDisturbed) return;
        assert.match(verdict.message, hostile.reason);
        assert.equal(verdict.code, hostile.code);
        // The drop-in is available again for its next check.
        const again = await agent.check(plugin, 30_000, { good: true });
        assert.deepEqual(again, { status: "normal", message: "fine" });
      });
    }, command === undefined ? {} : { command });
    if (isDisturbed) latenessMs = Infinity;
  }
  assert.ok(latenessMs <= LATE_MS, `a heartbeat was ${Math.round(latenessMs)} ms late`);
}
