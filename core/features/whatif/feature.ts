import { WHAT_IF_COMMAND } from "../../base/own_command.ts";
import type { Feature } from "../feature.ts";

/** The feature that answers "what if this fails?" by running the real engine in the simulator. */
export default {
  commands: [
    {
      name: "simulate",
      task: "set up",
      before: "key",
      summary: "simulate server and network faults against cluster.yaml",
      load: async () => (await import("./command.ts")).simulate,
    },
  ],
  flags: { "move --dry-run": async (options) => (await import("./dry_move.ts")).dryMove(options) },
  queries: { "what-if": async (call, query) => (await import("./run_what_if.ts")).whatIfQuery(call, query) },
  hidden: { [WHAT_IF_COMMAND]: async () => (await import("./hidden_command.ts")).main() },
  agent: ({ parts, view }) => ({
    api: {
      whatIf: async (request) => (await import("./run_what_if.ts")).runWhatIf(parts.config, view().view, request),
    },
  }),
} satisfies Feature;
