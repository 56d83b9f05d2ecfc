/**
 * The symptoms of failures: words for what was seen. Programs match on them, and `baton explain` finds the cause by
 * them (`core/explain/codes`). A number says which kind of thing failed; the symptom says how.
 *
 * The list is closed for built-in types and the agent. A drop-in may use these words, its own, or none. A reader
 * ignores a word that it does not know.
 *
 * @module
 */

/** All symptoms. `docs/types.md` lists them with their causes. */
export const SYMPTOMS = [
  // AWS did not look at the request, or could not.
  "no-credentials",
  "credentials-invalid",
  "credentials-expired",
  "access-denied",
  "owned-by-others",
  "certificate-untrusted",
  "proxy-refuses",
  "too-early",
  "region-unknown",
  "throttled",
  "metadata-silent",
  "endpoint-silent",
  "aws-failed",
  "answer-strange",

  // Things in AWS.
  "no-vpc",
  "no-interface",
  "no-elastic-ip",
  "no-zone",
  "no-volume",
  "other-zone",
  "volume-elsewhere",
  "zone-impaired",
  "instance-ends",
  "no-route",
  "no-route-table",
  "route-exists",
  "record-not-writable",
  "interface-elsewhere",
  "no-lease",
  "not-stoppable",
  "not-off-yet",
  "quota-full",
  "taken",
  "no-gateway",
  "not-supported",
  "aws-refuses",

  // Addresses.
  "vip-in-vpc",
  "elastic-ip-elsewhere",
  "secondary-ip-elsewhere",
  "address-gone",
  "address-configured",
  "address-taken",
  "no-subnet",
  "no-link",
  "route-elsewhere",
  "route-gone",
  "source-dest-check",
  "session-down",
  "bird-unusable",
  "route-server",
  "record-changed",
  "record-outdated",

  // Other programs on the network.
  "connection-refused",
  "unreachable",
  "silent",
  "ping-silent",
  "certificate-invalid",
  "answer-wrong",
  "starting",
  "overloaded",
  "login-refused",
  "role-wrong",
  "role-unknown",
  "url-invalid",
  "not-delivered",

  // The store of a witness.
  "no-store",
  "not-a-record",
  "store-refuses",
  "store-silent",

  // A mirror.
  "mirror-down",
  "has-data",
  "copy-old",
  "copying",
  "one-copy",
  "disk-failed",
  "two-histories",
  "write-stuck",

  // This server.
  "not-on-server",
  "service-down",
  "service-restarts",
  "not-mounted",
  "mount-failed",
  "still-used",
  "program-failed",
  "program-missing",
  "program-not-executable",
  "no-rights",
  "command-failed",
  "file-unusable",
  "file-exposed",
  "too-slow",
  "safeguard-failed",
  "system-unsupported",
  "plugin-failed",
  "not-allowed",
  "no-power",
  "baton-failed",
] as const;

/** One of {@linkcode SYMPTOMS}. */
export type Symptom = typeof SYMPTOMS[number];

/** Most characters of a symptom. */
const MAX_LENGTH = 64;

/** Returns `value` if it has the form of a symptom: small letters and digits, with hyphens between them. */
export function soundSymptom(value: unknown): string | undefined {
  return typeof value === "string" && value.length <= MAX_LENGTH && /^[a-z\d]+(?:-[a-z\d]+)*$/.test(value)
    ? value
    : undefined;
}
