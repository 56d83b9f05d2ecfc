import { SHORTEST, type Times } from "../../../sandbox/demo/times.ts";

/** The times of `timing: standard`, for tests that do not depend on the detection time. */
export const STANDARD: Times = {
  ...SHORTEST,
  ...{ timing: "standard", detectionMs: 10_000, intervalMs: 1_000, leaseMs: 5_000, switchMs: 250 },
};
