import { ownCommand } from "../../base/own_command.ts";
import { type Command, UsageError } from "../../cli/command.ts";
import { readOptions } from "../../cli/options.ts";

const CLUSTERS = ["vip", "witness", "eip"];

/** `baton demo`. */
export const demo: Command = {
  help: `baton demo [--exit|--play] [--only vip|witness|eip] [--keep] [--verbose]

Runs three clusters on this machine, with real agents and a simulated EC2 and
S3. Injects failures, and prints the outcome and duration of each step. Needs no
root, AWS account or configuration, and changes nothing on this machine.

  --exit       exit after the last step; default: keep the clusters running
  --play       skip the steps: start one cluster, with buttons to inject faults
  --only NAME  run only this cluster
  --keep       keep the agents' files
  --verbose    also print each step's reason and timeline, and a table of times
  --json       not supported by this command

Exit status: 0 all steps passed in time, 1 a step failed, 2 usage error.`,
  options: { string: ["only"], boolean: ["exit", "play", "keep", "verbose"] },

  async run(argv) {
    const options = readOptions("demo", argv, demo.options);
    if (options.boolean("json")) throw new UsageError("baton demo does not support --json");
    const only = options.string("only");
    if (only !== undefined && !CLUSTERS.includes(only)) {
      throw new UsageError(`--only ${only}: specify one of ${CLUSTERS.join(", ")}`);
    }
    // Imported late, because these modules reserve ports when they are loaded, and the help loads every command.
    const { runMachinesWith } = await import("../../../sandbox/demo/machine.ts");
    const { demo: runDemo } = await import("../../../sandbox/demo/main.ts");
    runMachinesWith((args) => ownCommand(args));
    const [exit, play, keep, verbose] = ["exit", "play", "keep", "verbose"].map((name) => options.boolean(name));
    return await runDemo({ exit, play, keep, verbose, only });
  },
};
