import type { CodeEntry } from "../entry.ts";
import { TOO_EARLY } from "./aws_access.ts";

/** 6: the guide's "Timeout occurred". */
export const TIMEOUT: CodeEntry = {
  code: 6,
  title: "no answer in time",
  meaning:
    "There was no answer before the timeout. For a monitor of AWS this is a warning (106), because the state is " +
    "unknown; " +
    "a recovery starts only with onUnknown: recover. For a ping, a port or a web page it is an error, because the " +
    "monitor looks for exactly that.",
  from: ["every"],
  causes: [
    { area: "aws", ...TOO_EARLY },
    {
      what:
        "The regional endpoint can't be reached: the NAT or its route is gone, or the instance has no public address.",
      symptoms: ["endpoint-silent"],
      area: "aws",
      check: "from this server, curl -m 5 https://ec2.REGION.amazonaws.com/ must give any answer",
      remedy: "start the NAT, repair its route, assign a public address if there is no NAT, or add a VPC endpoint",
    },
    {
      what: "A security group, a network ACL or a firewall drops the packets.",
      symptoms: ["silent", "ping-silent"],
      area: "network",
      check: "look for rules for outgoing TCP 443 (AWS), ICMP echo (ping) or the port in the message",
      remedy: "add the rule; a network ACL needs one for each direction",
    },
    {
      what: "The service hangs, or is too busy to answer in time.",
      symptoms: ["silent"],
      area: "network",
      check: "connect with its own client from this server, and look at its log and the load",
      remedy: "fix the service; if it is only slow, raise the timeouts or retries of the check",
    },
    {
      what: "The pinged machine is off, or does not answer pings. NAT gateways never answer them.",
      symptoms: ["ping-silent"],
      area: "network",
      check: "ping it from this server by hand; the console shows whether the instance runs",
      remedy: "start the machine; for a NAT gateway, use the type tcp",
    },
    {
      what: "A script, a service or a drop-in takes longer than its timeout.",
      symptoms: ["too-slow"],
      check: "run it by hand and measure the time; baton status --json shows how long each check took",
      remedy: "make it faster, or raise its timeout; a resource has one for activation and one for deactivation",
    },
    {
      what: "The metadata service of the instance does not answer.",
      symptoms: ["metadata-silent"],
      area: "aws",
      check: "curl -m 2 -sX PUT 169.254.169.254/latest/api/token -H X-aws-ec2-metadata-token-ttl-seconds:60",
      remedy: "enable it, and remove firewall rules for 169.254.169.254",
    },
    {
      what: "Baton has told a server to stop, but does not know yet that it is off.",
      symptoms: ["not-off-yet"],
      area: "aws",
      check: "the EC2 console shows the state of its instance",
      remedy: "raise the timeout of the fence; if you are certain that the server is off, type baton confirm-stopped " +
        "SERVER --yes",
    },
    {
      what: "The store of the witness does not answer.",
      symptoms: ["store-silent"],
      area: "stores",
      check: "test the endpoint from this server, and whether a known CA has signed its certificate",
      remedy: "repair the connection; running groups go on as long as the servers are a majority without it",
    },
  ],
  commands: ["baton status", "baton explain NAME", "baton check"],
  guide: ["vip-6", "eip-6", "az-6"],
};
