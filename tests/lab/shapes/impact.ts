/**
 * Reduces the record of an episode to its *impact*: the cost of its steps to the processes, servers and clients.
 *
 * @module
 */
import { type Group, groupsOf } from "./groups.ts";
import { RULES, withoutBystanders } from "./oracle.ts";
import { type Plan, stepText } from "./plan.ts";
import { type EpisodeRecord, longestWaitMs, type Run } from "./record.ts";

/** A process that has not acted for this long has ended. It is longer than any neighbor's `RestartSec=`. */
export const GONE_MS = 2_000;

export interface Impact {
  /**
   * - `GROUP ROLE ended`: a process that would have kept running was restarted or stopped.
   * - `GROUP ROLE killed`: a neighbor could not finish its work.
   * - `GROUP ROLE down`: it does not run in the end.
   * - `SERVER machine off`: a power action.
   * - `SERVER machine off in the final switchover`: the same, apart so that it can't excuse an earlier one.
   */
  harms: string[];
  /** The longest wait of each group's clients. */
  waitsMs: Record<string, number>;
  /** The groups that broke the rule `overlap`. */
  overlaps?: string[];
  /** The operator's commands that failed. */
  refused?: string[];
}

/** One way in which an impact is worse than another. */
export interface Difference {
  /** A harm of {@linkcode Impact}, or `GROUP clients wait`. */
  harm: string;
  /** For a wait: by how much it exceeds the limit. */
  excessMs?: number;
  text: string;
}

export function impactOf(record: EpisodeRecord): Impact {
  const groups = groupsOf(record.plan);
  const refused = record.commands.filter(({ status }) => status !== 0).map(({ step }) => stepText(step));
  const { runs } = withoutBystanders(record);
  const overlaps = groups.map(({ name }) => name)
    .filter((name) => RULES.overlap({ ...record, runs: runs.filter(({ group }) => group === name) }).length > 0);
  return {
    harms: [
      ...groups.flatMap((group) => harmsOf(record, group)),
      ...new Set(record.earlyPowerActions.map((server) => `${server} machine off`)),
      ...record.powerActions.slice(record.earlyPowerActions.length).map((server) =>
        `${server} machine off in the final switchover`
      ),
    ],
    waitsMs: Object.fromEntries(groups.map(({ name }) => [name, longestWaitMs(record.samples, name)])),
    ...overlaps.length > 0 && { overlaps },
    ...refused.length > 0 && { refused },
  };
}

/** Returns the impact of an episode whose agents ran, but never got its groups to serve steadily. */
export function impactOfNoStart(plan: Plan): Impact {
  return { harms: groupsOf(plan).map(({ name }) => `${name} app down`), waitsMs: {} };
}

function harmsOf({ runs, samples }: EpisodeRecord, { name, shape }: Group): string[] {
  const sinceMs = samples.at(-1)!.atMs - GONE_MS;
  const hasEnded = ({ actsMs }: Run): boolean => actsMs.at(-1)! < sinceMs;
  const processes = [
    { role: "app", life: shape.isPeriodic ? "recurring" : "steady", stopMs: 0 },
    ...shape.hasWorker ? [{ role: "worker", life: "steady", stopMs: 0 }] : [],
    ...shape.neighbors ?? [],
  ];
  return processes.flatMap(({ role, life, stopMs }) => {
    const its = runs.filter((run) => run.group === name && run.role === role && run.actsMs.at(-1)! > -GONE_MS);
    // How often the others end depends only on the length of the episode.
    const ended = life !== "steady"
      ? []
      : its.filter((run, at) =>
        hasEnded(run) || its.slice(at + 1).some(({ actsMs }) => actsMs[0]! > run.actsMs.at(-1)!)
      );
    const isDown = role === "app"
      ? !samples.some(({ atMs, served }) => atMs >= sinceMs && name in served)
      : life !== "finite" && its.every(hasEnded);
    return [
      ...ended.length > 0 ? ["ended"] : [],
      ...stopMs > 0 && ended.some(({ phase }) => phase !== "done") ? ["killed"] : [],
      ...isDown ? ["down"] : [],
    ].map((kind) => `${name} ${role} ${kind}`);
  });
}
