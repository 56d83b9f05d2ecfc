/** The two ways to start a managed unit on a standby: `baton allow-start` and `startOnStandby`. */
import assert from "node:assert/strict";
import { clusterFile, install, installService, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";

const SLOW_MS = 180_000;
const GROUPS = `groups:
  main:
    resources:
      app: { type: service, service: app }
      free: { type: service, service: free, startOnStandby: true }
`;

Deno.test("systemd: a standby skips the start of a managed unit, unless an administrator has allowed it", async () => {
  await using guests = await startContainers(3);
  const [active, standby] = guests.all;
  await Promise.all(guests.all.map(async (guest) => {
    for (const unit of ["app", "free"]) await installService(guest, unit);
    await install(guests, guest, clusterFile(guests.all, GROUPS));
    await guest.run("systemctl start baton", SLOW_MS);
  }));
  const stateAfterStart = async (unit) =>
    (await standby.run(`systemctl start ${unit} && systemctl show -P ActiveState ${unit} && systemctl stop ${unit}`))
      .trim();
  await withJournal(standby, async () => {
    await active.up(`baton move main ${active.name} && baton health`, SLOW_MS);
    await standby.up("baton health", SLOW_MS);
    assert.equal(await stateAfterStart("app"), "inactive");
    assert.equal(await stateAfterStart("free"), "active");

    for (const name of ["app", "main"]) {
      await standby.run(`baton allow-start ${name}`);
      assert.equal(await stateAfterStart("app"), "active", name);
      await standby.run(`baton allow-start ${name} --undo`);
      assert.equal(await stateAfterStart("app"), "inactive", name);
    }
    await active.run("systemctl is-active app");
  });
});
