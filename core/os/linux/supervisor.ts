/**
 * The agent's side of the supervisor (`supervisor_main.ts`). One runs while any dead man's switch is armed, and is
 * replaced if it dies or hangs.
 *
 * No group waits for its start: a switch that fires without a supervisor starts one by itself.
 *
 * @module
 */
import { atMost, elapsed } from "../../base/deadline.ts";
import { type ArmedSwitch, startDeadMansSwitch } from "../dead_mans_switch.ts";
import { childEnvironment } from "../environment.ts";
import { type GuardShell, posixGuard } from "../guard_script.ts";
import { linesOf } from "../lines.ts";
import { takeSessionAhead } from "../priority.ts";
import { startInSession } from "../session.ts";
import type { SwitchPlan } from "../switch_plan.ts";
import { leaveCgroup } from "./leave_cgroup.ts";
import { SUPERVISOR_NAME, supervisorCommand } from "./supervisor_lines.ts";

/**
 * Starts a program without a parent, and with the ordinary OOM score that its own programs get. It ignores the signals
 * that a service manager sends to what is left of a dead agent.
 */
const LAUNCH = `trap '' HUP INT TERM; echo 0 2>/dev/null >/proc/self/oom_score_adj; exec 3<&0; "$@" <&3 3<&- &`;
/** The time for each answer of a supervisor. A slow machine needs long to start one. */
const ANSWER_MS = 30_000;
/** The pause before a supervisor is replaced doubles from the first to the second while new ones fail. */
const [AGAIN_MS, MAX_AGAIN_MS] = [50, 10_000];
/** An operator is told when this many replacements in a row have not started. */
const TOLERATED_FAILURES = 3;

type Leave = (pid: number) => Promise<string | undefined>;

/** Arms the dead man's switches of one agent, and keeps a supervisor for them. */
export class Supervisor {
  readonly #plans = new Map<ArmedSwitch, SwitchPlan>();
  /** The switches whose plans the running supervisor lacks. */
  readonly #unsent = new Set<ArmedSwitch>();
  #wake = (): void => {};
  /** Aborts when the last switch has ended. Undefined while there is none. */
  #needed: AbortController | undefined;
  #kept: Promise<void> = Promise.resolve();

  /** `leave` takes a process out of the agent's cgroup. */
  constructor(private readonly leave: Leave = leaveCgroup, private readonly shell?: GuardShell) {}

  async arm(plan: SwitchPlan): Promise<ArmedSwitch> {
    const armed = await startDeadMansSwitch(posixGuard(plan, this.shell), {
      leave: this.leave,
      reseal: (input) => this.#plans.has(armed) && this.#note(armed, { ...plan, release: { ...plan.release!, input } }),
      ended: () => this.#forget(armed),
    });
    this.#note(armed, plan);
    if (!this.#needed) this.#kept = this.#keep((this.#needed = new AbortController()).signal);
    return armed;
  }

  #note(armed: ArmedSwitch, plan: SwitchPlan): void {
    this.#plans.set(armed, plan);
    this.#unsent.add(armed);
    this.#wake();
  }

  async #forget(armed: ArmedSwitch): Promise<void> {
    this.#plans.delete(armed);
    this.#unsent.delete(armed);
    if (this.#plans.size > 0) return;
    this.#needed?.abort();
    this.#needed = undefined;
    this.#wake();
    await this.#kept;
  }

  async #keep(needed: AbortSignal): Promise<void> {
    for (let failures = 0;; failures++) {
      const failure = await this.#serve(needed, () => failures = 0).then(() => "", (error: Error) => error.message);
      if (needed.aborted) return;
      if (failures >= TOLERATED_FAILURES) {
        for (const armed of this.#plans.keys()) armed.weaken(`${SUPERVISOR_NAME} can't be started: ${failure}`);
      }
      if (!await elapsed(Math.min(AGAIN_MS * 2 ** failures, MAX_AGAIN_MS), needed)) return;
    }
  }

  /** Starts a supervisor, and sends it all plans until it fails or is not needed any more. */
  async #serve(needed: AbortSignal, started: () => void): Promise<void> {
    await using running = new SupervisorProcess(needed);
    const [pid, fd] = (await running.answer()).split(" ").slice(1).map(Number) as [number, number];
    started();
    takeSessionAhead(pid);
    await this.leave(pid);
    for (const armed of this.#plans.keys()) this.#unsent.add(armed);
    while (!needed.aborted) {
      const [armed] = this.#unsent;
      if (armed === undefined) {
        await Promise.race([new Promise<void>((resolve) => this.#wake = resolve), running.failure]);
        continue;
      }
      this.#unsent.delete(armed);
      await running.answer(`plan ${armed.pid} ${JSON.stringify(this.#plans.get(armed))}\n`);
      await armed.introduce(pid, fd);
    }
  }
}

/** One supervisor, with its pipes. */
class SupervisorProcess {
  /** Rejects when it has ended, or is not needed any more. */
  readonly failure: Promise<never>;
  readonly #starter: ReturnType<typeof startInSession>;
  readonly #pipe: WritableStreamDefaultWriter<Uint8Array>;
  readonly #closing = new AbortController();
  #answered = (_line: string): void => {};
  #wasIntroduced = false;

  constructor(needed: AbortSignal) {
    this.#starter = startInSession(["/bin/sh", "-c", LAUNCH, "launch", ...supervisorCommand()], {
      env: childEnvironment(),
      cwd: "/",
      urgent: true,
      stdin: "piped",
      stdout: "piped",
    });
    const { child } = this.#starter;
    child.unref();
    this.#pipe = child.stdin.getWriter();
    this.#pipe.closed.catch(() => {});
    this.failure = this.#read(child.stdout, AbortSignal.any([needed, this.#closing.signal]));
    this.failure.catch(() => {});
  }

  /** Sends a line, and returns the next one that it says. Kills a supervisor that hangs. */
  async answer(line = ""): Promise<string> {
    const answer = Promise.race([new Promise<string>((resolve) => this.#answered = resolve), this.failure]);
    if (line !== "") void this.#pipe.write(new TextEncoder().encode(line)).catch(() => {});
    if (!await atMost(ANSWER_MS, answer)) {
      this.#starter.kill();
      throw new Error("it does not answer");
    }
    const said = await answer;
    this.#wasIntroduced ||= line !== "";
    return said;
  }

  async #read(output: ReadableStream<Uint8Array>, signal: AbortSignal): Promise<never> {
    for await (const line of linesOf(output, signal)) this.#answered(line);
    throw new Error("it exits at once");
  }

  /** A supervisor that a switch knows of ends by itself after the last one, which may be waiting for the next agent. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#wasIntroduced) this.#starter.kill();
    this.#closing.abort();
    await atMost(ANSWER_MS, Promise.allSettled([this.#pipe.abort(), this.failure, this.#starter.child.status]));
  }
}
