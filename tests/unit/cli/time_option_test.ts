import assert from "node:assert/strict";
import { UsageError } from "../../../core/cli/command.ts";
import { localTime } from "../../../core/base/local_time.ts";
import { durationOf } from "../../../core/cli/options.ts";
import { timeOption, wholeTimeOption } from "../../../core/features/history/journal_lines.ts";
import { MAX_FOR_MS } from "../../../core/operations/operation.ts";

const NOW = new Date(2026, 0, 31, 14, 0).getTime();

Deno.test("a time can be given in everyday forms", () => {
  const at = (text: string) => timeOption("at", text, NOW);
  assert.equal(at("2h"), new Date(2026, 0, 31, 12, 0).getTime());
  assert.equal(at("30min"), at("30m"));
  assert.equal(at("13:59"), new Date(2026, 0, 31, 13, 59).getTime());
  assert.equal(at("14:12"), new Date(2026, 0, 30, 14, 12).getTime(), "the latest one that has passed");
  assert.equal(at("2026-01-02T03:04"), new Date(2026, 0, 2, 3, 4).getTime());
  assert.equal(at("2026-01-02 03:04"), at("2026-01-02T03:04"));
  const printed = localTime(new Date(2026, 0, 2, 3, 4, 5).getTime());
  assert.equal(at(printed), new Date(2026, 0, 2, 3, 4, 5).getTime(), printed);
  for (const wrong of ["", "soon", "25:00", "12:60", "-2h", "2026-13-01", "2026-01-02 03:04:05 XYZ"]) {
    assert.throws(() => at(wrong), UsageError, wrong);
  }
});

Deno.test("the time 14:12 covers every second of that minute", () => {
  const ms = (text: string) => wholeTimeOption("at", text, NOW) - timeOption("at", text, NOW);
  for (
    const [text, longMs] of [
      ["13:12", 59_999],
      ["13:12:05", 999],
      ["2026-01-02", 86_399_999],
      ["2026-01-02T03:04", 59_999],
      ["2026-01-02 03:04:05", 999],
      ["2026-01-02T03:04:05.123Z", 0],
      ["2026-01-02T03:04+09:00", 59_999],
      ["2h", 0],
    ] as const
  ) {
    assert.equal(ms(text), longMs, text);
  }
});

Deno.test("times in the past and durations accept the same units", () => {
  for (const text of ["500ms", "90s", "30m", "30min", "1.5h", "2d"]) {
    assert.equal(NOW - timeOption("since", text, NOW), durationOf("for", text, MAX_FOR_MS), text);
  }
});
