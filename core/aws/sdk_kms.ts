/** The parts of the SDK's KMS client that Baton uses. Loaded on first use; the bundler omits all other parts. */
export { DescribeKeyCommand, GenerateDataKeyWithoutPlaintextCommand, KMSClient } from "@aws-sdk/client-kms";
