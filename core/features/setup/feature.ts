import type { Feature } from "../feature.ts";

/** Writes `cluster.yaml`: from questions, from an AWS account, or with forms. */
export default {
  commands: [
    {
      name: "setup",
      task: "set up",
      before: "check",
      summary: "write or change cluster.yaml with forms in a browser",
      load: async () => (await import("./setup_command.ts")).setup,
    },
    {
      name: "init",
      task: "set up",
      before: "check",
      summary: "write cluster.yaml and its key from your AWS account",
      load: async () => (await import("./init_command.ts")).init,
    },
    {
      name: "witness",
      task: "set up",
      before: "cloudformation",
      summary: "add a witness in an S3 bucket to cluster.yaml",
      load: async () => (await import("./witness_command.ts")).witness,
    },
  ],
} satisfies Feature;
