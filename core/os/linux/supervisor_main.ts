/**
 * The supervisor: one process per server that stops a group when its dead man's switch fires, that is, when the agent
 * has died or hangs. It is a hidden subcommand of Baton, and runs the same stop executor and systemd code as the agent.
 * `supervisor_lines.ts` describes its protocol, and `dead_mans_switch.sh` the switch's file descriptors.
 *
 * It is started in advance and keeps its code in memory, because a machine on which the agent hangs may be too slow to
 * start a program. Its only state is the stop plans, so it can be replaced at any time. It exits after the last switch.
 *
 * @module
 */
import { closeSync, constants, openSync, readSync, writeSync } from "node:fs";
import process from "node:process";
import { every } from "../../base/callbacks.ts";
import { elapsed } from "../../base/deadline.ts";
import { linesOf } from "../lines.ts";
import { protectFromOomKiller, sharePriority } from "../priority.ts";
import { LINES, successorPipe, TICK_MS } from "../switch_lines.ts";
import type { SwitchPlan } from "../switch_plan.ts";
import { type SwitchProgress, SwitchRun, type SwitchState } from "../switch_run.ts";
import { removeEmptyCgroups } from "./cgroups.ts";
import { keepCodeResident } from "./resident.ts";
import { FIRE_PIPE, FOR_ONE_SWITCH, SUPERVISOR_NAME } from "./supervisor_lines.ts";
import { SupervisorMachine } from "./supervisor_machine.ts";

/** The interval at which a stop checks that its switch is still alive. */
const SWITCH_POLL_MS = 10;
/** The interval at which a stop tells its switch that it is alive. */
const PULSE_MS = 500;
const NEVER = new AbortController().signal;

/** The plans by the process ids of their switches. */
const plans = new Map<number, SwitchPlan>();
/** The `fire` requests that have arrived before their plans. */
const fireRequests = new Map<number, string>();
const runs = new Set<Promise<unknown>>();

/** Runs the hidden command. Returns the exit status. */
export async function main([role]: readonly string[]): Promise<number> {
  process.title = SUPERVISOR_NAME;
  protectFromOomKiller("0");
  sharePriority();
  // An error in one group must not end the stops of the others.
  for (const type of ["error", "unhandledrejection"]) addEventListener(type, (event) => event.preventDefault());
  if (role === FOR_ONE_SWITCH) await readCommands(Deno.stdin.readable);
  else await serve();
  await Promise.all(runs);
  return 0;
}

/** Reads the lines of the agent and of all switches, until each has closed its pipe. */
async function serve(): Promise<void> {
  keepCodeResident();
  // Keeps the pipe open while the agent is alive, so that it does not reach EOF when there is no switch.
  const keepOpen = new PipeEnd(FIRE_PIPE, constants.O_WRONLY);
  const switches = await Deno.open(FIRE_PIPE);
  const readers = [
    readCommands(switches.readable),
    readCommands(Deno.stdin.readable).then(() => keepOpen[Symbol.dispose]()),
  ];
  await rehearse();
  attempt(() => Deno.stdout.writeSync(new TextEncoder().encode("ready\n")));
  await Promise.all(readers);
}

async function readCommands(stream: ReadableStream<Uint8Array>): Promise<void> {
  for await (const line of linesOf(stream)) {
    const [, word, pid, rest = ""] = /^(\w+) (\d+) (.*)$/s.exec(line) ?? [];
    if (word === "fire") fireRequests.set(Number(pid), rest);
    if (word === "plan") {
      for (const known of plans.keys()) if (!isAlive(known)) plans.delete(known);
      plans.set(Number(pid), Object.assign(plans.get(Number(pid)) ?? {}, JSON.parse(rest)));
    }
    startStopIfReady(Number(pid));
  }
}

function startStopIfReady(pid: number): void {
  const [plan, request] = [plans.get(pid), fireRequests.get(pid)];
  if (plan === undefined || request === undefined) return;
  fireRequests.delete(pid);
  if (!isAlive(pid)) return;
  const run: Promise<unknown> = exclusively(pid, () => stopGroup(plan, stateOf(pid, request))).catch(() => {})
    .then(() => runs.delete(run));
  runs.add(run);
}

/**
 * Lets only one supervisor at a time work for a switch. A stalled one may wake up next to its replacement, and the two
 * would repeat and kill each other's commands. The lock lasts until the switch exits or the lock's holder dies.
 */
async function exclusively(pid: number, work: () => Promise<void>): Promise<void> {
  using lock = attempt(() => Deno.openSync(successorPipe(pid), { write: true }));
  // A lock that fails must not prevent the stop.
  while (isAlive(pid) && attempt(() => lock!.tryLockSync(true)) === false) await elapsed(SWITCH_POLL_MS, NEVER);
  if (isAlive(pid)) await work();
  while (isAlive(pid)) await elapsed(SWITCH_POLL_MS, NEVER);
}

function stateOf(pid: number, request: string): SwitchState {
  const [deadline = 0, hurried, fenced, settled, ...down] = request.trim().split(" ").map(Number);
  return {
    pid,
    deadlineMs: TICK_MS * deadline,
    hurried: hurried === 1,
    fenced: fenced === 1,
    excused: new Set(down),
    mayRelease: () => settled === 1 && hasAgentDied(pid),
  };
}

/**
 * Stops the group, for as long as the switch is alive: an agent cancels the stop by killing the switch, and restarts
 * the group only after the switch has exited.
 */
async function stopGroup(plan: SwitchPlan, state: SwitchState): Promise<void> {
  const { pid } = state;
  using events = new PipeEnd(successorPipe(pid), constants.O_WRONLY);
  // The agent waits for EOF on this pipe, so holding it open makes the agent wait for the commands that run here.
  using _output = new PipeEnd(`/proc/${pid}/fd/3`, constants.O_WRONLY);
  const ended = new AbortController();
  let reason = "";
  const report = (progress: SwitchProgress): void => {
    const text = lineOf(progress);
    if (progress.kind === "reason" && text === reason) return;
    if (progress.kind === "reason") reason = text;
    events.write(text);
  };
  const stopping = new SwitchRun(plan, state, new SupervisorMachine(report), ended.signal).fire();
  const pulse = (): void => events.write(`taken ${Deno.pid}\n`);
  pulse();
  using timers = new DisposableStack();
  timers.adopt(every("the supervisor's pulse", PULSE_MS, pulse), clearInterval);
  timers.adopt(every("the check of a switch", SWITCH_POLL_MS, () => isAlive(pid) || ended.abort()), clearInterval);
  await stopping;
  if (plan.mark !== undefined && !ended.signal.aborted) await removeEmptyCgroups(plan.mark);
  events.write("done\n");
}

function lineOf(progress: SwitchProgress): string {
  switch (progress.kind) {
    case "killed":
      return "killed\n";
    case "fenced":
      return LINES.fenced();
    case "down":
      return LINES.excuse(progress.resource, true);
    case "postponed":
      return LINES.by(progress.deadlineMs);
    case "reason":
      return `${progress.lines.map((line) => `why ${line}\n`).join("")}because\n`;
  }
}

/** Stops an empty dummy group, so that the code for a real one is compiled and in memory. */
async function rehearse(): Promise<void> {
  const resource = { name: "", address: false, fencedBy: "processes", timeoutMs: 1_000, stop: [], kill: [] } as const;
  const plan: SwitchPlan = { group: "", resources: [resource], sharesMs: 1_000, overtimeMs: 1_000 };
  const machine = new SupervisorMachine(lineOf);
  await new SwitchRun(plan, stateOf(Deno.pid, "0 1 0 0"), machine).fire();
  using lock = attempt(() => Deno.openSync(FIRE_PIPE, { write: true }));
  attempt(() => lock!.tryLockSync(true));
  using nowhere = new PipeEnd("/dev/null", constants.O_WRONLY);
  nowhere.write(`${isAlive(Deno.pid)}\n`);
  await machine.warmUp();
}

/** Checks an open file of the switch, because a zombie has none. */
function isAlive(pid: number): boolean {
  try {
    return Deno.lstatSync(`/proc/${pid}/fd/4`).isSymlink;
  } catch {
    return false;
  }
}

/** Returns whether the agent's pipe to a switch is at EOF, with no unread line left. */
function hasAgentDied(pid: number): boolean {
  using input = new PipeEnd(`/proc/${pid}/fd/9`, constants.O_RDONLY);
  return input.hasEnded();
}

/** A pipe of another process. No call blocks or throws, because that would delay other groups. */
class PipeEnd {
  readonly #fd: number | undefined;

  constructor(path: string, access: number) {
    this.#fd = attempt(() => openSync(path, access | constants.O_NONBLOCK));
  }

  /** Writes each line by itself, so that no line of another writer lands inside it. */
  write(text: string): void {
    for (const line of text.match(/[^\n]*\n/g) ?? []) attempt(() => writeSync(this.#fd!, line));
  }

  hasEnded(): boolean {
    return attempt(() => readSync(this.#fd!, new Uint8Array(1))) === 0;
  }

  [Symbol.dispose](): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
  }
}

function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
