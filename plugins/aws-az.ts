/**
 * The `aws-az` monitor: checks the state of an availability zone as AWS reports it.
 *
 * @module
 */
import type { AvailabilityZone } from "../core/aws/ec2.ts";
import type { MonitorPlugin } from "../core/plugin/contract.ts";
import { FAULT_CODES } from "../core/base/fault.ts";
import { normal, unknownVerdict, type Verdict } from "../core/plugin/verdict.ts";
import { findingOfVerdict } from "../core/plugin/finding.ts";
import { onAllResources } from "../core/plugin/permission.ts";
import { runCheck } from "./lib/aws_findings.ts";

/** Options of `aws-az`. */
export interface AwsAzOptions {
  zone?: string;
}

const awsAz: MonitorPlugin<AwsAzOptions> = {
  kind: "monitor",
  observes: "infrastructure",
  description:
    "Checks that AWS reports the availability zone as available. This also tests whether the EC2 API is reachable.",
  options: {
    zone: {
      type: "string",
      description: "name of the availability zone, such as ap-northeast-1a; default: the zone of this server",
    },
  },
  // EXPRESSCLUSTER's 60 s and 180 s allow for running the AWS CLI. A call with no response after 30 s never gets one.
  defaults: { intervalMs: 30_000, timeoutMs: 30_000, retries: 1, startDelayMs: 0, timing: "always" },

  preflight: ({ name, options, signal, imds, ...context }) =>
    runCheck(name, async () => {
      const zone = options.zone ?? await imds.availabilityZone({ signal });
      return [findingOfVerdict(name, zoneVerdict(await (await context.ec2()).availabilityZone(zone, { signal })))];
    }),

  permissions: () => [onAllResources("ec2:DescribeAvailabilityZones", "reading the state of the availability zone")],

  async check({ options, signal, imds, ...context }) {
    try {
      const name = options.zone ?? await imds.availabilityZone({ signal });
      return zoneVerdict(await (await context.ec2()).availabilityZone(name, { signal }));
    } catch (error) {
      signal.throwIfAborted();
      return unknownVerdict(error);
    }
  },
};

export default awsAz;

function zoneVerdict({ name, state, messages }: AvailabilityZone): Verdict {
  const details = messages.length === 0 ? "" : `: ${messages.join("; ").slice(0, 400)}`;
  const code = FAULT_CODES.requestFailed;
  const symptom = "zone-impaired";
  const message = `AWS reports ${name} as ${state}${details}`;
  switch (state) {
    case "available":
      return normal(message);
    case "information":
    case "impaired":
    case "constrained":
      return { status: "warning", code, symptom, message };
    case "unavailable":
      return { status: "error", code, symptom, message };
    default:
      // A state that Baton doesn't know yet is no reason to leave the zone.
      return { status: "unknown", code, symptom, message };
  }
}
