/** The dead man's switch and its supervisor under real systemd: kills of both, and a change of release beneath them. */
import assert from "node:assert/strict";
import { clusterFile, install, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { executableOf, THIRD } from "../../e2e/releases/releases.ts";

const SLOW_MS = 120_000;
const ADDRESS = "10.77.0.100";
const UNIT = "[Service]\nExecStart=sleep 7001\nExecStop=touch /run/db-stopped\n";
const GROUPS = `groups:
  main:
    resources:
      db1: { type: service, service: db }
      ip: { type: floating-ip, ip: ${ADDRESS}, nic: vec0 }
  legacy:
    resources:
      app:
        type: script
        start: [sh, -c, "setsid -f sleep 7002"]
        stop: [sh, -c, "pkill -xf 'sleep 7002'; touch /run/app-stopped"]
        check: { type: script, command: [pgrep, -xf, "sleep 7002"] }
`;
const AGENT = "$(systemctl show -P MainPID baton)";
const SUPERVISOR = "pgrep -x stop-supervisor";
const SERVICES = "pgrep -xf 'sleep 7001' && pgrep -xf 'sleep 7002'";
/** Without a third vote, no standby takes over by itself. Only this release warns of that. */
const SETTLED = "{ baton health || baton health | grep -q 'WARNING.*add a third vote'; }";
const IS_DOWN = `! pgrep -xf 'sleep 700[12]' && ! ip address | grep -q ${ADDRESS}/ && ! pgrep -x deadmans-switch`;

Deno.test("systemd: the supervisor is replaceable, and so is the release", async (test) => {
  await using guests = await startContainers(2);
  const [active, standby] = [guests.guest(1), guests.guest(2)];
  await guests.bring(await executableOf(THIRD), "baton-0.3.0");
  const use = (guest, file: string) => guest.run(`cp --remove-destination /host/${file} /usr/local/bin/baton`, SLOW_MS);
  await Promise.all(guests.all.map(async (guest) => {
    await guest.write("/etc/systemd/system/db.service", UNIT);
    await guest.write("/etc/systemd/system/baton.service.d/once.conf", "[Service]\nRestart=no\n");
    await install(guests, guest, clusterFile(guests.all, GROUPS, "20s"));
    await use(guest, "baton-0.3.0");
    await guest.run("systemctl start baton", SLOW_MS);
  }));
  const step = (name: string, work: () => Promise<void>) => test.step(name, () => withJournal(active, work));
  const running = async () => {
    await active.up(`${SETTLED} && ${SERVICES}`, SLOW_MS);
    await active.run("rm -f /run/*-stopped");
    return await active.run(SERVICES);
  };
  const change = async (guest, file: string) => {
    await use(guest, file);
    // On a host with both versions of cgroups, the agent of 0.3.0 does not notice a restart by systemd.
    await guest.run(file === "baton-0.3.0" ? "systemctl restart baton" : "baton restart", SLOW_MS);
    await guest.up(SETTLED, SLOW_MS);
  };
  const isStoppedGracefully = async () => {
    await active.up(`${IS_DOWN} && ! ${SUPERVISOR}`, SLOW_MS);
    await active.run("test -e /run/db-stopped -a -e /run/app-stopped");
    await active.run("systemctl start baton", SLOW_MS);
    await active.up("baton move main n1 && baton move legacy n1", SLOW_MS);
  };
  let pids = await running();

  await step("an upgrade from 0.3.0 keeps the groups running, under one supervisor", async () => {
    for (const guest of [standby, active]) await change(guest, "baton-executable");
    await active.up(`[ $(pgrep -cx deadmans-switch) = 2 ] && [ $(${SUPERVISOR} | wc -l) = 1 ]`, SLOW_MS);
    assert.equal(await running(), pids);
    await standby.run(`! ${SUPERVISOR}`);
    const memory = await active.run(`awk '/^Private_Dirty/ { print $2 }' /proc/$(${SUPERVISOR})/smaps_rollup`);
    assert.ok(Number(memory) < 50_000, `${memory} KiB`);
  });

  await step("a supervisor that is killed is replaced, and no group stops", async () => {
    const first = (await active.run(SUPERVISOR)).trim();
    await active.run(`kill -KILL ${first}`);
    await active.up(`${SUPERVISOR} | grep -qvx ${first}`, SLOW_MS);
    assert.equal(await running(), pids);
  });

  await step("a downgrade keeps them running, and the unit can then start on the standby", async () => {
    await standby.run("systemctl start db && ! systemctl is-active db");
    for (const guest of [standby, active]) await change(guest, "baton-0.3.0");
    await active.up(`! ${SUPERVISOR}`, SLOW_MS);
    assert.equal(await running(), pids);
    await standby.run("systemctl start db && systemctl is-active db && systemctl stop db");
    for (const guest of [standby, active]) await change(guest, "baton-executable");
  });

  await step("the stop commands run if agent and supervisor are killed after the executable was replaced", async () => {
    await active.up(SUPERVISOR, SLOW_MS);
    await use(active, "baton-0.3.0");
    await active.run(`kill -STOP ${AGENT} && kill -KILL $(${SUPERVISOR}) ${AGENT}`);
    await use(active, "baton-executable");
    await isStoppedGracefully();
    pids = await running();
  });

  await step("`pkill -9 -f baton` leaves the supervisor", async () => {
    await active.up(SUPERVISOR, SLOW_MS);
    assert.doesNotMatch(await active.run("pgrep -lf '[b]aton'"), /stop-supervisor|deadmans-switch/);
    await active.run("systemctl kill --signal=KILL baton");
    await isStoppedGracefully();
    await running();
  });

  await step("the unit can start on a standby after an uninstall", async () => {
    await standby.up("systemctl start db && ! systemctl is-active db", SLOW_MS);
    await standby.run("baton uninstall && systemctl start db && systemctl is-active db", SLOW_MS);
  });

  await step("the command of `os.stopServiceCommand` works by itself", async () => {
    await standby.run("rm -f /run/db-stopped; baton __service stop db && test -e /run/db-stopped");
    await standby.run("systemctl start db && baton __service kill db");
    await standby.up("! pgrep -xf 'sleep 7001'");
  });
});
