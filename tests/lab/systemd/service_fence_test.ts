/** Pausing and killing units under real systemd. */
import assert from "node:assert/strict";
import { startContainers } from "../../kit/guests/container.ts";
import { RELEASE } from "../../kit/guests/image.ts";
import { awaits, type Call, does, serviceCalls } from "../../kit/guests/service_calls.ts";
import { installFenced, isSecured, PAUSE_DB } from "../../kit/guests/shared/fence.ts";

const SLEEP = "ExecStart=/bin/sleep infinity";
const UNITS = {
  "slow.service": "[Service]\nExecStart=-/bin/sleep infinity\nExecStop=/bin/sleep 7000\nExecStopPost=/bin/sleep 7000",
  "locked@.service": `[Service]\n${SLEEP}\nRestart=always\nDynamicUser=yes\nInaccessiblePaths=/run/baton-fencing`,
  "watched.service": `[Service]\n${SLEEP}\nWatchdogSec=10\nTimeoutStopSec=5\nRestart=always`,
  "woken.service": `[Service]\n${SLEEP}`,
  "woken.socket": "[Socket]\nListenStream=127.0.0.1:7000",
  "job.service": "[Service]\nType=oneshot\nSlice=a-b.slice\nExecStart=/bin/sleep 7001",
  "job.timer": "[Timer]\nOnActiveSec=1\nAccuracySec=1ms",
  "job.path": "[Path]\nPathExists=/run",
  "recovering.service": "[Service]\nExecStartPre=-/bin/sleep 7002\nExecStart=/bin/touch /run/recovered",
  "kernel.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\nExecStop=/bin/true",
  "legacy.service": "[Service]\nType=forking\nRemainAfterExit=yes\nGuessMainPID=no\n" +
    'ExecStart=sudo su - postgres -c "setsid -f sleep 7003"',
  "report.service": "[Unit]\nRequires=legacy.service\n[Service]\nExecStart=sleep 7004\nRestart=always\nRestartSec=0",
  "unrelated.service": '[Service]\nExecStart=su - postgres -c "exec sleep 7005"',
  "tidy.service": `[Service]\n${SLEEP}\nRestart=always\nExecStopPost=touch /run/tidied`,
  "helper.service": `[Unit]\nPartOf=kernel.service\n[Service]\n${SLEEP}`,
};

const isDown = (unit: string) => awaits(`systemctl is-active ${unit} | grep -qE "inactive|failed"`);
const NO_TRACE = "sh find -L /run/baton-fencing/barred -type f; ! grep -rl 1 --include=cgroup.freeze /sys/fs/cgroup";
const NEVER_RAN: Call = ["sh cat /host/answers; wc -l </run/starts", /^0 1$/];

const UNFROZEN = /another program unfroze the cgroup/;
/** Debian 12's systemd thaws a unit before each job. Debian 13's leaves it frozen, so the job itself is noticed. */
const duringJob = (reason: RegExp) => RELEASE === 12 ? UNFROZEN : reason;
/** An operator's commands, each with the reason for which it ends a pause. */
const INTERFERENCES = {
  "stop --no-block": duringJob(/systemd is stopping db.service/),
  "restart --no-block": duringJob(/systemd is stopping db.service/),
  "reload --no-block": duringJob(/a new process was started in db.service/),
  "freeze db; systemctl thaw": UNFROZEN,
};

Deno.test("systemd: a fenced service can't act", async (test) => {
  await using guests = await startContainers();
  const guest = guests.guest(1);
  await installFenced(guests, UNITS);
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
    ...Object.entries(INTERFERENCES).flatMap(([verb, reason]): Call[] => [
      ...PAUSE_DB,
      ...does(`sh systemctl ${verb} db; sleep 1`),
      ["held db", reason],
      ...does("kill db", isDown("db"), "stop db", NO_TRACE),
      NEVER_RAN,
    ]),
  );

  await calls(
    "a job that begins together with the pause ends it too, and does not hang systemd",
    ...does("activate db", "freeze db", "sh systemctl reload --no-block db; sleep 1", "hold db"),
    ["held db", duringJob(/a new process was started in db.service/)],
    ...does("kill db", "stop db", NO_TRACE),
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

  const frozen = (seconds: number) =>
    `grep -q "frozen 1" /sys/fs/cgroup$(sed -n "s/^0:://p" /proc/$(pgrep -xf "sleep ${seconds}")/cgroup)/cgroup.events`;
  await calls(
    "a login session and a dependent that starts later are fenced with the service, and another session is not",
    ...does("start unrelated", awaits('pgrep -xf "sleep 7005" >/dev/null')),
    ...does("activate legacy", "sh systemctl start report"),
    ["health legacy", /^running/],
    ...does("pause legacy", awaits(frozen(7003)), awaits(frozen(7004)), `sh ! ${frozen(7005)}`),
    ...does("resume legacy", NO_TRACE, "pause legacy", "kill legacy", awaits('! pgrep -xf "sleep 700[34]" >/dev/null')),
    ...does("stop legacy", NO_TRACE, "activate legacy", "stopWithin6s legacy", 'sh ! pgrep -xf "sleep 700[34]"'),
    ...does('sh pgrep -xf "sleep 7005" >/dev/null', "stop unrelated"),
  );

  await calls(
    "ExecStopPost runs after a kill only if that is allowed, and not for long",
    ...does("activate tidy", "pause tidy", isSecured("tidy"), "killAndCleanUp tidy"),
    ...does("stop tidy", "sh rm /run/tidied", NO_TRACE),
    ...does("activate tidy", "pause tidy", "kill tidy", "stop tidy", "sh ! test -e /run/tidied"),
    ...does("activate slow", "pause slow", isSecured("slow"), "killAndCleanUp slow", "stop slow", NO_TRACE),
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
    assert.match(await Deno.readTextFile(`${guests.directory}/said`), /shutting down\ntrue\n$/);
    assert.equal(await Deno.readTextFile(`${guests.directory}/answers`), "");
  });
});
