import type { Feature } from "../feature.ts";

/** Creates and edits `cluster.yaml`: from prompts, from an AWS account, or with a form in the browser. */
export default {
  commands: [
    {
      name: "setup",
      task: "set up",
      before: "check",
      summary: "create or edit cluster.yaml in a web browser",
      load: async () => (await import("./setup_command.ts")).setup,
    },
    {
      name: "init",
      task: "set up",
      before: "check",
      summary: "generate cluster.yaml and the cluster key",
      load: async () => (await import("./init_command.ts")).init,
    },
    {
      name: "witness",
      task: "set up",
      before: "cloudformation",
      summary: "add an S3 witness to cluster.yaml",
      load: async () => (await import("./witness_command.ts")).witness,
    },
  ],
} satisfies Feature;
