/** The parts of the SDK's SNS client that Baton uses. Loaded on first use; the bundler omits all other parts. */
export { PublishCommand, SNSClient } from "@aws-sdk/client-sns";
