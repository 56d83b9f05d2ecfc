import { ownCommand } from "../../base/own_command.ts";
import { type Command, UsageError } from "../../cli/command.ts";
import { readOptions } from "../../cli/options.ts";

const CLUSTERS = ["vip", "witness", "eip"];

/** `baton demo`. */
export const demo: Command = {
  help: `baton demo [--exit|--play] [--only vip|witness|eip] [--keep]

Runs three clusters on this machine, with real agents and an embedded EC2 and
S3. Lets them fail, and prints the reason and the time of each step. It needs no
root, no AWS account and no configuration, and changes nothing on this machine.

  --exit       end after the last step; default: keep the clusters running
  --play       tell no story: start one cluster, with buttons that break it
  --only NAME  only this cluster
  --keep       keep the files of the agents
  --json       is refused: the demo is for people

Exit status: 0 each step was in time, 1 not so, 2 usage error.`,
  options: { string: ["only"], boolean: ["exit", "play", "keep"] },

  async run(argv) {
    const options = readOptions("demo", argv, demo.options);
    if (options.boolean("json")) throw new UsageError("the demo is for people, so it has no --json");
    const only = options.string("only");
    if (only !== undefined && !CLUSTERS.includes(only)) {
      throw new UsageError(`--only ${only}: give ${CLUSTERS.join(", ")}`);
    }
    // Only now, because these reserve ports when they are loaded, and the help loads every command.
    const { runMachinesWith } = await import("../../../sandbox/demo/machine.ts");
    const { demo: runDemo } = await import("../../../sandbox/demo/main.ts");
    runMachinesWith((args) => ownCommand(args));
    const [exit, play, keep] = ["exit", "play", "keep"].map((name) => options.boolean(name));
    return await runDemo({ exit, play, keep, only });
  },
};
