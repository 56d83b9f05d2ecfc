/**
 * Entries of `baton explain` for errors with floating IP addresses, DNS records and file systems.
 *
 * @module
 */
import type { CodeEntry } from "../entry.ts";

/** Code 21, specific to Baton. */
export const ADDRESS_TAKEN: CodeEntry = {
  code: 21,
  title: "another machine is already using the address",
  meaning: "Another machine on the network responds at the floating IP address. To avoid an address conflict, Baton " +
    "did not add the address on this server.",
  from: ["resource floating-ip"],
  causes: [
    {
      what: "The previously active server still has the address, because that server is isolated or the group was " +
        "not stopped there.",
      symptoms: ["address-taken"],
      check: "run `baton status` and `ip -j addr` on the other server",
      remedy: "stop the group on the other server, or fence that server; Baton retries automatically",
    },
    {
      what: "The address belongs to another machine, or a DHCP server has assigned it.",
      check: "look up the MAC address from the error message with `arp -n`, on the switch, or in the DHCP leases",
      remedy: "choose an unused address, and exclude it from the DHCP range",
    },
  ],
  commands: ["baton status", "baton start GROUP"],
  guide: [],
};

/** Code 22, specific to Baton. */
export const NO_LINK: CodeEntry = {
  code: 22,
  title: "the NIC has no link",
  meaning: "The network interface that holds the address has no link, so clients can't reach the address.",
  from: ["monitor floating-ip"],
  causes: [
    {
      what:
        "The cable, the switch port or the virtual network is down, or the interface was administratively disabled.",
      symptoms: ["no-link"],
      check: "`ip link show NIC` must show the state UP and the flag LOWER_UP",
      remedy: "restore the link; when the monitor fails, Baton moves the group to a server that has a link",
    },
  ],
  commands: ["baton status", "baton move GROUP SERVER"],
  guide: [],
};

/** Code 23, specific to Baton. */
export const RECORD_CHANGED: CodeEntry = {
  code: 23,
  title: "the DNS record points to the wrong address",
  meaning: "The DNS record does not point to the group's active server.",
  from: ["monitor aws-dns"],
  causes: [
    {
      what: "Another cluster or a user has changed the DNS record.",
      symptoms: ["record-changed"],
      check: "CloudTrail shows who called ChangeResourceRecordSets; look for another cluster with the same DNS name " +
        "and hosted zone",
      remedy: "give each cluster its own DNS name; Baton rewrites the record automatically when its monitor fails",
    },
    {
      what: "The change has not reached all name servers yet, or a resolver has cached the old record.",
      symptoms: ["record-outdated"],
      check: "run `dig NAME @NAMESERVER` for each name server of the zone",
      remedy: "wait; if this happens after every failover, increase the monitor's `startDelay`",
    },
  ],
  commands: ["baton status", "baton explain NAME"],
  guide: [],
};

/** Code 24, specific to Baton. */
export const FILE_SYSTEM: CodeEntry = {
  code: 24,
  title: "a file system can't be mounted, unmounted or accessed",
  meaning: "Baton could not mount or unmount the file system, or the file system is not mounted on the active server " +
    "or does not respond.",
  from: ["resource filesystem", "monitor filesystem", "resource aws-ebs"],
  causes: [
    {
      what: "The file system is busy: a process is using it, or another file system is mounted inside it.",
      symptoms: ["still-used"],
      check: "the error message lists the processes and mounts; `fuser -vmM PATH` shows more detail",
      remedy: "add the processes and mounts that keep the file system busy to the group, as resources listed after " +
        "the file system, so that Baton stops them before it unmounts",
    },
    {
      what: "The disk or the file server does not respond, or reports errors.",
      symptoms: ["disk-failed"],
      check: "`journalctl -k` shows disk errors; for NFS, test the connection to the file server",
      remedy: "fix the disk or the file server; when the monitor fails, Baton moves the group to another server, " +
        "which may still have access",
    },
    {
      what: "The file system is not mounted.",
      symptoms: ["not-mounted"],
      check: "run `findmnt PATH`; the system log shows who unmounted the file system",
      remedy: "let only Baton mount and unmount this file system; Baton mounts it again when its monitor fails",
    },
    {
      what: "The mount failed, or a different file system is already mounted at the mount point.",
      symptoms: ["mount-failed"],
      check: "the error message includes the output of `mount`; `findmnt PATH` shows what is currently mounted",
      remedy: "correct the `device`, `fsType`, `path` or `mountOptions` option, or repair the file system",
    },
    {
      what: "The disk is not attached to this server.",
      symptoms: ["not-on-server"],
      check: "run `lsblk -o NAME,SERIAL,UUID`",
      remedy: "attach the disk to every server, or add an aws-ebs resource before this resource",
    },
  ],
  commands: ["baton status", "baton explain NAME"],
  guide: [],
};
