/**
 * The metrics that the preview called otherwise. The page has them beside those of today.
 *
 * @module
 */
import type { AgentView } from "../../agent/view.ts";

type Sample = readonly [labels: Record<string, string>, value: number | boolean | null];

/** Returns the name, the help and the samples of each old metric. */
export function previewMetrics({ tieBreakers }: AgentView): [name: string, help: string, samples: Sample[]][] {
  return [[
    "baton_device_reached",
    "The earlier name of baton_tie_breaker_reached.",
    tieBreakers.map(({ name, reached }) => [{ device: name }, reached]),
  ]];
}

/** Returns a time among the measurements of a monitor as the preview gave it: in milliseconds, by the plugin's name. */
export function previewMeasurement(monitor: string, name: string, value: number): Sample[] {
  return name.endsWith("Ms") ? [[{ monitor, name }, value]] : [];
}
