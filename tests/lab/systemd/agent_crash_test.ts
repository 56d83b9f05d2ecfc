/** The crashes of an agent under its real unit. */
import { clusterFile, install, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";

const SLOW_MS = 120_000;
/** Its stop kills the agent, so that no startup cleanup ever ends. */
const STOP = `#!/bin/sh
[ ! -e /run/poison ] || { sleep 1; systemctl kill --kill-whom=main -s KILL baton; }
pkill -f /opt/[d]aemon; true
`;
const GROUPS =
  "groups: { main: { stopTime: 5s, resources: { app: { type: script, start: [/opt/start], stop: [/opt/stop], check: { type: script, command: [pgrep, -f, /opt/daemon] } } } } }\n";
const RUNS = "pgrep -f /opt/[d]aemon";

Deno.test("systemd: a crashing agent harms neither a frozen daemon nor a failover", async (test) => {
  await using guests = await startContainers(3);
  const [one, two] = guests.all;
  for (const guest of guests.all) {
    await guest.write("/opt/daemon", "#!/bin/sh\nwhile echo working; do sleep 0.2; done\n", "755");
    await guest.write("/opt/start", "#!/bin/sh\nsetsid /opt/daemon </dev/null &\n", "755");
    await guest.write("/opt/stop", STOP, "755");
    await install(guests, guest, clusterFile(guests.all, GROUPS, "10s"));
    await guest.run("systemctl start baton", SLOW_MS);
  }
  await one.up(`${RUNS} && baton health`, SLOW_MS);

  await test.step("a daemon that logs to its inherited output survives the kill of the agent's unit", () =>
    withJournal(one, async () => {
      await one.run(`baton freeze main && systemctl kill -s KILL baton && sleep 1 && ${RUNS}`, SLOW_MS);
      await one.up("baton thaw main", SLOW_MS);
    }));

  await test.step("a standby takes over from an agent that dies in every startup cleanup", () =>
    withJournal(one, async () => {
      await one.run(": >/run/poison; baton restart app --wait 0; true", SLOW_MS);
      await two.up(RUNS, SLOW_MS);
      await one.run(`! ${RUNS} && rm /run/poison && journalctl -u baton | grep -q 'keeps crashing'`);
      await one.up("baton health", SLOW_MS);
    }));
});
