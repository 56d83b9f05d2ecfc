/**
 * Inspects, erases, formats and mounts the partitions and devices of a DRBD mirror on Linux. The partitions are read
 * directly, so that works whether or not DRBD is running.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { type Finding, warningFinding } from "../../../core/plugin/finding.ts";
import { execIfInstalled } from "../commands.ts";
import { type Metadata, parseMetadata } from "../metadata.ts";
import { isRaw, minorOf } from "../options.ts";
import { eachVolume, type MirrorContext, type Partition, type VolumeContext } from "../system.ts";

/**
 * A script that prints the first bytes of DRBD's superblock, which is the first 4 KiB block of a separate metadata
 * partition, or the last whole one of the data partition. DRBD bypasses the page cache when it writes, so this bypasses
 * it too.
 */
const SUPERBLOCK = `block=0
if [ "$2" = internal ]; then block=$(($(blockdev --getsize64 "$1") / 4096 - 1)); fi
dd if="$1" bs=4096 skip="$block" count=1 iflag=direct 2>/dev/null | od -An -v -tx1 -N96`;

/** Returns DRBD's metadata in either format; null if there is none, undefined if the disk can't be read. */
export async function readMetadata({ exec, options }: VolumeContext): Promise<Metadata | null | undefined> {
  const where = options.clusterPartition ? [options.clusterPartition, "own"] : [options.dataPartition, "internal"];
  const hex = (await exec(["/bin/sh", "-c", SUPERBLOCK, "baton-metadata", ...where])).stdout.replace(/\s/g, "");
  return /^[0-9a-f]{192}$/.test(hex) ? parseMetadata(Uint8Array.fromHex(hex)) : undefined;
}

/** Returns the serial numbers of a partition's underlying disks, and its partition UUID. */
export async function serialsOf({ exec }: VolumeContext, path: string): Promise<string[]> {
  const columns = ["--noheadings", "--inverse", "--list", "--output", "SERIAL,PARTUUID"];
  const { status, stdout } = await exec(["lsblk", ...columns, path]);
  return status === 0 ? wordsOf(stdout) : [];
}

/** Returns the size of a partition, or 0 if the system does not report it. */
export async function sizeKiB({ exec }: VolumeContext, path: string): Promise<number> {
  const bytes = Number((await exec(["blockdev", "--getsize64", path])).stdout.trim());
  return Number.isSafeInteger(bytes) ? Math.floor(bytes / 1_024) : 0;
}

/** Returns what a partition contains, and what uses it. Throws if that can't be determined. */
export async function inspect(context: VolumeContext, path: string): Promise<Partition> {
  const { exec, options } = context;
  // The kernel may have cached what was there before DRBD wrote.
  await exec(["blockdev", "--flushbufs", path]);
  const found = await exec(["wipefs", "--no-act", "--noheadings", "--output", "TYPE", path]);
  const tree = await exec(["lsblk", "--noheadings", "--raw", "--output", "NAME,TYPE,MOUNTPOINT", path]);
  const failed = [found, tree].find(({ status }) => status !== 0);
  if (failed) throw unreadableFault(path, failed.stderr);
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

/** Removes all signatures, including DRBD's own. Fails for a partition that is in use. */
export async function erase(context: VolumeContext): Promise<void> {
  const { dataPartition, clusterPartition } = context.options;
  await execOrThrow(context, ["wipefs", "--all", dataPartition, ...clusterPartition ? [clusterPartition] : []]);
}

/** Writes the replica ID into new metadata. `create-md` would keep the ID of the previous replica. */
export async function writeReplicaId(context: VolumeContext, id: string): Promise<void> {
  const { options, options: { dataPartition, clusterPartition } } = context;
  const where = clusterPartition ? [clusterPartition, "flex-external"] : [dataPartition, "internal"];
  const format = `v0${(await readMetadata(context))?.version}`;
  await execOrThrow(context, ["drbdmeta", String(minorOf(options)), format, ...where, "write-dev-uuid", id]);
}

async function execOrThrow({ exec }: VolumeContext, command: [string, ...string[]]): Promise<void> {
  const { status, stderr } = await exec(command);
  if (status === 0) return;
  const message = `${command[0]} exited with status ${status}: ${stderr.trim().slice(0, 300)}`;
  throw new Fault(FAULT_CODES.mirror, message, { symptom: "command-failed" });
}

/** Returns the fault for a partition whose content can't be determined. */
export function unreadableFault(path: string, stderr = ""): Fault {
  const why = stderr.trim().slice(0, 300) || "it can't be read";
  return new Fault(
    FAULT_CODES.mirror,
    `nothing was changed, because the content of ${path} can't be determined: ${why}`,
    {
      symptom: "not-on-server",
      remedy: "check that the partition exists, and run the command as root",
    },
  );
}

function wordsOf(text: string): string[] {
  return text.split(/\s+/).filter((word) => word !== "");
}

// The file system on the device of a mirror.

/** Creates an empty file system. */
export async function format({ exec, options }: VolumeContext): Promise<void> {
  if (isRaw(options)) return;
  const { fileSystem, device } = options;
  const { status, stderr } = await exec([`mkfs.${fileSystem}`, "-q", device]);
  if (status === 0) return;
  throw new Fault(
    FAULT_CODES.mirror,
    `mkfs.${fileSystem} exited with status ${status}: ${stderr.trim().slice(0, 300)}`,
    {
      symptom: "command-failed",
      remedy:
        `the mirror is new and has no data: promote it with drbdadm primary, and create the file system on ${device}`,
    },
  );
}

/** Returns where the device is mounted, or undefined. */
export async function mountedAt({ files, options }: VolumeContext): Promise<string | undefined> {
  const mounts = await files.read("/proc/self/mounts") ?? "";
  return mounts.split("\n").map((line) => line.split(" ")).find(([what]) => what === options.device)?.[1];
}

/** Mounts the file system, after running fsck if that is configured. */
export async function mount(context: VolumeContext): Promise<void> {
  const { options: { device, mountPoint, fileSystem, mountOptions, fsck, volume }, exec, files, log } = context;
  // DRBD 9 defers a new data generation until the first request, which a mount would make (`../exclusive.ts`).
  if (isRaw(context.options)) {
    return void await exec(["dd", `if=${device}`, "of=/dev/null", "bs=4096", "count=1", "iflag=direct"]);
  }
  if (await mountedAt(context) === mountPoint) return;
  if (fsck) {
    const { status, lastLines = [] } = await exec(["fsck", "-p", "-t", fileSystem, device]);
    // Status 1 means that fsck has repaired something.
    if (status > 1) {
      throw new Fault(FAULT_CODES.mirror, `fsck of ${device} exited with status ${status}: ${lastLines.at(-1) ?? ""}`, {
        symptom: "command-failed",
        remedy: `repair the file system by hand: fsck ${device}`,
      });
    }
  }
  // The mount point may be on an earlier volume, which is empty when it is new.
  if (volume > 0 && await files.stat(mountPoint) === null) await exec(["mkdir", "-p", mountPoint]);
  const { stderr } = await exec(["mount", "-t", fileSystem, "-o", mountOptions, device, mountPoint]);
  if (await mountedAt(context) !== mountPoint) {
    throw new Fault(FAULT_CODES.mirror, `${device} can't be mounted on ${mountPoint}: ${stderr.trim().slice(0, 300)}`, {
      symptom: "command-failed",
      remedy:
        `see dmesg, and check that ${mountPoint} exists and that \`fileSystem\` and \`mountOptions\` are correct; ` +
        "set `fsck: true` to repair a damaged file system",
    });
  }
  log.info(`${device} is mounted on ${mountPoint}`);
}

// Finds what else may use a mirror's devices on this server: /etc/fstab, DRBD's systemd service, and multipathd. They
// can keep DRBD from opening its partition, or the other server from taking over the data.

/** Returns a warning for each of them. */
export async function otherUsers(context: MirrorContext): Promise<Finding[]> {
  const findings: Finding[] = [];
  for (const volume of eachVolume(context)) findings.push(...await mountedAtBoot(volume));
  findings.push(...await startedAtBoot(context));
  for (const volume of eachVolume(context)) findings.push(...await multipathed(volume));
  return findings;
}

async function mountedAtBoot({ name, files, options }: VolumeContext): Promise<Finding[]> {
  const { device, dataPartition, mountPoint } = options;
  const table = (await files.read("/etc/fstab") ?? "").split("\n").map((line) => line.trim().split(/\s+/));
  if (!table.some(([what, at]) => what === device || what === dataPartition || at === mountPoint)) return [];
  const message = `/etc/fstab mounts the mirror "${name}" (${mountPoint || device}) at boot, ` +
    "even when the group is not active on this server";
  return [
    warningFinding(
      name,
      FAULT_CODES.autostart,
      message,
      "remove the line from /etc/fstab; Baton mounts the mirror on the active server",
    ),
  ];
}

async function startedAtBoot(context: MirrorContext): Promise<Finding[]> {
  if ((await execIfInstalled(context, ["systemctl", "is-enabled", "drbd"]))?.stdout.trim() !== "enabled") return [];
  return [warningFinding(
    context.name,
    FAULT_CODES.autostart,
    "the systemd service `drbd` is enabled at boot. Baton starts its mirrors without that service, and stopping " +
      "the service takes down all mirrors",
    // Stopping the service would take down the running mirrors.
    "run `systemctl disable drbd`, without `--now`",
  )];
}

async function multipathed(context: VolumeContext): Promise<Finding[]> {
  const { name, options: { dataPartition, device } } = context;
  const columns = ["--noheadings", "--inverse", "--list", "--paths", "--output", "NAME,TYPE"];
  const rows = (await execIfInstalled(context, ["lsblk", ...columns, dataPartition]))?.stdout.split("\n") ?? [];
  const below = rows.map((row) => row.trim().split(/\s+/));
  // If DRBD was configured with a multipath device, that is intended.
  const disks = below.some(([, type]) => type === "mpath") ? [] : below.filter(([, type]) => type === "disk");
  const findings: Finding[] = [];
  for (const path of [...disks.map(([disk]) => disk!), device]) {
    if ((await execIfInstalled(context, ["multipath", "-c", path]))?.status !== 0) continue;
    findings.push(warningFinding(
      name,
      FAULT_CODES.mirror,
      `multipathd would claim ${path}, so DRBD could not use or release the device`,
      "add the device to the blacklist section of /etc/multipath.conf, then run: systemctl reload multipathd",
    ));
  }
  return findings;
}
