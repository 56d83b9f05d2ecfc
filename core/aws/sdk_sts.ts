/**
 * The parts of the SDK's STS client that Baton uses. Loaded on first use; the bundler omits all other parts.
 *
 * @module
 */
export { AssumeRoleCommand, STSClient } from "@aws-sdk/client-sts";
