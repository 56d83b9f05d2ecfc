/** Power actions: the server is really off, or really starts again. */
import assert from "node:assert/strict";
import { startContainers } from "../../kit/guests/container.ts";
import { rebootAndShutDown } from "../../kit/guests/shared/power.ts";

Deno.test("power, by systemd: a shutdown leaves the machine off, a reboot starts it again", async () => {
  await using guests = await startContainers(2);
  await rebootAndShutDown(guests, "systemctl daemon-reload && systemctl start --no-block baton");
  assert.ok(await guests.guest(1).hasShutDown());
  // Baton skips the graceful stop of services, which may be what hangs.
  assert.deepEqual(await guests.guest(1).ending(), { reboots: false, forced: true });
});
