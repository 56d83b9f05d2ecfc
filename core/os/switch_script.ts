/**
 * Builds the dead man's switch for Linux: translates a group's stop plan (`switch_plan.ts`) into the shell variables of
 * `dead_mans_switch.sh`. Times are converted to ticks of 10 ms.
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
export type SwitchShell = "/bin/bash" | "/bin/sh";

/** Shell variables. False and undefined become empty. */
type Settings = Record<string, string | number | boolean | undefined>;

/**
 * Matches comments and indentation, which are stripped because the shell keeps several copies of its script in memory.
 */
const COMMENTS_AND_INDENT = /^ *(?:#.*\n)?/gm;

/** Returns the program of a switch that executes `plan`. */
export function shellSwitchProgram(plan: SwitchPlan, shell: SwitchShell = bestShell()): SwitchProgram {
  const text = `${assignments(settingsOf(plan))} # end of the plan`;
  return {
    command: [shell, "-c", LAUNCH.replaceAll(COMMENTS_AND_INDENT, ""), shell, `${SWITCH_NAME} ${plan.group}`],
    env: { BATON_SWITCH: SCRIPT.replaceAll(COMMENTS_AND_INDENT, "") },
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
    // The output of the last command shows the script that the batch is complete.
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

/**
 * Returns the `ip -batch` lines that remove an address. If fencing depends on the removal, a further line lists the
 * address, so that the script can see whether it is still there.
 */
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

/** Quotes a list of commands for the shell, each as one word. */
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

function bestShell(): SwitchShell {
  try {
    return Deno.statSync("/bin/bash").isFile ? "/bin/bash" : "/bin/sh";
  } catch {
    return "/bin/sh";
  }
}
