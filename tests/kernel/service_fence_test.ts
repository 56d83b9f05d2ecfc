/** Pausing and killing units under real systemd. */
import assert from "node:assert/strict";
import { Guests } from "./lab/guests.ts";
import { programs } from "./lab/programs.ts";
import { type Call, serviceCalls } from "./lab/service_calls.ts";

/** Answers each request, and survives SIGTERM long enough to do so. */
const SERVER = `#!/bin/bash
trap 'read -rt 1 line && echo "$line" >>/host/answers; exit' TERM
exec <>/run/requests
echo >>/run/starts
while read -r line; do echo "$line" >>/host/answers; done
`;

/** Exports a disk to this guest itself. It fills the kernel's caches in place of mountd, which the image lacks. */
const NFS = String.raw`set -e
  modprobe -a nfsd nfsv4; mount -t nfsd nfsd /proc/fs/nfsd; mkdir -p /nfs
  echo 'nfsd 127.0.0.1 2147483647 lab' >/proc/net/rpc/auth.unix.ip/channel
  echo 'lab /mnt 2147483647 9216 0 0 0' >/proc/net/rpc/nfsd.export/channel
  printf '%s\n' 'lab 1 \x00000000 2147483647 /mnt' >/proc/net/rpc/nfsd.fh/channel
  echo -3 >/proc/fs/nfsd/versions; echo 10 >/proc/fs/nfsd/nfsv4gracetime; echo 2 >/proc/fs/nfsd/threads
  mount -t nfs4 -o vers=4.1,addr=127.0.0.1,clientaddr=127.0.0.1 127.0.0.1:/ /nfs`;

const SLEEP = "ExecStart=/bin/sleep infinity";
const UNITS = {
  "db.service": "[Service]\nExecStart=/opt/server\nRestart=always\nRestartSec=0\nExecReload=/bin/true",
  "slow.service": "[Service]\nExecStart=-/bin/sleep infinity\nExecStop=/bin/sleep 7000\nExecStopPost=/bin/sleep 7000",
  "locked@.service": `[Service]\n${SLEEP}\nRestart=always\nDynamicUser=yes\nInaccessiblePaths=/run/baton-fencing`,
  "watched.service": `[Service]\n${SLEEP}\nWatchdogSec=10\nTimeoutStopSec=5\nRestart=always`,
  "woken.service": `[Service]\n${SLEEP}`,
  "woken.socket": "[Socket]\nListenStream=127.0.0.1:7000",
  "job.service": "[Service]\nType=oneshot\nSlice=a-b.slice\nExecStart=/bin/sleep 7001",
  "job.timer": "[Timer]\nOnActiveSec=1\nAccuracySec=1ms",
  "job.path": "[Path]\nPathExists=/run",
  "recovering.service": "[Service]\nExecStartPre=-/bin/sleep 7002\nExecStart=/bin/touch /run/recovered",
  "writer.service": "[Service]\nExecStart=/bin/sh -c 'echo >/mnt/row; echo >/run/written; exec sleep infinity'",
  "locker.service":
    "[Service]\nExecStart=/bin/sh -c 'exec 9>/nfs/lock; flock 9; echo >/run/locked; exec sleep infinity'",
  "kernel.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\nExecStop=/bin/true",
  "helper.service": `[Unit]\nPartOf=kernel.service\n[Service]\n${SLEEP}`,
};

const does = (...calls: string[]): Call[] => calls.map((call) => [call, /^(?:done|true|0)$/]);
const awaits = (condition: string) => `sh until ${condition}; do sleep 0.2; done`;
const isDown = (unit: string) => awaits(`systemctl is-active ${unit} | grep -qE "inactive|failed"`);
const isSecured = (unit: string) => awaits(`! grep -q . /sys/fs/cgroup/system.slice/${unit}.service/cgroup.procs`);
const NO_TRACE = "sh ls /run/baton-fencing/barred; ! grep -rl 1 --include=cgroup.freeze /sys/fs/cgroup";
/** Pauses `db` with a request pending. */
const PAUSE_DB = does(
  ...["sh : >/run/starts; : >/host/answers", "activate db", awaits("[ -s /run/starts ]")],
  ...["pause db", isSecured("db"), "sh echo commit >/run/requests"],
);
const NEVER_RAN: Call = ["sh cat /host/answers; wc -l </run/starts", /^0 1$/];

Deno.test("systemd: a fenced service can't act", async (test) => {
  await using guests = await Guests.start({ init: "systemd", disksMb: [16] });
  const guest = guests.guest(1);
  await programs(guests);
  await guest.write("/opt/server", SERVER, "755");
  for (const [name, text] of Object.entries(UNITS)) await guest.write(`/etc/systemd/system/${name}`, `${text}\n`);
  await guest.run(`
    mkfifo /run/requests && mkfs.ext4 -q /dev/ubdb && mount /dev/ubdb /mnt
    systemctl unmask postgresql.service postgresql@.service`);
  const calls = serviceCalls(test, guest);

  await calls(
    "the same processes resume, also after a reload of systemd",
    ...PAUSE_DB,
    ...does("sh systemctl daemon-reload"),
    NEVER_RAN,
    ...does("resume db", awaits("[ -s /host/answers ]"), NO_TRACE, "stop db"),
    ...does("activate postgresql", "pause postgresql", "sh ! pg_isready -q -t 2", "resume postgresql"),
    ...does("sh pg_isready -q -t 60", "pause postgresql", "kill postgresql", "stop postgresql"),
    ...does("sh ! pgrep -x postgres", NO_TRACE),
  );

  await calls(
    "stop, restart, reload and thaw by an operator end the pause, and let no request through",
    ...["stop --no-block", "restart --no-block", "reload --no-block", "freeze db; systemctl thaw"].flatMap((
      verb,
    ): Call[] => [
      ...PAUSE_DB,
      ...does(`sh systemctl ${verb} db; sleep 1`),
      ["held db", /another program unfroze the cgroup/],
      ...does("kill db", isDown("db"), "stop db", NO_TRACE),
      NEVER_RAN,
    ]),
  );

  for (const verb of ["stop", "switchStop"]) {
    await calls("an agent dies during a pause", ...PAUSE_DB);
    await calls(
      `${verb} then kills first, waits for no stop command, and leaves nothing in the way`,
      ...does(`${verb} db`, NO_TRACE),
      NEVER_RAN,
      ...does("activate slow", "pause slow", `${verb} slow`, NO_TRACE),
    );
  }

  const locked = String.raw`locked@a\x2db`;
  await calls(
    "neither Restart=, a watchdog, a socket nor the rest of a start brings it back",
    ...PAUSE_DB,
    ...does("sh systemctl kill -s KILL db", isDown("db")),
    NEVER_RAN,
    ...does("activate db", NO_TRACE, "stop db"),
    ...does(`start ${locked}`, `activate ${locked}`, `stop ${locked}`),
    // Without the assertion, which newer versions of systemd skip at an automatic restart.
    ...does(`activate ${locked}`, "sh rm /run/systemd/system/locked*/*-start.conf; systemctl daemon-reload"),
    ...does(`pause ${locked}`, `sh systemctl kill -s KILL "${locked}"`, isDown(`"${locked}"`), `stop ${locked}`),
    ...does("activate watched", "pause watched"),
    ["held watched", /is stopping|has exited/],
    ...does(isDown("watched"), "stop watched"),
    ...does("activate woken.socket", "pause woken.socket", 'sh bash -c ": </dev/tcp/127.0.0.1/7000"; sleep 1'),
    ...does("sh ! systemctl -q is-active woken", "stop woken.socket", "activate woken.socket", "stop woken.socket"),
    ...does(
      "starting recovering",
      "sh systemctl start --no-block recovering",
      awaits("pgrep -xf /bin/sleep.7002 >/dev/null"),
    ),
    ...does("kill recovering", isDown("recovering"), "stop recovering", "sh ! test -e /run/recovered", NO_TRACE),
  );

  const job = "pgrep -xf /bin/sleep.7001 >/dev/null";
  await calls(
    "the job of a timer or a path ends with it, and a kernel service is not fenced by a kill",
    ...["job.timer", "job.path"].flatMap((unit) =>
      ["stop", "switchStop"].flatMap((verb) =>
        does("sh systemctl reset-failed", `start ${unit}`, awaits(job), `${verb} ${unit}`, `sh ! ${job}`)
      )
    ),
    ...does("activate job.timer", awaits(job), "kill job.timer", awaits(`! ${job}`), "stop job.timer"),
    ...does("start helper", "activate kernel"),
    ["pause kernel", /^threw .*has `RemainAfterExit=yes`, so its work may continue outside the unit's processes/],
    ["kill kernel", /^false$/],
    ["switchKill kernel", /^1 .*: kernel.service$/],
    ...does(NO_TRACE),
  );

  await calls(
    "a process that is blocked on suspended storage is paused, and stays so when the storage returns",
    ...does("sh fsfreeze -f /mnt", "activate writer", awaits("pgrep -r D -f mnt/ro[w] >/dev/null")),
    ...does("pause writer", isSecured("writer"), "resume writer", "pause writer", isSecured("writer")),
    ["sh cat /sys/fs/cgroup/system.slice/writer.service/baton-paused/cgroup.events", /frozen 0/],
    ...does("sh fsfreeze -u /mnt; sleep 1; ! test -e /run/written"),
    ...does("resume writer", awaits("[ -e /run/written ]"), "stop writer"),
  );

  await guest.write("/opt/nfs", NFS);
  await calls(
    "a lock on NFS ends the pause of its holder only",
    ...does("sh bash /opt/nfs", "activate locker", awaits("[ -e /run/locked ]")),
    ...PAUSE_DB,
    ...does("pause locker"),
    ["held locker", /holds a network file lock on \/nfs/],
    ...does("kill locker", "sh flock /nfs/lock true", "stop locker", "resume db", "stop db"),
    ...does("sh umount /nfs; echo 0 >/proc/fs/nfsd/threads"),
  );

  await calls(
    "an uninstall removes the drop-ins",
    ...does("removeBars", "sh systemctl daemon-reload; find /run/systemd/system -name zz-baton\\*"),
  );

  // Like the agent's unit, this one keeps a shutdown from stopping the service.
  await test.step("a shutdown ends the pause, and lets no request through", async () => {
    const words = [...PAUSE_DB.map(([call]) => call), "sh systemctl --no-block poweroff", "held db", "kill db"];
    await guest.write("/opt/agent", `/host/deno run -A /host/service_calls.js '${words.join("' '")}' >/host/said`);
    await guest.run("systemd-run -q -p After=db.service -p KillSignal=SIGCONT -E HOME=/root sh /opt/agent");
    await guest.off(180_000);
    assert.match(await Deno.readTextFile(`${guests.folder}/said`), /shutting down\ntrue\n$/);
    assert.equal(await Deno.readTextFile(`${guests.folder}/answers`), "");
  });
});
