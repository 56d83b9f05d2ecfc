/**
 * The advice that operators get for a failed AWS call: one remedy for each kind of failure (`failure_kinds.ts`), and
 * more specific ones for some error codes.
 *
 * @module
 */
import { type AwsCall, endpointOf, serviceOf } from "./aws_call.ts";
import type { AwsFailure } from "./failure.ts";

/** Returns what the operator can do. Empty when there is no general advice. */
export function remedyOf(failure: AwsFailure, call: AwsCall): string {
  // For a KMS error the call itself was allowed, so the usual remedy would mislead.
  if (/^KMS/.test(failure.code) || /\bkms:[A-Z]|\bKMS\b/.test(failure.message)) {
    return "add the KMS key to aws.kmsKeys, then grant the role the policy that `baton iam-policy` prints; also " +
      "check that the key is enabled and that its key policy allows the role";
  }
  switch (failure.kind) {
    case "notFound":
      return notFoundRemedy(call);
    case "invalid":
      if (/ZoneMismatch$/.test(failure.code)) {
        return "use servers in the availability zone of the volume, or a file system that all zones reach, such as EFS";
      }
      if (failure.code === "RouteAlreadyExists") return "replace the existing route instead of creating one";
      return /no route defined/i.test(failure.message)
        ? "create this route manually once, or set createRoute: true"
        : `correct the values of this request (${call.subject}) in the configuration`;
    case "refused":
      return refusedRemedy(failure, call);
    case "limit":
      return limitRemedy(failure, call);
    case "taken":
      return takenRemedy(failure, call);
    case "foreign":
      return `check who owns each AWS resource named here (${call.subject}). One belongs to another account or to a ` +
        "service such as a NAT gateway or load balancer. Release that resource from its owner, or specify a " +
        "different one in cluster.yaml";
    case "detached":
      return failure.code === "Gateway.NotAttached"
        ? "attach an internet gateway to the VPC of the network interface: an Elastic IP requires one"
        : `check the AWS resources named here (${call.subject}), and attach the one that is detached`;
    case "passing":
      return "Baton retries until the timeout; if the failure persists, check the state of the resources in this " +
        `request (${call.subject})`;
    case "denied":
      return `allow the action ${requiredActions(call)} in the IAM policy of this server's role or user`;
    case "credentials":
      return credentialsRemedy(failure, call);
    case "throttled":
      return `the account has exceeded its ${serviceOf(call).name} request rate in this region: increase the monitor ` +
        `intervals, or ask AWS for a higher rate limit for ${call.action}`;
    case "timeout":
    case "unreachable":
      return unreachableRemedy(call);
    case "tls":
      return tlsRemedy(failure, call);
    case "proxy":
      return "correct aws.proxy in cluster.yaml (or HTTPS_PROXY in the environment of the agent), check that the proxy " +
        `allows this server to connect to ${endpointOf(call)}, or add the endpoint to NO_PROXY`;
    case "aborted":
      return "";
    case "server":
      return "Baton retries the call; if the failure persists, check the AWS Health Dashboard for the region";
    case "other":
      return failure.code === "Error"
        ? "if the failure persists, report it as a bug"
        : `look up the error code "${failure.code}" in the ${serviceOf(call).name} documentation`;
  }
}

/** Returns the remedy for an id that does not exist. */
export function notFoundRemedy(call: AwsCall): string {
  const wrong = call.configured ?? `'${call.subject}'`;
  return `correct ${wrong} in cluster.yaml, or check that the region is correct`;
}

/** Returns the remedy for an endpoint that does not respond. */
export function unreachableRemedy(call: AwsCall): string {
  return `check that this server can reach ${endpointOf(call)} over HTTPS: it needs a route to a NAT device or ` +
    "VPC endpoint (or a public address), and outbound port 443 must be open in security groups and network ACLs";
}

function refusedRemedy({ code, message }: AwsFailure, call: AwsCall): string {
  if (/disableApiStop/i.test(message)) {
    return `disable stop protection on ${call.subject} (the attribute disableApiStop)`;
  }
  if (code === "UnsupportedOperation" || code === "Unsupported") {
    return `AWS does not support ${call.action} for ${call.subject}. Use an instance or other AWS resource that ` +
      "does not have the limitation in the AWS error message";
  }
  return `check the resources in this request (${call.subject}): their current state does not allow ${call.action}`;
}

function limitRemedy({ code }: AwsFailure, call: AwsCall): string {
  if (code === "RouteLimitExceeded") {
    return "remove unused routes from the table, or ask AWS for a higher quota of routes per route table";
  }
  if (code === "InsufficientFreeAddressesInSubnet") return "free up addresses in the subnet, or use a larger subnet";
  if (code === "PrivateIpAddressLimitExceeded") {
    return "remove addresses from the network interface, or use an instance type that supports more of them";
  }
  return `${call.action} has reached an AWS limit (error ${code}). Remove unused AWS resources, or request a ` +
    "higher limit in the AWS Service Quotas console";
}

function takenRemedy({ code }: AwsFailure, call: AwsCall): string {
  if (code === "InvalidAddress.Locked") return "ask AWS to unlock the Elastic IP, or use another one";
  if (/AlreadyAssociated$/.test(code)) {
    return `check the requested association (${call.subject}): either the private address has another Elastic IP, ` +
      "or the Elastic IP is in use elsewhere; set a different privateIp for each aws-eip resource";
  }
  return `check the AWS resources named here (${call.subject}). Release the one that is already in use, or ` +
    "specify a different one in cluster.yaml";
}

function credentialsRemedy({ code }: AwsFailure, call: AwsCall): string {
  switch (code) {
    case "CredentialsProviderError":
    case "TokenProviderError":
      return "attach an IAM role to the instance (and check that the metadata service responds), or provide " +
        "credentials in the environment or in the shared AWS files";
    case "RequestExpired":
    case "ExpiredToken":
    case "ExpiredTokenException":
    case "RequestTimeTooSkewed":
      return "synchronize this server's clock (NTP), and check that the credentials are being renewed";
    default:
      return "check that the access key exists in AWS, that the secret key matches it, that this server's clock is " +
        `correct, and that the IAM policy allows the action ${requiredActions(call)}`;
  }
}

function tlsRemedy({ code }: AwsFailure, call: AwsCall): string {
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
    return `find out what is responding for ${endpointOf(call)}: the certificate is for another host name (a wrong ` +
      "endpoint, a captive portal, or a proxy that intercepts TLS)";
  }
  if (/EXPIRED|NOT_YET_VALID/.test(code)) {
    return "check the clock of this server; if it is right, renew the certificate";
  }
  return `a proxy intercepts TLS, or ${endpointOf(call)} has a certificate from a private CA: add that CA with ` +
    "aws.caBundle in cluster.yaml (or with AWS_CA_BUNDLE or NODE_EXTRA_CA_CERTS)";
}

function requiredActions(call: AwsCall): string {
  return call.allow ?? `${serviceOf(call).iam}:${call.action}`;
}
