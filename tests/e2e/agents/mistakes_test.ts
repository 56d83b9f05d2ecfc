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
    await fails(standby.ask("reload", "--dry-run"), /the new check "\S+" fails on server\d.*--force/);
    await fails(standby.ask("reload"), /nothing was changed/);
    await succeeds(standby.ask("reload", "--dry-run", "--force"));
    await site.runs(site.file());

    const more = `monitors: { far: { ${check}, recovery: { target: LocalServer, finalAction: none } } }\n`;
    await site.write(site.file({ more }), [standby]);
    assert.match(await succeeds(standby.ask("reload")), /warning: the new check "far" fails/);
    assert.equal(site.starts, 1);
  },
);

editTest("a change with which the group does not start is undone, and the edit is kept", async (site, active) => {
  const wrong = site.file().replace("mkdir up 2>", "exit 3; mkdir up 2>");
  await site.write(wrong, [active]);
  await fails(active.ask("reload", "--allow-restart"), /web failed to start on .*set-aside\.yaml/);
  await site.runs(site.file());
  for (const machine of site.machines) assert.equal(read(machine, "cluster.yaml"), site.file());
  assert.equal(read(active, "state/set-aside.yaml"), wrong);
  assert.match(await succeeds(active.ask("rollback", "--list")), /generation 1, .*\(undone\)/);
});

editTest(
  "a rollback restores an earlier configuration, and obeys the refusals of an apply",
  async (site, _, standby) => {
    await fails(standby.ask("rollback"), /no earlier configuration/);
    const changed = site.file().replace("echo >>starts", "echo  >>starts");
    await site.write(changed, [standby]);
    await succeeds(standby.ask("reload", "--allow-restart"));
    await fails(standby.ask("rollback"), /--allow-restart/);
    await site.runs(changed);
    await succeeds(standby.ask("rollback", "--allow-restart"));
    await site.runs(site.file());
    const { configurations } = JSON.parse(await succeeds(standby.ask("rollback", "--list", "--json")));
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
  await succeeds(active.ask("reload"));
  await ran("first");

  await save("broken", "if true; then\n");
  await until("the status reports it", async () => /mine\.sh/.test((await active.ask("status")).text));
  await ran("first");
  assert.equal((await active.baton("check")).status, 2);

  await save("second");
  await ran("second");
  const text = await succeeds(active.ask("reload"));
  assert.match(text, /copy.*: mine\.sh/);
  assert.doesNotMatch(text, /no effect/);
  assert.equal(site.starts, 1);
});

editTest("a group and a resource restart in place, from any server", async (site, active, standby) => {
  assert.match(await succeeds(standby.ask("restart", "web")), new RegExp(`restarted on ${active.name}`));
  assert.deepEqual([site.starts, site.active], [2, active]);
  await succeeds(active.ask("restart", "app"));
  assert.deepEqual([site.starts, site.active], [3, active]);
  await fails(active.ask("restart", "wbe"), /use one of web, app/);
  await succeeds(active.ask("stop", "web"));
  await fails(standby.ask("restart", "web"), /is not online/);
  await succeeds(standby.ask("thaw", "--all"));
});

editTest("a server with an empty disk fetches the drop-ins from the cluster", async (site, active, standby) => {
  await Deno.mkdir(join(active.directory, "plugins"), { recursive: true });
  await Deno.writeTextFile(join(active.directory, "plugins/mine.sh"), "true\n");
  const text = site.file({ more: "monitors: { mine: { type: mine } }\n" });
  await site.write(text, [active]);
  await succeeds(active.ask("reload"));
  await standby.stop();
  for (const name of ["state", "plugins"]) await Deno.remove(join(standby.directory, name), { recursive: true });
  standby.start();
  await site.runs(text);
  assert.deepEqual([read(standby, "plugins/mine.sh"), site.starts], ["true\n", 1]);
});
