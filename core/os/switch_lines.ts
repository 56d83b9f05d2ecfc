/**
 * The line protocol and the constants that the agent shares with its dead man's switches (`dead_mans_switch.ts`).
 *
 * @module
 */

/**
 * The process name of a dead man's switch; the group's name follows. It must not contain "baton", because `pkill -9
 * baton` kills the agent and must not kill its switch. The kernel keeps 15 characters.
 */
export const SWITCH_NAME = "deadmans-switch";
/**
 * The fixed length of each line to a switch, including the line feed, so that a shell can read exactly one line by
 * counting bytes.
 */
export const LINE_BYTES = 16;
/** The unit of deadlines, which count from the boot of the machine. It is the resolution of `/proc/uptime`. */
export const TICK_MS = 10;
/** The word that a switch writes into its PID file when it has stopped its group. */
export const DOWN = "down";
/** The longest wait that fits into a line, in milliseconds. */
const MAX_WAIT_MS = 99_999_999;

/**
 * The protocol from the agent to a dead man's switch, the process that stops a group ("fires") if the agent dies or
 * hangs. The *last resort* is a reboot or shutdown. The *release* is a signed message that the group has stopped
 * here, which lets other servers take over early.
 *
 *     disarm           exit without running anything
 *     alive 00001.500  fire unless the next line arrives within that many seconds
 *     begun 12345      the agent has started a program, which leads that process group
 *     ended 12345      that program has exited
 *     hurry            the agent is already self-fencing: kill before running stop commands
 *     fenced           the agent has fenced the group: no last resort is needed
 *     calm             revokes `hurry` and `fenced`
 *     by 123456        the deadline, in ticks since the boot: the group is fenced by then, or the last resort follows
 *     at 123456        the agent restarts: read only its successor's lines, and fire at this tick (Linux only)
 *     down 2           the resource with this index is known to be down
 *     up 2             revokes `down`
 *     other            the last resort uses the other power action (shutdown instead of reboot, or vice versa)
 *     settled          the agent has nothing in flight: send the release if the agent dies
 *     unsettled        revokes `settled`
 *     to 12345         the process id of the supervisor (Linux only)
 *     release TEXT     a new signed release; this line has no fixed length (Windows only)
 */
export const LINES = {
  disarm: () => line("disarm"),
  alive: (ms: number) => {
    const whole = Math.max(1, Math.min(MAX_WAIT_MS, Math.floor(ms)));
    const seconds = String(Math.floor(whole / 1_000)).padStart(5, "0");
    return line(`alive ${seconds}.${String(whole % 1_000).padStart(3, "0")}`);
  },
  begun: (pid: number) => line(`begun ${pid}`),
  ended: (pid: number) => line(`ended ${pid}`),
  hurry: () => line("hurry"),
  fenced: () => line("fenced"),
  calm: () => line("calm"),
  by: (uptimeMs: number) => line(`by ${ticks(uptimeMs)}`),
  at: (uptimeMs: number) => line(`at ${ticks(uptimeMs)}`),
  excuse: (resource: number, isDown: boolean) => line(`${isDown ? "down" : "up"} ${resource}`),
  other: () => line("other"),
  settle: (settled: boolean) => line(settled ? "settled" : "unsettled"),
  to: (pid: number) => line(`to ${pid}`),
  /** `input` is ASCII without white space. */
  release: (input: string) => line(`release ${input}`),
} as const;

/** Returns the pipe from which a switch on Linux reads the lines of the next agent and of the supervisor. */
export function successorPipe(pid: number): string {
  return `/proc/${pid}/fd/5`;
}

/** Returns a time since the boot in ticks. */
export function ticks(uptimeMs: number): number {
  return Math.max(1, Math.floor(uptimeMs / TICK_MS));
}

function line(text: string): string {
  return `${text.padEnd(LINE_BYTES - 1)}\n`;
}

/**
 * The timeout of the command that sends the release. It starts a runtime, which may take longer than a short stop time.
 * Waiting longer would gain little: by then the other servers have detected the failure themselves.
 */
export const RELEASE_TIMEOUT_MS = 8_000;
