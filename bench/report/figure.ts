/**
 * The results of the benchmarks, and their table.
 *
 * @module
 */
import { aligned } from "../../tests/lab/network/table.ts";

/** One measured value. */
export interface Figure {
  what: string;
  /** The software that was measured. */
  who: string;
  unit: "ms" | "%" | "MB" | "";
  /** One for each run. */
  values: number[];
  /** The theoretical minimum, and the reason for it. */
  limit?: { value: number; why: string };
}

/** Receives results. */
export interface Report {
  add(figure: Figure): void;
  /** Writes a picture with this name. */
  draw(name: string, svg: string): Promise<void>;
}

/** Returns the median. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
}

/** Formats a value with a sensible number of digits. */
export function rounded(value: number): string {
  return Math.abs(value) >= 10 || Number.isInteger(value) ? value.toFixed(0) : value.toFixed(2);
}

/** Returns the figures as a table in Markdown. */
export function tableOf(figures: readonly Figure[]): string {
  return aligned([
    ["what", "who", "median", "range", "runs", "limit", "ratio"],
    ...figures.map(({ what, who, unit, values, limit }) => [
      what,
      who,
      `${rounded(median(values))} ${unit}`.trim(),
      values.length > 1 ? `${rounded(Math.min(...values))} to ${rounded(Math.max(...values))}` : "",
      String(values.length),
      limit ? `${rounded(limit.value)} ${unit} (${limit.why})` : "",
      limit ? (median(values) / limit.value).toFixed(2) : "",
    ]),
  ]);
}
