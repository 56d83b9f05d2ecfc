/** Short scenarios of everyday operation, each with an outcome that a client or a script can see. */
import { join } from "node:path";
import { sleep } from "../../kit/wait.ts";

const WAIT = ["--wait", "60"];
/** Long enough for a monitor that checks every second to begin its recovery. */
const QUIET_MS = 5_000;

/**
 * `play` gets a cluster whose group runs on server1. `since`: the first release with the feature. `worse`: releases
 * with a bad outcome, for which `wanted` is the expected outcome instead.
 */
export const SCENARIOS = [{
  name: "the cluster starts",
  play: async (site) => ({ ...await site.outcome("server1"), status: await site.baton("server2", "status") }),
}, {
  name: "an operator moves the group",
  async play(site) {
    const status = await site.baton("server1", "move", "failover1", "server2", ...WAIT);
    return { status, ...await site.outcome("server2") };
  },
}, {
  name: "an operator stops and starts the group",
  async play(site) {
    const stop = [await site.baton("server2", "stop", "failover1", ...WAIT), await site.outcome(null)];
    return { stop, start: [await site.baton("server2", "start", "failover1", ...WAIT), await site.outcome("server1")] };
  },
}, {
  name: "the active server loses its power",
  async play(site) {
    await site.powerOff("server1");
    return await site.outcome("server2");
  },
}, {
  name: "the active server shuts down and returns",
  async play(site) {
    const status = await site.machine("server1").stop();
    await site.outcome("server2");
    site.machine("server1").start();
    await site.ready();
    return { status, ...await site.outcome("server2") };
  },
}, {
  name: "the service crashes once",
  async play(site) {
    await Deno.remove(site.flag("server1", "up"));
    return await site.outcome("server1");
  },
}, {
  name: "the service breaks on one server",
  worse: ["0.2.0"],
  wanted: { served: "server2", active: [503, 200] },
  async play(site) {
    await Deno.writeTextFile(site.flag("server1", "broken"), "");
    const { served, active } = await site.outcome("server2");
    return { served, active };
  },
}, {
  name: "a monitor that only reports fails, and then the active server",
  monitors: `  backup:
    { type: script, command: [sh, -c, exit 2], interval: 1s, timeout: 30s, timing: active,
      recovery: { target: app, reactivations: 0, failovers: 0, finalAction: none } }\n`,
  // 0.1.0 fails over only in some runs.
  worse: ["0.1.0", "0.2.0"],
  wanted: { served: "server2", active: [null, 200], starts: [1, 1] },
  async play(site) {
    await site.powerOff("server1");
    return await site.outcome("server2");
  },
}, {
  name: "a maintenance script suspends the monitor and stops the service",
  since: "0.1.0",
  async play(site) {
    const status = await site.baton("server1", "suspend", "appw", "--for", "1h");
    await Deno.remove(site.flag("server1", "up"));
    await sleep(QUIET_MS);
    return { status, starts: site.starts() };
  },
}, {
  name: "a changed monitor is applied",
  since: "0.1.0",
  async play(site) {
    const path = join(site.machine("server2").directory, "new.yaml");
    await Deno.writeTextFile(path, site.text.replace("interval: 1s", "interval: 2s"));
    return { status: await site.baton("server2", "apply", path), ...await site.outcome("server1") };
  },
}, {
  name: "an edited file is copied to both servers, and their agents restart one after the other",
  async play(site) {
    const text = site.text.replace("touch $F.up", "touch $F.up $F.edited");
    for (const { directory } of site.machines) await Deno.writeTextFile(join(directory, "cluster.yaml"), text);
    for (const name of ["server2", "server1"]) {
      await site.machine(name).stop();
      site.machine(name).start();
      await site.ready();
    }
    return { tookEffect: await site.becomes(() => site.machines.some(({ name }) => site.has(name, "edited", "up"))) };
  },
}];
