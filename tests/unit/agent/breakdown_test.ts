/** Tests how the agent reacts to an uncaught error in its own code. */
import assert from "node:assert/strict";
import { messageOf } from "../../../core/messages/journal.ts";
import { FatalErrorHandler, type FatalErrorPorts } from "../../../core/agent/fatal_errors.ts";
import { until } from "../../kit/wait.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

function broken(leave: () => void = () => {}, leaveMs = 60_000) {
  const logged: string[] = [];
  const did: string[] = [];
  const ports: FatalErrorPorts = {
    record: (reasons) => logged.push(...reasons.map((reason) => `${reason.code}: ${messageOf(reason)}`)),
    leave: () => {
      did.push("leave");
      leave();
    },
    abandon: (reason) => did.push(`abandon: ${reason}`),
  };
  return { said: logged, did, breakdown: new FatalErrorHandler(ports, leaveMs) };
}

Deno.test("breakdown: an uncaught error is logged with its location, and the agent shuts down gracefully", async (t) => {
  const { said: logged, did, breakdown } = broken();
  breakdown.report(new TypeError("x is undefined"));
  await wording(t, logged[0]!.replace(/\.ts:\d+:\d+\)/g, ".ts:LINE:COLUMN)"));
  assert.deepEqual(did, ["leave"]);
  assert.match(breakdown.reason!, /x is undefined/);
  breakdown.close();
});

Deno.test("breakdown: an error in a callback is logged with the callback's name and the original location", async (t) => {
  const { said: logged, breakdown } = broken();
  breakdown.report(new Error("in a deadline: bad", { cause: new Error("bad") }));
  breakdown.report("a word");
  assert.match(logged[0]!, /in a deadline: bad \(at breakdown_test\.ts:\d+:\d+\)/);
  await wording(t, logged[1]!);
  breakdown.close();
});

Deno.test("breakdown: after a second error, or if the shutdown fails, the agent exits immediately", async (t) => {
  const again = broken();
  again.breakdown.report(new Error("one"));
  again.breakdown.report(new Error("two"));
  again.breakdown.close();
  assert.equal(again.did.length, 2);
  assert.match(again.did[1]!, /^abandon: .*two/);

  const stuck = broken(() => {
    throw new Error("no step is possible");
  });
  stuck.breakdown.report(new Error("one"));
  stuck.breakdown.close();
  await wording(t, stuck.did[1]!.replace(/\.ts:\d+:\d+\)/g, ".ts:LINE:COLUMN)"));

  const slow = broken(() => {}, 20);
  slow.breakdown.report(new Error("one"));
  await until("its end", () => slow.did.length === 2);
  assert.match(slow.did[1]!, /^abandon: .*one.* 20 ms$/);
});
