/**
 * Publishes a notification in Amazon SNS.
 *
 * @module
 */
import { SnsTopic } from "../../../aws/sns_client.ts";
import type { StoreSettings } from "../../../aws/store_sdk.ts";
import { subjectOf, textOf } from "../text.ts";
import type { Sender } from "./sender.ts";

/** SNS refuses a subject of 100 characters. */
const MAX_SUBJECT = 99;

/** Returns the sender for the ARN of a topic. `isPlain`: all subscriptions get the JSON. */
export function snsSender(arn: string, isPlain: boolean, aws: StoreSettings): Sender {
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
