/** Units that stop with a service because of `StopWhenUnneeded=`. */
import { clusterFile, install, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { awaits, does, serviceCalls } from "../../kit/guests/service_calls.ts";
import { installFenced, isSecured } from "../../kit/guests/shared/fence.ts";

const user = (need: string) => `[Unit]\n${need}.service\n[Service]\nExecStart=sleep infinity`;
const UNITS = {
  "front.service": user("Requires=feed"),
  "outsider.service": user("Wants=feed"),
  "feed.service": "[Unit]\nStopWhenUnneeded=yes\n[Service]\nExecStart=sleep 7000\nExecReload=true",
  "hasty.service": user("Wants=deaf"),
  "deaf.service": "[Unit]\nStopWhenUnneeded=yes\nRefuseManualStop=yes\n" +
    "[Service]\nExecStart=sleep 7000\nKillSignal=SIGCONT\nTimeoutStopSec=infinity\nRestart=always",
};
const RUNS = 'pgrep -xf "sleep 7000" >/dev/null';
const FROZEN = 'grep -q "frozen 1" /sys/fs/cgroup/system.slice/feed.service/cgroup.events';

Deno.test("systemd: a supplier is fenced with its service, and never harms it", async (test) => {
  await using guests = await startContainers();
  await installFenced(guests, UNITS);
  const calls = serviceCalls(test, guests.guest(1));
  const start = (unit: string) => does("sh systemctl reset-failed", `activate ${unit}`, awaits(RUNS));

  await calls(
    "it is paused, resumed and killed",
    ...start("front"),
    ...does(
      "pause front",
      `sh ${FROZEN}`,
      "resume front",
      `sh ! ${FROZEN}`,
      "switchFence front",
      "stop front",
      `sh ! ${RUNS}`,
    ),
  );
  await calls(
    "it is left alone for as long as another unit needs it",
    ...start("front"),
    ...does("sh systemctl start outsider", "watch front true", "pause front", `sh ! ${FROZEN}`),
    ...does("kill front", "stop front", `sh ${RUNS}`, "activate front", "watch front true"),
    ...does(
      "sh systemctl stop outsider",
      "watch front true",
      "pause front",
      `sh ${FROZEN}`,
      "resume front",
      "stop front",
    ),
  );
  await calls(
    "one that two resources of a group need is fenced, and stops with the last of them",
    ...start("front"),
    ...does("activate outsider", "pause outsider", `sh ${FROZEN}`, "resume outsider"),
    ...does("stop outsider", `sh ${RUNS}`, "stop front", `sh ! ${RUNS}`),
  );
  await calls(
    "one that can't stay paused is killed alone and started again, and its exit is no crash",
    ...start("front"),
    ...does("pause front", isSecured("feed"), "sh systemctl reload --no-block feed"),
    ...does(awaits("systemctl -q is-failed feed"), "resume front", awaits(RUNS)),
    ...does("sh systemctl kill feed", awaits(`! ${RUNS}`)),
    ["health front", /^running/],
    ...does("stop front"),
  );
  await calls(
    "a slow one is killed before a release, but not for a restart",
    ...start("hasty"),
    ...does("stopToRestart hasty", `sh ${RUNS}`, "stopWithin6s hasty", `sh ! ${RUNS}`),
    ...start("hasty"),
    ...does("switchStopWithin3s hasty", `sh ! ${RUNS}`),
  );
  await calls(
    "it can be fenced in the middle of a restart",
    ...["kill", "switchFence"].flatMap((verb) => [
      ...start("hasty"),
      ...does("stopToRestart hasty", `sh ${RUNS}`, `${verb} hasty`, awaits(`! ${RUNS}`), "stop hasty"),
    ]),
  );
});

const SLOW_MS = 120_000;
const GROUPS = `groups:
  main:
    resources:
      setup: { type: script, start: [test, "!", -e, /run/broken], stop: ["true"] }
      app: { type: service, service: hasty, deactivation: { timeout: 8s } }
`;

Deno.test("systemd: a supplier ends before a failover, even if a restart never reached its service", async () => {
  await using guests = await startContainers(2);
  const both = [guests.guest(1), guests.guest(2)] as const;
  for (const guest of both) {
    for (const [name, text] of Object.entries(UNITS)) await guest.write(`/etc/systemd/system/${name}`, text);
    await install(guests, guest, clusterFile(both, GROUPS, "10s"));
    await guest.run("systemctl start baton", SLOW_MS);
  }
  const [one, two] = both;
  await withJournal(one, async () => {
    await one.up(`${RUNS} && baton start main`, SLOW_MS);
    await one.run(": >/run/broken; ! baton restart setup", SLOW_MS);
    await two.up(RUNS, SLOW_MS);
    await one.run(`! ${RUNS}`);
  });
});
