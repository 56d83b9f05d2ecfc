import type { Fault, Mutant } from "./mutant.ts";

const FAULTS: readonly Fault[] = [
  {
    name: "failed stop: an operator's stop costs the machine",
    file: "recovery/takeover_assessment.ts",
    from: "if (!intent.run) return",
    to: "if (false) return",
  },
  {
    name: "failed stop: manual failover counts as a takeover",
    file: "recovery/takeover_assessment.ts",
    from: 'spec.failover === "manual"',
    to: "false",
  },
  {
    name: "failed stop: a standby need not be ready",
    file: "recovery/takeover_assessment.ts",
    from: "ready && this.#stays(server)",
    to: "this.#stays(server)",
  },
  {
    name: "failed stop: a standby's obstacles are ignored",
    file: "recovery/takeover_assessment.ts",
    from: "this.candidateServers.obstacles(server)",
    to: "[]",
  },
  {
    name: "failed stop: the server counts its own vote",
    file: "recovery/takeover_assessment.ts",
    from: "new Set(votes).size",
    to: "new Set(votes).size + 1",
  },
  {
    name: "failed stop: the external vote is not counted",
    file: "recovery/takeover_assessment.ts",
    from: "hasFurtherVote ? 1 : 0",
    to: "0",
  },
  {
    name: "failed stop: dependencies are ignored",
    file: "recovery/takeover_assessment.ts",
    from: "!this.#isAvailable(other, after)",
    to: "false",
  },
  {
    name: "failed stop: the other groups are ignored",
    file: "stopping/failed_stops.ts",
    from: "isWorking(other) &&",
    to: "false &&",
  },
  {
    name: "failed stop: a serving group costs the machine",
    file: "stopping/failed_stops.ts",
    from: "if (run.mayServe) return",
    to: "if (false) return",
  },
  {
    name: "failed stop: failed checks are ignored",
    file: "stopping/failed_stops.ts",
    from: "count > monitor.retries",
    to: "false",
  },
  {
    name: "failed stop: the power comes before the kill",
    file: "stopping/failed_stops.ts",
    from: "run.failedStop?.isSpared",
    to: "false",
  },
  {
    name: "failed stop: the decision is made only once",
    file: "stopping/failed_stops.ts",
    from: "failedStop.noTakeoverMs = nowMs",
    to: "failedStop.noTakeoverMs = Infinity",
  },
  {
    name: "failed stop: the stop is not retried",
    file: "stopping/failed_stops.ts",
    from: "nowMs >= failedStop.retryMs",
    to: "false",
  },
  {
    name: "failed stop: a reboot becomes a shutdown",
    file: "stopping/failed_stops.ts",
    from: 'emergencyStop === "reboot"',
    to: 'emergencyStop === ""',
  },
  {
    name: "failed stop: a failed retry releases the group",
    file: "groups/group.ts",
    from: "this.#scheduleStopRetry(failedStop, failure)",
    to: "this.release(why)",
  },
  {
    name: "failed stop: a blocked group needs no lease",
    file: "engine.ts",
    from: "|| run.lost) continue;",
    to: "|| run.lost || run.failedStop) continue;",
  },
];

/** Deliberate faults in the default action for a failed stop. */
export const MUTANTS_OF_FAILED_STOPS: readonly Mutant[] = FAULTS.map((fault) => ({
  ...fault,
  within: 55,
  stops: true,
}));
