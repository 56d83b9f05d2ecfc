/**
 * The plan of a dead man's switch: the stop plan of its group, with commands that work without the agent.
 * `switch_run.ts` has the rules by which it is carried out.
 *
 * @module
 */
import type { PlannedResource } from "../cluster/stopping/stop_plan.ts";

/** A program with its arguments; never text for a shell. */
type Command = readonly [string, ...string[]];

export interface SwitchResource extends PlannedResource {
  stop: readonly Command[];
  kill: readonly Command[];
  /** The standard input of its stop commands, and further variables. Neither shows in the process list. */
  input?: string;
  env?: Readonly<Record<string, string>>;
  /** Their working folder. */
  cwd?: string;
  /** `ServiceFence.file` of its service. */
  fenceFile?: string;
  /** A graceful stop does not wait for its members. */
  keepsLeftovers?: boolean;
}

/** Times are in milliseconds. */
export interface SwitchPlan {
  /** Shown in the process list. */
  group: string;
  /** In their stop order. */
  resources: readonly SwitchResource[];
  /** The mark of the group's processes. */
  mark?: string;
  /** The time for fencing, which `emergencyStopBudget` divides. */
  sharesMs: number;
  /** Further time for a graceful stop, as far as the deadline allows. */
  poolMs?: number;
  /** The part of `poolMs` that is not the rest of a lease. */
  stopTimeMs?: number;
  /** Without such time, it kills before it runs a stop command. */
  killsFirst?: boolean;
  /** The time for each stop command in the first retry. */
  overtimeMs: number;
  lastResort?: LastResort;
  /** The file with the process id of the switch. When the group is down, the switch writes `down` into it instead. */
  pidFile?: string;
  /** Runs last, with `input` as its standard input, if the agent died while settled and every stop has succeeded. */
  release?: { command: Command; env: Record<string, string>; input: string };
}

/** The power action for a group that is not fenced by the deadline. */
export interface LastResort {
  action: "shutdown" | "reboot";
  /** Each is harsher than the one before. They share `withinMs`. */
  ways: readonly Command[];
  /** Those of the other action. */
  otherWays?: readonly Command[];
  withinMs: number;
  /** A file that may move the deadline: the process id of the switch, and a time in ticks since the boot. */
  later?: string;
  /** The file in which the switch leaves its reason. */
  reasonFile?: string;
}

/** One stop command of a resource. Each has its own share of the time, and is not repeated once it has succeeded. */
export interface SwitchEntry extends Omit<SwitchResource, "stop"> {
  /** The index of its resource in the plan. */
  resource: number;
  stop: Command | undefined;
  /** The command without its arguments and variables, which may be secret. */
  shown: string;
  awaitsMembers: boolean;
}

/** Returns the entries of a plan in their stop order. */
export function entriesOf({ resources }: SwitchPlan): SwitchEntry[] {
  return resources.flatMap((one, resource) =>
    (one.stop.length > 0 ? one.stop : [undefined]).map((stop, at, all) => ({
      ...one,
      resource,
      stop,
      shown: stop ? shown(stop, one) : "",
      awaitsMembers: one.programs === true && !one.keepsLeftovers && at === all.length - 1,
    }))
  );
}

function shown(command: Command, { programs, input }: SwitchResource): string {
  if (input !== undefined) return "deactivate";
  const start = command.findIndex((word) => word !== "env" && !word.includes("="));
  const [program = "", flag, , name] = start < 0 ? [] : command.slice(start);
  // Baton's own scripts have their name in $0.
  return (!programs && flag === "-c" && name || program).replaceAll(/\s+/g, " ");
}
