/** Runs the feature that a flag such as `check --here` belongs to. Returns the exit status. */
import { FEATURES } from "../features/registry.ts";
import { UsageError } from "./command.ts";
import type { Options } from "./options.ts";
export function runFlag(flag: string, options: Options): Promise<number> {
  const run = FEATURES.map(({ flags }) => flags?.[flag]).find(Boolean);
  if (run === undefined) throw new UsageError(`this build has no baton ${flag}`);
  return run(options);
}
