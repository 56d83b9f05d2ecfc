/**
 * The agent's side of the supervisor (`supervisor_main.ts`), the helper process that stops a group when its dead man's
 * switch fires. One supervisor runs while any switch is armed or expected, and is replaced if it dies. A switch that
 * finds it hung starts another one for its own group.
 *
 * A group's start does not wait for the supervisor's runtime to start. The stop plan and the switch's `fire` request
 * wait in pipes, so the supervisor needs nothing more from an agent that hangs right after arming the switch.
 *
 * @module
 */
import { atMost, elapsed } from "../../base/deadline.ts";
import { type ArmedSwitch, startDeadMansSwitch } from "../dead_mans_switch.ts";
import { childEnvironment } from "../environment.ts";
import { shellSwitchProgram } from "../switch_script.ts";
import { linesOf } from "../lines.ts";
import { raiseSessionPriority } from "../priority.ts";
import { startInSession } from "../session.ts";
import type { SwitchPlan } from "../switch_plan.ts";
import LAUNCH from "./launch_supervisor.sh" with { type: "text" };
import { leaveCgroup } from "./leave_cgroup.ts";
import { SUPERVISOR_NAME, supervisorCommand } from "./supervisor_lines.ts";

/**
 * The time within which a supervisor must read a plan that does not fit into its pipe. It may start late on a slow
 * machine.
 */
const RESPONSE_TIMEOUT_MS = 30_000;
/** The longest time that a group's start waits for that. Its switch can start a supervisor by itself. */
const HANDSHAKE_TIMEOUT_MS = 2_000;
/** The delay before a supervisor is replaced doubles from the first value to the second while new ones keep failing. */
const [RESTART_DELAY_MS, MAX_RESTART_DELAY_MS] = [50, 10_000];
/** The operator is warned when this many replacements in a row have failed to start. */
const TOLERATED_FAILURES = 3;
/** How long a supervisor waits for an expected switch: as long as the other server may take to stop a service. */
const EXPECTED_FOR_MS = 120_000;

type LeaveCgroup = (pid: number) => Promise<string | undefined>;

/** Arms the dead man's switches of one agent, and keeps a supervisor for them. */
export class Supervisor {
  readonly #plans = new Map<ArmedSwitch, SwitchPlan>();
  /** The switches whose plans the running supervisor lacks. */
  readonly #unsent = new Set<ArmedSwitch>();
  /**
   * Each resolves when its switch has been sent the supervisor's process id, or when no supervisor could be started.
   */
  readonly #handshakes = new Map<ArmedSwitch, () => void>();
  #wake = (): void => {};
  /** Aborts when the expected switch is armed. Undefined while none is expected. */
  #expected: AbortController | undefined;
  /** Aborts when no switch is armed or expected any more. Undefined from then on. */
  #needed: AbortController | undefined;
  #restartLoop: Promise<void> = Promise.resolve();

  /** `leaveAgentCgroup` moves a process out of the agent's cgroup. */
  constructor(private readonly leaveAgentCgroup: LeaveCgroup = leaveCgroup) {}

  async arm(plan: SwitchPlan): Promise<ArmedSwitch> {
    const armed = await startDeadMansSwitch(shellSwitchProgram(plan), {
      leaveCgroup: this.leaveAgentCgroup,
      reseal: (input) =>
        this.#plans.has(armed) && this.#queuePlan(armed, { ...plan, release: { ...plan.release!, input } }),
      ended: () => this.#forget(armed),
    });
    const handshake = new Promise<void>((resolve) => this.#handshakes.set(armed, resolve));
    this.#queuePlan(armed, plan);
    this.#start();
    this.#expected?.abort();
    await atMost(HANDSHAKE_TIMEOUT_MS, handshake);
    return armed;
  }

  /** Starts the supervisor ahead of a switch. Resolves when one is armed, or when none is expected any more. */
  async expect(signal: AbortSignal): Promise<void> {
    if (this.#needed || signal.aborted) return;
    this.#expected = new AbortController();
    this.#start();
    await elapsed(EXPECTED_FOR_MS, AbortSignal.any([signal, this.#expected.signal]));
    this.#expected = undefined;
    await this.#endIfUnused();
  }

  #start(): void {
    if (!this.#needed) this.#restartLoop = this.#keepRunning((this.#needed = new AbortController()).signal);
  }

  #queuePlan(armed: ArmedSwitch, plan: SwitchPlan): void {
    this.#plans.set(armed, plan);
    this.#unsent.add(armed);
    this.#wake();
  }

  async #forget(armed: ArmedSwitch): Promise<void> {
    this.#plans.delete(armed);
    this.#unsent.delete(armed);
    this.#handshakes.get(armed)?.();
    this.#handshakes.delete(armed);
    await this.#endIfUnused();
  }

  async #endIfUnused(): Promise<void> {
    if (this.#plans.size > 0) return;
    this.#needed?.abort();
    this.#needed = undefined;
    this.#wake();
    await this.#restartLoop;
  }

  async #keepRunning(needed: AbortSignal): Promise<void> {
    for (let failures = 0;; failures++) {
      const failure = await this.#serve(needed, () => failures = 0).then(() => "", (error: Error) => error.message);
      if (needed.aborted) return;
      for (const resolve of this.#handshakes.values()) resolve();
      if (failures >= TOLERATED_FAILURES) {
        for (const armed of this.#plans.keys()) armed.weaken(`${SUPERVISOR_NAME} can't be started: ${failure}`);
      }
      if (!await elapsed(Math.min(RESTART_DELAY_MS * 2 ** failures, MAX_RESTART_DELAY_MS), needed)) return;
    }
  }

  /** Starts a supervisor, and sends it all plans until it fails or is not needed any more. */
  async #serve(needed: AbortSignal, started: () => void): Promise<void> {
    await using running = new SupervisorProcess(needed, started);
    const pid = await running.pid();
    raiseSessionPriority(pid);
    await this.leaveAgentCgroup(pid);
    for (const armed of this.#plans.keys()) this.#unsent.add(armed);
    while (!needed.aborted) {
      const [armed] = this.#unsent;
      if (armed === undefined) {
        await Promise.race([new Promise<void>((resolve) => this.#wake = resolve), running.failure]);
        continue;
      }
      this.#unsent.delete(armed);
      await running.send(`plan ${armed.pid} ${JSON.stringify(this.#plans.get(armed))}\n`);
      await armed.setSupervisor(pid);
      this.#handshakes.get(armed)?.();
    }
  }
}

/** One supervisor, with its pipes. */
class SupervisorProcess {
  /** Rejects when it has exited, or is not needed any more. */
  readonly failure: Promise<never>;
  readonly #starter: ReturnType<typeof startInSession>;
  readonly #pipe: WritableStreamDefaultWriter<Uint8Array>;
  readonly #closing = new AbortController();
  readonly #pid = Promise.withResolvers<number>();
  #hasPlan = false;

  /** `started` is called when its runtime has started. */
  constructor(needed: AbortSignal, private readonly started: () => void) {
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

  pid(): Promise<number> {
    return this.#withTimeout(this.#pid.promise);
  }

  async send(line: string): Promise<void> {
    await this.#withTimeout(this.#pipe.write(new TextEncoder().encode(line)).catch(() => this.failure));
    this.#hasPlan = true;
  }

  /** Waits for `work`, and kills the supervisor if it times out. */
  async #withTimeout<T>(work: Promise<T>): Promise<T> {
    const result = Promise.race([work, this.failure]);
    if (await atMost(RESPONSE_TIMEOUT_MS, result)) return await result;
    this.#starter.kill();
    throw new Error("it does not answer");
  }

  async #read(output: ReadableStream<Uint8Array>, signal: AbortSignal): Promise<never> {
    for await (const line of linesOf(output, signal)) {
      const [word, pid] = line.split(" ");
      if (word === "started") this.#pid.resolve(Number(pid));
      if (word === "ready") this.started();
    }
    throw new Error("it exits at once");
  }

  /**
   * A supervisor that has a plan is not killed: it exits by itself after the last switch, which may outlive this agent.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#hasPlan) this.#starter.kill();
    this.#closing.abort();
    await atMost(
      RESPONSE_TIMEOUT_MS,
      Promise.allSettled([this.#pipe.abort(), this.failure, this.#starter.child.status]),
    );
  }
}
