import assert from "node:assert/strict";
import { localTime } from "../../../core/base/local_time.ts";
import { renderDropIns } from "../../../core/cli/drop_in_text.ts";
import type { Status } from "../../../core/cli/agent_client.ts";
import { renderDetails } from "../../../core/cli/status/details.ts";
import { styleFor } from "../../../core/base/style.ts";
import type { DropInState } from "../../../core/drop_ins/drop_in.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const HEALTHY: DropInState = {
  type: "port443",
  kind: "monitor",
  file: "/etc/baton/plugins/port443.ts",
  pid: 4711,
  alone: false,
  memoryMb: 58,
  cpuMs: 120,
  calls: 12,
  failures: 2,
  latestMs: 3,
  longestMs: 40,
  misdeed: null,
  outdated: null,
};

const render = (state: Partial<DropInState>) => renderDropIns([{ ...HEALTHY, ...state }], styleFor(false));

Deno.test("status: a drop-in shows where it runs, what it uses and how its calls went", () => {
  const calls = "12 calls, 2 failed, the latest call took 3 ms, the longest 40 ms";
  assert.deepEqual(render({}), [`  running  port443          monitor, shared process 4711 using 58 MiB, ${calls}`]);
  assert.deepEqual(render({ alone: true, memoryMb: null }), [
    `  running  port443          monitor, process 4711, ${calls}`,
  ]);
  assert.deepEqual(render({ pid: null, calls: 0, failures: 0, latestMs: null, longestMs: null }), [
    "  off      port443          monitor, not called yet",
  ]);
});

Deno.test("status: a drop-in's misbehaviour and an unused new version each get a line", async (t) => {
  const misdeed = { time: "2026-01-02T03:04:05.678Z", reason: "it does not end", count: 1 };
  const [first, second] = render({ outdated: "line 3: Unexpected token" });
  assert.match(first!, /^ {2}outdated port443 /);
  const lines = [render({ misdeed })[1]!, render({ misdeed: { ...misdeed, count: 3 } })[1]!, second!];
  await wording(t, lines.map((line) => line.replace(localTime(misdeed.time), "TIME")));
});

Deno.test("status: drop-ins are listed under a heading, and only if there are any", () => {
  const status = (dropIns: DropInState[] | undefined) =>
    renderDetails({
      version: "1.2.3",
      cluster: "c",
      server: "server1",
      view: {
        me: "server1",
        votes: { held: ["server1"], total: 1, majority: 1, visible: [], quorum: true },
        tieBreaker: null,
        disk: { lastMs: 3, waitingMs: null, slow: null },
        servers: [],
        groups: [],
        monitors: [],
      },
      tieBreakers: [],
      fence: null,
      witness: null,
      paths: [],
      checks: {},
      reasons: [],
      dropIns,
    } as unknown as Status, styleFor(false));
  const lines = status([HEALTHY]);
  assert.ok(lines[lines.indexOf("Drop-in plugins:") + 1]?.includes("port443"), lines.join("\n"));
  for (const none of [[], undefined]) assert.ok(!status(none).includes("Drop-in plugins"));
});
