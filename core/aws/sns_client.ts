/**
 * Publishes notifications to an Amazon SNS topic.
 *
 * @module
 */
import type { SNSClient } from "@aws-sdk/client-sns";
import { type ServiceParts, ServiceSdk, type ServiceSettings } from "./service_sdk.ts";

type Sdk = typeof import("./sdk_sns.ts");

const PARTS: ServiceParts<Sdk, SNSClient> = {
  service: { name: "SNS", iam: "sns" },
  load: () => import("./sdk_sns.ts"),
  create: (sdk, settings) => new sdk.SNSClient(settings),
};

/** A message. */
export interface SnsMessage {
  /** ASCII, fewer than 100 characters. */
  subject: string;
  /** The body for email subscriptions. If it is set, SNS does not deliver the attributes. */
  text?: string;
  /** The body for all other subscriptions. */
  json: string;
  /** For the filter policies of subscriptions. */
  attributes: Record<string, string>;
}

/** One topic, in the region that its ARN names. */
export class SnsTopic {
  readonly #sdk: ServiceSdk<Sdk, SNSClient>;

  constructor(private readonly arn: string, settings: ServiceSettings) {
    this.#sdk = new ServiceSdk(PARTS, { ...settings, region: arn.split(":")[3]! });
  }

  /** Loads the SDK ahead of time. */
  async prepare(): Promise<void> {
    await PARTS.load();
  }

  /** Publishes a message. Rejects with a `Fault`. */
  async publish({ subject, text, json, attributes }: SnsMessage, signal: AbortSignal): Promise<void> {
    const input = {
      TopicArn: this.arn,
      Subject: subject,
      ...text === undefined
        ? { Message: json }
        : { MessageStructure: "json", Message: JSON.stringify({ default: json, email: text, sms: subject }) },
      MessageAttributes: Object.fromEntries(
        Object.entries(attributes).map(([name, StringValue]) => [name, { DataType: "String", StringValue }]),
      ),
    };
    const call = { action: "Publish", subject: this.arn };
    await this.#sdk.call(
      call,
      signal,
      ({ sdk, client }, abortSignal) => client.send(new sdk.PublishCommand(input), { abortSignal }),
    );
  }
}
