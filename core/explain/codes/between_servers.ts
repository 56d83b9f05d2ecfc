/**
 * Entries of `baton explain` for problems between servers, which a check finds before they do harm.
 *
 * @module
 */
import type { CodeEntry } from "../entry.ts";

/** Code 40, specific to Baton. */
export const CLOCK: CodeEntry = {
  code: 40,
  title: "the system clocks of two servers differ",
  meaning: "Baton's decisions do not depend on the system clock. However, AWS rejects requests from a server whose " +
    "clock is off by several minutes, and the timestamps in the servers' journals can't be compared.",
  from: ["agent"],
  causes: [
    {
      what: "One of the servers is not running an NTP client.",
      check: "run `chronyc tracking` or `timedatectl` (Windows: `w32tm /query /status`)",
      remedy: "start an NTP client; on EC2, the time service is at 169.254.169.123",
    },
  ],
  commands: ["baton check"],
  guide: [],
};

/** Code 41, specific to Baton. */
export const PATH: CodeEntry = {
  code: 41,
  title: "a network path between two servers is down",
  meaning: "Heartbeats are not arriving on one of the interconnect paths between two servers, possibly in one " +
    "direction only, or the agents can't reach each other over TCP. Groups do not fail over as long as heartbeats " +
    "arrive on another path.",
  from: ["agent"],
  causes: [
    {
      what: "A security group, a network ACL or a firewall blocks UDP port 7710.",
      check: "review the inbound and outbound rules; on the server, `tcpdump -ni any udp port 7710` shows which " +
        "packets arrive",
      remedy: "allow UDP and TCP on the interconnect port from every other server",
    },
    {
      what: "Heartbeats (UDP) arrive, but a rule blocks TCP port 7710, so `baton apply` and `baton check --all` do " +
        "not work.",
      check: "run `nc -vz ADDRESS 7710` on the other server",
      remedy: "allow TCP on the interconnect port from every other server",
    },
    {
      what: "An `interconnect` address in cluster.yaml is wrong, or the server no longer has that address.",
      check: "compare `servers.SERVER.interconnect` with the output of `ip -j addr` on that server",
      remedy: "correct the address in cluster.yaml on all servers",
    },
  ],
  commands: ["baton check", "baton status", "baton explain SERVER"],
  guide: [],
};

/** Code 42, specific to Baton. */
export const PACKET_FILTER: CodeEntry = {
  code: 42,
  title: "a security group or network ACL rule is missing",
  meaning: "An AWS security group or network ACL blocks traffic that the cluster needs.",
  from: ["agent"],
  causes: [
    {
      what: "The security group of one server does not allow traffic from the other.",
      check: "the message shows the security group and the missing rule",
      remedy: "add the missing rule; a rule whose source is the security group itself covers all servers in that " +
        "security group",
    },
    {
      what: "A network ACL allows traffic in only one direction. Network ACLs are stateless.",
      check: "look for a rule that allows return traffic on ports 1024 to 65535",
      remedy: "add a rule that allows the return traffic",
    },
  ],
  commands: ["baton check"],
  guide: [],
};

/** Code 43, specific to Baton. */
export const BOOT: CodeEntry = {
  code: 43,
  title: "a server reboots in less than the failure detection time",
  meaning: "After a crash, the server is back before the other servers detect the failure. This is safe, but its " +
    "groups wait for it to come back instead of failing over immediately.",
  from: ["agent"],
  causes: [
    {
      what: "The machine boots in less than the failure detection time (the heartbeat timeout).",
      check: "compare the boot time from `systemd-analyze` with the detection time that `baton check " +
        "--verbose` prints",
      remedy: "shorten `timing.detection`, or delay the agent's start at boot so that a reboot takes longer than the " +
        "detection time (the EXPRESSCLUSTER guide calls this adjusting the OS startup time)",
    },
  ],
  commands: ["baton check"],
  guide: [],
};

/** Code 44, specific to Baton. */
export const FOREIGN_OWNER: CodeEntry = {
  code: 44,
  title: "a machine outside the cluster uses the same address or record",
  meaning: "One of this cluster's routes, Elastic IPs or DNS records points to a machine outside the cluster. Two " +
    "clusters that use the same address keep taking it from each other.",
  from: ["resource aws-vip", "resource aws-eip", "resource aws-secondary-ip", "resource aws-dns", "agent"],
  causes: [
    {
      what: "Another cluster has the same VIP, allocation ID or DNS name in its cluster.yaml.",
      check: "the message shows the ENI; the EC2 console shows which instance it belongs to",
      remedy: "give each cluster its own addresses",
    },
    {
      what: "Another cluster with the same name uses the same witness store (S3, DynamoDB or etcd) and key prefix, " +
        "so both clusters write the same records.",
      check: "see whether the error message says that a record in S3, DynamoDB or etcd belongs to another " +
        "cluster with the same name",
      remedy: "change the name of one cluster, or set a different `prefix` for its witness (the quorum vote stored " +
        "in S3, DynamoDB or etcd). If the error message names a server that you removed from cluster.yaml, make " +
        "sure that this server is off, and then delete the group's ownership record from that store",
    },
    {
      what: "An instance was replaced, and the route still points to the old instance.",
      check: "look up the route's target ENI in the EC2 console",
      remedy:
        "correct the `eni` option in cluster.yaml; Baton points the routes at that ENI when the resource next starts",
    },
  ],
  commands: ["baton check", "baton status"],
  guide: [],
};

/** Code 45, specific to Baton. */
export const SERVERS_DIFFER: CodeEntry = {
  code: 45,
  title: "servers have different configurations or Baton versions",
  meaning: "The servers run different versions of cluster.yaml or of Baton, so they may disagree about where a group " +
    "should run.",
  from: ["agent"],
  causes: [
    {
      what: "cluster.yaml was changed on only one server, or an agent was not restarted after the change.",
      check: "compare `sha256sum cluster.yaml` on all servers; `baton status --json` shows the digest of the running " +
        "configuration",
      remedy: "run `baton apply FILE` on one server",
    },
    {
      what: "Baton has not been upgraded on all servers.",
      check: "run `baton version` on each server",
      remedy: "upgrade the remaining servers",
    },
  ],
  commands: ["baton check", "baton version", "baton status"],
  guide: [],
};
