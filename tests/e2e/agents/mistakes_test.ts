/** A change that is valid but wrong is refused or undone, and an operator can roll back. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { editTest } from "./edit_site.ts";
import { until } from "../../kit/wait.ts";

const read = ({ directory }, name) => Deno.readTextFileSync(join(directory, name));

async function succeeds(running) {
  const { status, text } = await running;
  assert.equal(status, 0, text);
  return text;
}

async function fails(running, pattern) {
  const { status, text } = await running;
  assert.equal(status, 1, text);
  assert.match(text.replace(/\s+/g, " "), pattern);
}

editTest(
  "a check that fails against the running service is refused, unless it only reports",
  async (site, _, standby) => {
    const check = `type: tcp, host: 127.0.0.1, port: ${freePort()}`;
    await site.write(site.file({ more: `        check: { ${check} }\n` }), [standby]);
    await fails(site.baton(standby, "reload", "--dry-run"), /the new check "\S+" fails on server\d.*--force/);
    await fails(site.baton(standby, "reload"), /nothing was changed/);
    await succeeds(site.baton(standby, "reload", "--dry-run", "--force"));
    await site.runs(site.file());

    const more = `monitors: { far: { ${check}, recovery: { target: LocalServer, finalAction: none } } }\n`;
    await site.write(site.file({ more }), [standby]);
    assert.match(await succeeds(site.baton(standby, "reload")), /warning: the new check "far" fails/);
    assert.equal(site.starts, 1);
  },
);

editTest("a change with which the group does not start is undone, and the edit is kept", async (site, active) => {
  const wrong = site.file().replace("mkdir up 2>", "exit 3; mkdir up 2>");
  await site.write(wrong, [active]);
  await fails(site.baton(active, "reload", "--allow-restart"), /web failed to start on .*set-aside\.yaml/);
  await site.runs(site.file());
  for (const machine of site.machines) assert.equal(read(machine, "cluster.yaml"), site.file());
  assert.equal(read(active, "state/set-aside.yaml"), wrong);
  assert.match(await succeeds(site.baton(active, "rollback", "--list")), /generation 1, .*\(undone\)/);
});

editTest(
  "a rollback restores an earlier configuration, and obeys the refusals of an apply",
  async (site, _, standby) => {
    await fails(site.baton(standby, "rollback"), /no earlier configuration/);
    const changed = site.file().replace("echo >>starts", "echo  >>starts");
    await site.write(changed, [standby]);
    await succeeds(site.baton(standby, "reload", "--allow-restart"));
    await fails(site.baton(standby, "rollback"), /--allow-restart/);
    await site.runs(changed);
    await succeeds(site.baton(standby, "rollback", "--allow-restart"));
    await site.runs(site.file());
    const { configurations } = JSON.parse(await succeeds(site.baton(standby, "rollback", "--list", "--json")));
    assert.deepEqual(configurations.map(({ generation, keys }) => [generation, keys?.length]), [
      [2, 1],
      [1, 1],
      [0, undefined],
    ]);
  },
);

editTest("a script that does not parse is not used, and a good edit is", async (site, active) => {
  const [script, seen] = [join(active.directory, "plugins/mine.sh"), join(site.kit.directory, "seen")];
  const save = (word, rest = "") => Deno.writeTextFile(script, `echo ${word} >${seen}.$BATON_SERVER\n${rest}`);
  const ran = async (word) => {
    const path = `${seen}.${active.name}`;
    await Deno.remove(path).catch(() => {});
    await until(`the ${word} version runs`, () => existsSync(path) && Deno.readTextFileSync(path) === `${word}\n`);
  };
  await Deno.mkdir(join(active.directory, "plugins"), { recursive: true });
  await save("first");
  const more = "monitors: { mine: { type: mine, interval: 1s, retries: 0, recovery: { target: web } } }\n";
  await site.write(site.file({ more }), [active]);
  await succeeds(site.baton(active, "reload"));
  await ran("first");

  await save("broken", "if true; then\n");
  await until("the status reports it", async () => /mine\.sh/.test((await site.baton(active, "status")).text));
  await ran("first");
  assert.equal((await active.baton("check")).status, 2);

  await save("second");
  await ran("second");
  const text = await succeeds(site.baton(active, "reload"));
  assert.match(text, /copy.*: mine\.sh/);
  assert.doesNotMatch(text, /no effect/);
  assert.equal(site.starts, 1);
});

editTest("a group and a resource restart in place, from any server", async (site, active, standby) => {
  assert.match(await succeeds(site.baton(standby, "restart", "web")), new RegExp(`restarted on ${active.name}`));
  assert.deepEqual([site.starts, site.active], [2, active]);
  await succeeds(site.baton(active, "restart", "app"));
  assert.deepEqual([site.starts, site.active], [3, active]);
  await fails(site.baton(active, "restart", "wbe"), /use one of web, app/);
  await succeeds(site.baton(active, "stop", "web"));
  await fails(site.baton(standby, "restart", "web"), /is not online/);
  await succeeds(site.baton(standby, "thaw", "--all"));
});

editTest("a server with an empty disk fetches the drop-ins from the cluster", async (site, active, standby) => {
  await Deno.mkdir(join(active.directory, "plugins"), { recursive: true });
  await Deno.writeTextFile(join(active.directory, "plugins/mine.sh"), "true\n");
  const text = site.file({ more: "monitors: { mine: { type: mine } }\n" });
  await site.write(text, [active]);
  await succeeds(site.baton(active, "reload"));
  await standby.stop();
  for (const name of ["state", "plugins"]) await Deno.remove(join(standby.directory, name), { recursive: true });
  standby.start();
  await site.runs(text);
  assert.deepEqual([read(standby, "plugins/mine.sh"), site.starts], ["true\n", 1]);
});
