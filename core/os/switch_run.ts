/**
 * Carries out the plan of a dead man's switch that has fired: runs the executor through a port of commands. This is
 * the switch of Windows. `dead_mans_switch.sh` follows the same rules, and one table of tests runs against both.
 *
 * 1. The first run is graceful if there is time for that and the group can't be frozen. Otherwise it kills first.
 * 2. If the group is not down, the run is repeated with more time: once, and with a last resort until the deadline.
 * 3. The last resort begins if the group is not fenced at the deadline.
 * 4. A switch that gives up on a resource still cleans up the others, since no agent may come to do that.
 *
 * @module
 */
import { later } from "../base/callbacks.ts";
import { atMost, elapsed, until } from "../base/deadline.ts";
import { defined } from "../base/defined.ts";
import { runStop, type StopPort, type StopRequest, type StopStep } from "../cluster/stopping/executor.ts";
import { isFencedByOthers } from "../cluster/stopping/stop_plan.ts";
import { type CommandLine, exec } from "./exec.ts";
import { uptimeMs } from "./machine_facts.ts";
import { MARK_VARIABLE } from "./marked_processes.ts";
import { TICK_MS } from "./switch_lines.ts";
import { entriesOf, type LastResort, type SwitchEntry, type SwitchPlan } from "./switch_plan.ts";

/** The pause before a retry, and the interval of polls. */
const [RETRY_MS, POLL_MS] = [200, 50];
/** Less time than this is not worth a graceful stop. */
const MIN_POOL_MS = 100;
/** The time of a retry doubles up to this. */
const MAX_RETRY_MS = 3_600_000;
/** The longest wait for the disk after the last resort. */
const DISK_MS = 2_000;
/** The statuses that a shell reports for a command that was killed, or could not be started. */
const [KILLED, NOT_STARTED] = [137, 127];
/** The last lines of a command's standard error that are kept, and their length. */
const STDERR = { lines: 5, characters: 200 };

/** The state that the agent has sent (`switch_lines.ts`). */
export interface SwitchState {
  hurried: boolean;
  fenced: boolean;
  /** Since the boot; 0 if there is none. */
  deadlineMs: number;
  /** The indexes of the resources that are known to be down. */
  excused: Set<number>;
  otherWays: boolean;
}

/** The parts that differ between systems. */
export interface SwitchMachine {
  hasMembers(mark: string): boolean | Promise<boolean>;
  /** Kills the processes of a mark without waiting for their exit. Returns whether that has worked. */
  killMembers(mark: string): boolean | Promise<boolean>;
  endMachine(ways: LastResort["ways"], withinMs: number): Promise<void>;
}

interface Outcome {
  status: number;
  stderr: string;
}

export class SwitchRun {
  readonly #entries: SwitchEntry[];
  readonly #down = new Set<SwitchEntry>();
  readonly #fenced = new Set<SwitchEntry>();
  /** The executor's names (the indexes) of the entries whose kill commands have succeeded. */
  readonly #killed = new Set<string>();
  readonly #failures = new Map<SwitchEntry, Outcome>();
  readonly #stopping = new Map<SwitchEntry, Promise<boolean>>();
  readonly #groupFenced = new AbortController();
  #deadlineMs = 0;
  #membersCanAct: boolean;

  constructor(
    private readonly plan: SwitchPlan,
    private readonly state: SwitchState,
    private readonly machine: SwitchMachine,
  ) {
    this.#entries = entriesOf(plan).map((entry) => ({ ...entry, excused: state.excused.has(entry.resource) }));
    for (const entry of this.#entries) if (entry.excused || isFencedByOthers(entry)) this.#fenced.add(entry);
    this.#membersCanAct = this.#entries.some(({ programs }) => programs);
  }

  /** Takes the group down. `succeeded`: without excusing a failure. */
  async fire(): Promise<{ isDown: boolean; succeeded: boolean }> {
    const { overtimeMs } = this.plan;
    const lastResort = this.state.fenced ? undefined : this.plan.lastResort;
    const first = this.#run(this.#firstRequest(lastResort !== undefined), this.#entries);
    let isPending = lastResort !== undefined;
    const power = lastResort && this.#lastResort(lastResort).catch(() => {}).then(() => isPending = false);
    let isDown = await first;
    let budgetMs = overtimeMs * (this.#entries.length + 1);
    for (let retries = 0; !isDown; retries++, budgetMs = Math.min(2 * budgetMs, MAX_RETRY_MS)) {
      if (retries > 0 && !isPending && !(lastResort && uptimeMs() < this.#deadlineMs)) break;
      if (retries > 0) await elapsed(RETRY_MS, new AbortController().signal);
      isDown = await this.#run({ mode: "kill", budgetMs }, this.#entries);
    }
    if (!isDown) {
      const untried = this.#entries.filter((entry) =>
        this.#fenced.has(entry) && !this.#failures.has(entry) && !(entry.storage && this.#hasLiveServiceAbove(entry))
      );
      await this.#run({ mode: "kill", budgetMs }, untried, true);
    }
    // Stop commands may have left processes too.
    isDown = await this.#step({ do: "reap-members" }, overtimeMs) && isDown;
    await power;
    return { isDown, succeeded: isDown && this.#failures.size === 0 };
  }

  #firstRequest(hasLastResort: boolean): Omit<StopRequest, "resources"> {
    const { sharesMs, poolMs: wholePoolMs = 0, stopTimeMs = 0, killsFirst = false } = this.plan;
    const { hurried, fenced, deadlineMs } = this.state;
    const nowMs = uptimeMs();
    // A switch that is this late was suspended with its machine. Like an agent that wakes up, it counts from now.
    const wasSuspended = hasLastResort && !hurried && deadlineMs - nowMs < sharesMs / 2;
    this.#deadlineMs = deadlineMs === 0
      ? nowMs + sharesMs + wholePoolMs
      : wasSuspended
      ? nowMs + sharesMs + stopTimeMs
      : deadlineMs;
    const leftMs = this.#deadlineMs - nowMs;
    const poolMs = Math.max(0, Math.min(wholePoolMs, leftMs - sharesMs));
    const mayBeFrozen = fenced || (hurried && stopTimeMs === 0);
    return {
      mode: !mayBeFrozen && (poolMs >= MIN_POOL_MS || !(hurried || killsFirst)) ? "graceful" : "kill",
      budgetMs: poolMs + (hasLastResort ? Math.max(0, Math.min(sharesMs, leftMs)) : sharesMs),
      timing: { stopTimeMs: poolMs, killsFirst },
    };
  }

  /** Runs the executor on those of `entries` that are not down. Returns whether nothing is left. */
  async #run(
    request: Omit<StopRequest, "resources">,
    entries: SwitchEntry[],
    ignoresFailures = false,
  ): Promise<boolean> {
    const resources = entries.filter((entry) => !this.#down.has(entry) || (entry.programs && this.#membersCanAct))
      .map((entry) => ({
        ...entry,
        name: String(this.#entries.indexOf(entry)),
        ...ignoresFailures && { excused: true },
      }));
    const port: StopPort = {
      nowMs: () => performance.now(),
      after(ms, then) {
        const timer = later("a phase of the switch", ms, then);
        return () => clearTimeout(timer);
      },
      fence: (name, how) =>
        how === "kill" && this.#killed.has(name)
          ? undefined
          : "Baton's helper process can stop this resource only by running its stop or kill commands",
      run: (step, { timeoutMs }, done) => {
        const finish = async () =>
          done(await this.#step(step, timeoutMs).catch(() => false) ? undefined : { message: step.do });
        void finish();
      },
      report: () => ignoresFailures || this.#groupFenced.abort(),
    };
    return await new Promise<boolean>((resolve) =>
      runStop({ ...request, resources }, port, (left) => resolve(left.length === 0))
    );
  }

  async #step(step: StopStep, timeoutMs: number): Promise<boolean> {
    const { plan: { mark }, machine } = this;
    const signal = AbortSignal.timeout(Math.max(1, Math.ceil(timeoutMs)));
    const entry = this.#entries["resource" in step ? Number(step.resource) : 0]!;
    switch (step.do) {
      case "stop":
        // The removal of an address may outlast the run that began it.
        if (!this.#stopping.has(entry)) {
          this.#stopping.set(entry, this.#stop(entry, signal).finally(() => this.#stopping.delete(entry)));
        }
        return await this.#stopping.get(entry)!;
      case "kill":
        if (await this.#kill(entry, signal)) this.#killed.add(step.resource);
        return this.#killed.has(step.resource);
      case "await-members":
        // A job object does not tell resources apart, so its members are awaited after the last one that has some.
        if (mark === undefined || entry !== this.#entries.findLast(({ awaitsMembers }) => awaitsMembers)) return true;
        while (await machine.hasMembers(mark)) if (!await elapsed(POLL_MS, signal)) return false;
        return true;
      case "kill-members":
        if (mark === undefined || await machine.killMembers(mark)) this.#membersCanAct = false;
        return !this.#membersCanAct;
      case "reap-members":
        while (mark !== undefined && await machine.hasMembers(mark)) {
          await machine.killMembers(mark);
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
    // Addresses are removed while the members are killed, so their commands must not be members.
    const env = { ...entry.env, ...defined({ [MARK_VARIABLE]: entry.address ? undefined : this.plan.mark }) };
    const outcome = entry.stop &&
      await outcomeOf(entry.stop, { env, signal, ...defined({ stdin: entry.input, cwd: entry.cwd }) });
    if (!outcome?.status) this.#failures.delete(entry);
    // A retry that is cut off says less than the failure before it.
    else if (outcome.status !== KILLED || !this.#failures.has(entry)) this.#failures.set(entry, outcome);
    if (!outcome?.status || entry.excused) {
      this.#down.add(entry);
      this.#fenced.add(entry);
    }
    return this.#down.has(entry);
  }

  async #kill(entry: SwitchEntry, signal: AbortSignal): Promise<boolean> {
    let succeeded = entry.kill.length > 0;
    for (const command of entry.kill) succeeded = (await outcomeOf(command, { signal })).status === 0 && succeeded;
    if (succeeded && entry.fencedBy === "processes") this.#fenced.add(entry);
    return succeeded;
  }

  #hasLiveServiceAbove(entry: SwitchEntry): boolean {
    return this.#entries.slice(0, this.#entries.indexOf(entry))
      .some((above) => above.fencedBy === "processes" && !this.#fenced.has(above));
  }

  async #lastResort({ action, ways, otherWays = ways, withinMs, later: file, reasonFile }: LastResort): Promise<void> {
    const { signal } = this.#groupFenced;
    const postpone = async (path: string) => {
      const [pid, ticks = 0] = (await Deno.readTextFile(path)).split(" ").map(Number);
      if (pid === Deno.pid && ticks * TICK_MS > this.#deadlineMs) this.#deadlineMs = ticks * TICK_MS;
    };
    while (!signal.aborted && uptimeMs() < this.#deadlineMs) {
      const ms = Math.min(POLL_MS, this.#deadlineMs - uptimeMs());
      await Promise.all([elapsed(ms, signal), file === undefined ? null : atMost(ms, postpone(file))]);
    }
    if (signal.aborted) return;
    const other = action === "reboot" ? "shutdown" : "reboot";
    await Promise.all([
      reasonFile && atMost(DISK_MS, writeSynced(reasonFile, this.#reason(this.state.otherWays ? other : action))),
      this.machine.endMachine(this.state.otherWays ? otherWays : ways, withinMs),
    ]);
  }

  #reason(action: string): string {
    const lines = this.#entries.filter((entry) => !this.#fenced.has(entry)).flatMap((entry) => {
      const { status, stderr } = this.#failures.get(entry) ?? { status: KILLED, stderr: "" };
      const last = stderr.split("\n").map((line) => line.trim()).filter(Boolean).slice(-STDERR.lines);
      return [
        ...[`resource ${entry.name}`, `command ${entry.shown}`, `status ${status}`],
        ...last.map((line) => `stderr ${line.slice(0, STDERR.characters)}`),
      ];
    });
    return ["format 1", `action ${action}`, ...lines, ""].join("\n");
  }
}

async function outcomeOf(command: CommandLine, options: Parameters<typeof exec>[1]): Promise<Outcome> {
  try {
    return await until(exec(command, options), options.signal);
  } catch (error) {
    if (options.signal.aborted) return { status: KILLED, stderr: "" };
    return { status: NOT_STARTED, stderr: error instanceof Error ? error.message : String(error) };
  }
}

async function writeSynced(path: string, text: string): Promise<void> {
  await Deno.writeTextFile(path, text, { mode: 0o600 });
  using file = await Deno.open(path, { write: true });
  await file.sync();
}
