/**
 * The dead man's switch on Windows: this executable under a hidden command. It says `ready` and its process id, reads
 * its plan as a line of JSON, and from then on follows the same lines and steps as the shell in `guard_script.ts`.
 *
 * @module
 */
import { atMost, elapsed, until } from "../../base/deadline.ts";
import { ownCommand, SWITCH_COMMAND, SWITCH_LAUNCH } from "../../base/own_command.ts";
import { kernel32 } from "./win32/kernel32.ts";
import { type CommandLine, exec } from "../exec.ts";
import { MARK_VARIABLE } from "../marked_processes.ts";
import type { SwitchPlan } from "../os.ts";
import { goAhead } from "../priority.ts";
import { DOWN, RELEASE_MS, TICK_MS } from "../switch_lines.ts";
import { uptimeMs } from "../machine_facts.ts";
import { inJob, jobOfMark, killJob, killProgram } from "./jobs.ts";
import { lastResortAt } from "./last_resort.ts";
import { linesOf } from "./lines.ts";
import { startWith } from "./spawn.ts";

/** The lowest place in the order of a shutdown that a program may have. */
const LAST_TO_END = 0x100;
/** The pause between two tries, and between two looks at the members, in milliseconds. */
const [AGAIN_MS, LOOK_MS] = [200, 50];
/** Less time than this is not worth asking anything to stop, in milliseconds. */
const MIN_POOL_MS = 100;
/** The time of a try doubles up to this, in milliseconds. */
const MAX_TRY_MS = 3_600_000;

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
  const { isDown, succeeded } = await fire(plan, end);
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
interface Told {
  hurried: boolean;
  /** True if the agent has died with nothing in flight. */
  mayRelease: boolean;
  /** Since the boot; 0 if it has named none. */
  deadlineMs: number;
  excused: number;
  otherWays: boolean;
}

/** Follows the agent. Unless that disarms the switch, kills the programs that it was running at the end. */
async function watch(
  lines: AsyncGenerator<string, undefined>,
  reseal: (input: string) => void,
): Promise<"disarmed" | Told> {
  const running = new Set<number>();
  let [parts, deadlineMs, excused, otherWays] = ["", 0, 0, false];
  let [waitMs, hurried, settled, dead] = [Infinity, false, false, false];
  for (let next = lines.next(); waitMs === Infinity || await atMost(waitMs, next); next = lines.next()) {
    const [word, value] = (await next).value?.trim().split(" ") ?? [];
    dead = word === undefined;
    if (dead) break;
    if (word === "disarm") return "disarmed";
    if (word === "alive") waitMs = 1_000 * Number(value);
    if (word === "by") deadlineMs = TICK_MS * Number(value);
    if (word === "other") otherWays = true;
    if (word === "excuse") excused = Number(value);
    if (word === "hurry" || word === "calm") hurried = word === "hurry";
    if (word === "settled" || word === "unsettled") settled = word === "settled";
    if (word === "unseal") parts = "";
    if (word === "seal") parts += value;
    if (word === "sealed") reseal(parts);
    if (word === "begun") running.add(Number(value));
    if (word === "ended") running.delete(Number(value));
  }
  running.forEach(killProgram);
  return { hurried, mayRelease: !hurried && dead && settled, deadlineMs, excused, otherWays };
}

/** Takes the group down. `succeeded`: so has each command that takes something down, in the end. */
async function fire(plan: SwitchPlan, told: Told): Promise<{ isDown: boolean; succeeded: boolean }> {
  const { mark, lastResort, sharesMs = 0, poolMs: wholePoolMs = 0 } = plan;
  const wholeMs = sharesMs + (told.deadlineMs === 0 ? wholePoolMs : plan.stopTimeMs ?? 0);
  const stoodStill = lastResort && !told.hurried && told.deadlineMs - uptimeMs() < sharesMs / 2;
  const deadlineMs = told.deadlineMs === 0 || stoodStill ? uptimeMs() + wholeMs : told.deadlineMs;
  const poolMs = Math.min(wholePoolMs, deadlineMs - uptimeMs() - sharesMs);
  const hurried = poolMs < MIN_POOL_MS && (told.hurried || plan.killsFirst === true);
  const down = new AbortController();
  let waits = lastResort !== undefined;
  const ways = (told.otherWays && lastResort?.otherWays) || (lastResort?.ways ?? []);
  const timer = lastResort && lastResortAt(deadlineMs, { ...lastResort, ways }, down.signal).catch(() => {})
    .then(() => waits = false);
  const killLeftovers = async (ms: number) =>
    mark === undefined ? [] : await killJob(mark, AbortSignal.timeout(Math.ceil(ms)));
  const env: Record<string, string> = mark === undefined ? {} : { [MARK_VARIABLE]: mark };
  const off = Promise.all(plan.off.map((command) => inTurn([command], plan.offMs)));
  const offAgain = off.then((failed) => Promise.all(failed.map((commands) => inTurn(commands, plan.overtimeMs))));
  if (!hurried) await off;
  let stops = hurried ? plan.stop : await politely(plan, poolMs, env);
  await inTurn(plan.kill, plan.killMs);
  await killLeftovers(plan.killMs);
  await off;
  stops = await inTurn(stops, hurried ? plan.hurriedMs : plan.againMs, env);
  await killLeftovers(plan.overtimeMs);
  stops = await inTurn(stops, plan.overtimeMs, env);
  let left = await killLeftovers(plan.overtimeMs);
  let addresses = (await offAgain).flat();
  const isDown = () =>
    left.length + addresses.length === 0 && stops.every((one) => plan.stop.indexOf(one) < told.excused);
  for (let ms = 2 * plan.overtimeMs; waits && !isDown(); ms = Math.min(2 * ms, MAX_TRY_MS)) {
    await elapsed(AGAIN_MS, down.signal);
    addresses = await inTurn(addresses, ms);
    await inTurn(plan.kill, plan.overtimeMs);
    stops = await inTurn(stops, ms, env);
    left = await killLeftovers(plan.overtimeMs);
  }
  down.abort();
  await timer;
  return { isDown: isDown(), succeeded: stops.length + addresses.length === 0 };
}

/** Runs the stop commands, each within its share and what is left of the pool. Returns those that have failed. */
async function politely(plan: SwitchPlan, poolMs: number, env: Record<string, string>): Promise<CommandLine[]> {
  const { mark, stop, stopMs, owners = [] } = plan;
  const failed: CommandLine[] = [];
  for (const [at, command] of stop.entries()) {
    const untilMs = performance.now() + stopMs + Math.max(0, poolMs);
    failed.push(...await inTurn([command], untilMs - performance.now(), env));
    // The job tells no resources apart, so its members are awaited after the last one that has some.
    if (mark !== undefined && poolMs > 0 && at === owners.findLastIndex(Boolean) && !failed.includes(command)) {
      const signal = AbortSignal.timeout(Math.max(0, Math.ceil(untilMs - performance.now())));
      while (inJob(mark).length > 0 && await elapsed(LOOK_MS, signal));
    }
    poolMs = Math.min(poolMs, untilMs - performance.now());
  }
  return failed;
}

/** Runs commands one after the other, each within `ms`. Returns those that have failed. */
async function inTurn(commands: readonly CommandLine[], ms: number, env = {}): Promise<CommandLine[]> {
  const failed: CommandLine[] = [];
  for (const command of commands) {
    const signal = AbortSignal.timeout(Math.max(1, Math.ceil(ms)));
    const result = await until(exec(command, { env, signal }), signal).catch(() => undefined);
    if (result?.status !== 0) failed.push(command);
  }
  return failed;
}
