/**
 * Code that the `aws-dns` resource and monitor share: the options, the Route 53 record that they describe, the
 * comparison of records, and the IAM permissions.
 *
 * @module
 */
import { type DnsRecord, type DnsType, type FoundRecord, Route53Records } from "../../core/aws/route53_client.ts";
import { defined } from "../../core/base/defined.ts";
import { canonicalIp } from "../../core/base/ip_address.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import type { OptionSpecs } from "../../core/plugin/options.ts";
import { onAllResources, type Permission } from "../../core/plugin/permission.ts";
import { ClientCache } from "../lib/aws_store_options.ts";

/** The record, and the value that it should have. */
export interface DnsRecordOptions {
  zone: string;
  name: string;
  record: DnsType;
  value: string;
  ttl: number;
  region?: string;
}

const HOST_NAME = /^(?=.{1,254}$)[A-Za-z0-9_]([A-Za-z0-9_-]{0,62})(\.[A-Za-z0-9_]([A-Za-z0-9_-]{0,62}))*\.?$/;

/** The declaration of these options. */
export const DNS_RECORD_OPTIONS: OptionSpecs = {
  zone: {
    type: "string",
    required: true,
    description: "id of the Route 53 hosted zone, such as Z0123456789ABCDEFGHIJ",
    pattern: { test: /^Z[A-Z0-9]{1,31}$/, expected: "the id of a hosted zone, such as Z0123456789ABCDEFGHIJ" },
  },
  name: {
    type: "string",
    required: true,
    description: "fully qualified name of the DNS record, such as db.example.com",
    pattern: { test: HOST_NAME, expected: "a fully qualified host name, such as db.example.com" },
  },
  record: { type: "string", oneOf: ["A", "AAAA", "CNAME"], default: "A", description: "type of the DNS record" },
  value: {
    type: "string",
    required: true,
    description:
      "value of the DNS record while the group is active on this server: an IP address, or a host name for a CNAME",
    distinct: true,
  },
  ttl: {
    type: "duration",
    default: "60s",
    min: 0,
    max: 172_800_000,
    description: "how long resolvers may cache the record, in whole seconds",
  },
  region: {
    type: "string",
    description:
      "any region in the same AWS partition as the hosted zone; default: taken from AWS_REGION, the shared AWS " +
      "configuration files or this instance, in that order",
    pattern: { test: /^[a-z0-9-]+$/, expected: "the name of a region, such as ap-northeast-1" },
  },
};

/** Returns the validation errors that the option declarations can't express. */
export function dnsRecordProblems({ record, value, ttl }: DnsRecordOptions): string[] {
  const ip = canonicalIp(value);
  const problems: string[] = [];
  if (record === "A" && (ip === undefined || ip.includes(":"))) {
    problems.push(`the option \`value\` must be an IPv4 address for a record of type A, but is ${value}`);
  }
  if (record === "AAAA" && !ip?.includes(":")) {
    problems.push(`the option \`value\` must be an IPv6 address for a record of type AAAA, but is ${value}`);
  }
  if (record === "CNAME" && (ip !== undefined || !HOST_NAME.test(value))) {
    problems.push(`the option \`value\` must be a host name for a record of type CNAME, but is ${value}`);
  }
  if (ttl % 1_000 !== 0) problems.push(`the option \`ttl\` is ${ttl} ms, but must be a whole number of seconds`);
  return problems;
}

/** Returns the record that the options describe, in canonical form. */
export function wantedRecord({ name, record, value, ttl }: DnsRecordOptions): DnsRecord {
  return { name: absolute(name), type: record, ttlSeconds: ttl / 1_000, values: [canonical(record, value)] };
}

/** Returns the name of a record for messages. */
export function recordLabel({ name, type }: DnsRecord): string {
  return `the DNS record ${name.replace(/\.$/, "")} (type ${type})`;
}

/** Returns true when a record has the wanted value. Its TTL may differ. */
export function hasWantedValue(found: FoundRecord, wanted: DnsRecord): boolean {
  return found.policy === undefined && found.values.length === 1 &&
    canonical(found.type, found.values[0] ?? "") === wanted.values[0];
}

/** Returns the canonical form of a value, for comparisons. */
export function canonical(type: DnsType, value: string): string {
  return type === "CNAME" ? absolute(value) : canonicalIp(value) ?? value;
}

const clients = new ClientCache<Route53Records>();

/** Returns the cached Route 53 client for the zone. */
export function recordsOf(
  { memory, options, imds, way }: Pick<PluginContext<DnsRecordOptions>, "memory" | "options" | "imds" | "way">,
) {
  const { zone, region } = options;
  const settings = { ...(region ? { region } : {}), ...defined({ way }), imds };
  return clients.of(memory, { zone, region, way }, () => new Route53Records(zone, settings));
}

function absolute(name: string): string {
  const lower = name.toLowerCase();
  return lower.endsWith(".") ? lower : `${lower}.`;
}

/** Returns the permissions for a record: reading it, and with `changes` also changing it. */
export function dnsPermissions(zone: string, changes: boolean): Permission[] {
  const resources = [`arn:{partition}:route53:::hostedzone/${zone}`];
  const reading = { action: "route53:ListResourceRecordSets", resources, purpose: "reading the DNS record" };
  if (!changes) return [reading];
  return [
    reading,
    { action: "route53:ChangeResourceRecordSets", resources, purpose: "updating the DNS record" },
    // The id of a change is not known before the change is made.
    onAllResources("route53:GetChange", "checking that the DNS change has propagated"),
  ];
}
