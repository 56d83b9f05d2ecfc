/**
 * Delays the agent's graceful exit until its state is persisted, so that after a restart this server does not again
 * count on votes that it has transferred or groups that it has released. The delay lasts at most one lease time. There
 * is no delay while something is running that only the exit itself takes down.
 *
 * @module
 */
import type { Disk } from "../votes/disk.ts";
import type { Command } from "../events.ts";
import type { GroupRun } from "./group.ts";
import type { Local } from "../local.ts";

/** The state of the delayed exit. */
export interface EndingState {
  /** The delayed `exit` command; null if there is none. */
  waiting: { command: Command; sinceMs: number } | null;
}

/** Returns the state before any exit. */
export function newEnding(): EndingState {
  return { waiting: null };
}

/** Holds back the `exit` command of one agent. */
export class Ending {
  constructor(
    private readonly state: EndingState,
    private readonly local: Local,
    private readonly disk: Disk,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** Returns the commands that may be executed now: those of this step, with `exit` held back until it is due. */
  ripe(commands: Command[]): Command[] {
    const { nowMs, spec: { timing } } = this.local;
    const end = commands.find((command) => command.do === "exit");
    if (end) this.state.waiting ??= { command: end, sinceMs: nowMs };
    if (!this.state.waiting) return commands;
    const now = commands.filter((command) => command !== end);
    const { command, sinceMs } = this.state.waiting;
    const late = nowMs >= sinceMs + timing.leaseMs;
    if (
      !this.disk.settled && !late &&
      this.groups.every(({ leased, phase, lease }) => !leased || (phase === "online" && lease?.extension))
    ) return now;
    this.state.waiting = null;
    return [...now, command];
  }
}
