/** `service` resources and the unit that comes with Baton, under real systemd. */
import assert from "node:assert/strict";
import { packDeb } from "../../../packaging/packages/deb.ts";
import { packed } from "../../e2e/build/packed.ts";
import { clusterFile, install, installService, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { RELEASE, RELEASES } from "../../kit/guests/image.ts";
import { programs } from "../../kit/guests/programs.ts";
import { type Call, serviceCalls } from "../../kit/guests/service_calls.ts";
import { unitProperty, waitForRestart } from "../../kit/guests/shared/units.ts";

/** The time within which an agent starts or shuts down, also on a busy machine. */
const SLOW_MS = 120_000;

/** A systemd service, and a monitor whose final action stops the agent once `/run/broken` exists. */
const GROUPS = `groups:
  web: { resources: { app: { type: service, service: app } } }
monitors:
  sound:
    type: script
    command: [test, "!", -e, /run/broken]
    interval: 5s
    retries: 0
    recovery: { target: LocalServer, finalAction: stop-service }
`;

Deno.test("systemd: however the agent exits, its services stop, and the unit restarts it when it should", async (test) => {
  await using guests = await startContainers();
  const guest = guests.guest(1);
  await install(guests, guest, clusterFile([guest], GROUPS));
  await installService(guest, "app");
  await guest.run("rm /etc/systemd/system/baton.service && baton install && systemctl is-enabled baton", SLOW_MS);

  let run = "";
  const step = (name: string, what: () => Promise<void>) => test.step(name, () => withJournal(guest, what));

  await step("start: the group comes up with the agent", async () => {
    await guest.run("systemctl start baton", SLOW_MS);
    // The agent has notified systemd that it is ready, so it must accept connections.
    await guest.run(": </dev/tcp/127.0.0.1/7711");
    run = await waitForRestart(guest, "app");
  });

  await step("restart: the group keeps running, under a new dead man's switch", async () => {
    const switches = "cat /var/lib/baton/switch.web.pid";
    const before = (await guest.run(switches)).trim();
    await guest.run("systemctl restart baton", SLOW_MS);
    await guest.up(`[ ! -e /proc/${before} ] && [ -e /proc/$(${switches})/comm ]`, SLOW_MS);
    assert.equal(await waitForRestart(guest, "app"), run);
  });

  /** Restarts the agent, whose query for the kind of stop first runs `fault`. */
  const restartWith = async (fault: string) => {
    const wrapper = "/usr/local/sbin/systemctl";
    await guest.write(wrapper, `#!/bin/sh\n[ "$1" != list-jobs ] || ${fault}\nexec /usr/bin/systemctl "$@"\n`);
    await guest.up("baton status | grep -Eq '^web +online'", SLOW_MS);
    await guest.run(`chmod +x ${wrapper} && /usr/bin/systemctl restart baton && rm ${wrapper}`, SLOW_MS);
  };

  await step("restart: the group keeps running when systemd is slow to answer", async () => {
    await restartWith("sleep 7");
    assert.equal(await waitForRestart(guest, "app"), run);
  });

  await step("restart: without an answer the group stops, and the journal says why", async () => {
    await restartWith("exit 1");
    run = await waitForRestart(guest, "app", run);
    await guest.run("journalctl -u baton | grep -q 'could not ask systemd'");
  });

  await step("stop and start: the group goes down gracefully and comes up again", async () => {
    await guest.run("systemctl stop baton && systemctl start baton", SLOW_MS);
    run = await waitForRestart(guest, "app", run);
  });

  await step("kill -9 of everything in the unit: the dead man's switch is not in it, and stops the group", async () => {
    await guest.run("systemctl kill --signal=KILL --kill-whom=all baton && systemctl stop baton");
    await guest.up("! systemctl -q is-active app", 20_000);
    assert.equal(await unitProperty(guest, "baton", "MainPID"), "0");
  });

  await step("a missing file: the committed configuration runs", async () => {
    await guest.run("mv /etc/baton/cluster.yaml /etc/baton/right.yaml && systemctl start baton", SLOW_MS);
    run = await waitForRestart(guest, "app", run);
    await guest.run("systemctl stop baton", SLOW_MS);
  });

  await step("no committed configuration either: the start is repeated until the file is there", async () => {
    await guest.run("rm /var/lib/baton/committed.json && ! systemctl start baton", SLOW_MS);
    await guest.up('[ "$(systemctl show --value -p ExecMainStatus baton)" = 2 ]', SLOW_MS);
    await guest.up('[ "$(systemctl show --value -p NRestarts baton)" -ge 1 ]', SLOW_MS);
    await guest.run("mv /etc/baton/right.yaml /etc/baton/cluster.yaml");
    run = await waitForRestart(guest, "app", run);
  });

  await step("a final action makes the agent exit with 3, and it stays down", async () => {
    const restarts = await unitProperty(guest, "baton", "NRestarts");
    await guest.run("touch /run/broken");
    await guest.up("systemctl -q is-failed baton", SLOW_MS);
    assert.equal(await unitProperty(guest, "baton", "ExecMainStatus"), "3");
    assert.equal(await unitProperty(guest, "baton", "NRestarts"), restarts);
    assert.equal(await unitProperty(guest, "app", "ActiveState"), "inactive");
  });

  await step("the journal of systemd has the lines with their priorities and fields", async () => {
    const lines = (filter: string) => guest.run(`journalctl --no-pager -o cat -u baton ${filter}`);
    assert.match(await lines("BATON_GROUP=web BATON_CODE=won BATON_EPOCH=1"), /^n1 acquired web \(epoch 1\): .*\n$/);
    const grave = await lines("-p warning");
    assert.match(grave, /^Monitor sound detected an error/m);
    assert.doesNotMatch(grave, /acquired web/);
  });

  await step("uninstall leaves no unit", async () => {
    await guest.run("baton uninstall", SLOW_MS);
    assert.equal(await unitProperty(guest, "baton", "LoadState"), "not-found");
  });

  await step("a package: its unit starts, an upgrade restarts only the agent, and a purge stops all", async () => {
    const installed = async (version: string) => {
      const name = await packed(packDeb, guests.directory, version, 'exec /host/baton-executable "$@"');
      return await guest.run(`dpkg --install /host/${name} 2>&1`, SLOW_MS);
    };
    await guest.run("rm /run/broken /usr/local/bin/baton && sed -i '/^monitors:/,$d' /etc/baton/cluster.yaml");
    await installed("1.0.0");
    await guest.run("systemctl enable --now baton", SLOW_MS);
    run = await waitForRestart(guest, "app", run);
    const agent = await unitProperty(guest, "baton", "MainPID");
    assert.match(await installed("1.1.0"), /the agent has restarted; web kept running/);
    assert.notEqual(await unitProperty(guest, "baton", "MainPID"), agent);
    assert.equal(await unitProperty(guest, "app", "InvocationID"), run);
    await guest.run("dpkg --purge baton && test ! -e /var/lib/baton", SLOW_MS);
    assert.equal(await unitProperty(guest, "app", "ActiveState"), "inactive");
    assert.equal(await unitProperty(guest, "baton", "LoadState"), "not-found");
  });
});

const SLEEP = "ExecStart=/bin/sleep infinity";
/** Units that systemd reports as started or stopped when they are not, or that it starts by itself. */
const UNITS = {
  "leaky.service":
    `[Service]\nExecStart=/bin/sh -c '(trap "" TERM; exec sleep 7001) & exec sleep infinity'\nKillMode=process`,
  "eager.service": `[Service]\n${SLEEP}\nRestart=always\nRestartSec=0\nExecStop=/bin/sleep 7002`,
  // Another manager runs the service: one unit has only its client, the other one only commands.
  "boxed.service": "[Service]\nExecStart=/opt/docker infinity\nExecStop=/bin/sh -c 'sleep 2; touch /run/boxed'",
  "handed.service":
    "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\nExecStop=/bin/sh -c 'sleep 2; touch /run/handed'",
  "old.service": "[Service]\nType=forking\nRemainAfterExit=yes\nGuessMainPID=no\nKillMode=process\n" +
    "ExecStart=/bin/sh -c 'sleep 7004 &'\nExecStop=/bin/sleep 7005",
  "patient.service": `[Service]\n${SLEEP}\nRestart=always\nRestartSec=1h`,
  "whole.target": "[Unit]\nWants=part@a\\x2db.service",
  "part@.service":
    "[Unit]\nPartOf=whole.target\nBefore=whole.target\n[Service]\nExecStart=/bin/sleep 7003\nKillMode=none",
  "skipped.service": `[Unit]\nConditionPathExists=/nowhere\n[Service]\n${SLEEP}`,
  "empty.service": "[Service]\nExecStart=/nowhere",
  "once.service": "[Service]\nType=oneshot\nExecStart=/bin/true",
  "interrupted.service": "[Service]\nExecStartPre=/bin/sh -c 'echo >>/run/starts; systemctl daemon-reexec; sleep 1'\n" +
    SLEEP,
  "woken.service": `[Service]\n${SLEEP}`,
  "woken.socket": "[Socket]\nListenStream=/run/woken\n[Install]\nWantedBy=sockets.target",
  "real.service": `[Service]\n${SLEEP}\n[Install]\nWantedBy=multi-user.target\nAlias=nick.service`,
  "needed.service": `[Service]\n${SLEEP}`,
  "needy.service": `[Unit]\nRequires=needed.service\n[Service]\n${SLEEP}\n[Install]\nWantedBy=multi-user.target`,
  // Debian's own units, with a database that is slow to stop and notes when it begins.
  "postgresql@.service.d/slow.conf":
    "[Service]\nExecStop=\nExecStop=/bin/sh -c 'echo database >>/host/stops; sleep 2'\n" +
    "ExecStop=/usr/bin/pg_ctlcluster --skip-systemctl-redirect -m fast %i stop",
};

const VERSION = RELEASES[RELEASE].postgresql;

const DATABASE = `groups:
  db:
    resources:
      db1: { type: service, service: postgresql }
      front: { type: script, start: [/bin/true], stop: [/bin/sh, -c, "sleep 3; echo front >>/host/stops"] }
`;

Deno.test("systemd: a service includes everything that belongs to its unit", async (test) => {
  await using guests = await startContainers();
  const guest = guests.guest(1);
  await programs(guests);
  for (const [name, text] of Object.entries(UNITS)) await guest.write(`/etc/systemd/system/${name}`, `${text}\n`);
  await guest.run(`
    cp /bin/sleep /opt/docker
    systemctl enable woken.socket real needy`);

  const calls = serviceCalls(test, guest);
  const [done, ok, none] = [/^done$/, /^0$/, /^1$/];

  await calls(
    "Debian's postgresql: the stop and the kill reach the database, and its crash and a failed start are seen",
    ["start postgresql", done],
    ["health postgresql", /^running/],
    ["members postgresql", /postgres \(process/],
    ["stop postgresql", done],
    ["sh pgrep -x postgres", none],
    ["start postgresql", done],
    ["switchStop postgresql", ok],
    ["sh pgrep -x postgres", none],
    ["start postgresql", done],
    ["switchKill postgresql", ok],
    ["switchStop postgresql", ok],
    ["sh pgrep -x postgres", none],
    ["start postgresql", done],
    ["health postgresql", /^running/],
    [`sh kill -9 $(head -1 /run/postgresql/${VERSION}-main.pid)`, ok],
    ["untilDown postgresql", done],
    ["health postgresql", new RegExp(`^down postgresql@${VERSION}-main.service`)],
    ["stop postgresql", done],
    [`sh echo wrong >/etc/postgresql/${VERSION}/main/conf.d/wrong.conf`, ok],
    ["start postgresql", new RegExp(`^threw .*did not start: postgresql@${VERSION}-main.service is failed`)],
    [`sh rm /etc/postgresql/${VERSION}/main/conf.d/wrong.conf`, ok],
    ["stop postgresql", done],
  );

  await calls(
    "a database that was started by hand ends with its unit, and a process that only has its old number does not",
    [`sh su - postgres -c "pg_ctlcluster ${VERSION} main start" >/dev/null`, ok],
    ["stop postgresql", done],
    ["sh pgrep -x postgres", none],
    ["start patient", done],
    [`sh f=/run/postgresql/${VERSION}-main.pid; systemctl show -P MainPID patient >$f; touch -d -1min $f`, ok],
    ["stop postgresql", done],
    ["health patient", /^running/],
    ["stop patient", done],
    [`sh rm /run/postgresql/${VERSION}-main.pid`, ok],
  );

  await calls(
    "what KillMode leaves is waited for and ended, unless it is meant to stay",
    ["start leaky", done],
    ["stopAndKeep leaky", done],
    ["sh pgrep -cxf sleep.7001", /^0 1$/],
    ["switchStopWithin3s leaky", ok],
    ["sh pgrep -xf sleep.7001", none],
    ["start whole.target", done],
    ["switchKill whole.target", ok],
    ["switchStop whole.target", ok],
    ["sh pgrep -xf /bin/sleep.7003", none],
    ["start whole.target", done],
    ["stopWithin6s whole.target", done],
    ["sh pgrep -xf /bin/sleep.7003", none],
  );

  await calls(
    "a kill is no crash to systemd, and nothing triggers a stopped service",
    ["start eager", done],
    ["switchKill eager", ok],
    ["sh systemctl show --value -p NRestarts -p MainPID eager", /^0 0 0$/],
    ["switchStop eager", ok],
    ["start woken", done],
    ["sh systemctl is-active woken.socket", /^0 active/],
    ["stop woken", done],
    ["sh systemctl is-active woken.socket", /inactive/],
    ["start woken", done],
    ["switchStop woken", ok],
    ["sh systemctl is-active woken.socket", /inactive/],
    ["switchKill nothing", ok],
    ["switchStop nothing", ok],
    ["stop nothing", done],
  );

  await calls(
    "a kill spares the client and the stop command of a service that another manager runs",
    ["start boxed", done],
    ["members boxed", /^docker \(process \d+\)$/],
    ["start handed", done],
    ["members handed", /^$/],
    ...["boxed", "handed"].flatMap((unit): Call[] => [
      [`switchKill ${unit}`, /^1 killing processes is not enough/],
      // The stop may have finished by now.
      [`switchKill ${unit}`, /^0$|^1 killing processes is not enough/],
      [`switchStop ${unit}`, ok],
      [`sh test -e /run/${unit}`, ok],
    ]),
    ["start old", done],
    ["switchKill old", ok],
    ["switchStop old", ok],
    ["sh pgrep -f sleep.700[4-5]", none],
  );

  await calls(
    "a start that has started nothing fails, an end by design and a restart by systemd are no crash",
    ["start skipped", /^threw .*did not start: skipped.service is (skipped|stopped)/],
    ["start empty", /^threw .*did not start: empty.service is failed/],
    ["start once", done],
    ["health once", /^idle/],
    ["start patient", done],
    ["sh systemctl kill -s KILL patient; until systemctl is-active patient | grep -q activating; do sleep 1; done", ok],
    ["health patient", /^changing/],
    ["stop patient", done],
    ["health patient", /^down/],
  );

  await calls(
    "a daemon-reexec neither fails nor repeats a start",
    ["start interrupted", done],
    ["sh wc -l </run/starts", /^0 1$/],
  );

  await calls(
    "every way to start at boot is found",
    ["boot nick", /^by real.service$/],
    ["boot woken", /^by woken.socket$/],
    ["boot needed", /^by needy.service$/],
    ["boot postgresql", /^by$/],
    [`sh systemctl -q enable postgresql@${VERSION}-main`, ok],
    ["boot postgresql", new RegExp(`^by postgresql@${VERSION}-main.service$`)],
    [`sh systemctl -q disable postgresql@${VERSION}-main`, ok],
  );

  const step = (name: string, what: () => Promise<void>) => test.step(name, () => withJournal(guest, what));
  const postmaster = `$(head -1 /run/postgresql/${VERSION}-main.pid)`;
  const ready = `systemctl -q is-active postgresql && systemctl -q is-active postgresql@${VERSION}-main`;

  await step("the agent starts a crashed database again", async () => {
    await install(guests, guest, clusterFile([guest], DATABASE));
    await guest.run("systemctl start baton", SLOW_MS);
    await guest.up(`${ready} && journalctl -u baton | grep -q 'db is online'`, SLOW_MS);
    const before = (await guest.run(`echo ${postmaster}; kill -9 ${postmaster}`)).trim();
    await guest.up(`${ready} && [ ${postmaster} != ${before} ]`, SLOW_MS);
  });

  await test.step("at a shutdown the agent stops the group's resources in their order", async () => {
    await guest.up("systemctl -q is-active held-for-baton-postgresql && baton health", SLOW_MS);
    await guest.run(
      ": >/host/stops; systemd-run -q --on-active=2 --timer-property=AccuracySec=1 systemctl --no-block poweroff",
    );
    // Less than the time of the deactivation, which a stop that waits for the agent itself would use up.
    await guest.off(100_000);
    assert.equal(await guests.read("stops"), "front\ndatabase\n");
  });
});
