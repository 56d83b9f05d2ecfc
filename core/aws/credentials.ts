/**
 * Fetches the credentials of an SDK client before each call, usually from its cache. This way, missing credentials are
 * reported as such, and not as a failure of the call or of its endpoint.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { defined } from "../base/defined.ts";
import { withCallDeadline } from "./aws_call.ts";
import type { Imds } from "./imds.ts";

/** The part of an SDK client that this module uses. */
export interface CredentialedClient {
  config: { credentials(): Promise<unknown> };
}

/** The time limit for querying the metadata service about the instance's role, to diagnose missing credentials. */
const DIAGNOSIS_TIMEOUT_MS = 1_000;
/** The maximum number of attempts to get the credentials of an attached role. */
const MAX_TRIES = 3;

/** Quotes the SDK's own message. Also used when the SDK timed out. */
const NO_CREDENTIALS_MESSAGE =
  "this server has no AWS credentials (CredentialsProviderError: Could not load credentials from any providers)";

/**
 * Resolves when the client has credentials. Rejects with a `Fault` that names the failing source when there are none
 * after `ms`.
 */
export async function fetchCredentials(
  client: CredentialedClient,
  imds: Imds,
  ms: number,
  signal: AbortSignal,
): Promise<void> {
  const endsAt = performance.now() + ms;
  for (let tries = 1;; tries++) {
    const leftMs = endsAt - performance.now();
    try {
      return void await withCallDeadline(signal, leftMs, () => client.config.credentials());
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      if (error instanceof Fault) throw error;
      const { fault, role } = await diagnose(error, imds, signal);
      // The SDK gives the metadata service one second, but on an overloaded machine the response may take longer.
      if (role === undefined || tries === MAX_TRIES || performance.now() >= endsAt) throw fault;
    }
  }
}

/** The reason for missing credentials, and the attached role, if there is one. */
interface Diagnosis {
  fault: Fault;
  role?: string;
}

async function diagnose(error: unknown, imds: Imds, signal: AbortSignal): Promise<Diagnosis> {
  const sdkMessage = error instanceof Error ? error.message : String(error);
  const name = (error as { name?: string } | null)?.name;
  // For a wrong profile, a missing token file or an expired SSO login, the SDK's message names the cause.
  if (name !== "DeadlineExceeded" && name !== "TimeoutError" && !/from any providers/.test(sdkMessage)) {
    const fault = new Fault(
      FAULT_CODES.requestFailed,
      `this server's AWS credentials can't be loaded: ${sdkMessage} (${name})`,
      {
        symptom: "no-credentials",
        uncertain: true,
        cause: error,
        remedy: "fix the profile, token file or SSO login that provides the credentials, or remove it and " +
          "attach an IAM role",
      },
    );
    return { fault };
  }
  let role: string | null | undefined;
  try {
    role = await withCallDeadline(
      signal,
      DIAGNOSIS_TIMEOUT_MS,
      async (within) => await imds.role?.({ signal: within }),
    );
  } catch (imdsError) {
    if (signal.aborted) throw signal.reason;
    return { fault: imdsUnresponsiveFault(imdsError, error) };
  }
  if (role !== null) {
    const attached = role === undefined ? "" : `: the role ${role} is attached, but provides no credentials`;
    const fault = new Fault(FAULT_CODES.requestFailed, `${NO_CREDENTIALS_MESSAGE}${attached}`, {
      symptom: "no-credentials",
      uncertain: true,
      cause: error,
      remedy: `check that the IAM role ${role ?? "of the instance"} exists and that its trust policy allows ` +
        "ec2.amazonaws.com, or provide credentials in the environment or in the shared AWS files",
    });
    return { fault, ...defined({ role }) };
  }
  const fault = new Fault(
    FAULT_CODES.requestFailed,
    `${NO_CREDENTIALS_MESSAGE}: no IAM role is attached to this instance, and neither the environment nor the shared AWS files have keys`,
    {
      symptom: "no-credentials",
      uncertain: true,
      // Baton's own code marks the failure as permanent, so that callers don't retry.
      cause: Object.assign(new Error("no role", { cause: error }), { Code: "NoCredentials" }),
      remedy: "attach an IAM role to the instance (no restart is needed), or provide credentials in the environment " +
        "or in the shared AWS files",
    },
  );
  return { fault };
}

/** Returns the fault for an unresponsive metadata service. It may still have credentials, so a retry makes sense. */
function imdsUnresponsiveFault(imdsError: unknown, error: unknown): Fault {
  const why = imdsError instanceof Error ? imdsError.message : String(imdsError);
  const remedy = imdsError instanceof Fault && imdsError.remedy !== ""
    ? imdsError.remedy
    : "check that the instance metadata service is enabled and not blocked by a local firewall. If Baton runs " +
      "in a container, set the metadata hop limit to 2 (aws ec2 modify-instance-metadata-options --instance-id " +
      "ID --http-put-response-hop-limit 2)";
  return new Fault(
    FAULT_CODES.requestFailed,
    `${NO_CREDENTIALS_MESSAGE}. Neither the environment nor the shared AWS files have keys, and the metadata service did not ` +
      `return credentials for the instance's IAM role: ${why}`,
    {
      symptom: "metadata-silent",
      uncertain: true,
      cause: error,
      remedy: `${remedy}. If the instance has no IAM role, attach one, or provide keys in the environment or in the ` +
        "shared AWS files",
    },
  );
}
