/**
 * The entry of `baton explain` for packets from another server that can't be read.
 *
 * @module
 */
import type { CodeEntry } from "../entry.ts";

/** Code 51, specific to Baton. */
export const UNREADABLE_PACKETS: CodeEntry = {
  code: 51,
  title: "packets arrive from a server, but can't be read",
  meaning: "Packets arrive from another server's address or under its name, but Baton can't read them. That server " +
    "therefore does not count towards quorum, although it might still be running groups. If quorum relies on a ping, " +
    "TCP or HTTP check (a tie-breaker), the remaining servers start no groups until this is resolved, to avoid split " +
    "brain. Groups that are online stay online.",
  from: ["agent"],
  causes: [
    {
      what: "The two servers have different keys, because the cluster key was created or changed on only one of them.",
      symptoms: ["key"],
      check: "compare the `sha256sum` of the key file on both servers; `baton check --here` shows the file's path",
      remedy: "copy the key file from one server to the other, with mode 600; the agent reloads it within seconds. " +
        "To rotate the key of a running cluster, run `baton key --add` on all servers, and then `baton key --retire`",
    },
    {
      what: "Two machines use the same server name, because of a cloned image, a copied --server NAME option, or a " +
        "wrong host name.",
      symptoms: ["name"],
      check: "the error message shows the IP address of a second machine that uses the same server name",
      remedy: "stop the agent on the machine that wrongly uses the name, or give that machine its own name in " +
        "cluster.yaml",
    },
    {
      what: "The network loses large packets, because of a smaller MTU (tunnel, VPN, peering) or blocked ICMP.",
      symptoms: ["size"],
      check: "run `ping -M do -s 1400 ADDRESS` on both servers; each must get a reply",
      remedy: "set the MTU of the NICs to the path MTU (`ip link set dev NIC mtu N`), and allow ICMP type 3 code 4, " +
        "which path MTU discovery needs",
    },
    {
      what: "The other server runs a different version of Baton, or has a different cluster name in its cluster.yaml.",
      symptoms: ["content"],
      check: "compare the output of `baton version` and the cluster name in cluster.yaml on both servers",
      remedy: "finish the upgrade, or give both servers the same cluster.yaml",
    },
    {
      what: "Another machine is spoofing packets with the address of a server that is down.",
      check: "if the server is powered off but `tcpdump -ni any udp port 7710` still shows packets from its address, " +
        "another machine is sending them",
      remedy: "spoofed packets can make a server that is down look alive. To block them, open the interconnect port " +
        "in the security group only to the cluster's servers. Then check that the real server is down, and report " +
        "that to Baton with `baton confirm-stopped SERVER --yes`",
    },
  ],
  commands: ["baton status", "baton check --all", "baton explain SERVER", "baton confirm-stopped SERVER --yes"],
  guide: [],
};
