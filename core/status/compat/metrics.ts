/**
 * The metrics that had other names in the preview, the release before 0.1.0. They are served alongside the current
 * ones.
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

/**
 * Returns a monitor's time measurement as the preview reported it: in milliseconds, under the plugin's own name for it.
 */
export function previewMeasurement(monitor: string, name: string, value: number): Sample[] {
  return name.endsWith("Ms") ? [[{ monitor, name }, value]] : [];
}
