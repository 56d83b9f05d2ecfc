import assert from "node:assert/strict";
import { WorkError } from "../../../core/cli/command.ts";
import { reportOf } from "../../../core/status/report.ts";
import { pollAndDraw, type PollStatus, renderFrame } from "../../../core/cli/status/watch.ts";
import { statusOf } from "./healthy_status.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/**
 * Runs the watch loop over these poll results. Returns each text that was drawn, and whether it was marked as a change.
 */
async function drawn(polls: (string | Error)[]): Promise<[text: string, changed: boolean][]> {
  const stop = new AbortController();
  const texts: [string, boolean][] = [];
  const report = reportOf(statusOf(), 0);
  const poll: PollStatus = () => {
    const next = polls.shift()!;
    return next instanceof Error ? Promise.reject(next) : Promise.resolve({ report, text: next });
  };
  const screen = {
    draw: (text: string, changed: boolean) => {
      texts.push([text, changed]);
      if (polls.length === 0) stop.abort();
    },
    close: () => {},
  };
  await pollAndDraw(poll, screen, stop.signal, 1);
  return texts;
}

Deno.test("watch: it continues while no agent answers, and keeps the last status", async () => {
  const gone = new WorkError("no agent answers at x");
  const texts = await drawn([gone, "one", "two", gone, gone, "three"]);
  assert.deepEqual(texts.map(([, changed]) => changed), [true, true, false, true, false, true]);
  assert.match(texts[0]![0], /^No agent .* \d\d:\d\d:\d\d \S+: no agent answers at x$/);
  assert.match(texts[4]![0], /^No agent .*\n\nLast known status:\n\ntwo$/);
  assert.equal(texts[5]![0], "three");
  await assert.rejects(drawn([new TypeError("a fault of ours")]), TypeError);
});

Deno.test("watch: it ends at once, even if the agent hangs", async () => {
  const stop = new AbortController();
  const poll: PollStatus = () => {
    queueMicrotask(() => stop.abort());
    return new Promise(() => {});
  };
  await pollAndDraw(poll, { draw: () => assert.fail("nothing was seen"), close: () => {} }, stop.signal);
});

Deno.test("watch: error messages stay out of the output that programs parse", async () => {
  const stop = new AbortController();
  const [texts, notices]: [string[], string[]] = [[], []];
  const report = reportOf(statusOf(), 0);
  const polls: PollStatus[] = [
    () => Promise.resolve({ report, text: "{}" }),
    () => Promise.reject(new WorkError("x")),
  ];
  const screen = {
    draw: (text: string) => void texts.push(text),
    reportNoAgent: (text: string) => {
      notices.push(text);
      stop.abort();
    },
    close: () => {},
  };
  await pollAndDraw(() => polls.shift()!(), screen, stop.signal, 1);
  assert.deepEqual(texts, ["{}"]);
  assert.match(notices.join("\n"), /^No agent [^\n]*: x$/);
});

Deno.test("watch: a frame replaces the previous one line by line, and fits the terminal", async (t) => {
  assert.equal(renderFrame("a\nb", 5), "\x1b[Ha\x1b[K\r\nb\x1b[K\x1b[J");
  await wording(t, JSON.stringify(renderFrame("a\nb\nc\nd", 3)));
});
