/**
 * The dead man's switch on Windows: this executable under a hidden command. It says `ready` and its process id, reads
 * its plan as a line of JSON, follows the lines of the agent, and fires through `switch_run.ts`.
 *
 * @module
 */
import { atMost } from "../../base/deadline.ts";
import { ownCommand, SWITCH_COMMAND, SWITCH_LAUNCH } from "../../base/own_command.ts";
import { kernel32 } from "../../win32/kernel32.ts";
import { exec } from "../exec.ts";
import type { SwitchPlan } from "../os.ts";
import { goAhead } from "../priority.ts";
import { DOWN, RELEASE_MS, TICK_MS } from "../switch_lines.ts";
import { type SwitchMachine, SwitchRun, type SwitchState } from "../switch_run.ts";
import { inJob, jobOfMark, killProgram } from "./jobs.ts";
import { takeWays } from "./last_resort.ts";
import { linesOf } from "./lines.ts";
import { startWith } from "./spawn.ts";

/** The lowest place in the order of a shutdown that a program may have. */
const LAST_TO_END = 0x100;

const WINDOWS: SwitchMachine = {
  hasMembers: (mark) => inJob(mark).length > 0,
  killMembers: (mark) => jobOfMark(mark).kill(),
  endMachine: takeWays,
};

/** Runs the hidden command. Returns the exit status. */
export async function main([role]: readonly string[]): Promise<number> {
  const { GetStdHandle, SetProcessShutdownParameters } = kernel32();
  if (role === SWITCH_LAUNCH) {
    const handles = [GetStdHandle(-10), GetStdHandle(-11), GetStdHandle(-12)] as const;
    await startWith(handles, ownCommand([SWITCH_COMMAND]), { env: Deno.env.toObject(), apart: true });
    return 0;
  }
  goAhead();
  SetProcessShutdownParameters(LAST_TO_END, 0);
  // A shutdown sends its event to every process of the services.
  Deno.addSignalListener("SIGTERM", () => {});
  const lines = linesOf(Deno.stdin.readable);
  await say("ready");
  const { value: first } = await lines.next();
  if (first === undefined) return 0;
  const plan: SwitchPlan = JSON.parse(first);
  // The job keeps its name while a process has it open.
  if (plan.mark !== undefined) jobOfMark(plan.mark);
  await say("armed");
  const end = await watch(lines, (input) => plan.release && (plan.release.input = input));
  if (end === "disarmed") return 0;
  void say("fired");
  const { isDown, succeeded } = await new SwitchRun(plan, end, WINDOWS).fire();
  if (succeeded && end.mayRelease && plan.release) {
    const { command, env, input: stdin } = plan.release;
    await exec(command, { env, stdin, signal: AbortSignal.timeout(RELEASE_MS) }).catch(() => {});
  }
  if (isDown && plan.pidFile !== undefined) await noteDown(plan.pidFile).catch(() => {});
  return 0;
}

async function noteDown(file: string): Promise<void> {
  if (Number(await Deno.readTextFile(file)) === Deno.pid) await Deno.writeTextFile(file, DOWN, { create: false });
}

async function say(word: string): Promise<void> {
  await Deno.stdout.write(new TextEncoder().encode(`${word} ${Deno.pid}\n`)).catch(() => {});
}

/** The last words of the agent. */
interface Told extends SwitchState {
  /** True if the agent has died with nothing in flight. */
  mayRelease: boolean;
}

/** Follows the agent. Unless that disarms the switch, kills the programs that it was running at the end. */
async function watch(
  lines: AsyncGenerator<string, undefined>,
  reseal: (input: string) => void,
): Promise<"disarmed" | Told> {
  const [running, excused] = [new Set<number>(), new Set<number>()];
  let [parts, deadlineMs, fenced, otherWays] = ["", 0, false, false];
  let [waitMs, hurried, settled, dead] = [Infinity, false, false, false];
  for (let next = lines.next(); waitMs === Infinity || await atMost(waitMs, next); next = lines.next()) {
    const [word, value] = (await next).value?.trim().split(" ") ?? [];
    dead = word === undefined;
    if (dead) break;
    if (word === "disarm") return "disarmed";
    if (word === "alive") waitMs = 1_000 * Number(value);
    if (word === "by") deadlineMs = TICK_MS * Number(value);
    if (word === "other") otherWays = true;
    if (word === "down") excused.add(Number(value));
    if (word === "up") excused.delete(Number(value));
    if (word === "fenced" || word === "calm") fenced = word === "fenced";
    if (word === "hurry" || word === "calm") hurried = word === "hurry";
    if (word === "settled" || word === "unsettled") settled = word === "settled";
    if (word === "unseal") parts = "";
    if (word === "seal") parts += value;
    if (word === "sealed") reseal(parts);
    if (word === "begun") running.add(Number(value));
    if (word === "ended") running.delete(Number(value));
  }
  running.forEach(killProgram);
  return { hurried, fenced, mayRelease: !hurried && dead && settled, deadlineMs, excused, otherWays };
}
