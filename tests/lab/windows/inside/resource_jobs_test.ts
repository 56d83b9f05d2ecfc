import assert from "node:assert/strict";
import { GroupProcesses } from "../../../../core/agent/groups/group_processes.ts";
import { markOf } from "../../../../core/agent/groups/leftover_processes.ts";
import type { GroupConfig, ResourceConfig } from "../../../../core/config/config.ts";
import { resourceMark } from "../../../../core/os/marked_processes.ts";
import { jobOfMark } from "../../../../core/os/windows/jobs.ts";
import { spawn } from "../../../../core/os/windows/spawn.ts";
import script from "../../../../plugins/script/resource.ts";
import { planned, stops } from "../../../integration/os/plan.ts";
import { os, signal, test } from "./on_windows.ts";
import { sleep, until } from "../../../kit/wait.ts";

/** Returns a group of scripts. The one named `kept` keeps its leftovers. */
function groupOf(directory: string, ...names: string[]) {
  const mark = markOf(directory, "server1", "g");
  const resources = names.map((name) =>
    ({
      name,
      group: "g",
      plugin: script,
      options: new Map([["server1", {}]]),
      keepsLeftovers: name === "kept",
    }) as unknown as ResourceConfig
  );
  const parts = { os, mark, server: "server1", report() {} };
  return {
    mark,
    resources,
    processes: new GroupProcesses(() => ({ resources }) as unknown as GroupConfig, parts),
    start: (name: string) =>
      os.exec(["tool", "daemon", "x"], { env: { BATON_MARK: mark, BATON_RESOURCE: name }, signal }),
    /** Starts a daemon as Baton 0.4.0 did. */
    startInGroupJob: async () =>
      (await spawn(["tool", "daemon", "x"], { env: Deno.env.toObject(), marks: [mark] })).status,
    left: (name = "") => os.marked(resourceMark(mark, name), signal),
  };
}

test("the stop of a resource ends only its own daemon, and none that is kept", async (directory) => {
  const { mark, resources, processes, start, left } = groupOf(directory, "db", "DB", "a\\b", "kept");
  for (const { name } of resources) await start(name);
  const counts = () => Promise.all(resources.map(async ({ name }) => (await left(name)).length));
  await processes.terminate(resources[1]!, performance.now() + 3_000, signal);
  assert.deepEqual(await counts(), [1, 0, 1, 1]);
  await start("DB");
  assert.deepEqual(await counts(), [1, 1, 1, 1]);
  for (const resource of resources) await processes.kill(resource, signal);
  assert.deepEqual(await counts(), [0, 0, 0, 1]);
  assert.deepEqual([await os.killMarked(mark, signal), await left("kept")], [[], []]);
});

test("a later agent finds the job of a resource, adds to it, and kills it", async (directory) => {
  const { mark, start, left } = groupOf(directory);
  const earlier = `const { os, signal } = await import("${import.meta.resolve("./on_windows.ts")}");
    for (const BATON_RESOURCE of ["db", "app"]) {
      await os.exec(["tool", "daemon", "x"], { env: { BATON_MARK: "${mark}", BATON_RESOURCE }, signal });
    }
    Deno.exit();`;
  await new Deno.Command(Deno.execPath(), { args: ["eval", earlier] }).output();
  await start("app");
  assert.deepEqual([(await left("app")).length, (await left()).length], [2, 3]);
  assert.ok(jobOfMark(resourceMark(mark, "app")).kill());
  await until("one process is left", async () => (await left()).length === 1);
  assert.deepEqual(await left(), await left("db"));
  await os.killMarked(mark, signal);
});

test("a daemon of Baton 0.4.0 is reported as outside, and ends with the last resource", async (directory) => {
  const { resources: [db, app], processes, start, startInGroupJob, left } = groupOf(directory, "db", "app");
  await startInGroupJob();
  const old = await left();
  assert.deepEqual(await (await processes.watchStart(app!, signal, true))(), { all: old, clients: [], outside: old });
  assert.equal(await processes.kill(app!, signal), false);
  const inspect = await processes.watchStart(app!, signal);
  assert.deepEqual(await inspect(), { all: [], clients: [], outside: [] });
  await start("app");
  assert.deepEqual(await inspect(), { all: await left("app"), clients: [], outside: old });
  await processes.kill(db!, signal);
  assert.deepEqual(await left(), []);
});

test("a program that names no resource is not mistaken for a part of one", async (directory) => {
  const { resources: [app], processes, start, left } = groupOf(directory, "app");
  for (const name of ["", "app"]) await start(name);
  const expected = { all: await left("app"), clients: [], outside: [] };
  assert.deepEqual(await (await processes.watchStart(app!, signal, true))(), expected);
  await processes.kill(app!, signal);
  assert.deepEqual(await left(), []);
});

test("with a stop time, a dead man's switch waits for the daemon of each resource", async (directory) => {
  const { mark, start, left } = groupOf(directory);
  const stop = (name: string) => [["cmd", "/c", "mkdir", `${directory}\\${name}`]] as const;
  const stopped = () => [...Deno.readDirSync(directory)].map(({ name }) => name);
  await start("app");
  const resources = ["app", "db"].map((name) => planned(name, stop(name), { programs: true }));
  const armed = await os.deadMansSwitch(stops([], 60_000, { mark, resources, poolMs: 60_000, stopTimeMs: 60_000 }));
  armed.alive(1);
  await until("the stop command has run", () => stopped().length > 0);
  await sleep(2_000);
  assert.deepEqual([stopped(), (await left("app")).length], [["app"], 1]);
  await os.killMarked(resourceMark(mark, "app"), signal);
  await armed.ended;
  assert.deepEqual(stopped().sort(), ["app", "db"]);
});

test("in a stop of the whole group, scripts share the last one's wait for their processes", (directory) => {
  const sharing = (change, ...names: string[]) => {
    const { resources, processes } = groupOf(directory, ...names);
    change(resources);
    return resources.filter((one) => processes.sharesWait(one)).map(({ name }) => name);
  };
  const asStorage = (resources) => resources[2].plugin = { stopTraits: () => ({ fencedBy: "stop", storage: true }) };
  assert.deepEqual(sharing(() => {}, "db", "app", "web"), ["app", "web"]);
  assert.deepEqual(sharing(() => {}, "db", "app", "kept"), []);
  assert.ok(!sharing(asStorage, "db", "app", "disk", "web").includes("web"));
});
