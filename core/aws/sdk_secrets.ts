/** The parts of the SDK's Secrets Manager client that Baton uses. Loaded on first use; the bundler omits the rest. */
export { GetSecretValueCommand, SecretsManagerClient } from "@aws-sdk/client-secrets-manager";
