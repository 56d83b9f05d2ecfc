/**
 * Parses and formats durations. All output follows one rule for units: seconds up to 2 minutes, minutes up to 2 hours,
 * hours up to 2 days.
 *
 * @module
 */

/** The units above the second, with the duration from which each is used, in milliseconds. */
const LONG_UNITS = [
  { unit: "days", unitMs: 86_400_000, fromMs: 172_800_000 },
  { unit: "h", unitMs: 3_600_000, fromMs: 7_200_000 },
  { unit: "min", unitMs: 60_000, fromMs: 120_000 },
] as const;

/** The units that configuration files and options accept, in milliseconds. */
const UNIT_MS = { ms: 1, s: 1_000, min: 60_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

/** The canonical form of a duration in a file: `500ms`, `1.5h`, `2d`. A regular expression, for editors. */
export const DURATION_PATTERN = `^(\\d+(?:\\.\\d+)?)\\s*(${Object.keys(UNIT_MS).join("|")})$`;

/** Alternative spellings of the units, case-insensitive. `M` is not accepted, because it could mean a month. */
const UNIT_NAMES: readonly [RegExp, number][] = [
  [/^(?:ms|msecs?|milliseconds?)$/i, UNIT_MS.ms],
  [/^(?:s|secs?|seconds?)$/i, UNIT_MS.s],
  [/^m$/, UNIT_MS.m],
  [/^(?:mins?|minutes?)$/i, UNIT_MS.m],
  [/^(?:h|hrs?|hours?)$/i, UNIT_MS.h],
  [/^(?:d|days?)$/i, UNIT_MS.d],
];

/** Parses a duration such as `5s`, `30 sec` or `1m30s` into milliseconds. Returns undefined if `text` is invalid. */
export function parseDurationMs(text: string): number | undefined {
  let [sumMs, length, beforeMs] = [0, 0, Infinity];
  for (const [part, count, unit] of text.matchAll(/(\d+(?:\.\d+)?)\s*([A-Za-z]+)(?: (?=\d))?/gy)) {
    const unitMs = UNIT_NAMES.find(([names]) => names.test(unit!))?.[1] ?? Infinity;
    if (unitMs >= beforeMs) return undefined;
    [sumMs, length, beforeMs] = [sumMs + Number(count) * unitMs, length + part.length, unitMs];
  }
  return length > 0 && length === text.length ? Math.round(sumMs) : undefined;
}

/**
 * Formats a configured time without rounding: `1.5 s`, `200 ms`, `2 min`. A time that needs more than one decimal in
 * its unit is given in a smaller one: `121 s`.
 */
export function duration(ms: number): string {
  const long = LONG_UNITS.find(({ unitMs, fromMs }) => ms >= fromMs && Number.isInteger(10 * ms / unitMs));
  if (long !== undefined) return `${ms / long.unitMs} ${long.unit}`;
  return ms < 1_000 ? `${ms} ms` : `${ms / 1_000} s`;
}

/** Formats a measured time, rounded: `136 ms`, `4.2 s`, `32 s`, `5 min`, `3 h`, `2 days`. */
export function measured(ms: number): string {
  if (ms < 999.5) return `${Math.round(ms)} ms`;
  if (ms < 9_950) return `${(ms / 1_000).toFixed(1)} s`;
  const seconds = Math.round(ms / 1_000);
  const long = LONG_UNITS.find(({ fromMs }) => 1_000 * seconds >= fromMs);
  return long === undefined ? `${seconds} s` : `${Math.round(ms / long.unitMs)} ${long.unit}`;
}

/** Formats a measured time precisely enough for a column of them to add up: `0.56 s`, `3 min 12 s`. */
export function formatPrecise(ms: number): string {
  if (ms < 120_000) return `${(ms / 1_000).toFixed(2)} s`;
  const seconds = Math.round(ms / 1_000);
  return seconds >= 7_200 ? measured(ms) : `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}

/** Formats a minimum, rounded up so that the printed value is also sufficient: `850 ms`, `11.1 s`, `4 min 20 s`. */
export function formatMinimum(ms: number): string {
  return rounded(ms, Math.ceil);
}

/** Formats a maximum, rounded down so that the printed value is also allowed. */
export function formatMaximum(ms: number): string {
  return rounded(ms, Math.floor);
}

/** Formats a derived time like {@linkcode formatMinimum}, but rounds to the nearest value. */
export function formatApproximate(ms: number): string {
  return rounded(ms, Math.round);
}

function rounded(ms: number, round: (value: number) => number): string {
  if (ms < 1_000) return `${round(ms)} ms`;
  if (ms < 20_000) return duration(100 * round(ms / 100));
  const seconds = round(ms / 1_000);
  if (seconds < 120) return `${seconds} s`;
  if (seconds >= 7_200) return duration(360_000 * round(ms / 360_000));
  return [`${Math.floor(seconds / 60)} min`, ...seconds % 60 === 0 ? [] : [`${seconds % 60} s`]].join(" ");
}

/** Returns how long ago something was, rounded: `4.2 s ago`. */
export function ago(ms: number): string {
  return `${measured(ms)} ago`;
}
