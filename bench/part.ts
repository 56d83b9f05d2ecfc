import type { Testbed } from "./peers/testbed.ts";
import type { Report } from "./report/figure.ts";

/** The inputs of each part of the benchmarks: the executables, the test environment and the settings. */
export interface Bench {
  executable: string;
  /** An earlier executable to compare with. */
  before: string | undefined;
  testbed: Testbed;
  report: Report;
  /** The number of runs of the most important figure. */
  runs: number;
  /** The duration of the endurance tests. Default: each one's own. */
  minutes: number | undefined;
}
