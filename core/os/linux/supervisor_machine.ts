/**
 * The Linux operations with which the supervisor (`supervisor_main.ts`) stops one group after the agent has died or
 * hung. It fences with the agent's own code, from the state that the agent last published for each resource
 * (`ServiceFence.file`).
 *
 * @module
 */
import { until } from "../../base/deadline.ts";
import { type CommandLine, exec, type ExecOptions } from "../exec.ts";
import { marked, resourceMark, signalMarked } from "../marked_processes.ts";
import type { Outcome, SwitchEntry } from "../switch_plan.ts";
import type { SwitchMachine, SwitchProgress } from "../switch_run.ts";
import { cgroupOf, inCgroup, killCgroup } from "./cgroups.ts";
import { publishedState } from "./fence_file.ts";
import { dropAddress, hasHostAddress } from "./netlink.ts";
import type { ProgramFenceState } from "./program_fence.ts";
import { Systemd } from "./systemd.ts";
import { rehearseKill, tryEach } from "./unit_fence.ts";

const NEVER = new AbortController().signal;
const WARM_UP_TIMEOUT_MS = 5_000;

export class SupervisorMachine implements SwitchMachine {
  /** For each resource, a service manager that knows its units. */
  readonly #managers = new Map<number, Systemd>();

  constructor(readonly report: (progress: SwitchProgress) => void) {}

  fence(entry: SwitchEntry, how: "remove" | "kill"): boolean {
    const { ip, cleansUp = false } = entry;
    if (how === "remove") return ip !== undefined && tryEach([ip], dropAddress);
    if (entry.programs) {
      const state = publishedState<ProgramFenceState>(entry.fenceFile);
      return state !== undefined && killCgroup(state.mark);
    }
    return this.#managerOf(entry).adoptedFence?.kill({ cleansUp }) ?? false;
  }

  exec(command: CommandLine, options: ExecOptions, entry: SwitchEntry): Promise<Outcome> {
    return this.#managerOf(entry).runServiceCommand(command, options.signal) ?? exec(command, options);
  }

  async hasProcesses(mark: string, entry?: SwitchEntry): Promise<boolean> {
    const own = entry ? resourceMark(mark, entry.name) : mark;
    return inCgroup(own).length > 0 || (await marked(own, NEVER)).length > 0;
  }

  /**
   * Scanning /proc may hang. Once the cgroups are killed, that must not cause a power action; the cleanup scans again.
   */
  async killProcesses(mark: string, signal: AbortSignal): Promise<boolean> {
    const areCgroupsKilled = killCgroup(mark);
    return await until(signalMarked(mark, signal), signal).catch(() => areCgroupsKilled);
  }

  /**
   * Does nothing: the dead man's switch takes the power action, because it has the same deadline and outlives a
   * supervisor.
   */
  takePowerAction(): Promise<void> {
    return Promise.resolve();
  }

  /** Exercises the code of a stop once, without changing anything, so that it is compiled and in memory. */
  async warmUp(): Promise<void> {
    tryEach(["0.0.0.0"], hasHostAddress);
    cgroupOf(":none:");
    rehearseKill();
    await exec(["true"], { signal: AbortSignal.timeout(WARM_UP_TIMEOUT_MS) }).catch(() => {});
  }

  #managerOf({ resource, fenceFile }: SwitchEntry): Systemd {
    if (!this.#managers.has(resource)) this.#managers.set(resource, Systemd.withoutAgent(fenceFile));
    return this.#managers.get(resource)!;
  }
}
