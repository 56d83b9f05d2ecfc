/**
 * The dead man's switch: a process that reads from a pipe. Only the agent holds the other end, and the kernel closes it
 * however the agent dies. An agent that is alive but does not run (stopped, starved, stuck in a loop) closes nothing,
 * so the switch also fires when the agent has announced a line and none arrives in time.
 *
 * The switch must survive whatever ends the agent. So it has no parent and its own session, and it leaves the agent's
 * cgroup.
 *
 * @module
 */
import { duration } from "../base/durations.ts";
import { later } from "../base/callbacks.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { childEnvironment } from "./environment.ts";
import { type CommandLine, spawnFault } from "./exec.ts";
import { leaveCgroup } from "./linux/leave_cgroup.ts";
import { killSession } from "./marked_processes.ts";
import type { DeadMansSwitch } from "./os.ts";
import { takeSessionAhead } from "./priority.ts";
import { watchPrograms } from "./programs.ts";
import { type Session, startInSession } from "./session.ts";
import { LINES } from "./switch_lines.ts";
import { turnToStart } from "./spawn_pacing.ts";
import { uptimeMs } from "./machine_facts.ts";

/** How to start a switch. */
export interface SwitchProgram {
  /** Starts the switch with its own standard input and output, and exits. */
  command: CommandLine;
  /** Variables besides those that every program gets. */
  env: Readonly<Record<string, string>>;
  /** The text that the switch reads before the first of the {@linkcode LINES}. */
  plan: string;
  /** The mark of its group. */
  mark?: string | undefined;
}

/** The time in which a switch has to report that it is armed, in milliseconds. */
const ARM_TIMEOUT_MS = 5_000;
/** The time in which a disarmed switch has to end before it is killed, in milliseconds. */
const DISARM_TIMEOUT_MS = 2_000;
/** The time after which a killed switch is given up, in milliseconds. */
const KILL_GRACE_MS = 1_000;
/** Most lines that may wait for a switch that does not read. They are tiny; the pipe holds thousands. */
const MAX_UNREAD = 256;

/** The parts of a switch that differ between systems. */
export interface SwitchHooks {
  /** Takes a process out of the agent's cgroup. Returns why that has failed. */
  leave?(pid: number): Promise<string | undefined>;
  /** Delivers a new input for the release. Default: as a line. */
  reseal?(input: string): void;
  /** Runs when the switch has ended, or has been left to the next agent. */
  ended?(): Promise<void>;
}

/** Starts a switch and resolves once it reports on its standard output that it is armed. */
export async function startDeadMansSwitch(
  { command, env, plan, mark }: SwitchProgram,
  hooks: SwitchHooks = {},
): Promise<ArmedSwitch> {
  const turn = turnToStart();
  if (turn) await turn;
  let session: Session;
  try {
    const pipes = { stdin: "piped", stdout: "piped" } as const;
    // `/`, so that a long-lived process keeps no file system busy and no folder alive.
    session = startInSession(command, { env: childEnvironment(env), cwd: "/", urgent: true, ...pipes });
  } catch (error) {
    throw spawnFault(command[0], error);
  }
  // The switch belongs to the process group of its starter.
  const { child: starter, kill } = session;
  // The switch must not keep an agent alive that has nothing else to do.
  starter.unref();
  const pipe = starter.stdin.getWriter();
  // A broken pipe has no reader any more; the end of the output reports it.
  pipe.closed.catch(() => {});
  const output = starter.stdout.getReader();
  const timer = later("the end of a switch that does not start", ARM_TIMEOUT_MS, kill);
  try {
    void pipe.write(new TextEncoder().encode(plan)).catch(() => {});
    const pid = await reportedPid(output, "armed");
    takeSessionAhead(pid);
    await starter.status;
    // A power command that is at work has a process group of its own.
    const killAll = () => {
      kill();
      return killSession(starter.pid);
    };
    return new ArmedSwitch(pid, pipe, output, killAll, await (hooks.leave ?? leaveCgroup)(pid), mark, hooks);
  } catch (error) {
    // A switch that reads this later must not take the end of the pipe for the death of the agent.
    void pipe.write(new TextEncoder().encode(LINES.disarm())).catch(() => {});
    kill();
    await output.cancel().catch(() => {});
    await starter.status;
    await pipe.abort().catch(() => {});
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

/** A switch that is armed. */
export class ArmedSwitch implements DeadMansSwitch {
  readonly ended: Promise<void>;
  readonly fired: Promise<boolean>;
  readonly #weakness = Promise.withResolvers<string>();
  readonly weakened: Promise<string> = this.#weakness.promise;
  readonly #unwatch: () => void;
  #unread = 0;
  /** The time at which it fires unless it hears more, on the clock of `performance.now()`. */
  #firesMs = Infinity;
  #disarmed: Promise<void> | undefined;
  /** The line of a deadline that is not sent yet. */
  #deadline = "";
  #hasFired = false;

  constructor(
    readonly pid: number,
    private readonly pipe: WritableStreamDefaultWriter<Uint8Array>,
    output: ReadableStreamDefaultReader<Uint8Array>,
    private readonly kill: () => void | Promise<void>,
    readonly tied: string | undefined,
    mark?: string,
    private readonly hooks: SwitchHooks = {},
  ) {
    this.fired = saysFired(output).then((fired) => this.#hasFired = fired);
    this.ended = this.fired.then(() => endOf(output)).then(() => this.#unwatch()).then(hooks.ended);
    this.#unwatch = watchPrograms({
      mark,
      begun: async (pid) => {
        await this.#say(LINES.begun(pid));
        // A switch that has fired would not kill the program. It stays held while the agent cancels the start.
        if (performance.now() >= this.#firesMs) await this.ended;
      },
      ended: (pid) => void this.#say(LINES.ended(pid)),
    });
  }

  alive(ms: number): void {
    this.#firesMs = performance.now() + ms;
    void this.#say("", ms);
  }

  /** It goes with the next line. */
  deadline(ms: number): void {
    const atMs = uptimeMs() + ms;
    if (Number.isFinite(atMs)) this.#deadline = LINES.by(atMs);
  }

  reseal(input: string): void {
    if (this.hooks.reseal) this.hooks.reseal(input);
    else void this.#insist(LINES.release(input));
  }

  weaken(why: string): void {
    this.#weakness.resolve(why);
  }

  /** Tells the switch which supervisor has its plan. */
  introduce(pid: number): Promise<void> {
    return this.#insist(LINES.to(pid));
  }

  hurry(): void {
    void this.#insist(LINES.hurry());
  }

  fenced(): void {
    void this.#insist(LINES.fenced());
  }

  calm(): void {
    void this.#insist(LINES.calm());
  }

  settle(settled: boolean): Promise<void> {
    return this.#insist(LINES.settle(settled));
  }

  yieldWays(): Promise<void> {
    return this.#insist(LINES.other());
  }

  excuse(resource: number, isDown = true): Promise<void> {
    return this.#insist(LINES.excuse(resource, isDown));
  }

  async detach(uptimeMs: number): Promise<boolean> {
    this.#disarmed = this.#write(`${this.#deadline}${LINES.at(uptimeMs)}`).then(() => this.pipe.close()).catch(
      () => {},
    );
    await this.#disarmed;
    return !await this.fired;
  }

  disarm(): Promise<void> {
    return this.#disarmed ??= this.#disarm();
  }

  /** Sends a line that no limit may drop. A switch that is due fires a moment after it. */
  async #insist(line: string): Promise<void> {
    const left = this.#firesMs === Infinity ? "" : LINES.alive(this.#firesMs - performance.now());
    if (!this.#disarmed) await this.#write(`${line}${left}`);
  }

  /** Sends a line. Every line restarts the wait of the switch, so the remaining time is sent after it. */
  async #say(line: string, leftMs = this.#firesMs - performance.now()): Promise<void> {
    if (this.#disarmed || this.#unread >= MAX_UNREAD) return;
    // The switch is firing: another line could only call it off.
    if (leftMs <= 0) return;
    const text = `${this.#deadline}${line}${leftMs === Infinity ? "" : LINES.alive(leftMs)}`;
    this.#deadline = "";
    if (text !== "") await this.#write(text);
  }

  async #write(text: string): Promise<void> {
    this.#unread += 1;
    try {
      await this.pipe.write(new TextEncoder().encode(text));
    } catch {
      // The switch has ended; `ended` reports it.
    } finally {
      this.#unread -= 1;
    }
  }

  async #disarm(): Promise<void> {
    this.#unwatch();
    let giveUp = () => {};
    let killed: void | Promise<void> = undefined;
    const givenUp = new Promise<void>((resolve) => giveUp = resolve);
    // One that has fired reads no more, and must not come to its last resort.
    let timer = later("the end of a switch that was disarmed", this.#hasFired ? 0 : DISARM_TIMEOUT_MS, () => {
      timer = later("giving a switch up", KILL_GRACE_MS, giveUp);
      killed = this.kill();
    });
    try {
      // The line has to be in the pipe before the pipe closes: a closed pipe alone means that the agent is dead.
      await Promise.race([this.pipe.write(new TextEncoder().encode(LINES.disarm())), this.ended, givenUp]);
    } catch {
      // The switch has ended already.
    }
    try {
      await Promise.race([Promise.all([this.pipe.close().catch(() => {}), this.ended]), givenUp]);
      await Promise.race([killed, givenUp]);
    } finally {
      clearTimeout(timer);
    }
  }
}

/** Reads the process id that a switch reports after a word. */
export async function reportedPid(
  output: ReadableStreamDefaultReader<Uint8Array>,
  word: "ready" | "armed",
): Promise<number> {
  let said = "";
  for (let reads = 0; reads < 8; reads++) {
    const { done, value } = await output.read();
    if (done) break;
    said += new TextDecoder().decode(value);
    const pid = Number(new RegExp(`${word} (\\d+)\\s`).exec(said)?.[1]);
    if (Number.isSafeInteger(pid) && pid > 1) return pid;
  }
  throw new Fault(
    FAULT_CODES.internal,
    `a helper process did not start within ${duration(ARM_TIMEOUT_MS)}. ` +
      "Baton needs that process to stop the group if the agent dies",
    {
      symptom: "safeguard-failed",
      remedy: "check that this server can start new processes (memory, process limits)",
      uncertain: true,
    },
  );
}

/** After "armed", a switch says nothing but that it fires. */
function saysFired(output: ReadableStreamDefaultReader<Uint8Array>): Promise<boolean> {
  return output.read().then(({ done }) => !done, () => false);
}

async function endOf(output: ReadableStreamDefaultReader<Uint8Array>): Promise<void> {
  try {
    while (!(await output.read()).done);
  } catch {
    // A broken pipe counts as ended.
  }
}
