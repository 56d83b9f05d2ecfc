/** The npm package as a service of systemd, on the runtime of releases. The other container labs install it likewise. */
import assert from "node:assert/strict";
import { clusterFile, install, installService, signalAgent, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { unitProperty, waitForRestart } from "../../kit/guests/shared/units.ts";
import { bringBaton, OFFICIAL_RUNTIME } from "../../kit/guests/tested.ts";

const SLOW_MS = 300_000;
const BATON = "HOME=/nowhere /host/baton";
const GROUPS = "groups: { main: { resources: { app: { type: service, service: app } } } }";

Deno.test("npm: the agent that the labs install runs on the official runtime", async () => {
  await using guests = await startContainers();
  const guest = guests.guest(1);
  await installService(guest, "app");
  await install(guests, guest, clusterFile([guest], GROUPS));
  await withJournal(guest, async () => {
    await guest.run("systemctl start baton", SLOW_MS);
    await waitForRestart(guest, "app");
    await guest.up("pgrep -x stop-supervisor", SLOW_MS);
    // Ask the program that each process runs, not the one that the lab meant to install.
    for (const pid of [await unitProperty(guest, "baton", "MainPID"), "$(pgrep -x stop-supervisor)"]) {
      const [name, version] = (await guest.run(`/proc/${pid}/exe --version`)).split(" ");
      assert.deepEqual([name, version], ["deno", OFFICIAL_RUNTIME]);
    }
    // A signal that missed the agent would let the labs' kills pass without a test.
    const invocation = await unitProperty(guest, "baton", "InvocationID");
    await signalAgent(guest, "SIGKILL");
    await waitForRestart(guest, "baton", invocation);
  });
});

Deno.test("npm: baton install makes a service, and baton restart keeps its group running", async () => {
  await using guests = await startContainers();
  const guest = guests.guest(1);
  await bringBaton(guests, "baton");
  await installService(guest, "app");
  await guest.write("/root/cluster.yaml", clusterFile([guest], GROUPS));
  await guest.write("/root/baton.key", crypto.randomUUID());
  await withJournal(guest, async () => {
    // The unit of a machine with SELinux starts the runtime through another program.
    await guest.write("/etc/selinux/config", "SELINUX=enforcing\n");
    await guest.run(`cd /root && ${BATON} install --now`, SLOW_MS);
    assert.match(await guest.run("systemctl cat baton"), /^ExecStart=\/usr\/bin\/env \/host\/package\/deno /m);
    await guest.up("systemctl -q is-active app", SLOW_MS);
    const pid = () => guest.run("systemctl show -p MainPID --value app");
    const before = await pid();
    assert.match(await guest.run(`${BATON} restart --wait 180`, SLOW_MS), /main kept running/);
    await guest.run("systemctl reload baton", SLOW_MS);
    assert.equal(await pid(), before);
  });
});
