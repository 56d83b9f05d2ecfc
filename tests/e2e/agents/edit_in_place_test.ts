/** `cluster.yaml` is edited in place, by hand or by a tool, and the agents are restarted or reloaded. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { contains } from "./facts.ts";
import { until } from "../../kit/wait.ts";
import { editTest, NAMES, newPorts } from "./edit_site.ts";
import { replyOf } from "../../kit/agents.ts";

editTest("a rename takes effect only when all servers have restarted with it", async (site, active, standby) => {
  const text = site.file({ group: "shop" });
  await site.write(text);
  await site.restart(standby);
  await site.all("the standby waits", ({ file }) => file.waits?.servers?.join() === active.name, [standby]);
  const { text: output } = await standby.ask("status");
  assert.match(output.replaceAll(/\s+/g, " "), new RegExp(`WARNING.*${active.name}`));
  assert.deepEqual([site.active, site.starts], [active, 1]);
  await site.restart(active);
  await site.runs(text);
});

editTest(
  "a server without a committed configuration does not start a renamed group beside the others",
  async (site, active, standby) => {
    await standby.stop();
    await Deno.remove(join(standby.directory, "state/committed.json"));
    await site.write(site.file({ group: "shop" }), [standby]);
    standby.start();
    await site.all(
      "it says why",
      ({ view }) => contains(view.groups[0].waiting, { kind: "witness-empty", group: "shop", differs: true }),
      [standby],
    );
    assert.deepEqual([site.active, site.starts], [active, 1]);
  },
);

editTest(
  "after a typo and a restart of both, the committed configuration runs, and the status names the line",
  async (site) => {
    await site.write(site.file().replace("timing: standard", "timing: standart"));
    await site.restart(...site.machines);
    await site.runs(site.file());
    await site.all("the error is shown", ({ file }) => /cluster\.yaml:3:\d+: .*standard/.test(file.waits?.text));
    await site.write(site.file());
    await site.all("the warning ends", ({ file }) => file.waits === null);
  },
);

editTest("a stopped cluster starts with other addresses and another witness", async (site) => {
  const text = site.file({ ports: newPorts(), bucket: "votes-two" });
  await site.write(text);
  await site.restart(...site.machines);
  await site.runs(text);
});

editTest("two servers are added at once", async (site, _active, _standby, sandbox) => {
  const text = site.file({ servers: [...NAMES, "server3", "server4"] });
  await site.write(text);
  await site.restart(...site.machines);
  for (const name of ["server3", "server4"]) (await site.kit.add(name, text, { env: sandbox.env("server1") })).start();
  await site.runs(text);
});

editTest("a local setting takes effect at the restart of one server", async (site, active, standby) => {
  const text = `${site.file()}statusNames: [ha.example.com]\n`;
  await site.write(text, [standby]);
  await site.restart(standby);
  await site.all("it runs its own file", ({ file }) => file.others.some(({ running }) => running !== file.running), [
    standby,
  ]);
  await site.all("nothing waits", ({ file }) => file.waits === null);
  assert.deepEqual([site.active, site.starts], [active, 1]);
});

editTest(
  "reload on all servers at once changes the cluster once, ships a script, and stops nothing",
  async (site, active, standby) => {
    const reload = async () => {
      const all = await Promise.all(site.machines.map((machine) => machine.ask("reload", "--json")));
      for (const { status, text } of all) assert.equal(status, 0, text);
      return all.map(({ answer }) => JSON.parse(answer).changed).sort();
    };
    assert.deepEqual(await reload(), [false, false]);
    const monitor = (interval) => `monitors: { lag: { type: mine, most: 010, interval: ${interval} } }\n`;
    await Deno.mkdir(join(active.directory, "plugins"));
    await site.write('echo "at most $BATON_OPTION_MOST"; echo more\n', [active], "plugins/mine.sh");
    await site.write(site.file({ more: monitor("1s") }), [active]);
    assert.equal((await active.ask("reload")).status, 0);
    await site.all("the script runs", ({ checks }) => checks.lag?.verdict.message === "at most 010");

    const text = site.file({ more: monitor("2s") });
    await site.write(text);
    assert.deepEqual(await reload(), [false, true]);
    assert.deepEqual(await reload(), [false, false]);
    await site.runs(text);

    await site.write("echo changed\n", [standby], "plugins/mine.sh");
    await until(
      "the difference is reported",
      async () => /"drop-ins-differ"/.test((await active.ask("status", "--json")).answer),
    );
    await Deno.remove(join(standby.directory, "plugins"), { recursive: true });
    await site.restart(standby);
    await site.all("the committed script runs", ({ checks }) => checks.lag?.verdict.message === "changed", [standby]);
    assert.deepEqual([site.active, site.starts], [active, 1]);
  },
);

editTest("curl gets the text of the status, a short summary, and the main routes", async (_site, active, standby) => {
  const get = async (path) => (await replyOf(standby, path)).text;
  await until("all is well", async () => (await get("/")).startsWith("edits: OK"));
  assert.match(await get("/"), new RegExp(`^web +online +${active.name} .*${standby.name}$`, "m"));
  const summary = await get("/api/v1/summary");
  assert.ok(summary.length < 1_000, summary);
  const { verdict, groups } = JSON.parse(summary);
  assert.deepEqual([verdict, groups], ["ok", [
    { name: "web", state: "online", serving: true, active: active.name, readyStandbys: [standby.name] },
  ]]);
  for (const path of ["/status", "/api/v1/status"]) assert.equal(JSON.parse(await get(path)).verdict, "ok");
  assert.equal(await get("/health"), "healthy\n");
  assert.match(await get("/helth"), /unknown path \/helth; .*\/api\/v1\/summary.*\/health/);
});
