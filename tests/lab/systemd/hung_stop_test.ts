/** Recoveries of units that ignore their stop signal, and for which systemd would wait for ever. */
import assert from "node:assert/strict";
import { clusterFile, install, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";

const SLOW_MS = 120_000;
const UNIT = `[Service]
TimeoutStopSec=infinity
ExecStartPre=rm -f /run/hung
ExecStart=sh -c 'trap "" TERM; exec sleep infinity'
`;
const GROUPS = `groups:
  db:
    resources:
      deaf:
        type: service
        service: deaf
        check: { type: script, command: [test, "!", -e, /run/hung], interval: 2s }
        deactivation: { timeout: 15s }
`;

Deno.test("systemd: a hung service that outlasts its stop is killed and restarted, and the machine stays on", async () => {
  await using guests = await startContainers(2);
  const both = [guests.guest(1), guests.guest(2)] as const;
  for (const guest of both) {
    await guest.write("/etc/systemd/system/deaf.service", UNIT);
    await install(guests, guest, clusterFile(both, GROUPS));
    await guest.run("systemctl start baton", SLOW_MS);
  }
  const [active] = both;
  await withJournal(active, async () => {
    await active.up("journalctl -u baton | grep -q 'db is online'", SLOW_MS);
    await active.run(": >/run/hung");
    await active.up("[ ! -e /run/hung ] && systemctl -q is-active deaf", SLOW_MS);
    const journal = await active.run("journalctl -u baton");
    assert.match(journal, /The resource "deaf" did not stop within 15 s, and was killed/);
    assert.doesNotMatch(journal, /final (?:recovery )?action|no recovery attempts are left/i);
  });
});

const DEAF = "TimeoutStopSec=infinity\nKillSignal=SIGCONT\nExecStartPre=rm -f /run/%N.hung";
const USER = `\n[Service]\nTimeoutStopSec=infinity\nKillSignal=SIGCONT\nExecStart=sleep infinity`;
const SHAPES = {
  shop: `[Service]\n${DEAF}\nExecStart=sleep infinity\nExecStop=sleep infinity\n` +
    'ExecStopPost=sh -c "sleep 4; : >/run/cleaned"',
  worker: `[Unit]\nRequires=shop.service\nAfter=shop.service${USER}`,
  mover: `[Service]\n${DEAF}\nExecStart=sleep infinity`,
  backup: `[Unit]\nRequires=mover.service\nAfter=mover.service${USER}`,
  box: `[Service]\n${DEAF}\nExecStart=docker run --rm --name web image sleep 7000\nExecStopPost=docker rm -f web`,
  patient: `[Service]\n${DEAF}\nSendSIGKILL=no\nExecStart=sh -c "until rm /run/go 2>&-; do sleep 1; done"`,
};

function hangingGroup(name: string, recovery: string, deactivation: string): string {
  return `  ${name}-group:
    resources:
      ${name}:
        type: service
        service: ${name}
        deactivation: { ${deactivation} }
        check:
          type: script
          command: [sh, -c, "[ ! -e /run/${name}.hung ] || exec sleep 60"]
          interval: 2s
          timeout: 3s
          recovery: { ${recovery} }
`;
}

Deno.test("systemd: the kill of a hung service comes early, and ends no more than it must", async (test) => {
  await using guests = await startContainers(2);
  const both = [guests.guest(1), guests.guest(2)] as const;
  const groups = "groups:\n" + hangingGroup("shop", "reactivations: 1", "killAfter: 2s") +
    hangingGroup("mover", "reactivations: 0", "killAfter: 2s") +
    hangingGroup("box", "reactivations: 1", "killAfter: 2s") +
    hangingGroup("patient", "reactivations: 1", "retries: 0");
  for (const guest of both) {
    for (const [name, text] of Object.entries(SHAPES)) await guest.write(`/etc/systemd/system/${name}.service`, text);
    await guest.write("/usr/local/bin/docker", await Deno.readTextFile(new URL("engine.sh", import.meta.url)), "755");
    await install(guests, guest, clusterFile(both, groups));
    await guest.run("systemctl start baton", SLOW_MS);
  }
  const [active, standby] = both;
  const logged = (text: string) => active.up(`journalctl -u baton | grep -q '${text}'`, SLOW_MS);
  /** Shorter than the 30 s that a dependent usually gets. */
  const soonMs = 25_000;
  await withJournal(active, async () => {
    for (const name of ["shop", "mover", "box", "patient"]) await logged(`${name}-group is online`);
    await active.run("systemctl start worker backup && : >/run/patient.hung");
    const hang = async (name: string) => {
      await active.run(`: >/run/${name}.hung`);
      await active.up(`journalctl -u baton | grep -qE '(Stopping|Restarting) .*${name}'`, SLOW_MS);
    };
    const restarted = (name: string) =>
      active.up(`[ ! -e /run/${name}.hung ] && systemctl -q is-active ${name}`, soonMs);

    await test.step("a restart spares the clean-up and the dependent, and baton why has the evidence", async () => {
      const [shop, worker] = (await active.run("systemctl show --value -p MainPID shop worker")).match(/\d+/g)!;
      await hang("shop");
      await restarted("shop");
      await active.run(`test -e /run/cleaned && kill -0 ${worker}`);
      await active.up(
        `baton why shop-group | tr '\\n' ' ' | grep -E 'sleep \\([0-9, ]*${shop}[0-9, ]*\\) sleeping'`,
        soonMs,
      );
    });
    await test.step("a failover does not wait for the dependent", async () => {
      await hang("mover");
      await standby.up("systemctl -q is-active mover", soonMs);
      assert.equal(await active.run("systemctl show --value -p MainPID backup"), "0\n");
    });
    await test.step("a container is killed", async () => {
      await hang("box");
      await restarted("box");
    });
    await test.step("SendSIGKILL=no is respected, and a command on the standby shows the wait", async () => {
      const { err } = await standby.try("baton stop patient-group --wait 12");
      assert.match(err, /waiting\s+for\s+patient\.service/);
      await active.run(": >/run/go");
      await standby.run("baton stop patient-group", SLOW_MS);
      assert.doesNotMatch(await active.run("journalctl -u baton"), /"patient".* killed/);
    });
  });
});
