/**
 * Reads secrets from AWS Secrets Manager.
 *
 * @module
 */
import type { SecretsManagerClient } from "@aws-sdk/client-secrets-manager";
import { defined } from "../base/defined.ts";
import { type StoreParts, StoreSdk, type StoreSettings, strangeAnswer } from "./store_sdk.ts";

type Sdk = typeof import("./sdk_secrets.ts");

const PARTS: StoreParts<Sdk, SecretsManagerClient> = {
  service: { name: "Secrets Manager", iam: "secretsmanager" },
  load: () => import("./sdk_secrets.ts"),
  create: (sdk, settings) => new sdk.SecretsManagerClient(settings),
};

/** One secret, by its name or its ARN. An ARN also names the region. */
export class AwsSecret {
  readonly #sdk: StoreSdk<Sdk, SecretsManagerClient>;

  constructor(private readonly id: string, settings: StoreSettings) {
    const region = id.startsWith("arn:") ? id.split(":")[3] : undefined;
    this.#sdk = new StoreSdk(PARTS, { ...settings, ...defined({ region }) });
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
      if (answer.SecretString === undefined) throw strangeAnswer(call, "text");
      return answer.SecretString;
    });
  }
}
