import assert from "node:assert/strict";
import type { PreflightReport } from "../../../core/agent/reports.ts";
import { localTime } from "../../../core/base/local_time.ts";
import { runFlag } from "../../../core/app/flags.ts";
import { checkCommand } from "../../../core/cli/check.ts";
import { UsageError } from "../../../core/cli/command.ts";
import { renderReadiness } from "../../../core/cli/status/details.ts";
import { iamPolicyCommand } from "../../../core/features/cloudformation/policy_command.ts";
import { exitStatus, renderReport } from "../../../core/features/preflight/text.ts";
import { styleFor } from "../../../core/base/style.ts";
import { errorFinding, type Finding, okFinding, unknownFinding, warningFinding } from "../../../core/plugin/finding.ts";

const plain = styleFor(false);
const AT_MS = Date.parse("2026-01-02T03:04:05.678Z");
const reportOf = (...findings: Finding[]): PreflightReport => ({
  server: "server2",
  version: "1",
  digest: "aa",
  run: 1,
  at: "2026-01-02T03:04:05.678Z",
  elapsedMs: 12,
  findings: findings.map((finding) => ({ ...finding, group: null })),
});

Deno.test("check: a line has its status, its subject, its code for baton explain, the finding and the remedy", () => {
  const lines = renderReport(
    reportOf(
      errorFinding("awsvip1", 7, "it lies inside", "choose another"),
      warningFinding("db1", 50, "it starts", "disable it"),
      okFinding("nat", "answers"),
    ),
    plain,
    AT_MS + 1_000,
  );
  assert.deepEqual(lines, [
    `server2: 1 error, 1 warning, 1 ok (${localTime(AT_MS)}, took 12 ms)`,
    "  error    awsvip1: (7 : it lies inside; choose another)",
    "  warning  db1: (150 : it starts; disable it)",
    "  ok       nat: answers",
  ]);
  // One column for both.
  const [ready] = renderReadiness([{ group: "g", server: "s", ready: true, message: "m" }], plain);
  assert.equal(ready!.indexOf("m"), lines[1]!.indexOf("awsvip1"));
});

Deno.test("check: a cached report shows its age", () => {
  const head = (ageMs: number) => renderReport(reportOf(okFinding("nat", "answers")), plain, AT_MS + ageMs)[0];
  assert.equal(head(42_000), `server2: 1 ok (${localTime(AT_MS)}, took 12 ms; 42 s ago)`);
  assert.ok(!head(500)!.includes("ago") && !head(-60_000)!.includes("ago"));
});

Deno.test("check: the exit status is that of the worst finding of all servers", () => {
  assert.equal(exitStatus([reportOf(okFinding("a", "x"))]), 0);
  assert.equal(exitStatus([reportOf(okFinding("a", "x")), reportOf(unknownFinding("a", 6, "x"))]), 1);
  assert.equal(exitStatus([reportOf(warningFinding("a", 6, "x", ""))]), 1);
  assert.equal(exitStatus([reportOf(warningFinding("a", 6, "x", "")), reportOf(errorFinding("a", 6, "x", ""))]), 2);
});

Deno.test("status: each server is shown as ready, as likely to fail, or as unknown", () => {
  const of = (ready: boolean | null) => renderReadiness([{ group: "g", server: "s", ready, message: "m" }], plain)[0];
  assert.deepEqual([of(true), of(false), of(null)], ["  ready    m", "  fails    m", "  unknown  m"]);
});

Deno.test("check and iam-policy: invalid options are refused before a file is read", async () => {
  for (const argv of [["--here", "--all"], ["--json"], ["--server", "server1"], ["--her"]]) {
    await assert.rejects(checkCommand(runFlag).run(argv), UsageError, argv.join(" "));
  }
  await assert.rejects(iamPolicyCommand.run(["--account", "12"]), UsageError);
});
