/**
 * systemd-networkd manages the network card, as on an instance, and Baton has an address on it. A container can't show
 * this: there, without udev, a restart of systemd-networkd removes no address.
 */
import assert from "node:assert/strict";
import { clusterFile, install, withJournal } from "../../kit/guests/baton.ts";
import { startKernels } from "../../kit/guests/kernel.ts";

const IP = "10.77.0.100";
const GROUP = `groups:
  web: { resources: { fip1: { type: floating-ip, ip: ${IP}, monitor: { interval: 1s, retries: 0 } } } }
`;

Deno.test("systemd-networkd: removes a floating address unless it is configured to keep it, and Baton soon restores it", async (test) => {
  await using guests = await startKernels({ init: "systemd" });
  const guest = guests.guest(1);
  await install(guests, guest, clusterFile([guest], GROUP));
  const here = `ip -4 -brief address show vec0 | grep -q ' ${IP}/32'`;
  await guest.run("systemctl daemon-reload && systemctl start --no-block baton");
  await guest.up(here);
  // Record the kernel's own log of address changes.
  await guest.run("ip monitor address >/run/changes 2>&1 &");
  const taken = `grep -q '^Deleted.* ${IP}/32' /run/changes`;

  for (const command of ["systemctl restart systemd-networkd", "networkctl reconfigure vec0"]) {
    await test.step(`${command}: the monitor brings it back`, () =>
      withJournal(guest, async () => {
        await guest.run(`: >/run/changes; ${command}`);
        await guest.up(taken);
        await guest.up(here);
        assert.match(await guest.run("ip -4 -brief address show vec0"), / 10\.77\.0\.1\/24/);
      }));
  }

  await test.step("with KeepConfiguration=static (docs/resources.md) a restart leaves it alone", () =>
    withJournal(guest, async () => {
      await guest.write("/run/systemd/network/10-vec0.network.d/baton.conf", "[Network]\nKeepConfiguration=static\n");
      await guest.run(": >/run/changes; networkctl reload; systemctl restart systemd-networkd");
      await guest.up("networkctl list vec0 | grep -q configured");
      assert.equal((await guest.try(taken)).status, 1);
      await guest.run(here);
    }));
});
