/**
 * The entry of `baton explain` for errors with mirror disks.
 *
 * @module
 */
import type { CodeEntry } from "../entry.ts";

/** Code 25, specific to Baton. */
export const MIRROR: CodeEntry = {
  code: 25,
  title: "a mirror disk is degraded, or this server's replica can't be used",
  meaning: "A mirror disk keeps a replica of the group's data on each of two servers. Baton lets a server use its " +
    "replica only if the replica contains every acknowledged write. The error message states which replica is up to " +
    "date.",
  from: ["resource mirror-disk", "monitor mirror-disk"],
  causes: [
    {
      what: "The other server, or the replication link to it, is down.",
      symptoms: ["one-copy"],
      check:
        "run `baton status`, ping the other server's interconnect address, and check that the mirror's port is open",
      remedy: "restore the server or the link; the mirror then resynchronizes automatically",
    },
    {
      what: "The replica is being resynchronized.",
      symptoms: ["copying"],
      check: "in `baton status`, the mirror's monitor shows how much data remains to be copied",
      remedy: "wait for the resynchronization to finish; until then, only the server with the up-to-date replica can " +
        "run the group",
    },
    {
      what: "This server's replica is outdated: it lacks writes that the other replica has.",
      symptoms: ["copy-old"],
      check: "run `baton status` on both servers",
      remedy: "start the server that has the up-to-date replica; the mirror then resynchronizes automatically",
    },
    {
      what: "A disk has failed, so its replica is out of service.",
      symptoms: ["disk-failed"],
      check: "run `dmesg` on the server with the failed disk, and check the state of its EBS volume",
      remedy: "on the affected server, run `baton mirror recover` after repairing the disk, or `baton mirror create` " +
        "after replacing it",
    },
    {
      what: "A write to the mirror never completes: either a disk is hung, or DRBD 8.4 lost a flush request while " +
        "I/O was suspended.",
      symptoms: ["write-stuck"],
      check: "in `drbdsetup status --statistics`, the count of pending writes (upper-pending) never returns to 0",
      remedy: "reboot the affected server; no acknowledged write is lost",
    },
    {
      what: "The replicas have diverged (split brain): both were written to separately, so each has writes that the " +
        "other lacks.",
      symptoms: ["two-histories"],
      check: "`baton mirror status` shows how much data each server has changed, and since when",
      remedy: "choose the server whose writes to discard, and run `baton mirror recover --discard SERVER`",
    },
    {
      what: "The mirror is not running on this server, or was never created.",
      symptoms: ["mirror-down"],
      check: "run `drbdadm status` and `lsmod | grep drbd`",
      remedy: "start the agent, which brings the mirror up; `baton mirror create --dry-run` shows what the partition " +
        "contains",
    },
    {
      what: "`baton mirror create` would overwrite a partition that holds existing data, or that may hold the " +
        "mirror's most recent replica.",
      symptoms: ["has-data"],
      check: "the error message shows the partition's serial number, size and contents",
      remedy: "correct `dataPartition`, add --keep-data to mirror the existing file system, or add --overwrite to " +
        "DESTROY the existing data",
    },
    {
      what: "A DRBD or file system command failed.",
      symptoms: ["command-failed"],
      check: "the error message shows the command; `dmesg` shows the kernel's messages",
      remedy: "fix the reported error; the agent retries automatically",
    },
    {
      what: "DRBD is not installed, or a configured partition or directory does not exist on this server.",
      symptoms: ["system-unsupported", "not-on-server"],
      check: "run `modprobe drbd` and `drbdadm --version`, and run `ls -l` on the partition and the directory",
      remedy: "install the DRBD kernel module and drbd-utils, or correct the resource's options",
    },
    {
      what: "An existing file in /etc/drbd.d conflicts with the file that Baton generates for the mirror.",
      symptoms: ["file-unusable"],
      check: "the error message shows the file's path",
      remedy: "move the file out of /etc/drbd.d, or rename the resource",
    },
  ],
  commands: ["baton mirror status", "baton check --here"],
  guide: [],
};
