/** Tests the monitor of a mirror, and the progress of a resynchronization. */
import assert from "node:assert/strict";
import { readReplicaState } from "../../../../plugins/mirror-disk/bring_up.ts";
import { readState } from "../../../../plugins/mirror-disk/commands.ts";
import { stalledMs } from "../../../../plugins/mirror-disk/progress.ts";
import monitor from "../../../../plugins/mirror-disk/monitor.ts";
import { DIRECTORY, type FakeDrbdState, FakeMirrorServer } from "./fake_server.ts";

const COPYING = { replication: "SyncSource", peerDisk: "Inconsistent", differingKiB: 65_516 };

const check = (server: FakeMirrorServer) => monitor.check({ ...server.context(), options: { mirror: "md" } });

Deno.test("mirror monitor: only a server that uses the data without a disk has an error", async () => {
  const cases: [Partial<FakeDrbdState>, string][] = [
    [{}, "normal undefined"],
    [{ role: "Primary", disk: "Diskless" }, "error disk-failed"],
    [{ disk: "Diskless" }, "warning one-copy"],
    [{ role: "Primary", connection: "Connecting" }, "warning one-copy"],
    [{ disk: "Consistent" }, "unknown copy-old"],
    [COPYING, "warning copying"],
  ];
  for (const [state, expected] of cases) {
    const server = new FakeMirrorServer();
    server.setState(state);
    const { status, symptom } = await check(server);
    assert.equal(`${status} ${symptom}`, expected);
  }
});

Deno.test("mirror monitor: it reports what the agent has seen, and a connection ends the divergence of the replicas", async () => {
  const server = new FakeMirrorServer();
  server.setState({ connection: "StandAlone" });
  server.files.set(`${DIRECTORY}/two-histories`, "");
  await readReplicaState(server.context());
  server.setState({ connection: "Connected", ...COPYING });
  const { symptom, measurements } = await check(server);
  assert.deepEqual([symptom, measurements?.connected], ["two-histories", 0]);
  await readReplicaState(server.context());
  assert.equal((await check(server)).symptom, "copying");
  assert.equal(server.files.has(`${DIRECTORY}/two-histories`), false);
});

Deno.test("mirror monitor: a resynchronization without progress has stalled, unless an operator has suspended it", async () => {
  for (const change of [{ differingKiB: 8 }, { replication: "PausedSyncS" }, { replication: "Established" }]) {
    const server = new FakeMirrorServer();
    const context = server.context();
    server.setState(COPYING);
    stalledMs(context.memory, "md", await readState(context), performance.now() - 31_000);
    const { message, measurements } = await check(server);
    assert.match(message, /no progress .* 30 s/);
    assert.deepEqual(measurements, {
      remainingKiB: 65_516,
      samePercent: 50,
      connected: 1,
      stalled: 1,
      here: 3,
      there: 2,
    });
    for (const state of [change, COPYING]) {
      server.setState(state);
      await readState(context);
      assert.equal((await check(server)).measurements?.stalled, 0);
    }
  }
});
