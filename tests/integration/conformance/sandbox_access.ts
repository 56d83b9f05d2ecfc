/**
 * Explicit connection settings (endpoints and credentials) for an AWS sandbox. Environment variables won't do, because
 * several test files run concurrently in one process and share them. `tests/integration/environment` and the tests of whole agents
 * cover configuration through the environment.
 *
 * @module
 */
import { requestImds } from "../../../core/aws/imds_client.ts";
import type { AwsInstead, AwsWay } from "../../../core/aws/proxy_settings.ts";
import type { Sandbox } from "../../../sandbox/mod.ts";

/** The error of the SDK if there are no credentials. */
const NO_CREDENTIALS = Object.assign(new Error("Could not load credentials from any providers"), {
  name: "CredentialsProviderError",
});
const IMDS_TIMEOUT_MS = 30_000;

/** Returns the settings with which `server` reaches the sandbox, using its instance role. `change` overrides them. */
export function accessTo(sandbox: Sandbox, server: string, change: Partial<AwsInstead> = {}): AwsWay {
  const { imds, ...endpoints } = sandbox.endpoints(server);
  return {
    instead: {
      endpoints,
      imds,
      region: sandbox.region.name,
      credentials: () => roleCredentials(imds).catch(() => Promise.reject(NO_CREDENTIALS)),
      ...change,
    },
  };
}

/** Returns the settings for a service at `url` that accepts any access key. No other service is contacted. */
export function accessWithStaticKeys(url: string, region: string): AwsWay {
  return {
    instead: {
      endpoints: { ec2: url, sts: url, route53: url, s3: url },
      imds: url,
      region,
      credentials: () => Promise.resolve({ accessKeyId: "AKIAGIVENTOATEST", secretAccessKey: "not-a-secret" }),
    },
  };
}

/** Fetches the role's credentials from the metadata service, as the SDK does. */
async function roleCredentials(imds: string): ReturnType<AwsInstead["credentials"]> {
  const ask = (path: string, method: "GET" | "PUT", headers: Record<string, string>) =>
    requestImds(imds, path, { method, headers, signal: AbortSignal.timeout(IMDS_TIMEOUT_MS), onConnect: () => {} });
  const token = await ask("/latest/api/token", "PUT", { "X-aws-ec2-metadata-token-ttl-seconds": "21600" });
  const headers = { "X-aws-ec2-metadata-token": token };
  const directory = "/latest/meta-data/iam/security-credentials/";
  const role = (await ask(directory, "GET", headers)).trim();
  const found = JSON.parse(await ask(`${directory}${role}`, "GET", headers)) as Record<string, string>;
  return {
    accessKeyId: found.AccessKeyId ?? "",
    secretAccessKey: found.SecretAccessKey ?? "",
    sessionToken: found.Token ?? "",
    expiration: new Date(found.Expiration ?? 0),
  };
}
