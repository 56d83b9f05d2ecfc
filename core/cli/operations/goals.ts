/**
 * Polls the agent's status until the goals of an operation, such as "web is online on server2", are reached. Reports
 * progress, and at the end which goals were reached, which were not, and why.
 *
 * @module
 */
import { duration, measured } from "../../base/durations.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { DescribedView } from "../../sentences/view.ts";
import type { AgentClient } from "../agent_client.ts";
import { printMessage, UsageError, WorkError } from "../command.ts";
import type { Options } from "../options.ts";
import { printStep, printWhole, type Result } from "../result.ts";
import { QUIET_MS } from "../waiting.ts";
import { type GroupRequest, type Progress, progressOf } from "./progress.ts";

/** The shortest and the longest interval between two polls. */
const [POLL_MS, MAX_POLL_MS] = [100, 1_000];
/** A failure that may be temporary counts as the outcome after this many polls in a row. */
const FAILED_POLLS_LIMIT = 5;

/** The result that a command waits for. */
export interface Goal {
  /** The group or server that it is about. */
  about: string;
  /** The message for a goal that is not reached, such as `web is not online`. */
  missing: string;
  /** Returns the state of the operation. `nowMs` is the wall-clock time of the view. */
  fate(view: DescribedView, nowMs: number): Progress;
}

/** Returns the time that `--wait` gives, in milliseconds. Throws a {@linkcode UsageError}. */
export function waitOf(options: Options): number {
  const waitMs = Number(options.string("wait") ?? 60) * 1_000;
  if (Number.isFinite(waitMs) && waitMs >= 0) return waitMs;
  throw new UsageError(`--wait ${options.string("wait")}: expected a number of seconds, such as 60`);
}

/** The options of a command that waits. */
type WaitOptions = Pick<Options, "boolean"> & Partial<Pick<Options, "string">>;

/**
 * Waits until each goal is reached or can no longer be met, for at most `waitMs`, and prints the results. Without
 * `--wait`, the time in which groups start or stop does not count. Returns the exit status 0. Throws a
 * {@linkcode WorkError} that lists `refused` and then the goals that were not reached.
 */
export async function reach(
  client: Pick<AgentClient, "status">,
  goals: readonly Goal[],
  waitMs: number,
  options: WaitOptions,
  refused: readonly Result[] = [],
): Promise<number> {
  printWhole(options, { results: await awaitGoals(client, goals, waitMs, options, refused) });
  return 0;
}

/**
 * Like {@linkcode awaitAndPrintGoals}, for one step of a larger command: prints only the progress, and returns the
 * results.
 */
export async function awaitGoals(
  client: Pick<AgentClient, "status">,
  goals: readonly Goal[],
  waitMs: number,
  options: WaitOptions,
  refused: readonly Result[] = [],
): Promise<Result[]> {
  const startedMs = performance.now();
  const passedMs = () => performance.now() - startedMs;
  const results = [...refused];
  const end = (about: string, state: Result["state"], text: string) =>
    results.push({ about, state, text, afterMs: Math.round(passedMs()) });
  // `line` is the current progress line, `lastPrinted` the last one printed, and `failedPolls` counts the consecutive polls that
  // showed a failure.
  let left = goals.map((goal) => ({
    goal,
    text: "the operation was requested",
    line: "",
    lastPrinted: "",
    failedPolls: 0,
  }));
  const isPatient = options.string !== undefined && options.string("wait") === undefined;
  for (let limitMs = waitMs; left.length > 0 && passedMs() < limitMs;) {
    const askedMs = passedMs();
    const { view } = await client.status();
    // Back off if the agent responds slowly: it needs its CPU for the operation.
    const delayMs = Math.min(MAX_POLL_MS, Math.max(POLL_MS, 4 * (passedMs() - askedMs)));
    let extraMs = 0;
    left = left.filter((one) => {
      const { about } = one.goal;
      const fate = one.goal.fate(view, Date.now());
      one.failedPolls = fate.is === "over" ? one.failedPolls + 1 : 0;
      one.text = fate.text;
      one.line = fate.is === "in progress" && !options.boolean("verbose") ? fate.brief ?? fate.text : fate.text;
      if (isPatient && fate.is === "in progress" && fate.isAdvancing) extraMs = delayMs + passedMs() - askedMs;
      if (fate.is === "done") {
        end(about, "done", fate.text);
        printStep(options, `${fate.text}, after ${measured(passedMs())}`);
      }
      if (fate.is !== "over") return fate.is !== "done";
      if (fate.final || one.failedPolls >= FAILED_POLLS_LIMIT) end(about, "failed", fate.text);
      return !fate.final && one.failedPolls < FAILED_POLLS_LIMIT;
    });
    limitMs += extraMs;
    if (passedMs() >= QUIET_MS) left.forEach((one) => showProgress(one, passedMs()));
    if (left.length > 0) await new Promise((resolve) => setTimeout(resolve, delayMs));
  }
  for (const { goal: { about, missing }, text } of left) {
    if (waitMs > 0) {
      end(
        about,
        "unfinished",
        `${missing} after ${
          duration(isPatient ? Math.max(waitMs, 1_000 * Math.floor(passedMs() / 1_000)) : waitMs)
        }: ${text}`,
      );
    } else results.push({ about, state: "accepted", text });
  }
  const failures = results.filter(({ state }) => state !== "done" && state !== "accepted");
  if (failures.length > 0) {
    throw new WorkError(failures.map(({ text }) => text).join("\n"), FAULT_CODES.refused, { results });
  }
  return results;
}

/** Prints the state of an operation, unless only the durations in its text have changed. */
function showProgress(one: { goal: Goal; line: string; lastPrinted: string }, passedMs: number): void {
  const kind = one.line.replace(/[\d.]+ (?:ms|s|min|h|days)\b/g, "");
  if (kind === one.lastPrinted) return;
  one.lastPrinted = kind;
  printMessage(`${measured(passedMs).padStart(7)}  ${one.goal.about}: ${one.line}`);
}

const GOALS = { start: "online", stop: "offline", move: "online on", freeze: "frozen", thaw: "thawed" } as const;

/** Returns the goal of an operation on a group. */
export function groupGoal(group: string, wish: GroupRequest): Goal {
  const goal = wish.op === "move" ? `${GOALS.move} ${wish.to}` : GOALS[wish.op];
  return {
    about: group,
    missing: `${group} is not ${goal}`,
    fate: (view, nowMs) => progressOf(view, group, wish, nowMs),
  };
}
