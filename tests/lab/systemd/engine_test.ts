/** Units whose containers outlive them. `engine.sh` stands in for the engine. */
import assert from "node:assert/strict";
import { clusterFile, install, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { awaits, type Call, does, serviceCalls } from "../../kit/guests/service_calls.ts";
import { installFenced } from "../../kit/guests/shared/fence.ts";

const ENGINE = await Deno.readTextFile(new URL("engine.sh", import.meta.url));
const RUN = "docker run --rm --name web image sleep 7000";
const UNITS = {
  post: `ExecStart=${RUN}\nExecStopPost=docker rm -f web`,
  ignored: `Environment=BOX=web\nExecStart=${RUN.replace("web", "${BOX}")}\nExecStopPost=-docker rm -f \${BOX}`,
  restarting: `ExecStart=${RUN}\nExecStopPost=docker rm -f web\nRestart=always\nRestartSec=1h`,
  detached: `Type=oneshot\nRemainAfterExit=yes\nExecStart=${RUN.replace("run", "run -d")}\nExecStop=docker stop web`,
  wrapped: "ExecStart=/opt/wrapper",
  unnamed: "ExecStart=docker run --rm image sleep 7000",
  twinned: "ExecStartPre=docker run -d --name twin image sleep 7002\nExecStart=docker run --rm image sleep 7000",
  chained: `ExecStart=sh -c "${RUN} && echo done"`,
  migrating: "ExecStart=/opt/native run --rm image sleep 7000",
  sharing: "ExecStart=/opt/native start other",
};

const RUNS = 'pgrep -xf "sleep 7000" >/dev/null';
const [GONE, CRASH] = [`sh ! ${RUNS}`, `sh kill -9 $(pgrep -xf "sleep 7000"); while ${RUNS}; do sleep 0.1; done`];
const [DOWN, HUNG, UP] = [
  "sh : >/run/engine/down",
  "sh : >/run/engine/hung",
  "sh rm -f /run/engine/down /run/engine/hung",
];
const UNCONFIRMED = /its container may still be running/;

/** Starts a unit, and waits until Baton has found its container. */
function started(unit: string): Call[] {
  const found = `grep -qsE "${
    unit === "twinned" ? "" : "own.{4}[0-9a-f]{64}.*"
  }.local.[,}]" /run/baton-fencing/containers/${unit}.service`;
  return does(UP, "sh systemctl reset-failed", `activate ${unit}`, `watch ${unit} ${RUNS} && ${found}`);
}
const isRecorded = (unit: string) => `test -e /run/baton-fencing/containers/${unit}.service`;
const failed = (unit: string) => awaits(`systemctl show -p SubState ${unit} | grep -qE "failed|auto-restart"`);

Deno.test("systemd: a unit has stopped only when its container has ended", async (test) => {
  await using guests = await startContainers();
  const guest = guests.guest(1);
  await installFenced(
    guests,
    Object.fromEntries(Object.entries(UNITS).map(([name, text]) => [`${name}.service`, `[Service]\n${text}`])),
  );
  await guest.write("/opt/wrapper", `#!/bin/sh\n${RUN}\n`, "755");
  await guest.write("/opt/native", '#!/bin/sh\ndocker "$@"\nexec sleep 7003\n', "755");
  await guest.write("/usr/local/bin/docker", ENGINE, "755");
  await guest.run("docker run -d --name other image sleep 7001");
  const calls = serviceCalls(test, guest);

  await calls(
    "a server that never ran the container needs no engine, even after a failed start",
    ...does(DOWN, "stop post", "switchStop post"),
    ["health post", /^down/],
    ["activate detached", /^threw/],
    ...does("stop detached"),
  );

  await calls(
    "a crash is a crash, with or without the engine",
    ...[UP, DOWN].flatMap((engine) => [...started("post"), ...does(engine, CRASH, "untilDown post", "stop post")]),
  );

  for (const unit of ["post", "ignored", "restarting", "wrapped", "chained", "unnamed"]) {
    await calls(
      `${unit}: it counts as running without its engine, and is recovered when that returns`,
      ...started(unit),
      ...does(DOWN, failed(unit)),
      [`health ${unit}`, /^running .* still runs/],
      [`switchFence ${unit}`, /^false$/],
      ...does(UP, `sh ${RUNS}`),
      [`health ${unit}`, /^(?:down|changing)/],
      ...does(`stop ${unit}`, GONE),
    );
  }

  for (
    const [unit, verb] of [["post", "stop"], ["ignored", "switchStop"], ["detached", "stop"], [
      "post",
      "switchKill",
    ]] as const
  ) {
    await calls(
      `${unit}: the agent and the engine die`,
      ...started(unit),
      ...does(DOWN, ...unit === "detached" ? [] : [failed(unit)]),
    );
    await calls(`${verb} then ends the container`, ...does(`${verb} ${unit}`, GONE, `stop ${unit}`));
  }

  await calls(
    "a stop command that waits for a hung engine holds up neither a stop nor a kill",
    ...started("detached"),
    ...does(HUNG, "stopWithin6s detached", GONE),
    ...started("post"),
    ...does(HUNG, awaits("! systemctl -q is-active post")),
    ["health post", /^running .* still runs/],
    ...does("switchKill post", GONE, "stop post"),
  );

  await calls(
    "without evidence, every stop fails",
    ...started("twinned"),
    ...does(DOWN, failed("twinned")),
    ["health twinned", /^running .* may still run/],
    ["stopWithin6s twinned", UNCONFIRMED],
    ["switchKill twinned", UNCONFIRMED],
    ...does(UP),
    ["switchStopWithin3s twinned", UNCONFIRMED],
    ...does(CRASH, "sh docker stop twin", "stop twinned"),
  );

  await calls(
    "a native service can be paused once the container that prepared it has ended",
    ...does("activate migrating", `watch migrating ${RUNS} && ${isRecorded("migrating")}`, CRASH),
    ...does(`watch migrating ! ${isRecorded("migrating")}`, "activate migrating"),
    ...does("pause migrating", "resume migrating", "stop migrating"),
  );

  await calls(
    "a script that makes sure that a shared container is up does not own it",
    ...does("sh : >/run/engine/slow", "activate sharing", awaits("pgrep -x docker >/dev/null"), "stop sharing"),
    ...does('sh pgrep -xf "sleep 7001" >/dev/null'),
  );

  await calls("another container of the same image was left alone", ...does('sh pgrep -xf "sleep 7001" >/dev/null'));
});

const SLOW_MS = 120_000;
const GROUPS = `groups:
  main:
    stopTime: 10s
    resources:
      app: { type: service, service: post }
      vip: { type: floating-ip, ip: 10.77.0.100, nic: vec0 }
`;

Deno.test("systemd: a group serves on without its engine, and leaves without a power action", async (test) => {
  await using guests = await startContainers(2);
  const both = [guests.guest(1), guests.guest(2)] as const;
  for (const guest of both) {
    await guest.write("/usr/local/bin/docker", ENGINE, "755");
    await guest.write("/etc/systemd/system/post.service", `[Service]\n${UNITS.post}`);
    await install(guests, guest, clusterFile(both, GROUPS, "10s"));
    await guest.run("systemctl start baton", SLOW_MS);
  }
  const [one, two] = both;
  const serves = `${RUNS} && ip -o address | grep -qF 10.77.0.100/`;
  const loseEngine = async (guest: typeof one, how: "down" | "hung") => {
    await guest.up(
      `${serves} && systemctl -q is-active post && grep -q 'own":.".*"local"' /run/baton-fencing/containers/post.service`,
      SLOW_MS,
    );
    await guest.run(`: >/run/engine/${how}`);
    await guest.up("baton status --json | grep -q 'cut off from its container engine'", SLOW_MS);
    await guest.run(serves);
  };

  await test.step("it warns, and recovers when the engine returns", () =>
    withJournal(one, async () => {
      await loseEngine(one, "down");
      assert.match((await one.try("baton health --json")).out, /BATON WARNING.*cut off from its container engine/s);
      await one.run("rm /run/engine/down");
      await one.up(`${serves} && systemctl -q is-active post`, SLOW_MS);
    }));
  await test.step("a move ends the container", () =>
    withJournal(one, async () => {
      await loseEngine(one, "down");
      await one.run(`baton move main ${two.name} && ! ${RUNS}`, SLOW_MS);
    }));
  await test.step("so does self-fencing, while the stop command hangs", () =>
    withJournal(two, async () => {
      await loseEngine(two, "hung");
      const boot = await two.bootId();
      await one.pullPower();
      await two.up(`! ${RUNS} && ! test -e /run/baton-fencing/containers/post.service`, SLOW_MS);
      assert.equal(await two.bootId(), boot);
      assert.doesNotMatch(await two.run("journalctl -u baton"), /final (?:recovery )?action/i);
    }));
});

Deno.test("systemd: a move that can't identify the container leaves the group serving", async () => {
  await using guests = await startContainers(2);
  const both = [guests.guest(1), guests.guest(2)] as const;
  const groups = GROUPS.replace("service: post", "service: twinned");
  for (const guest of both) {
    await guest.write("/usr/local/bin/docker", ENGINE, "755");
    await guest.write("/etc/systemd/system/twinned.service", `[Service]\n${UNITS.twinned}`);
    await install(guests, guest, clusterFile(both, groups, "10s"));
    await guest.run("systemctl start baton", SLOW_MS);
  }
  const [one, two] = both;
  const serves = `${RUNS} && ip -o address | grep -qF 10.77.0.100/`;
  await withJournal(one, async () => {
    await one.up(`${serves} && grep -q '"local"' /run/baton-fencing/containers/twinned.service`, SLOW_MS);
    await one.run(": >/run/engine/down");
    await one.up("baton status --json | grep -q 'cut off from its container engine'", SLOW_MS);
    assert.match(await one.run(`! baton move main ${two.name} 2>&1`, SLOW_MS), /keeps\s+running/);
    await one.run(`! baton stop main --timeout 3s && ${serves}`, SLOW_MS);
    await one.run('pkill -9 -xf "sleep 700[02]"');
    await one.run(`baton stop main && baton move main ${two.name}`, SLOW_MS);
    await two.run(serves);
    assert.doesNotMatch(await one.run("journalctl -u baton"), /final (?:recovery )?action/i);
  });
});
