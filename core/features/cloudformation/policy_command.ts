/**
 * `baton iam-policy`: prints the least-privilege IAM policy for the servers' role.
 *
 * @module
 */
import { defined } from "../../base/defined.ts";
import { iamPolicy } from "./iam_policy.ts";
import { type Command, print, printToStderr, UsageError } from "../../cli/command.ts";
import { openConfig } from "../../cli/config_file.ts";
import { CONFIG_HELP, JSON_HELP, readOptions } from "../../cli/options.ts";

/** The command. */
export const iamPolicyCommand: Command = {
  help: `baton iam-policy [-c FILE] [--account NUMBER] [--region REGION] [--json]

Prints the least-privilege IAM policy for the servers' role. The policy allows
only the actions that the resources, monitors, witness and fence in cluster.yaml
call. Where AWS supports it, each action is restricted to the AWS resources in
the configuration. The purpose of each action is printed on standard error.

${CONFIG_HELP}
  --account NUMBER   12-digit AWS account ID; without it, the policy contains
                     the placeholder ACCOUNT, which IAM rejects
  --region REGION    AWS region; default: aws.region in cluster.yaml; without
                     either, the policy contains the placeholder REGION
${JSON_HELP}

A role in another account (assumeRole) needs its own policy in that account.
\`baton check --here\` tests each action with a dry run.

Exit status: 0 success, 2 usage error.`,
  options: { string: ["config", "account", "region"] },

  async run(argv) {
    const options = readOptions("iam-policy", argv, iamPolicyCommand.options);
    const account = options.string("account");
    if (account !== undefined && !/^\d{12}$/.test(account)) {
      throw new UsageError(`--account ${account}: an AWS account ID must have 12 digits`);
    }
    const config = await openConfig(options.string("config"));
    const region = options.string("region") ?? config.aws.region;
    const { document, actions } = iamPolicy(config, {
      ...defined({ account, region }),
    });
    print(JSON.stringify(document, null, 2));
    if (actions.length === 0) printToStderr("nothing in this configuration uses AWS, so no IAM policy is needed");
    const text = JSON.stringify(document);
    if (actions.length > 0 && account === undefined) {
      printToStderr("replace ACCOUNT in the policy with your AWS account ID, or specify --account");
    }
    if (text.includes(":REGION:")) {
      printToStderr("replace REGION in the policy with your AWS region, or specify --region");
    }
    if (text.includes("aws:Ec2InstanceSourceVpc")) {
      printToStderr(
        "the policy allows route changes only in the calling instance's VPC, which works only with an instance " +
          "role; to use other credentials, set the option `vpc` in cluster.yaml",
      );
    }
    if (text.includes("network-interface/*")) {
      printToStderr(
        "the policy applies to all network interfaces; to restrict it, set the option `eni` in cluster.yaml",
      );
    }
    for (const { action, purposes, resourceLevel } of actions) {
      printToStderr(
        `${action.padEnd(36)} is needed for ${purposes.join("; ")}` +
          (resourceLevel ? "" : " (no resource-level permissions)"),
      );
    }
    return 0;
  },
};
