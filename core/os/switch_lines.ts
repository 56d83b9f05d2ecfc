/**
 * The name of a switch in the process list; the name of its group follows. It must not contain "baton", because `pkill
 * -9 baton` kills the agent and must not kill its switch. The kernel keeps 15 characters.
 */
export const SWITCH_NAME = "deadmans-switch";
/**
 * The length of each line to a switch in bytes, with the line feed: a shell that can only count bytes reads lines one
 * by one.
 */
export const LINE_BYTES = 16;
/** The unit of a deadline, which counts from the boot of the machine: that of `/proc/uptime`. */
export const TICK_MS = 10;
/** The word that a switch leaves in place of its process id when it has taken its group down. */
export const DOWN = "down";
/** The longest wait that fits into a line, in milliseconds. */
const MAX_WAIT_MS = 99_999_999;

/**
 * The lines that a switch understands:
 *
 *     disarm           end without running anything
 *     alive 00001.500  fire unless the next line comes within that many seconds
 *     begun 12345      a program of the agent runs, as leader of that process group
 *     ended 12345      it has ended
 *     hurry            the stop time runs already: kill before asking to stop
 *     fenced           the agent has fenced the group: no last resort is needed
 *     calm             takes both back
 *     by 123456        the deadline, in ticks since the boot: the group is fenced by then, or the last resort follows
 *     at 123456        the agent restarts: read only its successor's lines, and fire at this tick (Linux only)
 *     down 2           the resource with this index is known to be down
 *     up 2             not any more
 *     other            the last resort takes its other ways
 *     settled          the agent has nothing in flight: release the group if the agent dies
 *     unsettled        not any more
 *     to 12345         the process id of the supervisor (Linux only)
 *     release TEXT     a new input for the release; this line has no fixed length (Windows only)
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
 * The time for the command that sends the release, in milliseconds. It starts a runtime, which may take longer than a
 * short stop time. A late release does no harm, but would hardly be sooner than the silence.
 */
export const RELEASE_MS = 8_000;
