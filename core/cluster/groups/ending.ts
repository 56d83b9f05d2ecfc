/**
 * Delays the end in order until the disk is written, so that this server does not ask again for votes that it gave away
 * and groups that it released. It waits for at most the time of a lease, and not while something is up that only the
 * end takes down.
 *
 * @module
 */
import type { Disk } from "../votes/disk.ts";
import type { Command } from "../events.ts";
import type { GroupRun } from "./group.ts";
import type { Local } from "../local.ts";

/** The state of an agent that may have been asked to end. */
export interface EndingState {
  /** The command to end, if it waits. */
  waiting: { command: Command; sinceMs: number } | null;
}

/** Returns the state before anybody has asked for the end. */
export function newEnding(): EndingState {
  return { waiting: null };
}

/** The end of one agent. */
export class Ending {
  constructor(
    private readonly state: EndingState,
    private readonly local: Local,
    private readonly disk: Disk,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** Returns the commands of a step that may be carried out now. */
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
