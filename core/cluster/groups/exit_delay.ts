/**
 * Delays the agent's graceful exit until its state is persisted, so that after a restart this server does not again
 * count on votes that it has transferred or groups that it has released. The delay lasts at most one lease time. There
 * is no delay while a group that needs a lease is still up, because only the exit takes it down. A group whose lease
 * was extended for a restart of the agent does not count, because it is meant to stay up.
 *
 * @module
 */
import type { StateDisk } from "../votes/state_disk.ts";
import type { Command } from "../events.ts";
import type { GroupRun } from "./group.ts";
import type { LocalContext } from "../local_context.ts";

/** The state of the delayed exit. */
export interface ExitDelayState {
  /** The delayed `exit` command; null if there is none. */
  waiting: { command: Command; sinceMs: number } | null;
}

/** Returns the state before any exit. */
export function newExitDelay(): ExitDelayState {
  return { waiting: null };
}

/** Holds back the `exit` command of one agent. */
export class ExitDelay {
  constructor(
    private readonly state: ExitDelayState,
    private readonly local: LocalContext,
    private readonly stateDisk: StateDisk,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** Returns the commands that may be executed now: those of this step, with `exit` held back until it is due. */
  dueCommands(commands: Command[]): Command[] {
    const { nowMs, spec: { timing } } = this.local;
    const exit = commands.find((command) => command.do === "exit");
    if (exit) this.state.waiting ??= { command: exit, sinceMs: nowMs };
    if (!this.state.waiting) return commands;
    const otherCommands = commands.filter((command) => command !== exit);
    const { command, sinceMs } = this.state.waiting;
    const hasTimedOut = nowMs >= sinceMs + timing.leaseMs;
    if (
      !this.stateDisk.isFlushed && !hasTimedOut &&
      this.groups.every(({ leased, phase, lease }) => !leased || (phase === "online" && lease?.extension))
    ) return otherCommands;
    this.state.waiting = null;
    return [...otherCommands, command];
  }
}
