import assert from "node:assert/strict";
import { every, later, onAbort, runNamed, soon } from "../../../core/base/callbacks.ts";
import { happensWithin, sleep } from "../../kit/wait.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** The errors that are reported as uncaught while `work` runs. */
async function uncaughtErrors(work: () => Promise<void>): Promise<string[]> {
  const messages: string[] = [];
  const listener = (event: ErrorEvent) => {
    event.preventDefault();
    messages.push(event.error.message);
  };
  globalThis.addEventListener("error", listener);
  try {
    await work();
  } finally {
    globalThis.removeEventListener("error", listener);
  }
  return messages;
}

const fail = (text: string) => () => {
  throw new Error(text);
};

Deno.test("callbacks: an error in a timer, signal handler or callback is reported with its name, and does not propagate", async (t) => {
  const abort = new AbortController();
  const messages = await uncaughtErrors(async () => {
    runNamed("a packet", fail("one"));
    later("a timer", 1, fail("two"));
    soon("an answer", fail("three"));
    onAbort("a deadline", abort.signal, fail("four"));
    abort.abort();
    await sleep(20);
  });
  await wording(t, messages.toSorted());
});

Deno.test("callbacks: an interval continues after it has thrown, and every kind can be cancelled", async () => {
  let times = 0;
  let late = 0;
  const abort = new AbortController();
  const messages = await uncaughtErrors(async () => {
    const interval = every("a look", 2, () => {
      if (++times < 3) throw new Error("not yet");
    });
    clearTimeout(later("a timer", 1, () => late++));
    onAbort("a deadline", abort.signal, () => late++)();
    abort.abort();
    await happensWithin(2_500, () => times >= 5, 5);
    clearInterval(interval);
  });
  assert.equal(messages.length, 2);
  for (const message of messages) assert.match(message, /"a look".*: not yet$/);
  assert.ok(times >= 5);
  assert.equal(late, 0);
});
