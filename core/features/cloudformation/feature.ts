import type { Feature } from "../feature.ts";

/**
 * Derives from `cluster.yaml` what the cluster needs in AWS: a CloudFormation stack, and a least-privilege IAM policy.
 */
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
