import assert from "node:assert/strict";
import { health, healthOf } from "../../../core/cli/health.ts";
import { viewAfter } from "../problems/healthy.ts";
import { statusOf } from "./healthy_status.ts";

/** The output format of a Nagios plugin: text, then `'label'=value[unit];warn;crit;min;max`. */
const LINE = /^BATON (?:OK|WARNING|CRITICAL): [^|\n]+ \|(?: (?:\w+|'[^'=]+')=\d+(?:\.\d+)?s?(?:;(?:\d*:?\d*)){0,4})+$/;

const TWO = ["cluster servers=server1,server2 witness", "group failover1", "group failover2", "start all", "run 5s"];

Deno.test("health: one line with performance data, and the exit status of a monitoring plugin", () => {
  const cases: [more: string[], group: string | undefined, exit: number, says: RegExp][] = [
    [
      [],
      undefined,
      0,
      /^BATON OK: cluster "demo" .*server1 \| critical=0;;0;0 warning=0;0;;0 /,
    ],
    [[], "failover1", 0, /^BATON OK: failover1 is online on server1 /],
    [["stop failover1", "run 3s"], undefined, 0, /^BATON OK: .* groups_online=1;;;0;2 votes=3;;2:;0;3/],
    [["stop failover1", "run 3s"], "failover1", 0, /^BATON OK: failover1 is stopped /],
    [
      ["crash server2", "run 9s"],
      undefined,
      1,
      /^BATON WARNING: failover1 has no eligible standby; .*; server2 is unreachable\. To do: /,
    ],
    [
      ["crash server2", "run 9s"],
      "failover2",
      1,
      /^BATON WARNING: failover2 has no eligible standby\. To do: bring back server2 .* \| critical=0;;0;0 warning=1/,
    ],
    [
      ["cut server1 server2", "witness server1 off", "run 9s"],
      undefined,
      2,
      /^BATON CRITICAL: server1 can't determine .*; and \d+ more\. To do: check whether /,
    ],
  ];
  for (const [more, group, exit, expected] of cases) {
    const found = healthOf(statusOf({ view: viewAfter(...TWO, ...more), fence: null, paths: [] }), group);
    assert.equal(found.exit, exit, found.line);
    assert.match(found.line, LINE);
    assert.match(found.line, expected);
  }
  assert.deepEqual(healthOf(statusOf(), "failover9"), {
    line: 'BATON UNKNOWN: cluster "demo" has no group failover9; its groups: failover1',
    exit: 3,
    verdict: "unknown",
    problems: [],
  });
});

Deno.test("health: without an agent, and with wrong arguments, it is unknown and not critical", async () => {
  const { log } = console;
  const lines: string[] = [];
  console.log = (line: string) => void lines.push(line);
  try {
    assert.equal(await health.run(["--url", "http://127.0.0.1:9"]), 3);
    assert.equal(await health.run(["--verbose"]), 3);
  } finally {
    console.log = log;
  }
  assert.match(lines[0]!, /^BATON UNKNOWN: no agent responds at http:\/\/127\.0\.0\.1:9 /);
  assert.match(lines[1]!, /^BATON UNKNOWN: baton health has no option --verbose/);
});
