/** Restarts by an administrator and package runs, under real systemd and dpkg. */
import assert from "node:assert/strict";
import { clusterFile, install, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { programs } from "../../kit/guests/programs.ts";
import { awaits, does, serviceCalls } from "../../kit/guests/service_calls.ts";

const SLOW_MS = 120_000;
const FILES = {
  // One start hangs after /run/stuck was created.
  "/etc/systemd/system/app.service": "[Service]\nExecStartPre=sh -c '! rm /run/stuck 2>&- || exec sleep 7000'\n" +
    "ExecStart=sh -c 'echo my last words; exec sleep infinity'",
  "/etc/systemd/system/java.service": `[Service]\nExecStart=sh -c 'trap "exit 143" TERM; sleep infinity & wait'`,
  "/etc/systemd/system/typo.service": "[Service]\nType=forking\nExecStart=sh -c 'echo bad line 7 >&2; exit 1'",
  // A package whose installation lasts until it is told to start the service.
  "/opt/slow/DEBIAN/control": "Package: slow\nVersion: 1\nArchitecture: all\nMaintainer: lab\nDescription: waits\n",
  "/opt/slow/DEBIAN/postinst": "#!/bin/sh\n: >/run/installing; read _ </run/go; exec systemctl start app",
};
const GROUPS = "groups: { web: { resources: { app: { type: service, service: app, maintenanceWait: 10s } } } }\n";

const BEGIN_INSTALL = does(
  "sh rm -f /run/installing /run/status; (dpkg -i /opt/slow.deb; echo $? >/run/status) >/dev/null 2>&1 &",
  awaits("[ -e /run/installing ]"),
);
const END_INSTALL = does("sh echo >/run/go", awaits("[ -s /run/status ]"), "sh grep -qx 0 /run/status");

Deno.test("systemd: an administrator's work is distinguished from a crash", async (test) => {
  await using guests = await startContainers();
  const guest = guests.guest(1);
  await programs(guests);
  await guest.writeAll(FILES);
  await guest.run("mkfifo /run/go && dpkg-deb -Znone -b /opt/slow");
  const calls = serviceCalls(test, guest);

  await calls(
    "a package run explains a stop but no crash, and a failure quotes the unit",
    ...does("activate app", "activate java"),
    ...BEGIN_INSTALL,
    ...does("sh systemctl stop app java"),
    ["work app", /^app.service is stopped while dpkg/],
    ["health java", /failed/],
    ["work java", /^java.service is stopped while dpkg/],
    ...does("start app", "sh sleep 1; systemctl kill -s KILL app", "untilDown app"),
    ["work app", /^none$/],
    ["log app.service", /^my last words$/],
    ["start typo", /^threw .*did not start.*its log: “bad line 7”$/],
    ...END_INSTALL,
  );

  for (const stop of ["stop", "switchStop"]) {
    await calls(
      `after ${stop}, the late start of a package is skipped without failing it, and the bar ends by itself`,
      ...BEGIN_INSTALL,
      ...does("activate app", `${stop} app`, "activate app", `${stop} app`),
      ...END_INSTALL,
      ...does("sh ! systemctl -q is-active app", "sh systemctl start app && systemctl -q is-active app"),
    );
  }

  await calls(
    "a pause and a kill reach a service after its restart and in the middle of one",
    ...does("activate app", "sh systemctl restart app", "pause app"),
    ["sh cat /sys/fs/cgroup/system.slice/app.service/cgroup.events", /populated 1 frozen 1/],
    ...does("resume app", "sh : >/run/stuck; systemctl restart --no-block app", awaits("[ ! -e /run/stuck ]")),
    ["work app", /^systemd is starting app.service$/],
    ...does("kill app", awaits("! pgrep -xf sleep.7000 >/dev/null"), "stop app"),
    ["work app", /^none$/],
  );

  await calls(
    "the known processes of a service are listed without systemctl, until the service changes",
    ...does("activate app", "sh ln -s /bin/false /usr/local/sbin/systemctl"),
    ["knownPids app", /^\d+$/],
    ...does("sh /usr/bin/systemctl restart app"),
    ["knownPids app", /^$/],
    ...does("sh rm /usr/local/sbin/systemctl", "stop app"),
  );

  await test.step("the agent waits for a job that hangs, and then cancels it", () =>
    withJournal(guest, async () => {
      await install(guests, guest, clusterFile([guest], GROUPS));
      await guest.run("systemctl start baton", SLOW_MS);
      await guest.up("journalctl -u baton | grep -q 'web is online'", SLOW_MS);
      assert.match((await guest.try(": >/run/stuck; systemctl restart app", SLOW_MS)).err, /canceled/);
      await guest.up("systemctl -q is-active app", SLOW_MS);
      assert.match(
        await guest.run("journalctl -u baton"),
        /waits up to 10.*The resource "app" is being [^\n]* has waited [^\n]* \(`maintenanceWait`\) for that to finish/s,
      );
    }));
});
