/** Tests the display of a mirror's progress, and of the two sides of a mirror whose replicas have diverged. */
import assert from "node:assert/strict";
import { WorkError } from "../../../core/cli/command.ts";
import { isOutdatedOn, showProgress, sidesOf, sideText } from "../../../core/features/mirror/status.ts";
import { readState } from "../../../plugins/mirror-disk/commands.ts";
import { asOutdated, assessMirror } from "../../../plugins/mirror-disk/health.ts";
import { FakeMirrorServer } from "../plugins/drbd/fake_server.ts";

Deno.test("mirror --follow: it ends with the resynchronization or verification, and does not wait for a paused one", async () => {
  const cases = [
    ["SyncSource", [/^Synchronizing: 50 %.* 65516 KiB/], /both replicas/],
    ["VerifyS", [/^Verifying: 65516 KiB/], /both replicas/],
    ["PausedSyncS", [], /is paused/],
  ] as const;
  await Promise.all(cases.map(async ([replication, expected, end]) => {
    const server = new FakeMirrorServer();
    server.setState({ replication, differingKiB: 65_516 });
    const lines: string[] = [];
    const print = (line: string) => {
      lines.push(line);
      setTimeout(() => server.setState({ replication: "Established", differingKiB: 0 }), 100);
    };
    assert.match(await showProgress(server.context(), print), end);
    assert.equal(lines.length, expected.length);
    for (const [index, line] of lines.entries()) assert.match(line, expected[index]!);
  }));
});

Deno.test("mirror: each side shows how much it has changed, and when it first wrote alone since the replicas were in sync", async () => {
  const mirror = { group: "orders", monitor: "mdw", servers: ["one", "two"] };
  const changes = [["orders", "two"], ["orders", "one", "two"], ["orders", "one"], ["orders", "one"], ["web", "two"]];
  const records = changes.map(([group, ...current], index) => ({
    ...{ server: current[0], incarnation: "a", number: index + 1, atMs: index, wallMs: 1_000 * index },
    event: {
      type: "reason",
      reason: { kind: "data-current", code: "copies", level: "info", group, current, epoch: index },
    },
  }));
  const statuses = { one: { checks: { mdw: { verdict: { measurements: { remainingKiB: 84 } } } } } };
  const sides = await sidesOf({ statuses: () => ({ statuses }), get: () => ({ records }) } as never, mirror);
  assert.deepEqual(sides, [
    { server: "one", changedKiB: 84, alone: { sinceMs: 2_000, epoch: 2 } },
    { server: "two", changedKiB: null, alone: null },
  ]);
  assert.match(sideText(sides[0]!), /^one .* 84 KiB .*:02 .*epoch.* 2\)\.$/);
  assert.deepEqual(await sidesOf({ statuses: () => Promise.reject(new WorkError("no agent")) } as never, mirror), []);
});

Deno.test("mirror: a replica that the voters know to be behind is red, whatever DRBD says", async () => {
  const servers = [{ name: "one", why: null }, { name: "two", why: { kind: "copy-behind" } }];
  const agent = { status: () => ({ view: { groups: [{ name: "orders", servers }] } }) };
  assert.deepEqual([await isOutdatedOn(agent, "orders", "one"), await isOutdatedOn(agent, "orders", "two")], [
    false,
    true,
  ]);
  for (const disk of ["UpToDate", "Consistent"]) {
    const server = new FakeMirrorServer();
    server.setState({ disk, connection: "Connecting", peerDisk: "DUnknown" });
    const { own, status } = asOutdated(assessMirror(await readState(server.context())));
    assert.deepEqual([own, status], ["red", "abnormal"]);
  }
});
