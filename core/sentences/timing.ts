/**
 * Makes texts of the inequalities that a timing breaks.
 *
 * @module
 */
import { CLOCK_DRIFT, LOST_HEARTBEATS, ROUND_TRIP_MS, type TimingProblem } from "../cluster/timing.ts";
import { about, duration, noLess, noMore } from "../base/durations.ts";

/** Returns what is wrong with a timing and what would be right, without the full stop. */
export function timingText(problem: TimingProblem): string {
  switch (problem.kind) {
    case "not-positive":
      return `\`timing.${problem.key.replace(/Ms$/, "")}\` is ${problem.value} ms, but must be greater than 0`;
    case "two-carriers": {
      const { timing: { leaseMs, pauseMs, stopMs, detectionMs }, neededMs } = problem;
      return `this timing allows a split brain: (lease ${duration(leaseMs)} + tolerated pause ` +
        `${duration(pauseMs)} + stop time ${about(stopMs)}) ` +
        `* ${1 + CLOCK_DRIFT} / ${1 - CLOCK_DRIFT} for clock drift exceeds the detection time ` +
        `${duration(detectionMs)}; a detection time of ${noLess(neededMs)} would be safe`;
    }
    case "lease-too-short": {
      const { timing: { intervalMs, leaseMs }, worstMs, enoughMs } = problem;
      return `a healthy server would lose its lease: heartbeat interval ${duration(intervalMs)} * ` +
        `${2 + LOST_HEARTBEATS} + round trip ${duration(ROUND_TRIP_MS)} = ${duration(worstMs)} is not less than the ` +
        `lease ${duration(leaseMs)}; an interval of ${noMore(enoughMs)} would be short enough`;
    }
  }
}
