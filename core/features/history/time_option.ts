/**
 * Reads the times that people give to a command: how long ago (`2h`, `30min`), a time of the day (`14:12`), or a date
 * with or without a time.
 *
 * @module
 */
import { writtenMs } from "../../base/durations.ts";
import { UsageError } from "../../cli/command.ts";

/**
 * Returns the time in milliseconds since 1970. A time of the day is the latest one that has passed. Throws a
 * {@linkcode UsageError} for anything else.
 */
export function timeOption(option: string, text: string, nowMs = Date.now()): number {
  const agoMs = writtenMs(text);
  if (agoMs !== undefined) return nowMs - agoMs;
  const [, hours, minutes, seconds = "0"] = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/.exec(text) ?? [];
  if (hours !== undefined) {
    const at = new Date(nowMs);
    at.setHours(Number(hours), Number(minutes), Number(seconds), 0);
    if (at.getTime() > nowMs) at.setDate(at.getDate() - 1);
    return at.getTime();
  }
  // Commands print times with their zone, and people copy them: "2026-01-31 14:12:05 UTC", or "... +09:00".
  const iso = text.replace(/ UTC$/, "Z").replace(/ (?=[+-]\d\d:\d\d$)/, "").replace(" ", "T");
  const ms = /^\d{4}-\d\d-\d\d/.test(iso) ? new Date(iso).getTime() : NaN;
  if (Number.isFinite(ms)) return ms;
  throw new UsageError(`--${option} ${text}: write a time like 14:12, 2h, or 2026-01-31T14:12`);
}

/** A date, a time of the day, or both. The parts are there if the text has minutes, seconds and their fractions. */
const PARTS = /^(?:\d{4}-\d\d-\d\d)?[T ]?(\d\d?:\d\d)?(:\d\d)?(\.\d+)?/;

/**
 * Returns the last millisecond that `text` can mean: `14:12` lasts until 14:12:59.999, and a date until midnight. Else
 * as {@linkcode timeOption}.
 */
export function wholeTimeOption(option: string, text: string, nowMs = Date.now()): number {
  const ms = timeOption(option, text, nowMs);
  if (writtenMs(text) !== undefined) return ms;
  const [, minutes, seconds, fraction] = PARTS.exec(text) ?? [];
  if (fraction !== undefined) return ms;
  return ms + (seconds !== undefined ? 1_000 : minutes !== undefined ? 60_000 : 86_400_000) - 1;
}
