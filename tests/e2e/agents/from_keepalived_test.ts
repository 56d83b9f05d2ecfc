/** Runs the configuration that docs/migrating.md translates from keepalived, on two real agents. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { openPair } from "./pair.ts";
import { until } from "../../kit/wait.ts";

const PAGE = await Deno.readTextFile(new URL("../../../docs/migrating.md", import.meta.url));
const GROUPS = /^groups:[^`]*/m.exec(PAGE)![0];

Deno.test("from keepalived: the address follows the tracked script and fails back, and the notify script is called", async () => {
  await using pair = await openPair("", "{ detection: 4s }", (directory) => GROUPS.replaceAll("/etc/ha", directory));
  const { directory } = pair;
  const scripts = {
    "check.sh": `test ! -e ${directory}/$BATON_SERVER.broken`,
    "notify.sh": `echo "$@" >>${directory}/$BATON_SERVER.told`,
  };
  for (const [name, text] of Object.entries(scripts)) {
    await Deno.writeTextFile(`${directory}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  }
  const has = (server) => existsSync(`${directory}/${server}/machine/nics/eth0/addresses/10.0.1.100`);
  const lastNotification = (server) => Deno.readTextFileSync(`${directory}/${server}.told`).trim().split("\n").at(-1);
  const isMaster = (server, other) =>
    until(`${server} is master`, () => has(server) && lastNotification(server) === "INSTANCE main MASTER").then(() =>
      assert.deepEqual([has(other), lastNotification(other)], [false, "INSTANCE main BACKUP"])
    );
  pair.host("server1").start();
  pair.host("server2").start();
  await isMaster("server1", "server2");
  await Deno.writeTextFile(`${directory}/server1.broken`, "");
  await isMaster("server2", "server1");
  await Deno.remove(`${directory}/server1.broken`);
  await isMaster("server1", "server2");
});
