/** The package of npm as a service of systemd. The guest has no Node, so this does what the launcher does. */
import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { LAZY_IMPORTS, PACKAGE_FLAGS } from "../../../core/base/own_command.ts";
import { run } from "../../kit/commands.ts";
import { ROOT } from "../../unit/docs_pages.ts";
import { clusterFile, installService, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { shiftOwners } from "../../kit/guests/container_image.ts";

const SLOW_MS = 300_000;
const BATON = `HOME=/nowhere /host/deno ${
  PACKAGE_FLAGS.join(" ")
} ${LAZY_IMPORTS} --env-file=/host/npm/runtime.env /host/npm/main.js`;

async function buildPackage(directory: string): Promise<void> {
  const builder = `${ROOT}/packaging/npm/main.ts`;
  // The runs for two releases of Debian would otherwise write `dist/npm` at once.
  using turn = await Deno.open(builder);
  await turn.lock(true);
  await run([Deno.execPath(), "run", "-A", builder], undefined, SLOW_MS);
  await cp(`${ROOT}/dist/npm`, directory, { recursive: true });
  shiftOwners(directory);
}

Deno.test("npm: baton install makes a service of the package, and baton restart keeps its group running", async () => {
  await using guests = await startContainers();
  const guest = guests.guest(1);
  await guests.bring(Deno.execPath(), "deno");
  await buildPackage(`${guests.directory}/npm`);
  await installService(guest, "app");
  await guest.write(
    "/root/cluster.yaml",
    clusterFile([guest], "groups: { main: { resources: { app: { type: service, service: app } } } }"),
  );
  await guest.write("/root/baton.key", crypto.randomUUID());
  await withJournal(guest, async () => {
    // The unit of a machine with SELinux starts the runtime through another program.
    await guest.write("/etc/selinux/config", "SELINUX=enforcing\n");
    await guest.run(`cd /root && ${BATON} install --now`, SLOW_MS);
    assert.match(await guest.run("systemctl cat baton"), /^ExecStart=\/usr\/bin\/env \/host\/deno /m);
    await guest.up("systemctl -q is-active app", SLOW_MS);
    const pid = () => guest.run("systemctl show -p MainPID --value app");
    const before = await pid();
    assert.match(await guest.run(`${BATON} restart --wait 180`, SLOW_MS), /main kept running/);
    await guest.run("systemctl reload baton", SLOW_MS);
    assert.equal(await pid(), before);
  });
});
