/** The unit that comes with Baton, and the kernel's OOM killer. */
import assert from "node:assert/strict";
import { clusterFile, install, installService, withJournal } from "../../kit/guests/baton.ts";
import { startKernels } from "../../kit/guests/kernel.ts";
import { unitProperty, waitForRestart } from "../../kit/guests/shared/units.ts";

const SLOW_MS = 120_000;

/** A service of systemd, and a program of a script that takes all memory once `/run/eat` exists. */
const GROUPS = `groups:
  web: { resources: { app: { type: service, service: app } } }
  greedy:
    resources:
      hungry: { type: script, start: [/opt/hungry, start], stop: [/opt/hungry, stop] }
monitors:
  score: { type: script, command: [cp, /proc/self/oom_score_adj, /run/monitor.score], interval: 10s }
`;

const HUNGRY = `#!/bin/sh
case $1 in
  start)
    cp /proc/self/oom_score_adj /run/script.score
    # The kernel would rather end it than the agent.
    eat() { echo 1000 >/proc/self/oom_score_adj; until [ -e /run/eat ]; do sleep 3; done; exec tail /dev/zero; }
    eat </dev/null >/dev/null 2>&1 &
    echo $! >/run/hungry.pid
    ;;
  stop) kill "$(cat /run/hungry.pid)" 2>/dev/null || true ;;
esac
`;

Deno.test("OOM killer: it spares the agent, and an agent that it kills all the same is restarted", async (test) => {
  await using guests = await startKernels({ init: "systemd" });
  const guest = guests.guest(1);
  await install(guests, guest, clusterFile([guest], GROUPS));
  await installService(guest, "app");
  await guest.write("/opt/hungry", HUNGRY, "755");
  await guest.run("rm /etc/systemd/system/baton.service && baton install && systemctl start baton", SLOW_MS);
  const run = await waitForRestart(guest, "app");
  const step = (name: string, what: () => Promise<void>) => test.step(name, () => withJournal(guest, what));

  await step("the agent is exempt from the OOM killer, and its programs are not", async () => {
    await guest.up("test -s /run/monitor.score -a -s /run/hungry.pid", SLOW_MS);
    const agent = await unitProperty(guest, "baton", "MainPID");
    assert.equal(await guest.run(`cat /proc/${agent}/oom_score_adj /run/{script,monitor}.score`), "-1000\n0\n0\n");
  });

  await step("a program of a group that takes all memory is killed, and the agent goes on", async () => {
    const agent = await unitProperty(guest, "baton", "MainPID");
    // Programs normally get their own cgroups; this one is moved into the agent's. The unit's limit is just above its
    // current use, so that the kernel soon picks a victim in that cgroup.
    await guest.run(`
      cat /run/hungry.pid >/sys/fs/cgroup/system.slice/baton.service/cgroup.procs
      now=$(systemctl show --value -p MemoryCurrent baton)
      systemctl set-property --runtime baton MemoryMax=$((now + 30000000)) && touch /run/eat`);
    await guest.up("dmesg | grep -q 'Killed process .*(tail)'");
    assert.equal(await unitProperty(guest, "baton", "MainPID"), agent);
    assert.equal(await unitProperty(guest, "baton", "ActiveState"), "active");
    assert.equal(await unitProperty(guest, "app", "InvocationID"), run);
    await guest.run("rm /run/eat && systemctl set-property --runtime baton MemoryMax=infinity");
  });

  await step(
    "the kernel kills the agent for its memory: the group is stopped, then both are started again",
    async () => {
      await guest.run(`
      echo 1000 >/proc/$(systemctl show --value -p MainPID baton)/oom_score_adj
      echo 1 >/proc/sys/kernel/sysrq
      echo f >/proc/sysrq-trigger`);
      await waitForRestart(guest, "app", run);
      assert.equal(await unitProperty(guest, "baton", "NRestarts"), "1");
    },
  );
});
