/**
 * The oracle of the matrix and the campaign: the rules that every episode must obey, whatever its plan.
 *
 * @module
 */
import type { Brief } from "../../../core/status/brief.ts";
import type { Interval } from "../../kit/intervals.ts";
import { beginsDuring } from "../../kit/overlap.ts";
import { API_RULES } from "./api_rules.ts";
import {
  failoversDue,
  haltsAgent,
  justifiesPowerAction,
  justifiesRestart,
  leftAloneUntilMs,
  newProcessesDue,
  promisedWaitMs,
  restartsBesideItself,
} from "./expectations.ts";
import { groupsOf, neighborOf } from "./groups.ts";
import { isWindows, serversOf, stepText } from "./plan.ts";
import { type Command, type EpisodeRecord, longestWaitMs, type Run, seconds } from "./record.ts";

/** The longest time for which a fault may go unnoticed: the detection time, or two checks, with a margin. */
const UNNOTICED_MS = 15_000;
/** A process that has not acted for this long has stopped. */
const IDLE_MS = 400;
/** The problems that tell an operator not to expect service or monitoring. */
const EXCUSES = ["group-stopped", "monitor-suspended"];
/**
 * Signs of a crash. The lab itself sends SIGKILL, and a power action may fail for lack of SysRq
 * (`../services/sysrq.ts`).
 */
const CRASHED =
  /internal error(?!.* of this server failed)|Uncaught|panicked at|baton\.service: Main process exited, code=(?!exited|.*9\/KILL)/i;
/** The clients may need this long to see what an agent reports. */
const SAMPLING_MS = 3_000;
/** A daemon may lose a line or two between the death of its agent and its own. */
const MOST_LOST_LINES = 2;
/** The journal entries about a switch that has fired beside a running agent. */
const SWITCH_FIRED = /"kind":"switch-fired"|"switchAgoMs":\d/;
/** The texts that tell of a pause as a fact, and not of its absence. */
const PAUSED = /\bPausing\b|\b(?:is|was|had|has|Baton) paused\b/;

const brief = (text: string): string => text.replaceAll(/\s+/g, " ").trim().slice(0, 300);
const lifeOf = ({ actsMs }: Run): Interval => ({ fromMs: actsMs[0]!, toMs: actsMs.at(-1)! });

/** The rules by their names. Each returns its violations. */
export const RULES = {
  /** Once a process has begun, no earlier one acts on another server, or in the same role. */
  "overlap": ({ plan, runs }) =>
    runs.flatMap((old) =>
      runs.filter((next) =>
        next !== old && next.group === old.group &&
        (next.server !== old.server || (next.role === old.role && !restartsBesideItself(plan, old.group))) &&
        beginsDuring(lifeOf(next), lifeOf(old))
      ).slice(0, 1).map((next) =>
        `${old.group}: the ${next.role} began on ${next.server} at ${seconds(next.actsMs[0]!)}, and the ${old.role} ` +
        `acted on ${old.server} until ${seconds(old.actsMs.at(-1)!)}`
      )
    ),

  "agent-crash": ({ logs }) => logs.split("\n").filter((line) => CRASHED.test(line)).slice(0, 3).map(brief),

  "leftover": ({ leftovers }) => leftovers,

  "restart": (record) =>
    groupsOf(record.plan).flatMap((its) => {
      const { name, shape } = its;
      const runs = record.runs.filter(({ group, role, actsMs }) =>
        group === name && !neighborOf(record.plan, group, role) && actsMs.at(-1)! >= 0
      );
      const kinds = new Set(runs.map((run) => shape.isPeriodic ? run.server : run));
      // A process that the first step ends may have acted for the last time just before it.
      const [begun, due] = [runs.filter(({ actsMs }) => actsMs[0]! > 0), newProcessesDue(record.plan, its)];
      const isDue = due > 0 ? begun.length <= due : kinds.size <= (shape.hasWorker ? 2 : 1);
      const early = begun.find(({ actsMs }) => actsMs[0]! < leftAloneUntilMs(record.plan, name));
      if (isDue && !early || justifiesRestart(record, name)) return [];
      const last = early ?? runs.at(-1)!;
      return [`${name} was restarted on ${last.server} at ${seconds(last.actsMs[0]!)} without a reason`];
    }),

  "power": (record) =>
    record.powerActions.filter((server) => !justifiesPowerAction(record, server))
      .map((server) => `${server} was rebooted or turned off without a reason or a warning`),

  "failover": ({ plan, samples, healedMs, powerActions }) => {
    const stepsMs = plan.steps.reduce((sum, { gapMs }) => sum + gapMs, 0);
    const during = samples.filter(({ atMs }) => atMs >= stepsMs && atMs < healedMs);
    return failoversDue(plan, powerActions).filter(({ group, from }) =>
      during.every(({ served }) => (served[group] ?? from) === from)
    )
      .map(({ group, from }) => `${group} was not served by another server while the fault of ${from} lasted`);
  },

  "recovery": ({ plan, samples, unhealthy }) => [
    ...unhealthy === undefined ? [] : [unhealthy],
    ...groupsOf(plan).flatMap((group) => {
      const waitMs = longestWaitMs(samples, group.name);
      return waitMs > promisedWaitMs(plan, group) ? [`${group.name} was not served for ${seconds(waitMs)}`] : [];
    }),
  ],

  "exit-status": (record) =>
    record.commands.filter((command) => !isTrue(record, command))
      .map(({ step, status, output }) => `"${stepText(step)}" ended with the status ${status}: ${brief(output)}`),

  "false-ok": ({ plan, samples }) =>
    serversOf(plan).flatMap((server) =>
      groupsOf(plan).flatMap(({ name }) => {
        let sinceMs: number | undefined;
        for (const { atMs, agents, served } of samples) {
          sinceMs = claimsService(agents[server]) && served[name] === undefined ? sinceMs ?? atMs : undefined;
          if (sinceMs === undefined || atMs - sinceMs <= UNNOTICED_MS) continue;
          return [`${server} said OK while ${name} was not served, from ${seconds(sinceMs)}`];
        }
        return [];
      })
    ),

  "standby": ({ takeovers }) =>
    takeovers.flatMap(({ group, server, failure }) =>
      failure === undefined ? [] : [`${server} was listed as a standby of ${group}, but: ${brief(failure)}`]
    ),
} satisfies Record<string, (record: EpisodeRecord) => string[]>;
export type Rule = keyof typeof RULES;

/** The further rules on Windows, where the logs have the journal as JSON, each shape has a check, and nothing pauses. */
export const WINDOWS_RULES = {
  /** A group that goes online serves. */
  "false-online": ({ plan, samples }) =>
    serversOf(plan).flatMap((server) =>
      groupsOf(plan).flatMap(({ name }) => {
        const reports = samples.flatMap(({ atMs, agents }) => {
          const group = agents[server]?.groups.find((group) => group.name === name);
          return group ? [{ atMs, isOnline: group.state === "online" && group.active === server }] : [];
        });
        return reports.filter(({ atMs: fromMs, isOnline }, at) =>
          isOnline && reports[at - 1]?.isOnline === false &&
          !samples.some(({ atMs, served }) => Math.abs(atMs - fromMs) <= SAMPLING_MS && served[name] === server)
        ).map(({ atMs }) => `${name} went online on ${server} at ${seconds(atMs)}, but did not serve`);
      })
    ),

  "false-pause": ({ logs, predictions, samples }) =>
    [
      ...Object.entries(predictions).flatMap(([name, { pauses }]) => pauses ? [`baton check: ${name} is paused`] : []),
      ...samples.flatMap(({ agents }) =>
        Object.values(agents).flatMap(({ problems }) => problems.map((one) => one.what))
      ),
      ...logs.split("\n"),
    ].filter((line) => PAUSED.test(line)).slice(0, 1).map(brief),

  "switch": ({ plan, logs }) => {
    const fired = haltsAgent(plan) ? [] : logs.split("\n").filter((line) => SWITCH_FIRED.test(line));
    const groups = new Set(fired.map((line) => /"group":"(.*?)"/.exec(line)?.[1]));
    return groups.size === 0 ? [] : [`dead man's switches fired beside a running agent: ${[...groups].join(", ")}`];
  },

  /** The output of a daemon that an earlier release has started ends with that release's agent. */
  "output": ({ plan, runs }) =>
    runs.filter(({ lostLines = 0, actsMs }) =>
      lostLines > MOST_LOST_LINES && (actsMs[0]! > 0 || plan.steps.every(({ verb }) => verb !== "upgrade"))
    ).map(({ group, role, server, lostLines }) =>
      `${group}: the ${role} on ${server} lost ${lostLines} lines of output`
    ),
} satisfies Record<string, (record: EpisodeRecord) => string[]>;

export interface Violation {
  /** `worse` is the rule of `comparison.ts`. */
  rule: Rule | keyof typeof WINDOWS_RULES | keyof typeof API_RULES | "worse";
  text: string;
}

/** Returns all violations in an episode. */
export function violationsOf(record: EpisodeRecord): Violation[] {
  const judged = withoutBystanders(record);
  const rules = { ...RULES, ...isWindows(record.plan) && WINDOWS_RULES, ...record.plan.aws && API_RULES };
  return Object.entries(rules).flatMap(([rule, find]) => find(judged).map((text) => ({ rule: rule as Rule, text })));
}

/** Returns a record without the processes that are no concern of Baton. */
export function withoutBystanders(record: EpisodeRecord): EpisodeRecord {
  return {
    ...record,
    runs: record.runs.filter(({ group, role }) => neighborOf(record.plan, group, role)?.isTied ?? true),
  };
}

function claimsService(agent: Brief | undefined): boolean {
  return agent?.verdict === "ok" && !agent.problems.some(({ kind }) => EXCUSES.includes(kind));
}

/** Status 0 must mean that the goal was reached, and the only step of a plan must succeed. */
function isTrue({ plan, runs }: EpisodeRecord, { step, status, fromMs, toMs, isApplied }: Command): boolean {
  if (typeof status === "string") return status === "lost";
  if (status !== 0) {
    return plan.steps.length > 1 || step.verb === "typo" || groupsOf(plan).some(({ shape }) => shape.failsOnce);
  }
  const its = runs.filter(({ group, server }) => group === (step.group ?? group) && server === (step.server ?? server));
  const acts = (run: Run, fromMs: number, toMs: number) => run.actsMs.some((ms) => ms > fromMs && ms < toMs);
  switch (step.verb) {
    case "move":
    case "start":
      // A socket or a timer starts its process a little later, and a fault may have just ended the process.
      return its.some((run) => acts(run, fromMs - UNNOTICED_MS, toMs + 3_000));
    case "stop":
    case "drain":
      // The next step may already have started a new process.
      return !its.some((run) => run.actsMs[0]! < fromMs && acts(run, toMs, toMs + IDLE_MS));
    case "edit":
      return isApplied! || plan.steps.filter(({ verb, group }) => verb === "edit" && group === step.group).length > 1;
    default:
      return step.verb !== "typo";
  }
}
