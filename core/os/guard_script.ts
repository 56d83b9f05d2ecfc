/**
 * Translates the plan of a dead man's switch into the settings of `dead_mans_switch.sh`.
 *
 * @module
 */
import { isFencedByOthers } from "../cluster/stopping/stop_plan.ts";
import SCRIPT from "./dead_mans_switch.sh" with { type: "text" };
import type { SwitchProgram } from "./dead_mans_switch.ts";
import LAUNCH from "./launch_switch.sh" with { type: "text" };
import { cgroupOf } from "./linux/cgroups.ts";
import { FOR_ONE_SWITCH, supervisorCommand } from "./linux/supervisor_lines.ts";
import { LINE_BYTES, SWITCH_NAME, TICK_MS } from "./switch_lines.ts";
import { entriesOf, reasonLines, type SwitchPlan, type SwitchResource } from "./switch_plan.ts";

/** The possible shells. Bash is preferred, because it can wait for a line with a timeout. */
export type GuardShell = "/bin/bash" | "/bin/sh";

/** Shell variables. False and undefined become empty. */
type Settings = Record<string, string | number | boolean | undefined>;

/** Comments and indentation. The shell keeps several copies of its program in memory. */
const LAYOUT = /^ *(?:#.*\n)?/gm;

/** Returns the program of a switch that has `plan` carried out. */
export function posixGuard(plan: SwitchPlan, shell: GuardShell = bestShell()): SwitchProgram {
  const text = `${assignments(settingsOf(plan))} # end of the plan`;
  return {
    command: [shell, "-c", LAUNCH.replaceAll(LAYOUT, ""), shell, `${SWITCH_NAME} ${plan.group}`],
    env: { BATON_SWITCH: SCRIPT.replaceAll(LAYOUT, "") },
    mark: plan.mark,
    plan: `${new TextEncoder().encode(text).length}\n${text}`,
  };
}

function settingsOf(plan: SwitchPlan): Settings {
  const { resources, mark = "", lastResort } = plan;
  const toFence = [...resources.entries()].filter(([, resource]) => !isFencedByOthers(resource));
  const removals = resources.flatMap(batchRemoval);
  return {
    switch_name: SWITCH_NAME,
    line_bytes: LINE_BYTES,
    plan: JSON.stringify(plan),
    start_supervisor: words(supervisorCommand(FOR_ONE_SWITCH)),
    shares: ticksOf(plan.sharesMs),
    pool: ticksOf(plan.poolMs),
    stop_time: ticksOf(plan.stopTimeMs),

    cgroup: cgroupOf(mark),
    to_fence: toFence.map(([at]) => at).join(" "),
    ...Object.fromEntries(toFence.map(([at, { fenceFile }]) => [`fence_${at}`, fenceFile])),
    // The last line prints the acknowledgement.
    ip_batch: removals.length > 0 && [...removals, "link show dev lo", ""].join("\n"),
    batched: ` ${toFence.filter(([, resource]) => batchRemoval(resource).length > 0).map(([at]) => at).join(" ")} `,

    ...lastResort && {
      power_action: lastResort.action,
      power_ways: commands(lastResort.ways),
      other_action: lastResort.action === "reboot" ? "shutdown" : "reboot",
      other_ways: commands(lastResort.otherWays ?? lastResort.ways),
      way_time: Math.max(1, ticksOf(lastResort.withinMs / Math.max(1, lastResort.ways.length))),
      reason_file: lastResort.reasonFile,
      reason: entriesOf(plan).filter((entry) => !isFencedByOthers(entry)).flatMap((entry) => reasonLines(entry))
        .map((line) => `${line}\n`).join(""),
    },
  };
}

/** Returns the lines for `ip -batch` that remove an address. One that has a deadline is listed if it is still there. */
function batchRemoval({ fencedBy, stop }: SwitchResource): string[] {
  return stop.flatMap((command) => {
    const [, removal, ip] = /^ip (addr del ([\da-f.:]+)\/\d+ dev [\w.@:-]+)$/i.exec(command.slice(-6).join(" ")) ?? [];
    if (removal === undefined) return [];
    return fencedBy === "address" ? [removal, `addr show to ${ip}`] : fencedBy === "routed-address" ? [removal] : [];
  });
}

function assignments(settings: Settings): string {
  return Object.entries(settings).map(([name, value = false]) => `${name}=${value === false ? "" : quoted(`${value}`)}`)
    .join(" ");
}

/** Returns a list of commands, each as one word. */
function commands(list: readonly (readonly string[])[]): string {
  return words(list.map(words));
}

function words(list: readonly string[]): string {
  return list.map(quoted).join(" ");
}

function quoted(text: string): string {
  return /^[\w./:-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

function ticksOf(ms = 0): number {
  return Math.ceil(ms / TICK_MS);
}

function bestShell(): GuardShell {
  try {
    return Deno.statSync("/bin/bash").isFile ? "/bin/bash" : "/bin/sh";
  } catch {
    return "/bin/sh";
  }
}
