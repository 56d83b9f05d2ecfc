/**
 * The messages for timing settings that violate one of the inequalities in `core/cluster/timing.ts`.
 *
 * @module
 */
import { CLOCK_DRIFT, LOST_HEARTBEATS, ROUND_TRIP_MS, type TimingProblem } from "../cluster/timing.ts";
import { duration, formatApproximate, formatMaximum, formatMinimum } from "../base/durations.ts";

/** Returns what is wrong with the settings and what would be valid, without the full stop. */
export function timingText(problem: TimingProblem): string {
  switch (problem.kind) {
    case "not-positive":
      return `\`timing.${problem.key.replace(/Ms$/, "")}\` is ${problem.value} ms, but must be greater than 0`;
    case "two-carriers": {
      const { timing: { leaseMs, pauseMs, stopMs, detectionMs }, neededMs } = problem;
      return `this timing allows a split brain: a standby may take over after ${duration(detectionMs)} ` +
        `(the detection time), before an isolated server has stopped its groups. That server needs up to ` +
        `${duration(leaseMs)} for its lease to expire, ${duration(pauseMs)} to react (\`timing.pause\`) and ` +
        `${formatApproximate(stopMs)} to stop. With ${CLOCK_DRIFT * 100}% drift on each clock, ` +
        `a detection time of ${formatMinimum(neededMs)} would be safe`;
    }
    case "lease-too-short": {
      const { timing: { intervalMs, leaseMs }, worstMs, enoughMs } = problem;
      return `a healthy server would lose its lease: the lease lasts ${duration(leaseMs)}, but renewing it can take ` +
        `${duration(worstMs)}. A renewal needs 2 heartbeat intervals of ${duration(intervalMs)} each, ` +
        `${LOST_HEARTBEATS} more if heartbeats are lost, and a round trip of ${duration(ROUND_TRIP_MS)}. ` +
        `An interval of ${formatMaximum(enoughMs)} would be short enough`;
    }
  }
}
