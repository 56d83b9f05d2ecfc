/** The package of npm as a service of systemd. The guest has no Node, so this does what the launcher does. */
import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { LAZY_IMPORTS, PACKAGE_FLAGS } from "../../core/base/own_command.ts";
import { run } from "../lab/commands.ts";
import { ROOT } from "../unit/docs_pages.ts";
import { clusterFile, installService, withJournal } from "./lab/baton.ts";
import { Guests } from "./lab/guests.ts";

const SLOW_MS = 300_000;
const BATON = `HOME=/nowhere /host/deno ${
  PACKAGE_FLAGS.join(" ")
} ${LAZY_IMPORTS} --env-file=/host/npm/runtime.env /host/npm/main.js`;

Deno.test("npm: baton install makes a service of the package, and baton restart keeps its group running", async () => {
  await run([Deno.execPath(), "run", "-A", `${ROOT}/packaging/npm/main.ts`], undefined, SLOW_MS);
  await using guests = await Guests.start({ init: "systemd", memoryMb: 1_024 });
  const guest = guests.guest(1);
  await guests.bring(Deno.execPath(), "deno");
  await cp(`${ROOT}/dist/npm`, `${guests.folder}/npm`, { recursive: true });
  await installService(guest, "app");
  await guest.write(
    "/root/cluster.yaml",
    clusterFile([guest], "groups: { main: { resources: { app: { type: service, service: app } } } }"),
  );
  await guest.write("/root/baton.key", crypto.randomUUID());
  await withJournal(guest, async () => {
    await guest.run(`cd /root && ${BATON} install --now`, SLOW_MS);
    await guest.up("systemctl -q is-active app", SLOW_MS);
    const pid = () => guest.run("systemctl show -p MainPID --value app");
    const before = await pid();
    assert.match(await guest.run(`${BATON} restart --wait 180`, SLOW_MS), /main kept running/);
    assert.equal(await pid(), before);
  });
});
