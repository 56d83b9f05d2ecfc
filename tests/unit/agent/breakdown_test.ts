import assert from "node:assert/strict";
import { sentenceOf } from "../../../core/sentences/reason.ts";
import { Breakdown, type BreakdownPorts } from "../../../core/agent/breakdown.ts";
import { eventually } from "./helpers.ts";

function broken(leave: () => void = () => {}, leaveMs = 60_000) {
  const said: string[] = [];
  const did: string[] = [];
  const ports: BreakdownPorts = {
    record: (reasons) => said.push(...reasons.map((reason) => `${reason.code}: ${sentenceOf(reason)}`)),
    leave: () => {
      did.push("leave");
      leave();
    },
    abandon: (reason) => did.push(`abandon: ${reason}`),
  };
  return { said, did, breakdown: new Breakdown(ports, leaveMs) };
}

Deno.test("breakdown: what was thrown is said with its place, and the agent leaves in order", () => {
  const { said, did, breakdown } = broken();
  breakdown.report(new TypeError("x is undefined"));
  assert.match(
    said[0]!,
    /^broken: Internal error in the agent: x is undefined \(at breakdown_test\.ts:\d+:\d+\); the agent is shutting down gracefully\.$/,
  );
  assert.deepEqual(did, ["leave"]);
  assert.match(breakdown.reason!, /x is undefined/);
  breakdown.close();
});

Deno.test("breakdown: of a callback its name is said, and the place where it threw", () => {
  const { said, breakdown } = broken();
  breakdown.report(new Error("in a deadline: bad", { cause: new Error("bad") }));
  breakdown.report("a word");
  assert.match(said[0]!, /in a deadline: bad \(at breakdown_test\.ts:\d+:\d+\)/);
  assert.match(said[1]!, /Internal error in the agent: a word; the agent is exiting immediately\.$/);
  breakdown.close();
});

Deno.test("breakdown: when it happens again, or the agent can't leave, it ends at once", async () => {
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
  assert.match(stuck.did[1]!, /^abandon: .*one.*the agent then failed to shut down gracefully: no step is possible/);

  const slow = broken(() => {}, 20);
  slow.breakdown.report(new Error("one"));
  await eventually("its end", () => slow.did.length === 2);
  assert.match(slow.did[1]!, /the agent then did not shut down gracefully within 20 ms$/);
});
