/**
 * A check that may pass before the start job has ended, and the report of a crash. The tests assert the order of
 * events, not their times.
 */
import assert from "node:assert/strict";
import { clusterFile, install, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { programs } from "../../kit/guests/programs.ts";
import { does, serviceCalls } from "../../kit/guests/service_calls.ts";

const SLOW_MS = 180_000;
const VIP = "10.77.0.100";
const HAS_ADDRESS = `ip -4 -brief address | grep -q ' ${VIP}/'`;
const ONLINE = "baton status | grep -Eq '^main +online'";
/** The start job lasts until the test writes its exit status. */
const UNIT = `[Service]
ExecStart=busybox httpd -f -p 8080 -h /etc
ExecStartPost=sh -c 'until test -s /run/job; do sleep 0.05; done; exit $(cat /run/job)'
ExecStop=touch /run/stopped
TimeoutStartSec=0
`;
const groups = (more) =>
  `groups:
  main:
    resources:
      app: { type: service, service: app, ${more} check: { type: tcp, port: 8080, interval: 1h } }
      vip: { type: floating-ip, ip: ${VIP}, nic: vec0 }
`;

async function onServer(more, work, unit = UNIT) {
  await using guests = await startContainers(1);
  const [guest] = guests.all;
  await guest.write("/etc/systemd/system/app.service", unit);
  await install(guests, guest, clusterFile(guests.all, groups(more)));
  await withJournal(guest, () => work(guest));
}

Deno.test("readyOn: the address opens during the start job, which a stop and the group wait for", () =>
  onServer("readyOn: check,", async (guest) => {
    await guest.run("systemctl start baton", SLOW_MS);
    await guest.up(HAS_ADDRESS, SLOW_MS);
    await guest.run(`! ${ONLINE} && ! baton stop main --wait 2 && ${HAS_ADDRESS} && echo 0 >/run/job`);
    await guest.up(`! ${HAS_ADDRESS} && test -e /run/stopped`, SLOW_MS);
    await guest.run("baton start main --wait 120", SLOW_MS);
  }));

Deno.test("readyOn: a job that fails after the check has passed fails the start", () =>
  onServer("readyOn: check,", async (guest) => {
    await guest.run("systemctl start baton", SLOW_MS);
    await guest.up(HAS_ADDRESS, SLOW_MS);
    await guest.run("echo 1 >/run/job");
    await guest.up(`! ${HAS_ADDRESS} && journalctl -u baton | grep -q 'Failed to start the resource app'`, SLOW_MS);
    assert.doesNotMatch(await guest.run("journalctl -u baton"), /main is online/);
  }));

Deno.test("readyOn: a crash fails the start, although its job goes on", () =>
  onServer("readyOn: check, activation: { timeout: 10m },", async (guest) => {
    await guest.run("systemctl start baton", SLOW_MS);
    await guest.up(HAS_ADDRESS, SLOW_MS);
    await guest.run("kill -9 $(systemctl show -P MainPID app)");
    await guest.up(`! ${HAS_ADDRESS} && journalctl -u baton | grep -q 'app.service has crashed'`, SLOW_MS);
  }));

Deno.test("readyOn: a service that answers is not stopped when its job outlasts the start timeout", () =>
  onServer("readyOn: check, activation: { timeout: 15s },", async (guest) => {
    await guest.run("systemctl start baton", SLOW_MS);
    await guest.up(HAS_ADDRESS, SLOW_MS);
    await guest.run(`sleep 18 && ${HAS_ADDRESS} && echo 0 >/run/job`, SLOW_MS);
    await guest.up(ONLINE, SLOW_MS);
    assert.doesNotMatch(await guest.run("journalctl -u baton"), /Failed to start/);
  }));

for (
  const [name, more, before] of [
    ["by default", "", "true"],
    [
      "if another process answers the check",
      "readyOn: check,",
      "systemd-run busybox httpd -f -p 127.0.0.1:8080 -h /etc",
    ],
  ]
) {
  Deno.test(`readyOn: the address waits for the start job ${name}`, () =>
    onServer(more, async (guest) => {
      await guest.run(`${before} && systemctl start baton`, SLOW_MS);
      await guest.up("systemctl is-active app | grep -q activating", SLOW_MS);
      await guest.run(`sleep 3 && ! ${HAS_ADDRESS} && echo 0 >/run/job`);
      await guest.up(ONLINE, SLOW_MS);
    }, more === "" ? UNIT : UNIT.replace("-p 8080", "-p 127.0.0.2:8080")));
}

Deno.test("events: systemd reports a crash, but no administrator's stop or restart", async (test) => {
  await using guests = await startContainers(1);
  await programs(guests);
  const guest = guests.guest(1);
  // Like Java, it answers a stop with a failure status.
  await guest.write(
    "/etc/systemd/system/app.service",
    `[Service]\nExecStart=bash -c 'trap "exit 143" TERM; sleep infinity & wait'\n`,
  );
  const calls = serviceCalls(test, guest);
  for (const [service, kill] of [["app", "systemctl kill -s KILL app"], ["postgresql", "pkill -KILL -ox postgres"]]) {
    await calls(
      service,
      ...does(`start ${service}`),
      [`crashes ${service} systemctl restart ${service}`, /^false$/],
      [`crashes ${service} systemctl stop ${service}`, /^false$/],
      ...does(`stop ${service}`, `start ${service}`),
      [`crashes ${service} ${kill}`, /^true$/],
    );
  }
});
