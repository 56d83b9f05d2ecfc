/**
 * Looks at the partitions of a mirror themselves, whether DRBD runs or not.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { minorOf } from "../options.ts";
import { type Metadata, metadataIn } from "../metadata.ts";
import type { Partition, VolumeContext } from "../system.ts";

/**
 * Prints the first bytes of DRBD's superblock: the first 4 KiB of a partition of its own, or the last whole ones of the
 * data partition. DRBD writes past the kernel's cache, so this reads past it.
 */
const SUPERBLOCK = `block=0
if [ "$2" = internal ]; then block=$(($(blockdev --getsize64 "$1") / 4096 - 1)); fi
dd if="$1" bs=4096 skip="$block" count=1 iflag=direct 2>/dev/null | od -An -v -tx1 -N96`;

/** Returns DRBD's metadata in either format; null if there is none, undefined if the disk can't be read. */
export async function readMetadata({ exec, options }: VolumeContext): Promise<Metadata | null | undefined> {
  const where = options.clusterPartition ? [options.clusterPartition, "own"] : [options.dataPartition, "internal"];
  const hex = (await exec(["/bin/sh", "-c", SUPERBLOCK, "baton-metadata", ...where])).stdout.replace(/\s/g, "");
  return /^[0-9a-f]{192}$/.test(hex) ? metadataIn(Uint8Array.fromHex(hex)) : undefined;
}

/** Returns the serial numbers of the disks below a partition, and its id. */
export async function serialsOf({ exec }: VolumeContext, path: string): Promise<string[]> {
  const columns = ["--noheadings", "--inverse", "--list", "--output", "SERIAL,PARTUUID"];
  const { status, stdout } = await exec(["lsblk", ...columns, path]);
  return status === 0 ? wordsOf(stdout) : [];
}

/** Returns the size of a partition, or 0 if the system does not say it. */
export async function sizeKiB({ exec }: VolumeContext, path: string): Promise<number> {
  const bytes = Number((await exec(["blockdev", "--getsize64", path])).stdout.trim());
  return Number.isSafeInteger(bytes) ? Math.floor(bytes / 1_024) : 0;
}

/** Returns what a partition holds, and who uses it. Throws if that is not certain. */
export async function inspect(context: VolumeContext, path: string): Promise<Partition> {
  const { exec, options } = context;
  // The kernel may have cached what was there before DRBD wrote.
  await exec(["blockdev", "--flushbufs", path]);
  const found = await exec(["wipefs", "--no-act", "--noheadings", "--output", "TYPE", path]);
  const tree = await exec(["lsblk", "--noheadings", "--raw", "--output", "NAME,TYPE,MOUNTPOINT", path]);
  const failed = [found, tree].find(({ status }) => status !== 0);
  if (failed) throw unreadable(path, failed.stderr);
  const users = tree.stdout.trim().split("\n").flatMap((line, index) => {
    const [name, type, mountPoint] = line.split(" ");
    if (mountPoint) return [`mounted on ${mountPoint}`];
    return index === 0 || type === "part" || name === `drbd${minorOf(options)}` ? [] : [`used by ${name} (${type})`];
  });
  return {
    path,
    serials: await serialsOf(context, path),
    sizeKiB: await sizeKiB(context, path),
    signatures: [...new Set(wordsOf(found.stdout))].filter((type) => type !== "drbd"),
    users,
  };
}

/** Removes all signatures, also DRBD's own. It refuses a partition that is in use. */
export async function erase(context: VolumeContext): Promise<void> {
  const { dataPartition, clusterPartition } = context.options;
  await change(context, ["wipefs", "--all", dataPartition, ...clusterPartition ? [clusterPartition] : []]);
}

/** Writes the id into new metadata. `create-md` would keep that of the copy before. */
export async function nameCopy(context: VolumeContext, id: string): Promise<void> {
  const { options, options: { dataPartition, clusterPartition } } = context;
  const where = clusterPartition ? [clusterPartition, "flex-external"] : [dataPartition, "internal"];
  const format = `v0${(await readMetadata(context))?.version}`;
  await change(context, ["drbdmeta", String(minorOf(options)), format, ...where, "write-dev-uuid", id]);
}

async function change({ exec }: VolumeContext, command: [string, ...string[]]): Promise<void> {
  const { status, stderr } = await exec(command);
  if (status === 0) return;
  const message = `${command[0]} ended with status ${status}: ${stderr.trim().slice(0, 300)}`;
  throw new Fault(FAULT_CODES.mirror, message, { symptom: "command-failed" });
}

/** Returns the fault for a partition of which nobody can say what it holds. */
export function unreadable(path: string, said = ""): Fault {
  const why = said.trim().slice(0, 300) || "it can't be read";
  return new Fault(FAULT_CODES.mirror, `nothing was changed, because nobody knows what ${path} holds: ${why}`, {
    symptom: "not-on-server",
    remedy: "see whether the partition exists, and type the command as root",
  });
}

function wordsOf(text: string): string[] {
  return text.split(/\s+/).filter((word) => word !== "");
}
