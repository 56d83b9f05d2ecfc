/**
 * Classifies errors of the AWS SDK and of the network. Some kinds are definitive statements about the AWS resources in
 * the request (`CERTAIN` in `failure_kinds.ts`); all others only mean that their state could not be determined.
 *
 * @module
 */
import { Fault } from "../base/fault.ts";
import { DeadlineExceeded } from "./aws_call.ts";
import { type FailureKind, kindOf } from "./failure_kinds.ts";

/** A classified error. */
export interface AwsFailure {
  kind: FailureKind;
  /** The error code of AWS or of the operating system; otherwise the name of the error. */
  code: string;
  message: string;
  /** The id by which AWS support can find the call. */
  requestId?: string;
  /** The request certainly did not reach EC2, so it has changed nothing. */
  unsent: boolean;
}

/** Network error codes, each mapped to true if the request can't have been sent. */
const NETWORK_ERRORS = new Map([
  ["ECONNREFUSED", true],
  ["ENOTFOUND", true],
  ["EAI_AGAIN", true],
  ["EAI_NODATA", true],
  ["EAI_NONAME", true],
  ["EHOSTUNREACH", true],
  ["ENETUNREACH", true],
  ["ENETDOWN", true],
  ["EADDRNOTAVAIL", true],
  ["ECONNRESET", false],
  ["ECONNABORTED", false],
  ["EPIPE", false],
  ["ERR_SOCKET_CLOSED", false],
]);

/** Certificate errors: the other end is not trusted, and nothing was sent. */
const CERTIFICATE_ERRORS = new Set([
  "CERT_HAS_EXPIRED",
  "CERT_NOT_YET_VALID",
  "CERT_UNTRUSTED",
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "ERR_TLS_CERT_ALTNAME_INVALID",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);

/** Credentials that could not be fetched or have just expired; a retry may help. */
const RENEWABLE = new Set([
  "CredentialsProviderError",
  "TokenProviderError",
  "RequestExpired",
  "ExpiredToken",
  "ExpiredTokenException",
]);

/** The fields of SDK errors; a thrown value may be anything. */
interface SdkError {
  name?: unknown;
  Code?: unknown;
  code?: unknown;
  message?: unknown;
  RequestID?: unknown;
  cause?: unknown;
  errors?: unknown;
  $metadata?: { httpStatusCode?: unknown; requestId?: unknown } | null;
}

/** Returns `value` if it is a non-empty string. */
function nonEmptyString(value: unknown): string | undefined {
  return typeof value === "string" && value !== "" ? value : undefined;
}

/** Classifies a thrown value. */
export function classify(error: unknown): AwsFailure {
  if (error instanceof DeadlineExceeded) {
    return { kind: "timeout", code: "timeout", message: error.message, unsent: false };
  }
  const sdk = (typeof error === "object" && error !== null ? error : { message: String(error) }) as SdkError;
  const httpStatusCode = sdk.$metadata?.httpStatusCode;
  const status = typeof httpStatusCode === "number" ? httpStatusCode : undefined;
  const code = nonEmptyString(sdk.Code) ?? networkCode(sdk) ?? nonEmptyString(sdk.name) ?? "Error";
  const requestId = nonEmptyString(sdk.$metadata?.requestId) ?? nonEmptyString(sdk.RequestID);
  const failure = {
    code,
    message: nonEmptyString(sdk.message) ?? code,
    unsent: false,
    ...(requestId ? { requestId } : {}),
  };

  const unsent = NETWORK_ERRORS.get(code);
  if (unsent !== undefined) return { ...failure, kind: "unreachable", unsent };
  if (CERTIFICATE_ERRORS.has(code)) return { ...failure, kind: "tls", unsent: true };
  if (code === "EPROXY") return { ...failure, kind: "proxy", unsent: true };
  if (code === "TimeoutError" || code === "ETIMEDOUT" || code === "ESOCKETTIMEDOUT") {
    // The SDK's message for a connection that was never established, in which case nothing was sent.
    return { ...failure, kind: "timeout", unsent: /did not establish a connection/.test(failure.message) };
  }
  if (code === "AbortError") return { ...failure, kind: "aborted" };
  const kind = kindOf(code, status, failure.message);
  return { ...failure, kind, unsent: kind === "credentials" && status === undefined };
}

/** Returns true when AWS denies the call for lack of permissions or credentials, which a retry does not change. */
export function isForbidden(fault: Fault): boolean {
  const { kind, code } = classify(fault.cause);
  return kind === "denied" || (kind === "credentials" && !RENEWABLE.has(code));
}

/**
 * Returns true if permissions or credentials are missing. A monitor reports that as unknown; a preflight is meant to
 * detect it.
 */
export function lacksPermissions(thrown: unknown): boolean {
  if (!(thrown instanceof Fault)) return false;
  const { kind } = classify(thrown.cause);
  return kind === "denied" || kind === "credentials";
}

/** Returns true when a retry is useless: the failure is certain, a permission is missing, or AWS is not the cause. */
export function isPermanent(thrown: unknown): boolean {
  return !(thrown instanceof Fault) || !thrown.uncertain || isForbidden(thrown);
}

/**
 * Returns the error code of the operating system, from the error, its causes, or the attempts of a dual-stack
 * connection.
 */
function networkCode(error: SdkError, depth = 0): string | undefined {
  const { code } = error;
  if (
    typeof code === "string" && (NETWORK_ERRORS.has(code) || CERTIFICATE_ERRORS.has(code) || /^E[A-Z]+$/.test(code))
  ) return code;
  // Some runtimes report "socket hang up" without a code: the peer closed the connection before it answered.
  if (error.message === "socket hang up") return "ECONNRESET";
  if (depth >= 3) return undefined;
  for (const inner of [error.cause, ...(Array.isArray(error.errors) ? error.errors : [])]) {
    if (typeof inner !== "object" || inner === null) continue;
    const found = networkCode(inner as SdkError, depth + 1);
    if (found) return found;
  }
  return undefined;
}
