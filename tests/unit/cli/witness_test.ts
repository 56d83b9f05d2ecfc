import assert from "node:assert/strict";
import type { WitnessState } from "../../../core/agent/votes/witness_runner.ts";
import type { ToldView } from "../../../core/sentences/view.ts";
import type { Status } from "../../../core/cli/agent_client.ts";
import { renderDetails } from "../../../core/cli/status/details.ts";
import { styleFor } from "../../../core/base/style.ts";

function linesOf(
  witness: WitnessState | null,
  start = "Witness",
  disk: ToldView["disk"] = { lastMs: 3, waitingMs: null, slow: null },
): string[] {
  const status = {
    version: "1.2.3",
    cluster: "c",
    server: "server1",
    view: {
      me: "server1",
      votes: { held: ["server1"], total: 3, majority: 2, visible: [], quorum: true },
      tieBreaker: null,
      disk,
      servers: [],
      groups: [],
      monitors: [],
    },
    tieBreakers: [],
    fence: null,
    witness,
    paths: [],
    checks: {},
    reasons: [],
  } as unknown as Status;
  return renderDetails(status, styleFor(false)).filter((line) => line.startsWith(start));
}

Deno.test("status: the witness shows whether it answers, and that its vote is sound", () => {
  const state = { name: "store", type: "s3", message: "answered", failure: null, latencyMs: 12 };
  const sound = "only one side of a partition can get its vote";
  assert.deepEqual(linesOf(null), []);
  assert.deepEqual(linesOf({ ...state, reached: true }), [
    `Witness: reachable (name "store", type s3: responded in 12 ms); ${sound}`,
  ]);
  assert.deepEqual(linesOf({ ...state, reached: false, message: "it was denied; allow it" }), [
    `Witness: unreachable (name "store", type s3: it was denied; allow it); ${sound}`,
  ]);
  assert.deepEqual(linesOf({ ...state, reached: null, message: "not asked yet", latencyMs: null }), [
    `Witness: not contacted yet (name "store", type s3); ${sound}`,
  ]);
});

Deno.test("status: how long the disk takes, and what a slow one means", () => {
  assert.deepEqual(linesOf(null, "Disk"), ["Disk: ok, 3 ms for the latest write of the agent's state"]);
  assert.deepEqual(linesOf(null, "Disk", { lastMs: null, waitingMs: null, slow: null }), []);
  assert.deepEqual(
    linesOf(null, "Disk", {
      lastMs: 3,
      waitingMs: 2_000,
      slow: { kind: "disk-waits", forMs: 2_000, text: "has waited 2.0 s for its disk" },
    }),
    [
      "Disk: this server has waited 2.0 s for its disk. Starting a group requires a write to Baton's state " +
      "directory, so Baton prefers servers with faster disks",
    ],
  );
});
