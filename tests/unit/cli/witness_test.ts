import assert from "node:assert/strict";
import type { WitnessState } from "../../../core/agent/votes/witness_runner.ts";
import type { DescribedView } from "../../../core/messages/view.ts";
import type { Status } from "../../../core/cli/agent_client.ts";
import { renderDetails } from "../../../core/cli/status/details.ts";
import { styleFor } from "../../../core/base/style.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

function linesOf(
  witness: WitnessState | null,
  start = "Witness",
  disk: DescribedView["disk"] = { lastMs: 3, waitingMs: null, slow: null },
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

Deno.test("status: the witness line shows whether it is reachable, and that its vote is strong", async (t) => {
  const state = { name: "store", type: "s3", message: "answered", failure: null, latencyMs: 12 };
  assert.deepEqual(linesOf(null), []);
  await wording(t, [
    ...linesOf({ ...state, reached: true }),
    ...linesOf({ ...state, reached: false, message: "it was denied; allow it" }),
    ...linesOf({ ...state, reached: null, message: "not asked yet", latencyMs: null }),
  ]);
});

Deno.test("status: the disk line shows the write time, and the consequence of a slow disk", async (t) => {
  await wording(t, linesOf(null, "Disk"));
  assert.deepEqual(linesOf(null, "Disk", { lastMs: null, waitingMs: null, slow: null }), []);
  await wording(
    t,
    linesOf(null, "Disk", {
      lastMs: 3,
      waitingMs: 2_000,
      slow: { kind: "disk-waits", forMs: 2_000, text: "has waited 2.0 s for its disk" },
    }),
  );
});
