/**
 * A real watchdog (softdog) under `watchdog:`: the agent starts and stops it, and without the agent the machine is
 * reset.
 */
import assert from "node:assert/strict";
import { clusterFile, install } from "../../kit/guests/baton.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import { startKernels } from "../../kit/guests/kernel.ts";

const TIMEOUT_S = 20;
const REST = `watchdog: { device: /dev/watchdog1, timeout: ${TIMEOUT_S}s }
groups:
  web: { resources: { app: { type: script, start: [touch, /run/app], stop: [rm, -f, /run/app] } } }
`;

/**
 * Loads the driver; the kernel of the guests has a watchdog of its own as `/dev/watchdog`. It is built without
 * CONFIG_WATCHDOG_SYSFS, so the files in which the agent reads the driver's settings are written here. The kernel can't
 * reboot from within a timer, so the driver panics it instead.
 */
const DRIVER = `modprobe softdog soft_margin=${TIMEOUT_S} nowayout=0 soft_panic=1
  mount -t tmpfs tmpfs /sys/class/watchdog && mkdir /sys/class/watchdog/watchdog1 && cd /sys/class/watchdog/watchdog1
  echo ${TIMEOUT_S} >timeout; echo 0 >nowayout; echo inactive >state; echo "Software Watchdog" >identity`;

/** Starts the agent as a detached process, and waits until it runs the group. */
async function startAgentWithGroup(guest: Guest): Promise<void> {
  await guest.run("setsid baton run -c /etc/baton/cluster.yaml </dev/null >/run/baton.log 2>&1 &");
  try {
    await guest.up("[ -e /run/app ] && pidof baton");
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${await guest.run("cat /run/baton.log")}`);
  }
}

Deno.test("softdog: is stopped with the last group, and resets a machine whose agent hangs or is dead", async (test) => {
  await using guests = await startKernels({});
  const guest = guests.guest(1);
  await install(guests, guest, clusterFile([guest], REST));
  await guest.run(DRIVER);

  await test.step("an agent that shuts down gracefully stops it", async () => {
    await startAgentWithGroup(guest);
    const boot = await guest.bootId();
    await guest.run("kill $(pidof baton); while pidof baton; do sleep 0.2; done", 60_000);
    await guest.run(`sleep ${TIMEOUT_S * 1.5}`, TIMEOUT_S * 3_000);
    assert.equal(await guest.bootId(), boot);
  });

  for (const signal of ["STOP", "KILL"]) {
    await test.step(`an agent that got SIG${signal} does not feed it, and the machine is reset`, async () => {
      await startAgentWithGroup(guest);
      await guest.run(`kill -${signal} $(pidof baton)`);
      await guest.off(120_000);
      assert.match(await guest.console(500), /Software Watchdog Timer expired/);
      await guest.start();
      await guest.run(DRIVER);
    });
  }
});
