/**
 * Power actions when no program can power off or reboot the machine. `tests/lab/systemd/power_test.ts` has the usual way.
 */
import assert from "node:assert/strict";
import { startKernels } from "../../kit/guests/kernel.ts";
import { rebootAndShutDown } from "../../kit/guests/shared/power.ts";

/**
 * Makes every program that could power off or reboot the machine fail, so that only the kernel's SysRq trigger is left.
 */
const BROKEN = "for name in systemctl poweroff reboot; do ln -sf /bin/false /usr/local/bin/$name; done";

Deno.test("power, by the kernel's trigger alone: a shutdown leaves the machine off, a reboot starts it again", async () => {
  await using guests = await startKernels({ guests: 2 });
  await rebootAndShutDown(
    guests,
    `${BROKEN}; setsid baton run -c /etc/baton/cluster.yaml </dev/null >/run/baton.log 2>&1 &`,
  );
  assert.match(await guests.guest(1).console(3), /Power down|System halted|sysrq: Power Off/i);
});
