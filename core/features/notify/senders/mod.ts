/**
 * Creates the sender for each type of notification destination. The senders for commands and Amazon SNS are defined
 * here.
 *
 * @module
 */
import { createImds } from "../../../aws/imds_client.ts";
import { SnsTopic } from "../../../aws/sns_client.ts";
import type { ServiceSettings } from "../../../aws/service_sdk.ts";
import { defined } from "../../../base/defined.ts";
import { Fault, FAULT_CODES } from "../../../base/fault.ts";
import type { AwsConfig } from "../../../config/config.ts";
import type { Destination } from "../../../config/receiver.ts";
import type { Os } from "../../../os/os.ts";
import { subjectOf, textOf } from "../alert.ts";
import type { Sender } from "./sender.ts";
import { smtpSender } from "./smtp.ts";
import { webhookSender } from "./webhook.ts";

/** Returns the sender for a destination. Nothing is read or contacted yet. */
export function openSender(to: Destination, os: Pick<Os, "exec">, { region, way }: AwsConfig): Sender {
  const aws = { imds: createImds({ endpoint: way?.instead?.imds }), ...defined({ region, way }) };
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

// The command sender passes a notification to a program: as JSON on its standard input, and as text in environment
// variables.

/** Windows allows 32,767 characters in an environment variable. */
const MAX_TEXT = 16_000;

/** Returns the sender. The program has accepted the notification if it ends with status 0. */
export function commandSender(command: readonly [string, ...string[]], os: Pick<Os, "exec">): Sender {
  return {
    prepare: () => Promise.resolve(),
    async send(notification, signal) {
      const env = {
        BATON_CLUSTER: notification.cluster,
        BATON_SERVER: notification.server,
        BATON_SUBJECT: subjectOf(notification),
        BATON_TEXT: textOf(notification).slice(0, MAX_TEXT),
      };
      const { status, stderr } = await os.exec(command, { env, stdin: `${JSON.stringify(notification)}\n`, signal });
      if (status === 0) return;
      const lastLine = stderr.trim().split("\n").at(-1)!.slice(0, 200);
      throw new Fault(
        FAULT_CODES.notification,
        `${command[0]} exited with status ${status}${lastLine && `: ${lastLine}`}`,
        {
          symptom: "not-delivered",
        },
      );
    },
  };
}

// The SNS sender publishes a notification to an Amazon SNS topic.

/** SNS refuses a subject of 100 characters. */
const MAX_SUBJECT = 99;

/** Returns the sender for the ARN of a topic. `isPlain`: all subscriptions get the JSON. */
export function snsSender(arn: string, isPlain: boolean, aws: ServiceSettings): Sender {
  const topic = new SnsTopic(arn, aws);
  return {
    prepare: () => topic.prepare(),
    send(notification, signal) {
      const { cluster, alerts: [first] } = notification;
      return topic.publish({
        subject: subjectOf(notification).replace(/[^ -~]/g, "?").slice(0, MAX_SUBJECT),
        ...isPlain ? {} : { text: textOf(notification) },
        json: JSON.stringify(notification),
        attributes: { cluster, severity: first!.severity, status: first!.status },
      }, signal);
    },
  };
}
