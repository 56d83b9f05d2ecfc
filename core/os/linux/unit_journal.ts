/**
 * Reads the journal of a unit. A recovery waits for these reads, so a slow or missing journal counts as empty.
 *
 * @module
 */
import { bounded } from "../../base/deadline.ts";
import { maskSecrets } from "../../base/log_quote.ts";
import { plainText } from "../../base/plain_text.ts";
import { exec } from "../exec.ts";
import type { Unit } from "./unit_family.ts";

const READ_TIMEOUT_MS = 750;
/** A quote has to fit into a heartbeat, together with the failure. */
const [MAX_LINES, MAX_LINE, MAX_QUOTE] = [6, 200, 400];
/** Secrets are masked before a line is cut. This bounds the time for that. */
const MAX_SCANNED = 4_000;

/** Returns the last lines that a unit's own processes have logged within `withinMs`, as one line. */
export async function lastLog(unit: string, withinMs: number, signal: AbortSignal): Promise<string> {
  const since = `--since=@${Math.floor((Date.now() - withinMs) / 1_000)}`;
  return quoteLog(await newestFirst([since, `_SYSTEMD_UNIT=${unit}`], signal));
}

/** Joins as many of the newest lines as fit, without repetitions and the oldest first. */
export function quoteLog(newest: readonly string[]): string {
  const lines = [...new Set(newest.map((line) => plainText(maskSecrets(line.trim().slice(0, MAX_SCANNED)), MAX_LINE)))]
    .reverse();
  while (lines.join(" | ").length > MAX_QUOTE) lines.shift();
  return lines.join(" | ");
}

/** Returns whether a stop job has ended the latest invocation of a unit. */
export async function hadStopJob({ Id, InvocationID }: Unit, signal: AbortSignal): Promise<boolean> {
  const matches = ["_PID=1", `UNIT=${Id}`, `INVOCATION_ID=${InvocationID}`, "JOB_TYPE=stop"];
  return InvocationID !== "" && (await newestFirst(matches, signal)).length > 0;
}

async function newestFirst(filter: readonly string[], signal: AbortSignal): Promise<string[]> {
  // Without --reverse, some versions print the first lines after --since.
  const options = ["--quiet", "--no-pager", "--output=cat", "--reverse", `--lines=${MAX_LINES}`];
  const read = (within: AbortSignal) => exec(["journalctl", ...options, ...filter], { signal: within });
  const result = await bounded(signal, READ_TIMEOUT_MS, read, 0).catch(() => undefined);
  return result?.status === 0 ? result.stdout.split("\n").filter((line) => line.trim() !== "") : [];
}
