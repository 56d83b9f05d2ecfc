/**
 * The plan of a dead man's switch, the process that stops a group if the agent dies or hangs: the group's stop plan,
 * with commands that work without the agent. `switch_run.ts` executes it.
 *
 * @module
 */
import type { PlannedResource } from "../cluster/stopping/stop_plan.ts";
import type { SwitchTimes } from "../cluster/stopping/switch_rules.ts";

/** The last lines of a command's standard error that are kept, and their length. */
const STDERR = { lines: 5, characters: 200 };

/** A program with its arguments; never text for a shell. */
type Command = readonly [string, ...string[]];

export interface SwitchResource extends PlannedResource {
  stop: readonly Command[];
  kill: readonly Command[];
  /** The standard input of its stop commands, and further variables. Neither shows in the process list. */
  input?: string;
  env?: Readonly<Record<string, string>>;
  /** Their working directory. */
  cwd?: string;
  /** The address that it puts on this machine. */
  ip?: string;
  /** `ServiceFence.file` of its processes, and the `cleansUp` option for `ServiceFence.kill`. */
  fenceFile?: string;
  cleansUp?: boolean;
  /** If true, a graceful stop does not wait for its remaining processes. */
  keepsLeftovers?: boolean;
}

export interface SwitchPlan extends SwitchTimes {
  /** Shown in the process list. */
  group: string;
  /** In their stop order. */
  resources: readonly SwitchResource[];
  /** The mark that identifies the group's processes (`marked_processes.ts`). */
  mark?: string;
  lastResort?: LastResort;
  /** The file with the process id of the switch. When the group is down, the switch writes `down` into it instead. */
  pidFile?: string;
  /**
   * The command that notifies the other servers that they can take over (`send_release.ts`). It runs last, with `input`
   * as its standard input, if the agent died with nothing in flight and every stop has succeeded.
   */
  release?: { command: Command; env: Record<string, string>; input: string };
}

/** The power action for a group that is not fenced by the deadline. */
export interface LastResort {
  action: "shutdown" | "reboot";
  /** The commands for `action`, each more forceful than the previous one. They share `withinMs`. */
  ways: readonly Command[];
  /** The commands for the other action (shutdown instead of reboot, or vice versa). */
  otherWays?: readonly Command[];
  withinMs: number;
  /**
   * A file through which the agent can postpone the deadline. It holds the switch's process id, and a time in ticks
   * since the boot.
   */
  later?: string;
  /** The file in which the switch records why it took the power action. */
  reasonFile?: string;
}

/** One stop command of a resource. Each has its own share of the time, and is not repeated once it has succeeded. */
export interface SwitchEntry extends Omit<SwitchResource, "stop"> {
  /** The index of its resource in the plan. */
  resource: number;
  stop: Command | undefined;
  /** The command without its arguments and variables, which may be secret. */
  shown: string;
  awaitsProcesses: boolean;
}

/** Returns the entries of a plan in their stop order. */
export function entriesOf({ resources }: SwitchPlan): SwitchEntry[] {
  return resources.flatMap((one, resource) =>
    (one.stop.length > 0 ? one.stop : [undefined]).map((stop, at, all) => ({
      ...one,
      resource,
      stop,
      shown: stop ? displayName(stop, one) : "",
      awaitsProcesses: one.programs === true && !one.keepsLeftovers && at === all.length - 1,
    }))
  );
}

function displayName(command: Command, { programs, input }: SwitchResource): string {
  if (input !== undefined) return "deactivate";
  const start = command.findIndex((word) => word !== "env" && !word.includes("="));
  const [program = "", flag, , name] = start < 0 ? [] : command.slice(start);
  // Baton's own scripts have their name in $0.
  return (!programs && flag === "-c" && name || program).replaceAll(/\s+/g, " ");
}

/** The result of a command. */
export interface Outcome {
  status: number;
  stderr: string;
}

/**
 * Returns the lines of the reason file for an entry that is not fenced. Without an outcome, its command counts as
 * killed.
 */
export function reasonLines(entry: SwitchEntry, { status, stderr }: Outcome = { status: 137, stderr: "" }): string[] {
  const last = stderr.split("\n").map((line) => line.replaceAll("\0", "").trim()).filter(Boolean).slice(-STDERR.lines);
  return [
    ...[`resource ${entry.name}`, `command ${entry.shown}`, `status ${status}`],
    ...last.map((line) => `stderr ${line.slice(0, STDERR.characters)}`),
  ];
}
