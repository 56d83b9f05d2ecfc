/** Tests the comparison of a mirror's partition sizes between its servers. */
import assert from "node:assert/strict";
import type { PreflightReport, ReportedFinding } from "../../../core/agent/reports.ts";
import { okFinding, type VolumeSize } from "../../../core/plugin/finding.ts";
import type { PeerAnswer } from "../../../core/features/preflight/peers.ts";
import { volumeFindings } from "../../../core/features/preflight/run.ts";

const found = (volume: VolumeSize): ReportedFinding[] => [{ ...okFinding("md", "ok"), group: "failover1", volume }];

/** Returns the findings of server1 about its partition. */
function compared(own: VolumeSize, other: VolumeSize): [string, string][] {
  const report = { server: "server2", findings: found(other) } as unknown as PreflightReport;
  const answer = { server: "server2", report } as unknown as PeerAnswer;
  return volumeFindings(
    found(own),
    new Map<string, PeerAnswer | string>([["server2", answer], ["server3", "nobody answers"]]),
  )
    .map(({ status, message }) => [status, message]);
}

Deno.test("volumes: a partition that is too small for the mirror is an error before a replica is created there", () => {
  const [[status, message]] = compared({ sizeKiB: 900, usedKiB: 0 }, { sizeKiB: 1_000, usedKiB: 0 }) as [
    [string, string],
  ];
  assert.equal(status, "error");
  assert.match(message, /100 KiB smaller than on server2/);
  assert.equal(compared({ sizeKiB: 900, usedKiB: 0 }, { sizeKiB: 1_000, usedKiB: 990 })[0]?.[0], "error");
});

Deno.test("volumes: of two running replicas, only the larger one has a finding", () => {
  assert.deepEqual(compared({ sizeKiB: 900, usedKiB: 890 }, { sizeKiB: 1_000, usedKiB: 890 }), []);
  const [[status, message]] = compared({ sizeKiB: 1_000, usedKiB: 890 }, { sizeKiB: 900, usedKiB: 890 }) as [
    [string, string],
  ];
  assert.equal(status, "warning");
  assert.match(message, /100 KiB larger/);
  assert.deepEqual(compared({ sizeKiB: 900, usedKiB: 0 }, { sizeKiB: 900, usedKiB: 890 })[0]?.[0], "ok");
});
