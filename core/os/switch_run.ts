/**
 * Stops a group after its dead man's switch has fired, that is, after the agent has died or hung. It executes the
 * commands of the plan (`switch_plan.ts`) under the control of the switch's rules
 * (`core/cluster/stopping/switch_rules.ts`) and the stop executor.
 *
 * @module
 */
import { later, onAbort, soon } from "../base/callbacks.ts";
import { atMost, elapsed, until, withDeadline } from "../base/deadline.ts";
import { defined } from "../base/defined.ts";
import { runStop, type StopPort, type StopRequest, type StopStep } from "../cluster/stopping/executor.ts";
import { isFencedByOthers } from "../cluster/stopping/stop_plan.ts";
import { type AgentReport, fireSwitch, type SwitchFiring } from "../cluster/stopping/switch_rules.ts";
import { type CommandLine, exec, type ExecOptions } from "./exec.ts";
import { uptimeMs } from "./machine_facts.ts";
import { MARK_VARIABLE, RESOURCE_VARIABLE } from "./marked_processes.ts";
import { DOWN, RELEASE_TIMEOUT_MS, TICK_MS } from "./switch_lines.ts";
import {
  entriesOf,
  type LastResort,
  type Outcome,
  reasonLines,
  type SwitchEntry,
  type SwitchPlan,
} from "./switch_plan.ts";

const POLL_MS = 50;
/** The timeout for the final write of the PID file. */
const DISK_TIMEOUT_MS = 2_000;
/** The statuses that a shell reports for a command that was killed, or could not be started. */
const [KILLED, NOT_STARTED] = [137, 127];

/** The state of a switch when it fires. Its deadline counts from the boot. */
export interface SwitchState extends AgentReport {
  /** The process id that the agent knows the switch by. */
  pid: number;
  /** The indexes of the resources that are known to be down. */
  excused: ReadonlySet<number>;
  /** Returns whether the agent has died with nothing in flight, so that the release may be sent (`send_release.ts`). */
  mayRelease(): boolean;
}

/** A progress report, for the process that would have to take over if this one died. */
export type SwitchProgress =
  /** The first kill has been tried. */
  | { kind: "killed" }
  | { kind: "fenced" }
  | { kind: "down"; resource: number }
  | { kind: "postponed"; deadlineMs: number }
  /** The lines that would now explain a power action. */
  | { kind: "reason"; lines: string[] };

/** The parts that differ between systems. */
export interface SwitchMachine {
  /** Removes the address of a resource or kills its processes, without a program. Returns whether that has fenced it. */
  fence?(entry: SwitchEntry, how: "remove" | "kill"): boolean;
  /** Runs a command of a resource. Default: `exec` of `exec.ts`. */
  exec?(command: CommandLine, options: ExecOptions, entry: SwitchEntry): Promise<Outcome>;
  /**
   * Returns whether a process of the group with this mark is left; with `entry`, one that must exit with that resource.
   */
  hasProcesses(mark: string, entry?: SwitchEntry): boolean | Promise<boolean>;
  /** Kills the processes of a mark without waiting for their exit. Returns whether that has worked. */
  killProcesses(mark: string, signal: AbortSignal): boolean | Promise<boolean>;
  /** Reboots or shuts down the machine. `reason` has the lines that explain why. */
  takePowerAction(lastResort: LastResort, reason: string[]): Promise<void>;
  report?(progress: SwitchProgress): void;
}

/** Serializes the reads of the deadline files, so that a disk that hangs does not block one thread for each switch. */
let reading: Promise<unknown> = Promise.resolve();

export class SwitchRun {
  readonly #entries: SwitchEntry[];
  readonly #down = new Set<SwitchEntry>();
  readonly #fenced = new Set<SwitchEntry>();
  /** The entries whose kill commands have succeeded. */
  readonly #killed = new Set<SwitchEntry>();
  readonly #failures = new Map<SwitchEntry, Outcome>();
  readonly #stopping = new Map<SwitchEntry, Promise<boolean>>();
  readonly #steps = new Set<Promise<unknown>>();
  readonly #groupFenced = new AbortController();
  #cancelRun = (): void => {};
  #processesCanAct: boolean;

  /** An abort of `signal` kills the commands in flight, and begins no others. */
  constructor(
    private readonly plan: SwitchPlan,
    private readonly state: SwitchState,
    private readonly machine: SwitchMachine,
    private readonly signal: AbortSignal = new AbortController().signal,
  ) {
    this.#entries = entriesOf(plan).map((entry) => ({ ...entry, excused: state.excused.has(entry.resource) }));
    for (const entry of this.#entries) if (entry.excused || isFencedByOthers(entry)) this.#fenced.add(entry);
    this.#processesCanAct = this.#entries.some(({ programs }) => programs);
  }

  /**
   * Stops the group, sends the release if allowed, and records the stop for the next agent. Returns whether it is down.
   */
  async fire(): Promise<boolean> {
    const { plan: { overtimeMs, pidFile }, state, signal } = this;
    let isDown = await this.#runRules();
    // Stop commands may have left processes too.
    isDown = await this.#step({ do: "reap-members" }, overtimeMs) && isDown;
    if (signal.aborted) await Promise.all(this.#steps);
    if (!isDown || signal.aborted) return false;
    // The agent may have replaced the release during the stop.
    const { release } = this.plan;
    if (release && this.#failures.size === 0 && state.mayRelease()) {
      const { command, env, input: stdin } = release;
      await withDeadline(signal, RELEASE_TIMEOUT_MS, (within) => exec(command, { env, stdin, signal: within })).catch(
        () => {},
      );
    }
    if (pidFile !== undefined) await atMost(DISK_TIMEOUT_MS, recordGroupDown(pidFile, state.pid));
    return true;
  }

  /** Runs the switch's rules to completion. Returns whether the group is down. */
  async #runRules(): Promise<boolean> {
    const { plan, plan: { lastResort }, state, machine, signal } = this;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const firing = fireSwitch({ ...plan, commands: this.#entries.length }, state, {
      nowMs: uptimeMs,
      after,
      run: (request, fenced, done) => this.#run(request, this.#entries, done, fenced),
      cleanUp: (budgetMs, done) => this.#cleanUp(budgetMs, done),
      lastResort: lastResort && ((done) => void machine.takePowerAction(lastResort, this.#reason()).then(done, done)),
    }, resolve);
    const off = onAbort("the end of a switch", signal, () => {
      firing.cancel();
      this.#cancelRun();
      resolve(false);
    });
    const ended = new AbortController();
    const watching = lastResort && this.#watchDeadline(firing, lastResort, ended.signal);
    const isDown = await promise.finally(off);
    ended.abort();
    await watching;
    return isDown;
  }

  /** Polls the file to which an agent that still holds the lease writes later deadlines. */
  async #watchDeadline(firing: SwitchFiring, { later: file }: LastResort, ended: AbortSignal): Promise<void> {
    const signal = AbortSignal.any([ended, this.#groupFenced.signal]);
    let { deadlineMs } = this.state;
    let isReading = false;
    const read = async (path: string): Promise<void> => {
      const [pid, ticks = 0] = (await Deno.readTextFile(path).catch(() => "")).split(" ").map(Number);
      isReading = false;
      if (pid !== this.state.pid || !(ticks * TICK_MS > deadlineMs) || signal.aborted) return;
      deadlineMs = ticks * TICK_MS;
      firing.postpone(deadlineMs);
      this.machine.report?.({ kind: "postponed", deadlineMs });
    };
    for (; !signal.aborted; await elapsed(POLL_MS, signal)) {
      firing.postpone(deadlineMs);
      if (file === undefined || isReading) continue;
      isReading = true;
      reading = reading.then(() => read(file));
    }
  }

  #cleanUp(budgetMs: number, done: () => void): void {
    const untried = this.#entries.filter((entry) =>
      this.#fenced.has(entry) && !this.#failures.has(entry) && !(entry.storage && this.#hasLiveServiceAbove(entry))
    );
    this.#run({ mode: "kill", budgetMs }, untried, done);
  }

  /**
   * Runs the executor on those of `entries` that are not down, and calls `done` with whether all of them are down.
   * Without `fenced`, this is a best-effort cleanup that ignores failures and proves nothing.
   */
  #run(
    request: Omit<StopRequest, "resources">,
    entries: SwitchEntry[],
    done: (isDown: boolean) => void,
    fenced?: () => void,
  ): void {
    const resources = entries.filter((entry) => !this.#down.has(entry) || (entry.programs && this.#processesCanAct))
      .map((entry) => ({
        ...entry,
        name: String(this.#entries.indexOf(entry)),
        ...!fenced && { excused: true },
      }));
    const port: StopPort = {
      nowMs: () => performance.now(),
      after,
      fence: (name, how) =>
        how !== "freeze" && this.#fence(this.#entries[Number(name)]!, how) ? undefined : "it needs its commands",
      run: (step, { timeoutMs }, stepDone) => {
        const work = this.#step(step, timeoutMs).then((succeeded) => {
          this.#steps.delete(work);
          stepDone(succeeded ? undefined : { message: step.do });
        });
        this.#steps.add(work);
      },
      report: () => fenced && this.#noteFenced(fenced),
    };
    const ended = (left: unknown[]): void => soon("the end of a switch's run", () => done(left.length === 0));
    this.#cancelRun = runStop({ ...request, resources }, port, ended);
  }

  #fence(entry: SwitchEntry, how: "remove" | "kill"): boolean {
    const isFenced = (how === "kill" && this.#killed.has(entry)) || this.machine.fence?.(entry, how) === true;
    if (isFenced) this.#fenced.add(entry);
    // Deferred, so that the other resources are fenced first.
    soon("the report of a switch", () => this.#reportChange(how === "kill"));
    return isFenced;
  }

  #noteFenced(fenced: () => void): void {
    if (this.#groupFenced.signal.aborted) return;
    fenced();
    this.machine.report?.({ kind: "fenced" });
    this.#groupFenced.abort();
  }

  #reportChange(hasKilled = false): void {
    if (this.#groupFenced.signal.aborted) return;
    if (hasKilled) this.machine.report?.({ kind: "killed" });
    this.machine.report?.({ kind: "reason", lines: this.#reason() });
  }

  /** Returns whether a step has succeeded. Never rejects. */
  #step(step: StopStep, timeoutMs: number): Promise<boolean> {
    if (this.signal.aborted) return Promise.resolve(false);
    return withDeadline(this.signal, Math.max(1, timeoutMs), (signal) => this.#execute(step, signal)).catch(() =>
      false
    );
  }

  async #execute(step: StopStep, signal: AbortSignal): Promise<boolean> {
    const { plan: { mark }, machine } = this;
    const entry = this.#entries["resource" in step ? Number(step.resource) : 0]!;
    const hasProcesses = async (of?: SwitchEntry): Promise<boolean> =>
      mark !== undefined && await until(Promise.resolve(machine.hasProcesses(mark, of)), signal);
    switch (step.do) {
      case "stop":
        // The removal of an address may outlast the run that began it.
        if (!this.#stopping.has(entry)) {
          this.#stopping.set(entry, this.#stop(entry, signal).finally(() => this.#stopping.delete(entry)));
        }
        return await this.#stopping.get(entry)!;
      case "kill":
        if (await this.#kill(entry, signal)) this.#killed.add(entry);
        return this.#killed.has(entry);
      case "await-members":
        while (entry.awaitsProcesses && await hasProcesses(entry)) if (!await elapsed(POLL_MS, signal)) return false;
        return true;
      case "kill-members":
        if (mark === undefined || await machine.killProcesses(mark, signal)) this.#processesCanAct = false;
        this.#reportChange(true);
        return !this.#processesCanAct;
      case "reap-members":
        while (await hasProcesses()) {
          await machine.killProcesses(mark!, signal);
          if (!await elapsed(POLL_MS, signal)) return false;
        }
        return true;
      default:
        throw new Error(`Baton's helper process does not support the step ${step.do}`);
    }
  }

  async #stop(entry: SwitchEntry, signal: AbortSignal): Promise<boolean> {
    if (this.#down.has(entry)) return true;
    // A clean-up that has failed, such as the unmount of a busy file system, needs force.
    if (this.#groupFenced.signal.aborted && this.#failures.has(entry)) await this.#kill(entry, signal);
    // Addresses are removed while the group's processes are being killed, so their commands must not have the mark.
    const marks = entry.address
      ? {}
      : defined({ [MARK_VARIABLE]: this.plan.mark, [RESOURCE_VARIABLE]: entry.programs && entry.name });
    const options = { env: { ...entry.env, ...marks }, signal, ...defined({ stdin: entry.input, cwd: entry.cwd }) };
    const outcome = entry.stop && await this.#outcomeOf(entry.stop, options, entry);
    if (!outcome?.status) this.#failures.delete(entry);
    // A retry that was killed is less informative than the previous failure.
    else if (outcome.status !== KILLED || !this.#failures.has(entry)) this.#failures.set(entry, outcome);
    if (!outcome?.status || entry.excused) {
      this.#down.add(entry);
      this.#fenced.add(entry);
    }
    const { resource } = entry;
    if (this.#entries.every((one) => one.resource !== resource || this.#down.has(one))) {
      this.machine.report?.({ kind: "down", resource });
    }
    this.#reportChange();
    return this.#down.has(entry);
  }

  async #kill(entry: SwitchEntry, signal: AbortSignal): Promise<boolean> {
    let succeeded = entry.kill.length > 0;
    for (const command of entry.kill) {
      succeeded = (await this.#outcomeOf(command, { signal }, entry)).status === 0 && succeeded;
    }
    if (succeeded && entry.fencedBy === "processes") this.#fenced.add(entry);
    return succeeded;
  }

  async #outcomeOf(command: CommandLine, options: ExecOptions, entry: SwitchEntry): Promise<Outcome> {
    const { signal } = options;
    try {
      signal.throwIfAborted();
      const running = this.machine.exec?.(command, options, entry) ?? exec(command, options);
      // The switch exits only after its commands have, but a step does not wait for them beyond its deadline.
      const ended: Promise<unknown> = running.catch(() => {}).then(() => this.#steps.delete(ended));
      this.#steps.add(ended);
      return await until(running, signal);
    } catch (error) {
      if (signal.aborted) return { status: KILLED, stderr: "" };
      return { status: NOT_STARTED, stderr: error instanceof Error ? error.message : String(error) };
    }
  }

  #hasLiveServiceAbove(entry: SwitchEntry): boolean {
    return this.#entries.slice(0, this.#entries.indexOf(entry))
      .some((above) => above.fencedBy === "processes" && !this.#fenced.has(above));
  }

  #reason(): string[] {
    return this.#entries.filter((entry) => !this.#fenced.has(entry))
      .flatMap((entry) => reasonLines(entry, this.#failures.get(entry)));
  }
}

function after(ms: number, then: () => void): () => void {
  const timer = later("a phase of the switch", Math.ceil(ms), then);
  return () => clearTimeout(timer);
}

async function recordGroupDown(file: string, pid: number): Promise<void> {
  if (Number(await Deno.readTextFile(file)) === pid) await Deno.writeTextFile(file, DOWN, { create: false });
}
