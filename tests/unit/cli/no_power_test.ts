import assert from "node:assert/strict";
import { bareClock } from "../../../core/base/local_time.ts";
import { renderDetails } from "../../../core/cli/status/details.ts";
import { reportOf } from "../../../core/status/report.ts";
import { renderReport } from "../../../core/status/text.ts";
import { styleFor } from "../../../core/base/style.ts";
import type { JournalLine } from "../../../core/agent/journal.ts";
import { statusOf } from "./healthy_status.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const WITHHELD: JournalLine[] = Array.from({ length: 7 }, (_, index) => ({
  time: `2026-01-01T00:00:0${index}.000Z`,
  server: "server1",
  kind: "fencing-withheld",
  me: "server1",
  peer: "server2",
  why: { kind: "to-take-over", group: "web" },
  code: "power-withheld",
  level: "error",
  text: `Only said: ${index}.`,
}));

Deno.test("status: an agent with --no-power lists the latest power actions that it skipped", async (t) => {
  const status = statusOf({ noPower: { withheld: WITHHELD } });
  const text = renderReport(reportOf(status, Date.now()), styleFor(false)).join("\n");
  assert.match(text, /^WARNING: server1 .* 7 power actions .*--no-power$/m);
  assert.match(text, /^ {2}Only said: 2\. .*Only said: 6\.$/m);
  assert.match(text, /^NOTICE: server1 runs with --no-power$/m);
  const details = renderDetails(status, styleFor(false));
  await wording(t, details[0]!);
  assert.deepEqual(
    details.slice(1, 6),
    [2, 3, 4, 5, 6].map((index) => `  ${bareClock(WITHHELD[index]!.time).slice(0, 8)} Only said: ${index}.`),
  );
});

Deno.test("status: an agent with --no-power that has skipped nothing causes no warning", () => {
  const report = reportOf(statusOf({ noPower: { withheld: [] } }), Date.now());
  assert.deepEqual([report.verdict, report.problems.map(({ kind }) => kind)], ["ok", ["no-power"]]);
});
