/**
 * `baton iam-policy`: prints the smallest policy for the servers' role.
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

Prints the IAM policy that the role of the servers needs: only the actions that
the types, the witness and the fence of this file call, and only for the things
that the file names, where AWS allows that. On standard error it says what each
action is for.

${CONFIG_HELP}
  --account NUMBER   the twelve digits of the account; without it the policy
                     says ACCOUNT, which IAM refuses
  --region REGION    default: aws.region of the file; without that the policy
                     says REGION
${JSON_HELP}

A role in another account (assumeRole) needs its own policy there.
\`baton check --here\` tries each action with a dry run.

Exit status: 0 success, 2 usage error.`,
  options: { string: ["config", "account", "region"] },

  async run(argv) {
    const options = readOptions("iam-policy", argv, iamPolicyCommand.options);
    const account = options.string("account");
    if (account !== undefined && !/^\d{12}$/.test(account)) {
      throw new UsageError(`--account ${account}: an account number has twelve digits`);
    }
    const config = await openConfig(options.string("config"));
    const region = options.string("region") ?? config.aws.region;
    const { document, actions } = iamPolicy(config, {
      ...defined({ account, region }),
    });
    print(JSON.stringify(document, null, 2));
    if (actions.length === 0) printToStderr("nothing in this file uses AWS, so no policy is needed");
    const text = JSON.stringify(document);
    if (actions.length > 0 && account === undefined) {
      printToStderr("replace ACCOUNT by the number of the account, or give it with --account");
    }
    if (text.includes(":REGION:")) printToStderr("replace REGION by the region, or give it with --region");
    if (text.includes("aws:Ec2InstanceSourceVpc")) {
      printToStderr("only an instance's own role may change routes; for other credentials, give vpc");
    }
    if (text.includes("network-interface/*")) {
      printToStderr("the policy allows all network interfaces; to narrow it, give eni in the file");
    }
    for (const { action, purposes, resourceLevel } of actions) {
      printToStderr(
        `${action.padEnd(36)} ${purposes.join("; ")}${resourceLevel ? "" : " (AWS allows it for all or nothing)"}`,
      );
    }
    return 0;
  },
};
