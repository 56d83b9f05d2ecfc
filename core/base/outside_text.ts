/**
 * Derives a symptom (the stable name of a kind of failure, see `symptom.ts`) from external error text: that of
 * operating systems, AWS and programs. This is the only text that Baton parses for the cause of a failure. Baton's own
 * errors have a symptom field in addition to their message (`tests/unit/explain/symptoms_test.ts`).
 *
 * @module
 */
import type { Symptom } from "./symptom.ts";

/** The first matching pattern wins. */
export const OUTSIDE_TEXT: readonly (readonly [Symptom, RegExp])[] = [
  // AWS error codes, which the AWS command-line tools print too.
  ["no-credentials", /\bTokenProviderError\b|\bUnable to locate credentials\b/],
  ["credentials-expired", /\bRequestExpired\b|\bExpiredToken|\bRequestTimeTooSkewed\b/],
  ["owned-by-others", /permission to access the specified resource/i],
  [
    "credentials-invalid",
    /\bAuthFailure\b|\bInvalid(?:ClientTokenId|AccessKeyId|Token|Signature)|\bSignatureDoesNotMatch\b|\bUnrecognizedClient|\bMissingAuthenticationToken|\bIncompleteSignature\b/,
  ],
  ["access-denied", /\bUnauthorizedOperation\b|\bAccessDenied/],
  ["throttled", /\b(?:RequestLimitExceeded|SlowDown|Throttling|TooManyRequests)/],
  ["no-vpc", /\bInvalidVpcI[dD]\b/],
  ["no-interface", /\bInvalidNetworkInterfaceI[dD]\b/],
  ["no-elastic-ip", /\bInvalidAllocationID\b/],
  ["other-zone", /\bInvalidVolume(?:ID)?\.ZoneMismatch\b/],
  ["no-volume", /\bInvalidVolume(?:ID)?\.(?:NotFound|Malformed)\b/],
  ["no-route-table", /\bInvalidRouteTableI[dD]\b/],
  ["no-zone", /\bInvalidZone\b|\binvalid availability zone\b/i],
  ["no-route", /\bno route defined\b/i],
  ["route-exists", /\bRouteAlreadyExists\b/],
  ["record-not-writable", /\bNoSuchHostedZone\b|\bInvalidChangeBatch\b/],
  [
    "no-store",
    /\bNoSuchBucket\b|\bResourceNotFoundException\b|\bPermanentRedirect\b|\bAuthorizationHeaderMalformed\b|\bIllegalLocationConstraint/,
  ],
  ["not-stoppable", /'disableApiStop' instance attribute|\bIncorrectInstanceState\b|\bInvalidInstanceID\b/],
  ["quota-full", /LimitExceeded\b|\bInsufficientFreeAddresses/],
  ["taken", /AlreadyAss(?:ociated|igned)\b/],
  ["no-gateway", /\bNotAttached\b/],
  ["not-supported", /\bUnsupported(?:Operation)?\b/],

  // Errors of operating systems, as programs print them.
  ["no-rights", /\bpermission denied\b|\bnot permitted\b|\baccess is denied\b/i],
  ["connection-refused", /\bconnection refused\b|\bECONNREFUSED\b/i],
  ["unreachable", /\bno route to host\b|\bnetwork is unreachable\b|\bname or service not known\b/i],
];

/** Returns the symptom that an external error text indicates, if any. */
export function symptomIn(text: string): Symptom | undefined {
  return OUTSIDE_TEXT.find(([, pattern]) => pattern.test(text))?.[0];
}
