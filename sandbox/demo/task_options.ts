/** Parses the options of a program that `deno task` runs. */
import { parseArgs, type ParseArgsConfig } from "node:util";

/**
 * Returns the values of the options. `--help` prints `usage` and exits with status 0. For an unknown option or a
 * missing value, prints an error and exits with status 2.
 */
export function taskOptions<const Options extends NonNullable<ParseArgsConfig["options"]>>(
  usage: string,
  options: Options,
) {
  if (Deno.args.includes("--help") || Deno.args.includes("-h")) {
    console.log(usage);
    Deno.exit(0);
  }
  try {
    return parseArgs({ args: Deno.args, options }).values;
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${usage}`);
    Deno.exit(2);
  }
}
