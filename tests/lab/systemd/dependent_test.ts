/** Units that stop with a service without being a part of it, and processes outside its unit. */
import assert from "node:assert/strict";
import { clusterFile, install, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { awaits, does, serviceCalls } from "../../kit/guests/service_calls.ts";
import { installFenced, isSecured } from "../../kit/guests/shared/fence.ts";

const DEAF = "KillSignal=SIGCONT\nTimeoutStopSec=infinity";
const tied = (tie: string, more = "") =>
  `[Unit]\n${tie}=web.service\nAfter=web.service\n[Service]\nExecStart=sleep 7000\n${more}`;
const UNITS = {
  "web.service": "[Unit]\nRequires=setup.service\nAfter=setup.service\n" +
    "[Service]\nExecStart=sleep infinity\nExecStopPost=touch /run/cleaned",
  "setup.service": "[Unit]\nPartOf=web.service\n[Service]\nExecStart=true",
  "backup.service": tied("Requires", `${DEAF}\nExecStopPost=sleep 7000`),
  "index.service": tied("PartOf", DEAF),
  "mailer.service": tied("BindsTo", DEAF),
  "bound.service": tied("BindsTo"),
  "worker.service": tied("PartOf", "ExecReload=true\nRestart=always"),
  "boxed.service": tied("Requires", "ExecStart=\nExecStart=/opt/kubectl 7000"),
  "flush.service": tied("BindsTo", 'ExecStop=sh -c "systemctl is-active web >/run/flushed"'),
  "rooted.service": tied("Requires", `${DEAF}\nRootDirectory=/\nRestart=always`),
  "remote.service": tied(
    "Requires",
    "Type=oneshot\nRemainAfterExit=yes\nExecStart=\nExecStart=touch /run/remote\nExecStop=rm /run/remote",
  ),
  "api.service": tied("PartOf"),
  "api.socket": "[Socket]\nListenStream=/run/api.sock",
  "db.service": "[Unit]\nWants=dump.timer\n[Service]\nExecStart=sleep infinity",
  "dump.timer": "[Unit]\nPartOf=db.service\n[Timer]\nOnActiveSec=1d",
  "dump.service": `[Service]\nExecStart=sleep 7000\n${DEAF}`,
  "pg.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true",
  "pg@.service": "[Unit]\nPartOf=pg.service\nBefore=pg.service\n[Service]\nExecStart=sleep 7000",
  "job@.service": tied("Requires"),
  "shop.service": "[Service]\nExecStart=sh /opt/shop\nPIDFile=/run/shop.pid\nKillSignal=SIGUSR1\nTimeoutStopSec=2",
};
const SHOP = "trap '' TERM; trap ': >/run/asked' USR1; echo $$ >/run/shop.pid; while :; do sleep 0.1; done";
const NONE_LEFT = 'sh ! pgrep -xf "sleep 7000"';
const pid = (unit: string) => `systemctl show -P MainPID ${unit}`;
const runs = (unit: string) => awaits(`systemctl -q is-active ${unit}`);
const start = (units: string) =>
  does(
    "sh systemctl reset-failed",
    "activate web",
    `sh systemctl start ${units}`,
    "watch web sleep 1",
    "watch web true",
  );

Deno.test("systemd: a dependent is fenced with its service, and never harms it", async (test) => {
  await using guests = await startContainers();
  const guest = guests.guest(1);
  await installFenced(guests, UNITS);
  await guest.write("/opt/shop", SHOP);
  await guest.run("cp /bin/sleep /opt/kubectl");
  const calls = serviceCalls(test, guest);

  await calls(
    "slow ones are killed when the group leaves",
    ...["stopWithin6s", "switchStopWithin3s"].flatMap((verb) => [
      ...start("backup index mailer"),
      ...does(`${verb} web`, NONE_LEFT),
    ]),
  );
  await calls(
    "a recovery from a crash neither awaits nor ends them, and brings back those that systemd has stopped",
    ...start("backup index mailer bound"),
    ...does(`sh ${pid("backup index mailer")} >/run/pids; kill -9 $(${pid("web")})`, "untilDown web"),
    ...does("stopToRestart web", "activate web", runs("bound"), `sh ${pid("backup index mailer")} | cmp /run/pids`),
    ...does(`sh kill -9 $(${pid("mailer")})`, runs("mailer"), "stopWithin6s web", NONE_LEFT),
  );
  await calls(
    "a restart restarts those that ran, even if a second stop has ended them",
    ...start("worker bound job@idle"),
    ...does(`sh systemctl stop job@idle; ${pid("worker")} >/run/pids`, "stopToRestart web", "activate web"),
    ...does(awaits(`! ${pid("worker")} | cmp -s /run/pids`), runs("worker"), runs("bound")),
    ...does("stopToRestart web", "stopToRestart web", NONE_LEFT, "activate web", runs("worker"), runs("bound")),
    ...does("sh ! systemctl -q is-active job@idle", "stop web", "activate web", NONE_LEFT, "stop web"),
  );
  await calls(
    "one that can't stay paused ends alone, and runs after the pause",
    ...start("worker boxed"),
    ...does("pause web", isSecured("worker"), "sh systemctl reload --no-block worker"),
    ...does(awaits("! systemctl -q is-active worker boxed"), "resume web", runs("worker"), runs("boxed"), "stop web"),
  );
  const socketRun = "systemctl show -P InvocationID api.socket";
  await calls(
    "a restart lets them stop while the service runs, kills none, and leaves their sockets open",
    ...start("api.socket api flush backup"),
    ...does(`sh (${socketRun}; ${pid("backup")}) >/run/pids`, "stopToRestartWithin12s web", "activate web"),
    ...does(runs("flush"), runs("api"), "sh grep -qx active /run/flushed"),
    ...does(`sh (${socketRun}; ${pid("backup")}) | cmp /run/pids`, "stopWithin6s web", NONE_LEFT),
  );
  await calls(
    "a pause ends those that the freezer does not reach, even if they are slow or have no process",
    ...start("rooted remote"),
    ...does("pause web", awaits(`[ $(${pid("rooted")}) = 0 -a ! -e /run/remote ]`)),
    ...does("resume web", runs("rooted"), runs("remote"), "stopWithin6s web"),
  );
  await calls(
    "the job of the service's timer is a dependent",
    ...does("activate db", `sh systemctl start dump; ${pid("dump")} >/run/pids`, "stopToRestartWithin12s db"),
    ...does("activate db", runs("dump.timer"), `sh ${pid("dump")} | cmp /run/pids`, "stopWithin6s db", NONE_LEFT),
  );
  await calls(
    "a restart brings back a part that was started by hand",
    ...does("activate pg", "sh systemctl start pg@manual", "stopToRestart pg", "activate pg"),
    ...does(runs("pg@manual"), "stop pg", NONE_LEFT),
  );
  await calls(
    "instances and transient units are fenced without files of their own",
    ...start("job@1 job@2; systemd-run -q --no-block -p Requires=web.service -p Type=oneshot sleep 7000"),
    ...does('sh find /run/systemd/system -name "job@[12]*"', "kill web"),
    ...does(awaits('! pgrep -f "sleep.7000$" >/dev/null'), "stop web"),
  );
  const [written, lives] = [awaits("[ -s /run/shop.pid ]"), 'pgrep -xf ".*sh /opt/shop" >/dev/null'];
  await calls(
    "a PID file takes no process from another service, and an adopted one is stopped as its unit says",
    ...does("sh systemd-run -q -u other -p KillSignal=SIGKILL sh /opt/shop", written, "stop shop", `sh ${lives}`),
    ...does("sh systemctl stop other; rm /run/shop.pid; setsid -f systemd-run --scope sh /opt/shop >/dev/null 2>&1"),
    ...does(written, "stop shop", `sh rm /run/asked && ! ${lives}`),
  );
  await test.step("a service can be prepared twice at once", async () => {
    const command = "systemd-run -qP -E HOME=/root /host/deno run -A /host/service_calls.js 'holdTwice web'";
    assert.equal((await guest.run(command, SLOW_MS)).trim(), "done");
  });
});

const SLOW_MS = 120_000;
const GROUPS = `groups:
  main:
    resources:
      app: { type: service, service: web, lateCleanup: false }
`;

Deno.test("systemd: a dry run names the dependents, and `lateCleanup: false` skips ExecStopPost", async () => {
  await using guests = await startContainers(2);
  const both = [guests.guest(1), guests.guest(2)] as const;
  for (const guest of both) {
    for (const [name, text] of Object.entries(UNITS)) await guest.write(`/etc/systemd/system/${name}`, text);
    await install(guests, guest, clusterFile(both, GROUPS, "10s"));
    await guest.run("systemctl start baton", SLOW_MS);
  }
  const [one, two] = both;
  await withJournal(one, async () => {
    await one.up("systemctl -q is-active web && baton start main && systemctl start worker", SLOW_MS);
    for (const guest of both) await guest.up(`baton move main ${two.name} --dry-run | grep worker.service`, SLOW_MS);
    await one.run(`kill -STOP $(${pid("baton")})`);
    await one.up("systemctl is-active web | grep -E 'inactive|failed'", SLOW_MS);
    await one.run("! test -e /run/cleaned");
  });
});

Deno.test("systemd: a dependent's job does not hold up restarts of the agent", async () => {
  await using guests = await startContainers();
  const guest = guests.guest(1);
  await guest.write("/etc/systemd/system/web.service", "[Service]\nExecStart=sleep infinity");
  await guest.write("/etc/systemd/system/dump.service", tied("PartOf", "Type=oneshot"));
  await install(
    guests,
    guest,
    clusterFile([guest], "groups: { g: { resources: { r: { type: service, service: web } } } }"),
  );
  await guest.up("systemctl start baton && baton health", 120_000);
  const before = await guest.run(`systemctl start --no-block dump; ${pid("web")}`);
  for (let round = 0; round < 2; round++) {
    await guest.run("systemctl stop held-for-baton-web; systemctl restart baton", 120_000);
    await guest.up("systemctl -q is-active held-for-baton-web && baton health", 60_000);
  }
  assert.equal(await guest.run(pid("web")), before);
});
