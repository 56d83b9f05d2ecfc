/**
 * Gets the credentials of an IAM role from STS, for AWS resources that belong to another account.
 *
 * @module
 */
import { withResponseLimit } from "./response_limit.ts";
import { type AwsCall, awsFault } from "./aws_fault.ts";
import { fetchCredentials } from "./credentials.ts";
import { withCallDeadline } from "./aws_call.ts";
import type { Imds } from "./imds.ts";
import { withRetries } from "./retry.ts";
import { connections } from "./tunnel.ts";
import type { AwsWay } from "./proxy_settings.ts";
import { UNCACHED_FILES } from "./credential_reload.ts";

/** Credentials in the SDK's format. The SDK requests new ones shortly before they expire. */
export interface RoleCredentials {
  accessKeyId: string;
  secretAccessKey: string;
  sessionToken: string;
  expiration: Date;
}

/** The settings for reaching STS. */
export interface RoleSource {
  region: string;
  imds: Imds;
  way: AwsWay | undefined;
}

/** The time limit for getting one set of credentials. */
const ASSUME_TIMEOUT_MS = 10_000;
const CONNECT_TIMEOUT_MS = 2_000;

/** The name that CloudTrail shows beside the role. */
const SESSION_NAME = "baton";

/**
 * Returns a provider of the role's credentials, which calls STS in `region` with this server's own credentials. It
 * reports a failure as a separate `Fault`, so that it is not mistaken for a failure of the call that needed the
 * credentials. The SDK does not signal when that call is aborted, so only the timeout and `closed` abort the request.
 */
export function roleCredentials(
  roleArn: string,
  source: RoleSource,
  closed: AbortSignal,
): () => Promise<RoleCredentials> {
  return async () => {
    try {
      return await withCallDeadline(
        closed,
        ASSUME_TIMEOUT_MS,
        (within) =>
          withRetries(
            { budgetMs: ASSUME_TIMEOUT_MS, mutating: false },
            within,
            (signal) => assume(roleArn, source, signal),
          ),
      );
    } catch (error) {
      throw awsFault(error, assumeCall(roleArn, source.region));
    }
  };
}

/** Describes the AssumeRole call for error messages. */
export function assumeCall(roleArn: string, region: string): AwsCall {
  return {
    service: { name: "STS", iam: "sts" },
    action: "AssumeRole",
    subject: roleArn,
    endpoint: `the STS endpoint of ${region}`,
    allow: `sts:AssumeRole on ${roleArn} (whose trust policy must allow this server's role)`,
  };
}

async function assume(
  roleArn: string,
  { region, imds, way }: RoleSource,
  abortSignal: AbortSignal,
): Promise<RoleCredentials> {
  const sdk = await import("./sdk_sts.ts");
  const client = withResponseLimit(
    new sdk.STSClient({
      region,
      ...(way?.instead ? { endpoint: way.instead.endpoints.sts, credentials: way.instead.credentials } : {}),
      ...UNCACHED_FILES,
      maxAttempts: 1,
      // STS is called once an hour; by then a pooled connection would have died unnoticed.
      requestHandler: connections(way, { connectMs: CONNECT_TIMEOUT_MS, keepAlive: false, maxSockets: 1 }),
    }),
  );
  try {
    await fetchCredentials(client, imds, ASSUME_TIMEOUT_MS, abortSignal);
    const command = new sdk.AssumeRoleCommand({ RoleArn: roleArn, RoleSessionName: SESSION_NAME });
    const { Credentials: found } = await client.send(command, { abortSignal });
    if (!found?.AccessKeyId || !found.SecretAccessKey || !found.SessionToken || !found.Expiration) {
      throw new Error("the response contains no credentials");
    }
    return {
      accessKeyId: found.AccessKeyId,
      secretAccessKey: found.SecretAccessKey,
      sessionToken: found.SessionToken,
      expiration: found.Expiration,
    };
  } finally {
    client.destroy();
  }
}
