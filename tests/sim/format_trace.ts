/** Formats the trace of a history: the actions, what happened to machines, and what engines reported. */
import { type Line, textOf } from "../../core/simulation/trace.ts";

/** Lines that engines repeat, and that never explained a violation. */
const CHATTER: ReadonlySet<string> = new Set(["started", "peer-heard", "swept", "activated", "deactivated", "refused"]);

/** Formats the trace, with times in seconds relative to `zeroMs`. `all` includes the repetitive lines. */
export function formatTrace(trace: readonly Line[], { zeroMs = 0, all = false } = {}): string[] {
  return trace.filter(({ reason }) => all || !CHATTER.has(reason.code)).map((line) => {
    const { ms, server, reason } = line;
    const seconds = ((ms - zeroMs) / 1_000).toFixed(3).padStart(9);
    const mark = reason.level === "info" ? " " : reason.level === "warning" ? "!" : "!!";
    return `${seconds} ${server.padEnd(8)} ${mark.padEnd(2)} ${textOf(line)}`;
  });
}
