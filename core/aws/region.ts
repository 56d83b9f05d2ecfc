/**
 * Determines this server's AWS region, and the partition and EC2 endpoint that follow from a region.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { Imds } from "./imds.ts";

/** An SDK client that was created without a region. `findRegion` destroys it. */
export interface RegionProbe {
  config: { region(): Promise<string> };
  destroy(): void;
}

/**
 * Finds the region when `cluster.yaml` does not set one: from the SDK's own sources (through `probe`),
 * `AWS_DEFAULT_REGION`, or the metadata service. Throws an uncertain `Fault` if none of them has it; `option` is the
 * setting that the fault recommends.
 */
export async function findRegion(
  probe: RegionProbe,
  imds: Imds,
  signal: AbortSignal,
  option: string,
): Promise<string> {
  try {
    return await probe.config.region();
  } catch {
    // The SDK's own sources have none, and they don't include the metadata service.
  } finally {
    probe.destroy();
  }
  const fallback = Deno.env.get("AWS_DEFAULT_REGION");
  if (fallback) return fallback;
  try {
    return await imds.region({ signal });
  } catch (error) {
    throw new Fault(
      FAULT_CODES.requestFailed,
      `the AWS region is unknown: neither the configuration nor AWS_REGION sets it, and the metadata service did ` +
        `not return it (${error instanceof Error ? error.message : String(error)})`,
      {
        symptom: "region-unknown",
        uncertain: true,
        remedy: `set ${option} in cluster.yaml, or AWS_REGION`,
        cause: error,
      },
    );
  }
}

// The partitions of AWS: separate clouds, each with its own name in ARNs and its own domain.

/** The names of a partition. */
interface Partition {
  /** Its name in ARNs: `aws-us-gov`. */
  id: string;
  /** The domain of its endpoints. */
  domain: string;
}

/** Partitions by the prefix of their regions. All other regions are in the public partition. */
const PARTITIONS: readonly (readonly [prefix: string, partition: Partition])[] = [
  ["cn-", { id: "aws-cn", domain: "amazonaws.com.cn" }],
  ["us-gov-", { id: "aws-us-gov", domain: "amazonaws.com" }],
  ["us-iso-", { id: "aws-iso", domain: "c2s.ic.gov" }],
  ["us-isob-", { id: "aws-iso-b", domain: "sc2s.sgov.gov" }],
  ["eu-isoe-", { id: "aws-iso-e", domain: "cloud.adc-e.uk" }],
  ["us-isof-", { id: "aws-iso-f", domain: "csp.hci.ic.gov" }],
  ["eusc-", { id: "aws-eusc", domain: "amazonaws.eu" }],
];

function partition(region: string): Partition {
  const found = PARTITIONS.find(([prefix]) => region.startsWith(prefix));
  return found === undefined ? { id: "aws", domain: "amazonaws.com" } : found[1];
}

/** Returns the partition of a region, as it is spelled in ARNs. */
export function partitionOf(region: string): string {
  return partition(region).id;
}

/** Returns the host of EC2's regional endpoint. */
export function ec2Host(region: string): string {
  return `ec2.${region}.${partition(region).domain}`;
}
