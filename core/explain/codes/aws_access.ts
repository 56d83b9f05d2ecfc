/**
 * Causes that `baton explain` lists for errors in reaching, or authenticating to, the AWS API.
 *
 * @module
 */
import type { Cause } from "../entry.ts";

/** A change that is not yet visible in AWS. */
export const TOO_EARLY: Cause = {
  what: "AWS is still applying a change.",
  symptoms: ["too-early"],
  check: "the AWS console shows the current state of the AWS resource",
  remedy: "wait; Baton retries until the resource's timeout in cluster.yaml expires",
};

/** A response that AWS would not send. */
export const UNEXPECTED_RESPONSE: Cause = {
  what: "The response came from something other than AWS, or a proxy modified it.",
  symptoms: ["answer-strange"],
  check: "`baton check --here` shows the endpoint and the proxy in use",
  remedy: "correct the endpoint, or add it to NO_PROXY; if the endpoint is a third-party S3-compatible store, it " +
    "must return the same responses as Amazon S3",
};

/** Causes that keep AWS from processing a request at all. */
export const AWS_ACCESS: readonly Cause[] = [
  {
    what: "This server has no AWS credentials: the instance has no IAM role, or its metadata service is off.",
    symptoms: ["no-credentials"],
    check: "the EC2 console shows the instance's IAM role; on the server, curl -sX PUT " +
      "169.254.169.254/latest/api/token -H X-aws-ec2-metadata-token-ttl-seconds:60 must return a token",
    remedy: "attach a role to the instance (no restart is needed), and keep its metadata service enabled",
  },
  {
    what: "The IAM role or user has no permission for this action.",
    symptoms: ["access-denied"],
    check: "the error message shows the denied action; compare it with the role's policies, its permissions boundary " +
      "and the organization's policies",
    remedy: "allow the denied action in the IAM policy; `baton iam-policy` prints all permissions that your " +
      "configuration needs (ec2:ReplaceRoute for aws-vip, ec2:AssociateAddress and ec2:DisassociateAddress for " +
      "aws-eip, ec2:Describe* for all types). For sts:AssumeRole, the target role's trust policy must also list this " +
      "server's role",
  },
  {
    what: "A NAT gateway, a load balancer or another account uses this Elastic IP or network interface.",
    symptoms: ["owned-by-others"],
    check: "the EC2 console shows the association and the owner of the Elastic IP or network interface",
    remedy: "free the address or interface first, or specify a different one in cluster.yaml; more IAM permissions " +
      "will not help",
  },
  {
    what: "The agent does not trust the AWS endpoint's certificate, for example because a corporate proxy replaces it.",
    symptoms: ["certificate-untrusted"],
    check: "`openssl s_client -connect ec2.REGION.amazonaws.com:443` shows the certificate's issuer",
    remedy: "add the CA certificate with `aws: { caBundle: FILE }`, or set AWS_CA_BUNDLE or NODE_EXTRA_CA_CERTS in " +
      "the agent's systemd unit",
  },
  {
    what: "The HTTP proxy blocks the request to AWS.",
    symptoms: ["proxy-refuses"],
    check: "`baton check --here` shows the proxy in use",
    remedy: "correct `aws: { proxy }`, or HTTPS_PROXY and NO_PROXY in the agent's systemd unit; allow " +
      "*.amazonaws.com on the proxy",
  },
  TOO_EARLY,
  {
    what: "AWS does not know the access key, the secret key is wrong, or the keys belong to another AWS partition.",
    symptoms: ["credentials-invalid"],
    check: "look for the agent's credentials, first in the environment of the Baton service, then in ~/.aws of the " +
      "agent's user",
    remedy: "remove the keys and attach a role to the instance, or replace them with valid keys",
  },
  {
    what: "This server's clock is wrong, or its AWS credentials have expired.",
    symptoms: ["credentials-expired"],
    check: "compare the output of `date -u` with an accurate clock",
    remedy: "run an NTP client; on EC2, the time service is at 169.254.169.123",
  },
  {
    what: "The agent does not know the AWS region.",
    symptoms: ["region-unknown"],
    check: "`baton check` shows whether `aws.region` is set; AWS_REGION in the environment of the Baton service also " +
      "sets the region",
    remedy: "set `aws.region` in cluster.yaml (for a witness, set its `region` option)",
  },
  {
    what: "AWS is throttling the account, because it has made too many API calls in this region.",
    symptoms: ["throttled"],
    check: "CloudWatch and CloudTrail show the source of the calls, which may be outside this cluster",
    remedy: "wait; Baton retries. If the throttling persists, increase the `interval` of the AWS monitors, or ask " +
      "AWS for a higher rate limit",
  },
  {
    what: "The instance metadata service, which also supplies the instance role's credentials, is disabled or " +
      "unreachable. Access from a container requires a hop limit of 2.",
    symptoms: ["metadata-silent"],
    check: "in the instance's metadata options, the endpoint must be enabled, with a hop limit of 1 (2 in a container)",
    remedy: "enable the metadata service (IMDSv2), raise its hop limit (aws ec2 modify-instance-metadata-options " +
      "--instance-id ID --http-put-response-hop-limit 2), unset AWS_EC2_METADATA_DISABLED, or set `aws.region` and " +
      "the zone in cluster.yaml",
  },
  {
    what: "The request failed because of an error on the AWS side.",
    symptoms: ["aws-failed"],
    check: "see the AWS Health Dashboard for the region",
    remedy: "wait; Baton retries automatically",
  },
  UNEXPECTED_RESPONSE,
];
