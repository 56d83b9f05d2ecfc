/**
 * Reads secrets from AWS Secrets Manager.
 *
 * @module
 */
import type { SecretsManagerClient } from "@aws-sdk/client-secrets-manager";
import { defined } from "../base/defined.ts";
import { incompleteResponseFault, type ServiceParts, ServiceSdk, type ServiceSettings } from "./service_sdk.ts";

type Sdk = typeof import("./sdk_secrets.ts");

const PARTS: ServiceParts<Sdk, SecretsManagerClient> = {
  service: { name: "Secrets Manager", iam: "secretsmanager" },
  load: () => import("./sdk_secrets.ts"),
  create: (sdk, settings) => new sdk.SecretsManagerClient(settings),
};

/** One secret, by its name or its ARN. An ARN also names the region. */
export class AwsSecret {
  readonly #sdk: ServiceSdk<Sdk, SecretsManagerClient>;

  constructor(private readonly id: string, settings: ServiceSettings) {
    const region = id.startsWith("arn:") ? id.split(":")[3] : undefined;
    this.#sdk = new ServiceSdk(PARTS, { ...settings, ...defined({ region }) });
  }

  /** Loads the SDK ahead of time. */
  async prepare(): Promise<void> {
    await PARTS.load();
  }

  /** Returns the text of its current version. Rejects with a `Fault`. */
  read(signal: AbortSignal): Promise<string> {
    const call = { action: "GetSecretValue", subject: `the secret ${this.id}` };
    return this.#sdk.call(call, signal, async ({ sdk, client }, abortSignal) => {
      const answer = await client.send(new sdk.GetSecretValueCommand({ SecretId: this.id }), { abortSignal });
      if (answer.SecretString === undefined) throw incompleteResponseFault(call, "text");
      return answer.SecretString;
    });
  }
}
