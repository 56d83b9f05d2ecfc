/**
 * Parses times in the options of commands: `30s`, `5m`, `2h`.
 *
 * @module
 */
import { parseOption } from "../plugin/option_values.ts";
import { UsageError } from "./command.ts";

/** A day, in milliseconds. */
export const DAY_MS = 86_400_000;

/** Returns the value of `--option` in milliseconds, at most `maxMs`. Throws a {@linkcode UsageError}. */
export function durationOf(option: string, text: string, maxMs = DAY_MS): number {
  const parsed = parseOption({ type: "duration", min: 0, max: maxMs, description: "" }, text, { baseDir: "" });
  if (parsed.ok && typeof parsed.value === "number") return parsed.value;
  throw new UsageError(`--${option} ${text}: ${parsed.ok ? "is no time" : parsed.problem}`);
}
