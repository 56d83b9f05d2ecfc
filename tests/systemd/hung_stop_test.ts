/** A recovery of a unit that ignores SIGTERM, and for which systemd would wait for ever. */
import assert from "node:assert/strict";
import { clusterFile, install, withJournal } from "../guests/baton.ts";
import { startContainers } from "../guests/container.ts";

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
