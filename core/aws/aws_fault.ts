/**
 * Converts a failed AWS call into a `Fault` for operators: a fault code, the call and its subject, AWS's own message, a
 * symptom (the stable name that `baton explain` looks up), and a remedy.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { symptomIn } from "../base/outside_text.ts";
import type { Symptom } from "../base/symptom.ts";
import { type AwsCall, endpointOf } from "./aws_call.ts";
import { type AwsFailure, classify } from "./failure.ts";
import { CERTAIN, type FailureKind } from "./failure_kinds.ts";
import { notFoundRemedy, remedyOf, unreachableRemedy } from "./remedies.ts";

export type { AwsCall, AwsService } from "./aws_call.ts";

/** Turns an error of the SDK or of the network into a `Fault`. Returns a `Fault` unchanged. */
export function awsFault(error: unknown, call: AwsCall): Fault {
  if (error instanceof Fault) return error;
  const failure = classify(error);
  const timeout = failure.kind === "timeout" || failure.kind === "unreachable" || failure.kind === "aborted";
  return new Fault(timeout ? FAULT_CODES.timeout : FAULT_CODES.requestFailed, describe(failure, call), {
    symptom: awsSymptom(failure, call),
    remedy: remedyOf(failure, call),
    uncertain: !CERTAIN.has(failure.kind),
    cause: error,
  });
}

/** Returns the fault of a call that its caller aborted for `reason`. */
export function abortedFault(reason: unknown, call: AwsCall): Fault {
  if (reason instanceof Fault) return reason;
  const timedOut = (reason as { name?: string } | undefined)?.name === "TimeoutError";
  const why = reason instanceof Error && reason.message ? reason.message : String(reason);
  return new Fault(
    FAULT_CODES.timeout,
    timedOut
      ? `${call.action} of ${call.subject} timed out: no response arrived before the operation's deadline`
      : `${call.action} of ${call.subject} was aborted before a response arrived: ${why}`,
    {
      symptom: "endpoint-silent",
      uncertain: true,
      cause: reason,
      ...(timedOut ? { remedy: unreachableRemedy(call) } : {}),
    },
  );
}

/** The kinds of AWS resources that may be missing from an EC2 response, with the symptom of each. */
const MISSING = {
  "vpc ID": "no-vpc",
  // Subnet IDs come from EC2's own responses, never from cluster.yaml.
  "subnet ID": "answer-strange",
  "networkInterface ID": "no-interface",
  "allocation ID": "no-elastic-ip",
  "availability zone": "no-zone",
  "volume": "no-volume",
} as const satisfies Readonly<Record<string, Symptom>>;

/** Returns the fault for an ID that is missing from an EC2 response. */
export function missingFault(what: keyof typeof MISSING, call: AwsCall): Fault {
  return new Fault(
    FAULT_CODES.requestFailed,
    `The ${what} '${call.subject}' does not exist (${call.action} did not return it)`,
    { symptom: MISSING[what], remedy: notFoundRemedy(call), uncertain: false },
  );
}

function describe(failure: AwsFailure, call: AwsCall): string {
  const request = failure.requestId ? `, request ${failure.requestId}` : "";
  const awsMessage = trimmed(failure.message);
  switch (failure.kind) {
    case "notFound":
    case "invalid":
      // AWS's own message comes first: it names the ID, in the wording that the EXPRESSCLUSTER guide lists.
      return `${awsMessage} (${call.action} of ${call.subject}: ${failure.code}${request})`;
    case "refused":
    case "limit":
    case "taken":
    case "foreign":
    case "detached":
      return `${call.action} of ${call.subject} was refused: ${awsMessage} (${failure.code}${request})`;
    case "denied":
      return `${call.action} of ${call.subject} was denied: ${awsMessage} (${failure.code}${request})`;
    case "credentials":
      return `${call.action} of ${call.subject} failed authentication: ${awsMessage} (${failure.code}${request})`;
    case "passing":
      return `${call.action} of ${call.subject} hit a temporary conflict: ${awsMessage} (${failure.code}${request})`;
    case "tls":
      return `${call.action} of ${call.subject} was not sent: the certificate of ${endpointOf(call)} is not trusted: ` +
        `${awsMessage} (${failure.code})`;
    case "proxy":
      return `${call.action} of ${call.subject} failed at the proxy: ${awsMessage} (${failure.code}${request})`;
    case "throttled":
      return `${call.action} of ${call.subject} was throttled by AWS: ${awsMessage} (${failure.code}${request})`;
    case "timeout":
      return `${call.action} of ${call.subject} timed out: ${awsMessage} (${failure.code})`;
    case "aborted":
      return `${call.action} of ${call.subject} was aborted before a response arrived (${failure.code})`;
    case "unreachable":
      return `${call.action} of ${call.subject} did not reach ${endpointOf(call)}: ${awsMessage} (${failure.code})`;
    case "server":
      return `${call.action} of ${call.subject} failed with an AWS server error: ${awsMessage} (${failure.code}${request})`;
    case "other":
      return `${call.action} of ${call.subject} failed: ${awsMessage}` +
        (failure.code === "Error" && request === "" ? "" : ` (${failure.code}${request})`);
  }
}

/**
 * Returns AWS's message without its final full stop, and shortened: encoded authorization messages can have kilobytes.
 */
function trimmed(message: string): string {
  const cut = message.replace(/\s*Encoded authorization failure message:.*$/s, "").trim().replace(/\.$/, "");
  return cut.length > 400 ? `${cut.slice(0, 400)}…` : cut;
}

// The symptom follows from the kind of failure where possible, otherwise from AWS's error code and message.

/** The kinds of failure that determine the symptom on their own. */
const BY_KIND: Partial<Record<FailureKind, Symptom>> = {
  limit: "quota-full",
  taken: "taken",
  foreign: "owned-by-others",
  detached: "no-gateway",
  passing: "too-early",
  denied: "access-denied",
  throttled: "throttled",
  timeout: "endpoint-silent",
  aborted: "endpoint-silent",
  unreachable: "endpoint-silent",
  tls: "certificate-untrusted",
  proxy: "proxy-refuses",
  server: "aws-failed",
};

/** Returns the symptom of a failed call. */
export function awsSymptom({ kind, code, message }: AwsFailure, call: AwsCall): Symptom {
  const known = BY_KIND[kind];
  if (known !== undefined) return known;
  if (call.action === "StopInstances") return "not-stoppable";
  // AWS uses this code for any invalid parameter; combined with `notFound`, it means an unknown availability zone.
  if (kind === "notFound" && code === "InvalidParameterValue") return "no-zone";
  // The SDK's error, and Baton's own code for an instance without a role.
  if (code === "CredentialsProviderError" || code === "NoCredentials") return "no-credentials";
  return symptomIn(`${code}: ${message}`) ?? (kind === "credentials" ? "credentials-invalid" : "aws-refuses");
}
