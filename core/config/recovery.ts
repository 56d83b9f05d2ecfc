/**
 * Parses and validates the `recovery` section of a monitor in `cluster.yaml`: the steps that follow when the monitor
 * fails.
 *
 * @module
 */
import { declaredIn, defined } from "../base/defined.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { nearest } from "../base/nearest.ts";
import { isRelativePath } from "../base/relative_path.ts";
import { RECOVERY_KEYS } from "../cluster/keys.ts";
import type { RecoverySpec, RecoveryStep, RecoveryTarget } from "../cluster/spec.ts";
import type { RecoveryScript, RecoveryScripts } from "./config.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { readSection } from "./shape/read.ts";
import type { SectionShape, ShapeKeys } from "./shape/shape.ts";

// The programs of a recovery: the recovery script, and those that run before its other steps.

const COMMAND = {
  command: {
    type: "strings",
    command: true,
    required: true,
    description: "program and arguments, run without a shell; exit status 0 means success",
  },
  timeout: {
    type: "duration",
    min: 100,
    max: 86_400_000,
    default: "30s",
    description: "timeout for the program; when it expires, the program and its child processes are killed and the " +
      "run counts as failed",
  },
} as const satisfies ShapeKeys;

const SCRIPT_KEYS = {
  ...COMMAND,
  count: {
    type: "integer",
    min: 0,
    max: 99,
    default: 1,
    description: "maximum number of runs of the recovery script; each further failed check triggers one run",
  },
} as const satisfies ShapeKeys;

const SCRIPT_SHAPE: SectionShape<typeof SCRIPT_KEYS> = {
  form: "section",
  description: "recovery script: a program that tries to repair the fault before any other recovery step",
  keys: SCRIPT_KEYS,
};

const STEP: SectionShape<typeof COMMAND> = {
  form: "section",
  description: "program to run before this recovery step; the step is taken even if the program fails",
  keys: COMMAND,
};

const BEFORE_KEYS = { reactivation: STEP, failover: STEP, finalAction: STEP } as const satisfies ShapeKeys;

const BEFORE_SHAPE: SectionShape<typeof BEFORE_KEYS> = {
  form: "section",
  description: "programs to run before a reactivation (local restart), a failover or the final action",
  keys: BEFORE_KEYS,
};

/** Reads `script` and `before`, and how often the recovery script runs. */
function readScripts(
  scriptAt: Cursor | undefined,
  beforeAt: Cursor | undefined,
  context: FileContext,
): { scripts: RecoveryScripts; count: number } {
  const scripts: Partial<Record<RecoveryStep, RecoveryScript>> = {};
  let count = 0;
  if (scriptAt !== undefined) {
    const section = readSection(scriptAt, SCRIPT_SHAPE, context);
    const script = scriptOf(section.values, section.written.get("command"), context);
    if (script !== undefined) scripts.script = script;
    count = section.values.count;
  }
  const before = beforeAt && readSection(beforeAt, BEFORE_SHAPE, context).written;
  for (const step of ["reactivation", "failover", "finalAction"] as const) {
    const at = before?.get(step);
    if (at === undefined) continue;
    const section = readSection(at, STEP, context);
    const script = scriptOf(section.values, section.written.get("command"), context);
    if (script !== undefined) scripts[step] = script;
  }
  return { scripts, count };
}

function scriptOf(
  { command, timeout }: { command: string[] | undefined; timeout: number },
  at: Cursor | undefined,
  context: FileContext,
): RecoveryScript | undefined {
  const [program, ...args] = command ?? [];
  if (program === undefined || at === undefined) return undefined;
  if (isRelativePath(program)) {
    context.problems.add(
      at.place,
      `starts with the relative path ${program}; use an absolute path, or the name of a program in PATH`,
    );
  }
  return { command: [program, ...args], timeoutMs: timeout };
}

const KEYS = {
  target: {
    type: "string",
    description: "what the recovery acts on. Use the name of a group or resource, the literal value `all groups`, or " +
      "`LocalServer` (the server itself). For a monitor that belongs to a resource, the default is that resource. " +
      "For other monitors, the default is `LocalServer`",
  },
  script: SCRIPT_SHAPE,
  reactivations: {
    type: "integer",
    min: 0,
    max: 99,
    description: "how many times Baton restarts the group or resource on the same server before a failover. By " +
      "default, Baton restarts up to 3 times if the service recovers after each restart and then fails again. If " +
      "the service does not recover after a restart, the default is to fail over at once. If `target` is " +
      "`LocalServer` (the server itself), the default is 0",
  },
  failovers: {
    type: "integer",
    min: 0,
    max: 99,
    description: "how many failovers Baton tries before it gives up and takes the action set in `finalAction`. " +
      "Default: 1, or 0 if `target` is `LocalServer` (the server itself)",
  },
  before: BEFORE_SHAPE,
  ...RECOVERY_KEYS,
} as const satisfies ShapeKeys;

export const RECOVERY_SHAPE: SectionShape<typeof KEYS> = {
  form: "section",
  description: "what to do when the monitor fails; by default, a monitor that belongs to a resource restarts that " +
    "resource and then fails over, and any other monitor only reports the failure",
  keys: KEYS,
};

/** A group that can be a target, with its resources. */
export interface TargetGroup {
  name: string;
  servers: readonly string[];
  resources: readonly string[];
}

/** A recovery with the programs that it runs. */
export interface ReadRecovery {
  recovery: RecoverySpec;
  scripts?: RecoveryScripts;
  explicitReactivations?: true;
}

/** Reads `recovery`. `reactivations` is the default number of reactivations if the target is `defaultTarget`. */
export function readRecovery(
  at: Cursor | undefined,
  defaultTarget: RecoveryTarget,
  groups: readonly TargetGroup[],
  context: FileContext,
  reactivations?: number,
): ReadRecovery {
  const defaultCounts = { ...countsFor(defaultTarget), ...defined({ maxReactivations: reactivations }) };
  if (at === undefined) {
    const { failoverTarget, finalAction, onUnknown } = RECOVERY_KEYS;
    const defaults = {
      failoverTarget: failoverTarget.default,
      finalAction: finalAction.default,
      onUnknown: onUnknown.default,
    };
    return { recovery: { target: defaultTarget, ...defaultCounts, ...defaults } };
  }
  const { values, written } = readSection(at, RECOVERY_SHAPE, context);
  const targetAt = written.get("target");
  const target = targetAt === undefined || values.target === undefined
    ? defaultTarget
    : readTarget(values.target, targetAt, groups, context) ?? defaultTarget;
  const counts = target === defaultTarget ? defaultCounts : countsFor(target);
  if (target.kind === "local-server") {
    for (const key of ["reactivations", "failovers"] as const) {
      const count = values[key] ?? 0;
      const countAt = written.get(key);
      if (count > 0 && countAt !== undefined) {
        context.problems.add(
          countAt.place,
          `is ${count}, but the recovery target is LocalServer (the server itself), which can't be restarted in ` +
            "place or failed over; set this key to 0, or set `target` to a group or resource",
          FAULT_CODES.fileSense,
        );
      }
    }
    if (values.finalAction === "stop-group") {
      context.problems.add(
        (written.get("finalAction") ?? at).place,
        "stop-group requires a group; set `target` to a group or resource, or use stop-service (which stops the " +
          "Baton agent)",
        FAULT_CODES.fileSense,
      );
    }
  }
  if (values.finalAction === "stop-resource" && target.kind !== "resource") {
    context.problems.add(
      (written.get("finalAction") ?? at).place,
      "stop-resource requires a resource; set `target` to a resource, or use stop-group",
      FAULT_CODES.fileSense,
    );
  }
  const { scripts, count } = readScripts(written.get("script"), written.get("before"), context);
  const maxReactivations = values.reactivations ?? counts.maxReactivations;
  const maxFailovers = values.failovers ?? counts.maxFailovers;
  for (
    const [step, key, max] of [["reactivation", "reactivations", maxReactivations], [
      "failover",
      "failovers",
      maxFailovers,
    ]] as const
  ) {
    if (max > 0 || scripts[step] === undefined) continue;
    context.problems.add(
      (written.get("before")?.get(step) ?? at).place,
      `this script would never run, because ${key} is 0; raise ${key}, or remove the script`,
      FAULT_CODES.fileSense,
    );
  }
  const before = (["reactivation", "failover", "finalAction"] as const).filter((step) => scripts[step] !== undefined);
  return {
    recovery: {
      target,
      ...(scripts.script === undefined ? {} : { maxScripts: count }),
      ...(before.length === 0 ? {} : { before }),
      maxReactivations,
      maxFailovers,
      ...declaredIn(RECOVERY_KEYS, values),
    },
    ...(values.reactivations === undefined ? {} : { explicitReactivations: true }),
    ...(Object.keys(scripts).length === 0 ? {} : { scripts }),
  };
}

function countsFor(target: RecoveryTarget): Pick<RecoverySpec, "maxReactivations" | "maxFailovers"> {
  return target.kind === "local-server"
    ? { maxReactivations: 0, maxFailovers: 0 }
    : { maxReactivations: 3, maxFailovers: 1 };
}

function readTarget(
  text: string,
  at: Cursor,
  groups: readonly TargetGroup[],
  context: FileContext,
): RecoveryTarget | undefined {
  if (/^localserver$/i.test(text)) return { kind: "local-server" };
  if (/^all groups$/i.test(text)) return { kind: "all-groups" };
  const group = groups.find((group) => group.name === text);
  if (group !== undefined) return { kind: "group", group: group.name };
  const home = groups.find((group) => group.resources.includes(text));
  if (home !== undefined) return { kind: "resource", group: home.name, resource: text };
  const taken = context.names.get(text);
  const candidates = ["LocalServer", "all groups", ...groups.flatMap((group) => [group.name, ...group.resources])];
  const suggestion = nearest(text, candidates);
  const advice = suggestion === undefined
    ? "use `LocalServer`, `all groups`, or the name of a group or resource"
    : `did you mean ${suggestion}?`;
  const mistake = taken === undefined
    ? `there is no group or resource ${text}`
    : `"${text}" is the name of the ${taken.kind} in line ${taken.place.line}, not of a group or resource`;
  context.problems.add(at.place, `${mistake}; ${advice}`, FAULT_CODES.fileName);
  return undefined;
}

/** Returns the servers that can run the target, or undefined when it is not a group or resource. */
export function serversOfTarget(target: RecoveryTarget, groups: readonly TargetGroup[]): readonly string[] | undefined {
  if (target.kind !== "group" && target.kind !== "resource") return undefined;
  return groups.find((group) => group.name === target.group)?.servers;
}

/** Returns whether a recovery has any step. Without one, its monitor only reports. */
export function recovers({ maxScripts = 0, maxReactivations, maxFailovers, finalAction }: RecoverySpec): boolean {
  return maxScripts + maxReactivations + maxFailovers > 0 || finalAction !== "none";
}
