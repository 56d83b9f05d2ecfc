/**
 * The safety checks before `baton mirror create` overwrites a partition. They trust only the disk itself and the
 * voters' record of which replicas are current. They use no marker file, which a new instance would lack, and no device
 * name, which EC2 may give to another volume at the next boot.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { type Disks, eachVolume, type MirrorContext, type Partition, type VolumeContext } from "./system.ts";
import { systemOf } from "./system_of.ts";

/** The operator's permissions for `baton mirror create`, and what the cluster knows about the other replica. */
export interface Consent {
  /** The file system on the data partition becomes the data of the mirror. */
  keepData?: boolean;
  /** Whatever the partitions hold may be lost. */
  overwrite?: boolean;
  /** Returns whether the voters have recorded that the other server has every acknowledged write. */
  peerHasAllWrites?(): Promise<boolean>;
  /** Returns the DRBD 9 node ID that the other server expects of this one, if its agent reports that. */
  expectedNodeId?(): Promise<number | undefined>;
}

/** The file systems whose size `drbdmeta` can determine, so that it does not overwrite their end with metadata. */
const SIZE_KNOWN_TO_DRBD = /^(?:ext[234]|xfs)$/;

/**
 * Returns a description of what `create` will do. Throws a {@linkcode Fault} if it would destroy data without consent.
 */
export async function guardOverwrite(context: MirrorContext, consent: Consent): Promise<string> {
  const messages: string[] = [];
  // All volumes are checked before any is changed.
  for (const volume of eachVolume(context)) messages.push(...await guardVolume(volume, consent));
  return [
    ...messages,
    consent.keepData
      ? "The file system is kept, and is copied in full to the other server."
      : "The new replica is synchronized from the other server. If the other server has no usable data either, " +
        `Baton instead creates an empty file system (${context.options.fileSystem}) on the mirror.`,
  ].join(" ");
}

async function guardVolume(context: VolumeContext, consent: Consent): Promise<string[]> {
  const disks = await systemOf(context).inspect(context);
  const { data, cluster, metadata } = disks;
  const all = cluster ? [data, cluster] : [data];
  const used = all.find(({ users }) => users.length > 0);
  if (used) {
    refuse(
      `${describePartition(used)} is ${used.users.join(", ")}`,
      "if this is the right partition, stop the service that uses it, unmount it, and remove it from /etc/fstab",
    );
  }
  if (metadata?.isUsed) await guardReplica(disks, consent);
  if (consent.keepData) guardKeepData(context, disks);
  const lost = consent.keepData ? all.slice(1) : all;
  const filled = lost.find(({ signatures }) => signatures.length > 0);
  // While Windows has a file system mounted, DRBD can't reach the end of the partition. WinDRBD would also hide an old
  // NTFS boot sector behind a virtual partition table, and drop the writes to that table.
  if (filled && context.os.name === "windows") {
    refuse(
      `${describePartition(filled)} contains a file system, which Baton can't erase on Windows`,
      "check that this is the right partition. If its data may be DESTROYED, delete the partition, and create it " +
        "again without formatting it. It then has a new GUID",
    );
  }
  if (filled && !consent.overwrite) {
    const keeps = filled === data && data.signatures.join() === context.options.fileSystem;
    refuse(
      `${describePartition(filled)} contains data`,
      "check that this is the right partition. " +
        `${keeps ? "--keep-data creates the mirror from the existing data; " : ""}--overwrite DESTROYS the data`,
    );
  }
  const losses = lost.map((one) => `ALL DATA ON ${describePartition(one)} WILL BE LOST.`);
  return [
    consent.keepData
      ? `Baton will use ${describePartition(data)} on this server as the source of the new mirror.`
      : `Baton will create a replica of the mirror on this server's ${data.path}.`,
    ...losses,
  ];
}

/** Checks before an existing replica is overwritten: it may be the only one with the latest writes. */
async function guardReplica(
  { data, metadata }: Disks,
  { keepData, overwrite, peerHasAllWrites }: Consent,
): Promise<void> {
  const has = `${describePartition(data)} already contains a mirror ` +
    `replica${metadata?.version ? `, in the format of DRBD ${metadata.version}` : ""}`;
  const saferRemedy = "you can keep the existing replica instead. If its disk had failed, run `baton mirror recover` " +
    "to reattach it. Otherwise, check that the installed DRBD supports the replica's format, and start the agent";
  if (keepData) refuse(has, saferRemedy);
  if (!await peerHasAllWrites?.()) {
    refuse(
      `${has}. This replica may hold the only copy of the latest writes, because Baton could not confirm ` +
        "that the remote server has them",
      saferRemedy,
    );
  }
  if (!overwrite) {
    refuse(
      has,
      `${saferRemedy}. If neither helps: --overwrite DESTROYS this replica and resynchronizes it from the other server`,
    );
  }
}

function guardKeepData({ options: { fileSystem }, os }: VolumeContext, { data, cluster }: Disks): void {
  if (os.name === "windows") {
    refuse(
      "Baton does not support --keep-data on Windows",
      "create the mirror on a blank partition, then copy the data into it",
    );
  }
  if (data.signatures.join() !== fileSystem) {
    refuse(
      `${describePartition(data)} has no ${fileSystem} file system to keep`,
      "use --keep-data on the server that has the data, and set fileSystem to the type of the existing file system",
    );
  }
  if (cluster === undefined && !SIZE_KNOWN_TO_DRBD.test(fileSystem)) {
    refuse(
      `DRBD can't determine where a ${fileSystem} file system ends, and might overwrite part of it with metadata`,
      "set clusterPartition to a separate partition for the metadata",
    );
  }
}

function describePartition({ path, serials, sizeKiB, signatures }: Partition): string {
  const serial = serials.length === 0 ? "no serial number" : serials.join(" ");
  const size = sizeKiB < 1_048_576 ? `${Math.round(sizeKiB / 1_024)} MiB` : `${(sizeKiB / 1_048_576).toFixed(1)} GiB`;
  return `${path} (${serial}, ${size}, ${signatures.join(" and ") || "no recognized content"})`;
}

function refuse(what: string, remedy: string): never {
  throw new Fault(FAULT_CODES.mirror, `nothing was changed: ${what}`, { symptom: "has-data", remedy });
}
