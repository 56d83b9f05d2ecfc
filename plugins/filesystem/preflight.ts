/**
 * The preflight of the `filesystem` resource: checks whether this server could mount the file system, without mounting
 * it.
 *
 * @module
 */
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { PreflightContext } from "../../core/plugin/contract.ts";
import { errorFinding, type Finding, findingOfThrown, okFinding, warningFinding } from "../../core/plugin/finding.ts";
import { type MountedOptions, volumesOf } from "../lib/mounted.ts";

/** File system types that need a mount helper from a separate package. */
const NEEDS_MOUNT_HELPER = /^(?:nfs4?|cifs|smb3|efs|ceph|glusterfs|lustre)$/;
/** The directories in which `mount` looks for its helpers. */
const MOUNT_HELPER_DIRECTORIES = ["/sbin", "/usr/sbin", "/sbin/fs.d", "/sbin/fs"];
/** Resource types that may attach a disk to the server before this resource is activated. */
const PROVIDES_DISK = /^(?:aws-ebs|script|exec|service|ocf:.*)$/;

/** Checks the device, the mount helper for its type, /etc/fstab, and the agent's mount namespace. */
export async function filesystemPreflight(context: PreflightContext<MountedOptions>): Promise<Finding[]> {
  const found = [await deviceFinding(context)];
  if (context.os.name !== "linux") return found;
  return [
    ...found,
    ...await programFindings(context),
    ...await bootFindings(context),
    ...await namespaceFindings(context),
  ];
}

async function deviceFinding(context: PreflightContext<MountedOptions>): Promise<Finding> {
  const { name, options: { device }, signal, below = [] } = context;
  try {
    const block = await volumesOf(context).find(device, signal);
    if (block?.shared) {
      return errorFinding(
        name,
        FAULT_CODES.autostart,
        `after a crash, Windows would mount ${device} on this server again at boot, while another server is using it`,
        `in cluster.yaml, set the resource's option \`device\` to "DISK=${block.serial || "SERIAL"}" (the disk's ` +
          "serial number); Baton then keeps the disk offline on standby servers",
      );
    }
    return okFinding(
      name,
      block === null
        ? `no disk check is needed for ${device}, which is not a local block device`
        : `${device} is the block device ${block.name}`,
    );
  } catch (thrown) {
    signal.throwIfAborted();
    const finding = findingOfThrown(name, thrown);
    const provider = below.find(({ type }) => PROVIDES_DISK.test(type));
    if (finding.symptom !== "not-on-server" || provider === undefined) return finding;
    return okFinding(
      name,
      `the disk ${device} is not on this server yet. Baton starts the group's ${provider.type} resource before ` +
        "mounting the file system, and that resource may provide the disk",
    );
  }
}

async function programFindings({ name, options, files }: PreflightContext<MountedOptions>): Promise<Finding[]> {
  const { fsType } = options;
  if (fsType === undefined || !NEEDS_MOUNT_HELPER.test(fsType)) return [];
  for (const directory of MOUNT_HELPER_DIRECTORIES) {
    if (await files.stat(`${directory}/mount.${fsType}`) !== null) return [];
  }
  return [errorFinding(
    name,
    FAULT_CODES.fileSystem,
    `this server has no program mount.${fsType}, so it can't mount ${options.device}`,
    "install the package that provides the program: nfs-common, nfs-utils, cifs-utils or amazon-efs-utils",
    "mount-failed",
  )];
}

/**
 * Some settings of a systemd unit give the agent a private mount namespace. Then no other service sees what the agent
 * mounts.
 */
async function namespaceFindings({ name, files }: PreflightContext<MountedOptions>): Promise<Finding[]> {
  // Each namespace has its own mount IDs, so the first ID distinguishes two namespaces.
  const [machine, own] = await Promise.all(["1", "self"].map(async (process) => {
    const table = await files.read(`/proc/${process}/mountinfo`).catch(() => null);
    return table?.split(" ")[0];
  }));
  if (machine === undefined || machine === own) return [];
  return [errorFinding(
    name,
    FAULT_CODES.fileSystem,
    "the agent runs in a private mount namespace, so no other service on this server would see the file system",
    "remove PrivateMounts, PrivateTmp, ProtectSystem, ProtectHome and similar settings from the agent's systemd unit",
    "mount-failed",
  )];
}

/** A file system that is mounted at boot would be mounted on every server at once. */
async function bootFindings({ name, options: { path }, files }: PreflightContext<MountedOptions>): Promise<Finding[]> {
  const lines = (await files.read("/etc/fstab") ?? "").split("\n").map((line) => line.trim().split(/\s+/));
  const listed = lines.find(([device = "", place, , options = ""]) =>
    !device.startsWith("#") && place === path && !options.split(",").includes("noauto")
  );
  if (listed === undefined) return [];
  return [warningFinding(
    name,
    FAULT_CODES.autostart,
    `/etc/fstab mounts ${path} at boot, even when the group is not active on this server`,
    "remove the line from /etc/fstab, or add noauto to its options; Baton mounts the file system on the active server",
  )];
}
