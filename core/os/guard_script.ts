/**
 * Translates the plan of a dead man's switch into the settings of `dead_mans_switch.sh`.
 *
 * @module
 */
import { emergencyStopBudget } from "../cluster/stopping/stop_budget.ts";
import { isFencedByOthers } from "../cluster/stopping/stop_plan.ts";
import SCRIPT from "./dead_mans_switch.sh" with { type: "text" };
import type { SwitchProgram } from "./dead_mans_switch.ts";
import LAUNCH from "./launch_switch.sh" with { type: "text" };
import { cgroupOf, RESOURCE_ENDING } from "./linux/cgroups.ts";
import { USER_CHANGES } from "./linux/logins.ts";
import { TAGS_DIR } from "./linux/process_tags.ts";
import { LINE_BYTES, RELEASE_MS, SWITCH_NAME, TICK_MS } from "./switch_lines.ts";
import { entriesOf, type SwitchEntry, type SwitchPlan } from "./switch_plan.ts";

/** The possible shells. Bash is preferred, because it can wait for a line with a timeout. */
export type GuardShell = "/bin/bash" | "/bin/sh";

/** Shell variables. False and undefined become empty. */
type Settings = Record<string, string | number | boolean | undefined>;

/** The least time that killed members get to exit. */
const MIN_REAP_MS = 15_000;
/** Comments and indentation. The shell keeps several copies of its program in memory. */
const LAYOUT = /^ *(?:#.*\n)?/gm;

/** Returns the program of a switch that carries out `plan`. */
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
  const { mark = "", killsFirst = false, lastResort, release } = plan;
  const entries = entriesOf(plan);
  const removals = entries.flatMap(batchRemoval);
  const perMille = emergencyStopBudget(1_000, { killsFirst });
  const variables = Object.entries(release?.env ?? {}).map(([name, value]) => `${name}=${value}`);
  return {
    switch_name: SWITCH_NAME,
    line_bytes: LINE_BYTES,
    mark,
    cgroup: cgroupOf(mark),
    resource_ending: RESOURCE_ENDING,
    tags: TAGS_DIR,
    user_changes: ` ${USER_CHANGES.join(" ")} `,
    fence_files: plan.resources.flatMap(({ fenceFile }) => fenceFile ?? []).join(" "),
    pid_file: plan.pidFile,
    entries: [...entries.keys()].join(" "),
    ...Object.assign({}, ...entries.map(entrySettings)),
    // The last line prints the acknowledgement.
    ip_batch: removals.length > 0 && [...removals, "link show dev lo", ""].join("\n"),

    shares: ticksOf(plan.sharesMs),
    pool: ticksOf(plan.poolMs),
    stop_time: ticksOf(plan.stopTimeMs),
    overtime: ticksOf(plan.overtimeMs),
    reap_time: ticksOf(Math.max(MIN_REAP_MS, ...entries.map(({ timeoutMs }) => timeoutMs))),
    kills_first: killsFirst,
    addresses_share: perMille.addressesMs,
    stops_share: perMille.stopsMs,
    kill_share: perMille.killMs,
    confirm_share: perMille.againMs,
    grace_share: perMille.graceMs,

    ...lastResort && {
      power_action: lastResort.action,
      power_ways: commands(lastResort.ways),
      other_action: lastResort.action === "reboot" ? "shutdown" : "reboot",
      other_ways: commands(lastResort.otherWays ?? lastResort.ways),
      way_time: Math.max(1, ticksOf(lastResort.withinMs / Math.max(1, lastResort.ways.length))),
      later_file: lastResort.later,
      reason_file: lastResort.reasonFile,
    },
    ...release && {
      release_command: words(["env", ...variables, ...release.command]),
      release_input: release.input,
      release_time: ticksOf(RELEASE_MS),
    },
  };
}

/** `entry_N` holds the assignments of the fields. The commands are long, and stay outside so that it is quick to load. */
function entrySettings(entry: SwitchEntry, at: number): Settings {
  const fields = assignments({
    resource: entry.resource,
    name: entry.name,
    shown: entry.shown,
    fenced_by: entry.fencedBy,
    by_others: isFencedByOthers(entry),
    address: entry.address,
    storage: entry.storage,
    programs: entry.programs,
    awaits_members: entry.awaitsMembers || (entry.fenceFile !== undefined && !entry.keepsLeftovers),
    stop_input: entry.input,
    stop_variables: assignments(entry.env ?? {}),
    stop_folder: entry.cwd,
    fence_file: entry.fenceFile,
    in_batch: batchRemoval(entry).length > 0,
    normal_time: ticksOf(entry.timeoutMs),
  });
  return {
    [`entry_${at}`]: `${fields} stop_command=$stop_${at} kill_commands=$kills_${at}`,
    [`stop_${at}`]: words(entry.stop ?? []),
    [`kills_${at}`]: commands(entry.kill),
  };
}

/** Returns the lines for `ip -batch` that remove an address with a deadline, and list it if it is still there. */
function batchRemoval({ fencedBy, stop }: SwitchEntry): string[] {
  const [, removal, ip] = /^ip (addr del ([\da-f.:]+)\/\d+ dev [\w.@:-]+)$/i.exec(stop?.slice(-6).join(" ") ?? "") ??
    [];
  return fencedBy === "address" && removal ? [removal, `addr show to ${ip}`] : [];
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
