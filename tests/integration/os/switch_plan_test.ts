/** A table of the dead man's switch's stop plans, which its supervisor executes with real processes. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { type CommandLine, exec } from "../../../core/os/exec.ts";
import { removeEmptyCgroups } from "../../../core/os/linux/cgroups.ts";
import { Supervisor } from "../../../core/os/linux/supervisor.ts";
import { killMarked, marked } from "../../../core/os/marked_processes.ts";
import type { SwitchPlan, SwitchResource } from "../../../core/os/switch_plan.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";
import { planned } from "./plan.ts";
import { endOf, supervisorOf } from "./supervised.ts";

const NEVER_MS = 600_000;
const signal = new AbortController().signal;

/** A resource. Its stop logs its name, and its kill `kill-NAME`; then they run this shell text. */
type Row = Partial<Omit<SwitchResource, "stop" | "kill">> & { stop?: string | string[]; kill?: string };

interface Case {
  resources: Record<string, Row>;
  plan?: Partial<SwitchPlan>;
  state?: { hurried?: true; fenced?: true; otherWays?: true; excused?: Set<number> };
  /** The deadline from now. With one, the switch has a last resort. */
  withinMs?: number;
  /** Shell text that a process of the resource `app` runs. */
  member?: string;
  log: RegExp;
  ends: "down" | "up" | "power";
  reason?: string;
}

const IP = { address: true, fencedBy: "address" } as const;
const SERVICE = { fencedBy: "processes", kill: "" } as const;
const SCRIPT = { programs: true } as const;
const MIRROR = { fencedBy: "exclusive-storage", storage: true } as const;
const NEAR_DEADLINE = { withinMs: 1_500, plan: { sharesMs: 1_500, killsFirst: true } };
const after = (word: string) => `until grep -qx ${word} log; do sleep 0.05; done`;

const CASES: Record<string, Case> = {
  "addresses go first and together, then the stops in order, and nothing is killed": {
    resources: { a: { ...IP, stop: after("b") }, b: { ...IP, stop: after("a") }, db: SERVICE, disk: MIRROR },
    log: /^(a b|b a) db disk$/,
    ends: "down",
  },
  "with lease left, a group that is otherwise killed stops gracefully": {
    resources: { db: SERVICE },
    plan: { killsFirst: true, poolMs: 60_000 },
    withinMs: NEVER_MS,
    log: /^db$/,
    ends: "down",
  },
  "without lease left it is killed first": {
    resources: { db: SERVICE, disk: MIRROR },
    plan: { killsFirst: true, poolMs: 60_000 },
    withinMs: 15_000,
    log: /^kill-db db disk$/,
    ends: "down",
  },
  "a group that may be paused is killed first, even with lease left": {
    resources: { db: SERVICE },
    plan: { poolMs: 60_000 },
    state: { hurried: true },
    withinMs: NEVER_MS,
    log: /^kill-db db$/,
    ends: "down",
  },
  "a fenced group that is long past its deadline causes no power action": {
    resources: { ip: { ...IP, stop: "false" }, db: SERVICE, disk: MIRROR },
    state: { hurried: true, fenced: true },
    withinMs: -30_000,
    log: /^(ip )*kill-db (ip )*db disk$/,
    ends: "up",
  },
  "the clean-up of killed processes may outlast the deadline": {
    resources: { db: { ...SERVICE, stop: "sleep 2" }, disk: MIRROR },
    ...NEAR_DEADLINE,
    log: /^kill-db db disk$/,
    ends: "down",
  },
  "a routed address and exclusive storage cause no power action": {
    resources: { vip: { ...IP, fencedBy: "routed-address", stop: "false" }, disk: { ...MIRROR, stop: "false" } },
    ...NEAR_DEADLINE,
    log: /vip.* disk/,
    ends: "up",
  },
  "a floating address that can't be removed causes a power action": {
    resources: { ip: { ...IP, stop: "false" } },
    ...NEAR_DEADLINE,
    log: /^ip ip/,
    ends: "power",
  },
  "a failing script causes a power action, whose reason has its last lines and no argument": {
    resources: { db: SERVICE, app: { ...SCRIPT, stop: "seq 6 >&2; echo out; printf '$(x) held' >&2; exit 7" } },
    ...NEAR_DEADLINE,
    log: /^kill-db app app/,
    ends: "power",
    reason:
      "action shutdown\nresource app\ncommand sh\nstatus 7\nstderr 3\nstderr 4\nstderr 5\nstderr 6\nstderr $(x) held\n",
  },
  "a hanging stop does not hold up the action that the agent has chosen": {
    resources: { app: { ...SCRIPT, stop: "until [ -e power ]; do sleep 0.05; done; kill -9 $$" } },
    ...NEAR_DEADLINE,
    state: { otherWays: true },
    log: /^app/,
    ends: "power",
    reason: "action reboot\nresource app\ncommand sh\nstatus 137\n",
  },
  "the stop of a resource that is known to be down may fail": {
    resources: { db: SCRIPT, app: { ...SCRIPT, stop: "false" } },
    state: { excused: new Set([1]) },
    withinMs: NEVER_MS,
    log: /^db app$/,
    ends: "down",
  },
  "a hanging command leaves the next its turn, and only what has failed is repeated": {
    resources: { app: { stop: ["grep -qx kill-app log || sleep 600", "echo second >>log"], kill: "" } },
    plan: { sharesMs: 3_000 },
    log: /^app app second kill-app app$/,
    ends: "down",
  },
  "storage waits for the kill of a service that has not stopped": {
    resources: { db: { ...SERVICE, stop: "grep -qx kill-db log" }, disk: { storage: true } },
    log: /^db kill-db disk kill-db db$/,
    ends: "down",
  },
  "storage stays under a service that can be neither stopped nor killed": {
    resources: { db: { ...SERVICE, stop: "false", kill: "false" }, disk: { storage: true }, mirror: MIRROR },
    log: /^db kill-db db kill-db db$/,
    ends: "up",
  },
  "storage is forced when killed processes wait for it": {
    resources: { db: { ...SERVICE, stop: after("kill-disk") }, disk: { ...MIRROR, kill: "" } },
    state: { excused: new Set([0]), hurried: true },
    log: /^db (kill-disk )+disk$/,
    ends: "down",
  },
  "a clean-up that fails is repeated with force": {
    resources: { disk: { ...MIRROR, stop: "grep -qx kill-disk log", kill: "" } },
    log: /^disk kill-disk disk$/,
    ends: "down",
  },
  "without a last resort it gives up on a script, kills its processes and cleans up the rest": {
    resources: { app: { ...SCRIPT, stop: "false" }, disk: MIRROR },
    member: "sleep 600",
    log: /^app app app disk$/,
    ends: "up",
  },
  "with a stop time, processes exit by themselves before the next stop": {
    resources: { app: SCRIPT, next: {} },
    member: `${after("app")}; sleep 0.3; echo exited >>log`,
    plan: { poolMs: 60_000, stopTimeMs: 60_000, killsFirst: true },
    state: { hurried: true },
    log: /^app exited next$/,
    ends: "down",
  },
  "on a machine that is too slow for the time budget it is late, but leaves nothing": {
    resources: { ip: { ...IP, stop: "sleep 0.3" }, app: { ...SCRIPT, stop: "sleep 0.3; echo done >>log" } },
    member: "sleep 600",
    plan: { sharesMs: 1 },
    log: /done/,
    ends: "down",
  },
  "a stop command gets its input, variables and directory unchanged": {
    resources: {
      app: { stop: 'echo "$A $OLDPWD" >>log; cat >>log', cwd: "/usr", env: { A: "x y" }, input: "'a' $b\\\nc" },
    },
    log: /^app x y \/usr 'a' \$b\\ c$/,
    ends: "down",
  },
};

/** Fires a switch, and returns whether it has found the group down. */
async function fire(plan: SwitchPlan, { state = {}, withinMs }: Case): Promise<boolean> {
  const armed = await new Supervisor(() => Promise.resolve(undefined)).arm(plan);
  await Deno.writeTextFile(plan.pidFile!, String(armed.pid));
  await supervisorOf(armed.pid);
  if (state.hurried) armed.hurry();
  if (state.fenced) armed.fenced();
  if (state.otherWays) await armed.yieldWays();
  for (const resource of state.excused ?? []) await armed.excuse(resource);
  if (withinMs) armed.deadline(withinMs);
  armed.alive(20);
  await endOf(armed);
  await armed.disarm();
  return await Deno.readTextFile(plan.pidFile!) === "down";
}

for (const [title, one] of Object.entries(CASES)) {
  Deno.test(title, () =>
    inDirectory(async (dir) => {
      const mark = `:${crypto.randomUUID()}:`;
      const command = (
        text: string,
      ): CommandLine => ["env", "KEY=secret", "sh", "-c", `cd "$0" || exit; ${text}`, dir];
      const read = (name: string) => Deno.readTextFile(join(dir, name)).catch(() => "");
      const resources = Object.entries(one.resources).map(([name, { stop = "", kill, ...traits }]) =>
        planned(name, [stop].flat().map((text) => command(`echo ${name} >>log; ${text}`)), {
          ...traits,
          kill: kill === undefined ? [] : [command(`echo kill-${name} >>log; ${kill}`)],
        })
      );
      const ways = [command("echo off >power")];
      const lastResort = { action: "shutdown", ways, withinMs: 100, reasonFile: join(dir, "reason") } as const;
      const env = { BATON_MARK: mark, BATON_RESOURCE: "app" };
      try {
        if (one.member) await exec(command(`(${one.member}) >/dev/null 2>&1 &`), { env, signal });
        const isDown = await fire({
          ...{ group: "g", resources, mark, sharesMs: 20_000, overtimeMs: 20_000, pidFile: join(dir, "pid") },
          ...one.withinMs && { lastResort },
          ...one.plan,
        }, one);
        assert.match((await read("log")).trim().replaceAll("\n", " "), one.log);
        assert.equal(await read("power") ? "power" : isDown ? "down" : "up", one.ends);
        if (one.ends === "power") await until("the reason", async () => await read("reason") !== "");
        else assert.deepEqual([await read("reason"), await marked(mark, signal)], ["", []]);
        if (one.reason) assert.equal(await read("reason"), `format 1\n${one.reason}`);
      } finally {
        await killMarked(mark, signal);
        await removeEmptyCgroups(mark);
      }
    }));
}
