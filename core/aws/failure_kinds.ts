/**
 * Maps AWS error codes to what they mean for the caller. For codes that are not listed, the HTTP status decides: 5xx is
 * a transient problem in AWS, and 4xx is a definitive response.
 *
 * The codes of EC2 are from "Error codes for the Amazon EC2 API":
 * https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html
 *
 * @module
 */

/**
 * The kinds of failure; each has its own remedy.
 *
 * - `limit`: an account quota is exhausted, or a subnet is full.
 * - `taken`: the requested resource is in use elsewhere.
 * - `foreign`: the resource belongs to another account or to an AWS service.
 * - `detached`: a gateway or an interface is not attached to anything.
 * - `passing`: a transient conflict: EC2's view is not yet consistent, or the resource is changing its state.
 * - `credentials`: the request was not signed, or AWS does not know the signer.
 * - `tls`: the endpoint's certificate is not trusted.
 */
export type FailureKind =
  | "notFound"
  | "invalid"
  /** No caller may perform this action on the resource, at least in its current state. */
  | "refused"
  | "limit"
  | "taken"
  | "foreign"
  | "detached"
  | "passing"
  | "denied"
  | "credentials"
  | "throttled"
  | "timeout"
  | "aborted"
  | "unreachable"
  | "tls"
  | "proxy"
  | "server"
  | "other";

/** The kinds that are definitive statements about the AWS resources in the request. A retry does not change them. */
export const CERTAIN: ReadonlySet<FailureKind> = new Set<FailureKind>([
  "notFound",
  "invalid",
  "refused",
  "limit",
  "taken",
  "foreign",
  "detached",
]);

/** Error codes whose kind does not follow from their HTTP status or their suffix. */
const KIND_BY_CODE: Readonly<Record<string, FailureKind>> = {
  UnauthorizedOperation: "denied",
  AccessDenied: "denied",
  AccessDeniedException: "denied",
  AllAccessDisabled: "denied",
  Blocked: "denied",
  OptInRequired: "denied",
  PendingVerification: "denied",
  RegionDisabledException: "denied",

  AuthFailure: "credentials",
  CredentialsProviderError: "credentials",
  ExpiredToken: "credentials",
  ExpiredTokenException: "credentials",
  IncompleteSignature: "credentials",
  InvalidAccessKeyId: "credentials",
  InvalidClientTokenId: "credentials",
  InvalidSecurity: "credentials",
  InvalidSignatureException: "credentials",
  InvalidToken: "credentials",
  // Baton's own code for an instance without a role.
  NoCredentials: "credentials",
  MissingAuthenticationToken: "credentials",
  MissingAuthenticationTokenException: "credentials",
  RequestExpired: "credentials",
  RequestTimeTooSkewed: "credentials",
  SignatureDoesNotMatch: "credentials",
  TokenProviderError: "credentials",
  UnrecognizedClientException: "credentials",

  BandwidthLimitExceeded: "throttled",
  EC2ThrottledException: "throttled",
  // Route 53 is busy with an earlier change of the same zone, and did not process this one.
  PriorRequestNotComplete: "throttled",
  ProvisionedThroughputExceededException: "throttled",
  RequestLimitExceeded: "throttled",
  RequestThrottled: "throttled",
  RequestThrottledException: "throttled",
  SlowDown: "throttled",
  ThrottledException: "throttled",
  Throttling: "throttled",
  ThrottlingException: "throttled",
  TooManyRequestsException: "throttled",

  // The resource has not yet propagated through EC2, or another caller is changing it.
  ConcurrentModification: "passing",
  ConcurrentTagAccess: "passing",
  IDPCommunicationError: "passing",
  IncorrectState: "passing",
  // A conditional write to S3 whose object was deleted at the same time.
  NoSuchKey: "passing",
  // The change was made a moment ago.
  NoSuchChange: "passing",
  OperationAborted: "passing",
  ReplicatedWriteConflictException: "passing",
  "Resource.NotReady": "passing",
  ResourceNotReady: "passing",
  TransactionConflictException: "passing",
  TransactionInProgressException: "passing",
  // A volume that has just been detached from another instance.
  VolumeInUse: "passing",

  // Codes for missing resources that don't end with `.NotFound`, and for resources in another region.
  AuthorizationHeaderMalformed: "notFound",
  IllegalLocationConstraintException: "notFound",
  InvalidZone: "notFound",
  NoSuchBucket: "notFound",
  NoSuchHostedZone: "notFound",
  PermanentRedirect: "notFound",
  ResourceNotFoundException: "notFound",

  InsufficientFreeAddressesInSubnet: "limit",

  AddressAlreadyAssociated: "taken",
  "InvalidAddress.Locked": "taken",
  RouteAlreadyExists: "invalid",

  "Gateway.NotAttached": "detached",
  NotAttached: "detached",

  RequestTimeout: "timeout",
  RequestTimeoutException: "timeout",
};

/**
 * Error names that the SDK uses when AWS gave no code. The response may then come from something else, such as a proxy.
 */
const GENERIC_ERROR_NAMES = new Set([
  "Error",
  "SyntaxError",
  "TypeError",
  "Unknown",
  "UnknownError",
  "EC2ServiceException",
]);

/** Returns the kind of an error code. `status` is the HTTP status, or undefined if there was no response. */
export function kindOf(code: string, status: number | undefined, message: string): FailureKind {
  // EC2's message for an address or interface that belongs to a NAT gateway, a load balancer or another account.
  if (code === "AuthFailure" && /permission to access the specified resource/i.test(message)) return "foreign";
  if (code === "OperationNotPermitted" && /not allowed to manage|managed by|owned by/i.test(message)) return "foreign";
  const named = Object.hasOwn(KIND_BY_CODE, code) ? KIND_BY_CODE[code] : undefined;
  if (named !== undefined) return named;
  if (status === 429) return "throttled";
  if (status !== undefined && status >= 500) return "server";
  if (code === "InvalidParameterValue" && /availability zone/i.test(message)) return "notFound";
  if (/\.NotFound$|^NoSuch|DoesNotExist$/.test(code)) return "notFound";
  if (/LimitExceeded(Exception)?$|Limit\.Exceeded$|^TooMany|^MaxLimit/.test(code)) return "limit";
  if (/InUse$|AlreadyAssociated$|AlreadyAssigned$|AlreadyExists$|\.Duplicate$|Conflict$/.test(code)) return "taken";
  if (/NotAttached$|\.Detached$/.test(code)) return "detached";
  if (status === 407) return "proxy";
  if (status === undefined || status < 400) return "other";
  if (GENERIC_ERROR_NAMES.has(code)) return status === 403 ? "denied" : "other";
  if (/^(Invalid|Missing|Unknown|Validation|Malformed)/.test(code)) return "invalid";
  if (status === 401) return "credentials";
  return status === 403 ? "denied" : "refused";
}
