import assert from "node:assert/strict";
import { RecordValidator } from "../../../core/features/history/agent_history.ts";

const NEVER = new AbortController().signal;

function recordOf(number: number) {
  return { server: "server2", incarnation: "life", number, atMs: 1, wallMs: 1, event: { type: "alive" } };
}

Deno.test("history: records from other servers are validated in slices, so that timers can run", async () => {
  const checking = new RecordValidator();
  const many = Array.from({ length: 950 }, (_, number) => recordOf(number));
  let turns = 0;
  const timer = setInterval(() => turns += 1, 0);
  const [first, second] = await Promise.all([checking.validate(many, NEVER), checking.validate([{}, ...many], NEVER)]);
  clearInterval(timer);
  assert.deepEqual([first.length, second.length], [950, 950], "what is no record is left out");
  assert.ok(turns >= 10, `${turns} turns`);
});

Deno.test("history: the validation stops when the agent does", async () => {
  const signal = AbortSignal.abort();
  assert.deepEqual(await new RecordValidator().validate([recordOf(1)], signal), []);
});
