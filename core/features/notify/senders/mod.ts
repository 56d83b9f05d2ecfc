/**
 * Opens the way to a receiver.
 *
 * @module
 */
import { createImds } from "../../../aws/imds_client.ts";
import { given } from "../../../base/defined.ts";
import type { AwsConfig } from "../../../config/config.ts";
import type { Destination } from "../../../config/receiver.ts";
import type { Os } from "../../../os/os.ts";
import { commandSender } from "./command.ts";
import type { Sender } from "./sender.ts";
import { smtpSender } from "./smtp.ts";
import { snsSender } from "./sns.ts";
import { webhookSender } from "./webhook.ts";

/** Returns the sender for a destination. Nothing is read or contacted yet. */
export function openSender(to: Destination, os: Pick<Os, "exec">, { region, way }: AwsConfig): Sender {
  const aws = { imds: createImds({ endpoint: way?.instead?.imds }), ...given({ region, way }) };
  switch (to.kind) {
    case "webhook":
      return webhookSender(to, aws);
    case "command":
      return commandSender(to.command, os);
    case "smtp":
      return smtpSender(to, aws);
    case "sns":
      return snsSender(to.topic, to.attributes === true, aws);
  }
}
