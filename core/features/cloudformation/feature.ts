import type { Feature } from "../feature.ts";

/** Derives from `cluster.yaml` what it needs in AWS: a stack, and the least policy. */
export default {
  commands: [
    {
      name: "cloudformation",
      task: "set up",
      summary: "print a CloudFormation template for cluster.yaml",
      load: async () => (await import("./command.ts")).cloudformation,
    },
    {
      name: "iam-policy",
      task: "set up",
      summary: "print the least-privilege IAM policy for cluster.yaml",
      load: async () => (await import("./policy_command.ts")).iamPolicyCommand,
    },
  ],
} satisfies Feature;
