/**
 * Checks whether a KMS key is usable. An EC2 dry run does not call KMS, so it proves nothing about the key of an
 * encrypted volume.
 *
 * @module
 */
import type { KMSClient } from "@aws-sdk/client-kms";
import { classify } from "./failure.ts";
import { type ServiceParts, ServiceSdk, type ServiceSettings } from "./service_sdk.ts";

type Sdk = typeof import("./sdk_kms.ts");

const PARTS: ServiceParts<Sdk, KMSClient> = {
  service: { name: "KMS", iam: "kms" },
  load: () => import("./sdk_kms.ts"),
  create: (sdk, settings) => new sdk.KMSClient(settings),
};

/** One key, in the region that its ARN names. Its methods reject with a `Fault`. */
export class KmsKey {
  readonly #sdk: ServiceSdk<Sdk, KMSClient>;

  constructor(private readonly arn: string, settings: ServiceSettings) {
    const endpoints = settings.way?.instead?.endpoints;
    const endpoint = endpoints && (endpoints.kms ?? endpoints.sts);
    this.#sdk = new ServiceSdk(PARTS, { ...settings, region: arn.split(":")[3]!, endpoint });
  }

  /** Returns its state, such as `Enabled`, and whether AWS manages it, in which case the whole account may use it. */
  async describe(signal: AbortSignal): Promise<{ state: string; isAwsManaged: boolean }> {
    const { KeyMetadata: key } = await this.#sdk.call(
      { action: "DescribeKey", subject: this.arn },
      signal,
      ({ sdk, client }, abortSignal) => client.send(new sdk.DescribeKeyCommand({ KeyId: this.arn }), { abortSignal }),
    );
    return { state: key?.KeyState ?? "Enabled", isAwsManaged: key?.KeyManager === "AWS" };
  }

  /** Resolves if a dry run shows that this server may use the key. */
  async tryUse(signal: AbortSignal): Promise<void> {
    const input = { KeyId: this.arn, KeySpec: "AES_256", DryRun: true } as const;
    const call = { action: "GenerateDataKeyWithoutPlaintext", subject: this.arn };
    await this.#sdk.call(call, signal, async ({ sdk, client }, abortSignal) => {
      await client.send(new sdk.GenerateDataKeyWithoutPlaintextCommand(input), { abortSignal }).catch((error) => {
        if (classify(error).code !== "DryRunOperationException") throw error;
      });
    });
  }
}
