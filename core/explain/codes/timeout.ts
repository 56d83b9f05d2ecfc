/**
 * The entry of `baton explain` for timeouts.
 *
 * @module
 */
import type { CodeEntry } from "../entry.ts";
import { TOO_EARLY } from "./aws_access.ts";

/** Code 6, as in NEC EXPRESSCLUSTER: "Timeout occurred". */
export const TIMEOUT: CodeEntry = {
  code: 6,
  title: "a request or operation timed out",
  meaning: "No response arrived before the timeout. For an AWS monitor, this is a warning (code 106), because the " +
    "state of the AWS resource is unknown; it triggers recovery only if `onUnknown: recover` is set. For a ping, " +
    "port or HTTP check, it is an error, because a missing response is the very failure that the check tests for.",
  from: ["every"],
  causes: [
    { area: "aws", ...TOO_EARLY },
    {
      what: "The regional AWS endpoint is unreachable: the NAT or its route is gone, or the instance has no public " +
        "address.",
      symptoms: ["endpoint-silent"],
      area: "aws",
      check: "on this server, `curl -m 5 https://ec2.REGION.amazonaws.com/` must get a response of any kind",
      remedy: "start the NAT, fix its route, assign a public address if there is no NAT, or add a VPC endpoint",
    },
    {
      what: "A security group, a network ACL or a firewall drops the packets.",
      symptoms: ["silent", "ping-silent"],
      area: "network",
      check: "look for rules that allow outbound TCP 443 (AWS), ICMP echo (ping) or the port in the error message",
      remedy: "add the missing rule; a network ACL needs a rule for each direction",
    },
    {
      what: "The service hangs, or is too busy to respond in time.",
      symptoms: ["silent"],
      area: "network",
      check: "connect to the service from this server with its usual client, and look at its log and load",
      remedy: "fix the service; if it is merely slow, increase the check's timeouts or retries",
    },
    {
      what: "The ping target is off, or does not respond to pings. NAT gateways never respond to pings.",
      symptoms: ["ping-silent"],
      area: "network",
      check: "ping the target from this server by hand; the EC2 console shows whether the instance is running",
      remedy: "start the target machine; for a NAT gateway, use a check of the type `tcp` instead of `ping`",
    },
    {
      what: "A script, a service or a drop-in plugin takes longer than its timeout.",
      symptoms: ["too-slow"],
      check: "run the script or operation by hand and time it. If it is a monitor's health check, `baton " +
        "status --json` shows how long the last run took",
      remedy: "speed it up, or increase its `timeout`; a resource has separate timeouts under the keys " +
        "`activation` and `deactivation`",
    },
    {
      what: "The instance metadata service does not respond.",
      symptoms: ["metadata-silent"],
      area: "aws",
      check: "run curl -m 2 -sX PUT 169.254.169.254/latest/api/token -H X-aws-ec2-metadata-token-ttl-seconds:60",
      remedy: "enable the metadata service, and remove any firewall rules that block 169.254.169.254",
    },
    {
      what: "Baton has requested that a server be stopped (fencing), but has no confirmation yet that it is off.",
      symptoms: ["not-off-yet"],
      area: "aws",
      check: "the EC2 console shows the state of that server's instance",
      remedy: "increase the fencing timeout in cluster.yaml; if you are certain that the server is off, run `baton " +
        "confirm-stopped SERVER --yes`",
    },
    {
      what: "The external store that provides a quorum vote (the witness: S3, DynamoDB or etcd) does not respond.",
      symptoms: ["store-silent"],
      area: "stores",
      check: "test the store's endpoint from this server, and verify that a trusted CA signed its certificate",
      remedy: "restore the connection to S3, DynamoDB or etcd. Groups keep running as long as the servers have " +
        "quorum without the vote stored there",
    },
  ],
  commands: ["baton status", "baton explain NAME", "baton check"],
  guide: ["vip-6", "eip-6", "az-6"],
};
