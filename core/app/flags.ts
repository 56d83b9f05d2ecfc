import { UsageError } from "../cli/command.ts";
import type { RunFlag } from "../cli/options.ts";
import { FEATURES } from "../features/registry.ts";

/** Runs the feature that implements a flag of a core command, such as `check --here`. */
export const runFlag: RunFlag = (flag, options) => {
  const run = FEATURES.map(({ flags }) => flags?.[flag]).find(Boolean);
  if (run === undefined) throw new UsageError(`this build does not support baton ${flag}`);
  return run(options);
};
