/** Process tracking of a script resource under real systemd, PAM and logind, when its processes open login sessions. */
import assert from "node:assert/strict";
import { clusterFile, install, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";

const SLOW_MS = 120_000;

/** The stop script stops nothing, so only Baton can kill the daemons. */
const GROUPS = `groups:
  main:
    resources:
      db: { type: script, start: [/opt/start], stop: ["true"], deactivation: { timeout: 20s } }
`;

const daemon = (seconds: number): string => `'env -i setsid -f sleep ${seconds} >/dev/null 2>&1'`;

/** During the first start, an unrelated job logs in as the same user. */
const START = `#!/bin/sh -e
su - postgres -c ${daemon(7001)}
runuser -l postgres -c ${daemon(7001)}
sudo su - postgres -c ${daemon(7001)}
[ -e /run/once ] || systemd-run -q --wait su - postgres -c ${daemon(7002)}
touch /run/once /run/started
`;

Deno.test("members: a daemon in a login session is killed when its resource stops", async (test) => {
  await using guests = await startContainers();
  const guest = guests.guest(1);
  await install(guests, guest, clusterFile([guest], GROUPS));
  await guest.write("/opt/start", START, "755");
  await guest.write("/etc/systemd/system/baton.service.d/once.conf", "[Service]\nRestart=no\n");

  const step = (name: string, work: () => Promise<void>) => test.step(name, () => withJournal(guest, work));
  const agent = "$(systemctl show --value -p MainPID baton)";
  const daemons = async (): Promise<string[]> => (await guest.try("pgrep -fx 'sleep 7001'")).out.match(/\d+/g) ?? [];
  const startBy = async (command: string): Promise<string[]> => {
    await guest.run(`rm -f /run/started; ${command}`, SLOW_MS);
    await guest.up("test -e /run/started", SLOW_MS);
    const pids = await daemons();
    assert.equal(pids.length, 3);
    for (const pid of pids) assert.match(await guest.run(`cat /proc/${pid}/cgroup`), /session-\w+\.scope/);
    return pids;
  };

  await step("a stop kills it", async () => {
    await startBy("systemctl start baton");
    await guest.run("baton stop main", SLOW_MS);
    assert.deepEqual(await daemons(), []);
  });

  await step("the startup cleanup kills it", async () => {
    const before = await startBy("baton start main");
    await guest.run(`kill -STOP ${agent} && kill -KILL $(head -qn1 /var/lib/baton/switch.*.pid) ${agent}`);
    await guest.up("! systemctl -q is-active baton");
    assert.deepEqual(await daemons(), before);
    assert.deepEqual((await startBy("systemctl start baton")).filter((pid) => before.includes(pid)), []);
  });

  await step("the dead man's switch kills it", async () => {
    await guest.run(`kill -KILL ${agent}`);
    await guest.up("! pgrep -fx 'sleep 7001'", SLOW_MS);
  });

  await step("the unrelated login has survived all that", async () => {
    assert.match(await guest.run("cat /proc/$(pgrep -fx 'sleep 7002')/cgroup"), /session-\w+\.scope/);
  });
});
