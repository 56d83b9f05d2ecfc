/**
 * The agent's side of the dead man's switch, a separate process that stops a group ("fires") if the agent dies or
 * hangs. The switch reads lines (`switch_lines.ts`) from a pipe. Only the agent holds the other end, and the kernel
 * closes it however the agent dies. A hung agent (stopped, starved, stuck in a loop) closes nothing, so the switch also
 * fires if the next line does not arrive within the time that the agent has announced.
 *
 * The switch must survive whatever kills the agent. So it has no parent, runs in its own session, and leaves the
 * agent's cgroup.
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
import { raiseSessionPriority } from "./priority.ts";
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
  /** The group's stop plan, which the switch reads before the first of the {@linkcode LINES}. */
  plan: string;
  /** The mark that identifies the group's processes (`marked_processes.ts`). */
  mark?: string | undefined;
}

/** The time within which a switch must report that it is armed. */
const ARM_TIMEOUT_MS = 5_000;
/** The time within which a disarmed switch must exit before it is killed. */
const DISARM_TIMEOUT_MS = 2_000;
/** The time after which the agent stops waiting for a killed switch. */
const KILL_GRACE_MS = 1_000;
/** The maximum number of pending lines for a switch that does not read. They are tiny; the pipe holds thousands. */
const MAX_UNREAD = 256;

/** The parts of a switch that differ between systems. */
export interface SwitchHooks {
  /** Moves a process out of the agent's cgroup. Returns the reason if that fails. */
  leaveCgroup?(pid: number): Promise<string | undefined>;
  /** Delivers a new signed release message (`send_release.ts`). Default: as a line on the pipe. */
  reseal?(input: string): void;
  /** Runs when the switch has exited, or has been handed over to the next agent. */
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
    // `/`, so that this long-lived process keeps no file system or directory in use.
    session = startInSession(command, { env: childEnvironment(env), cwd: "/", urgent: true, ...pipes });
  } catch (error) {
    throw spawnFault(command[0], error);
  }
  // The switch belongs to the process group of its starter.
  const { child: starter, kill } = session;
  // The switch must not keep an agent alive that has nothing else to do.
  starter.unref();
  const pipe = starter.stdin.getWriter();
  // A broken pipe means that the switch has exited, which the end of its output reports.
  pipe.closed.catch(() => {});
  const output = starter.stdout.getReader();
  const timer = later("the end of a switch that does not start", ARM_TIMEOUT_MS, kill);
  try {
    void pipe.write(new TextEncoder().encode(plan)).catch(() => {});
    const pid = await reportedPid(output, "armed");
    raiseSessionPriority(pid);
    await starter.status;
    // Kills the whole session, because a running power command has its own process group.
    const killAll = () => {
      kill();
      return killSession(starter.pid);
    };
    return new ArmedSwitch(pid, pipe, output, killAll, await (hooks.leaveCgroup ?? leaveCgroup)(pid), mark, hooks);
  } catch (error) {
    // If the switch starts late, it must not mistake the closed pipe for the agent's death.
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

/** The agent's handle on an armed switch. `DeadMansSwitch` in `os.ts` documents the methods. */
export class ArmedSwitch implements DeadMansSwitch {
  readonly ended: Promise<void>;
  readonly fired: Promise<boolean>;
  readonly #weakness = Promise.withResolvers<string>();
  readonly weakened: Promise<string> = this.#weakness.promise;
  readonly #unwatch: () => void;
  #unread = 0;
  /** When the switch fires unless it receives another line, as a `performance.now()` value. */
  #firesAtMs = Infinity;
  #disarmed: Promise<void> | undefined;
  /** A deadline line that has not been sent yet. */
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
    this.fired = readFired(output).then((fired) => this.#hasFired = fired);
    this.ended = this.fired.then(() => drain(output)).then(() => this.#unwatch()).then(hooks.ended);
    this.#unwatch = watchPrograms({
      mark,
      begun: async (pid) => {
        await this.#send(LINES.begun(pid));
        // A switch that has already fired would not kill this program, so it must not start. It stays held
        // (`programs.ts`) while the agent cancels the start.
        if (performance.now() >= this.#firesAtMs) await this.ended;
      },
      ended: (pid) => void this.#send(LINES.ended(pid)),
    });
  }

  alive(ms: number): void {
    this.#firesAtMs = performance.now() + ms;
    void this.#send("", ms);
  }

  /** The deadline is sent with the next line. */
  deadline(ms: number): void {
    const atMs = uptimeMs() + ms;
    if (Number.isFinite(atMs)) this.#deadline = LINES.by(atMs);
  }

  reseal(input: string): void {
    if (this.hooks.reseal) this.hooks.reseal(input);
    else void this.#sendAlways(LINES.release(input));
  }

  weaken(why: string): void {
    this.#weakness.resolve(why);
  }

  /** Sends the switch the process id of the supervisor (`linux/supervisor_main.ts`) that has its plan. */
  setSupervisor(pid: number): Promise<void> {
    return this.#sendAlways(LINES.to(pid));
  }

  hurry(): void {
    void this.#sendAlways(LINES.hurry());
  }

  fenced(): void {
    void this.#sendAlways(LINES.fenced());
  }

  calm(): void {
    void this.#sendAlways(LINES.calm());
  }

  settle(settled: boolean): Promise<void> {
    return this.#sendAlways(LINES.settle(settled));
  }

  yieldWays(): Promise<void> {
    return this.#sendAlways(LINES.other());
  }

  excuse(resource: number, isDown = true): Promise<void> {
    return this.#sendAlways(LINES.excuse(resource, isDown));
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

  /** Sends a line regardless of any limit. A switch that is already due fires a moment after it. */
  async #sendAlways(line: string): Promise<void> {
    const left = this.#firesAtMs === Infinity ? "" : LINES.alive(this.#firesAtMs - performance.now());
    if (!this.#disarmed) await this.#write(`${line}${left}`);
  }

  /**
   * Sends a line, unless too many are pending. Every line restarts the switch's timer, so the remaining time follows.
   */
  async #send(line: string, leftMs = this.#firesAtMs - performance.now()): Promise<void> {
    if (this.#disarmed || this.#unread >= MAX_UNREAD) return;
    // The switch is firing: another line could only cancel that.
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
    // A switch that has fired no longer reads its pipe. Kill it at once, before it reboots or shuts down the machine.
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

/** Reads the process id from the switch's `ready PID` or `armed PID` line. */
export async function reportedPid(
  output: ReadableStreamDefaultReader<Uint8Array>,
  word: "ready" | "armed",
): Promise<number> {
  let received = "";
  for (let reads = 0; reads < 8; reads++) {
    const { done, value } = await output.read();
    if (done) break;
    received += new TextDecoder().decode(value);
    const pid = Number(new RegExp(`${word} (\\d+)\\s`).exec(received)?.[1]);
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

/** After "armed", the only output of a switch is the report that it is firing. */
function readFired(output: ReadableStreamDefaultReader<Uint8Array>): Promise<boolean> {
  return output.read().then(({ done }) => !done, () => false);
}

async function drain(output: ReadableStreamDefaultReader<Uint8Array>): Promise<void> {
  try {
    while (!(await output.read()).done);
  } catch {
    // A broken pipe counts as ended.
  }
}
