/**
 * The Linux implementation of `DrbdSystem`, the OS-specific part of the `mirror-disk` resource. Programs that have to
 * run without the agent are shell scripts.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import type { PluginContext } from "../../../core/plugin/contract.ts";
import { type Finding, warningFinding } from "../../../core/plugin/finding.ts";
import { REMOVAL_FILE } from "../../../core/plugin/mirrored.ts";
import { canDemoteItself, execIfInstalled } from "../commands.ts";
import { ensureFile, mirrorSettingsOf } from "../mirror_directory.ts";
import { PARTITION_FILE, REPLICA_MARKERS } from "../metadata.ts";
import { isInside, isRaw, type MirrorDiskOptions, volumesIn } from "../options.ts";
import { WRITTEN_BY_BATON } from "../resource_file.ts";
import { type DrbdSystem, eachVolume, type Installation, type MirrorContext } from "../system.ts";
import { abandonCommand, abandonScript, demoteCommand, killUsers } from "./demote.ts";
import {
  erase,
  format,
  inspect,
  mount,
  mountedAt,
  otherUsers,
  readMetadata,
  serialsOf,
  sizeKiB,
  unreadableFault,
  writeReplicaId,
} from "./disks.ts";
import { ABANDON_FILE, HANDLER, HANDLER_FILE, handlerIn } from "./handler.ts";
import { installShutdownUnit } from "./shutdown.ts";

/** Required programs that may not be installed, and their packages. */
const PROGRAMS = { drbdadm: "drbd-utils", fuser: "psmisc" };

/** The exit status of `drbdadm` if one of its configuration files is invalid. */
const UNREADABLE_FILES = 10;

/** DRBD on Linux. */
export const LINUX: DrbdSystem = {
  install,
  prepareShutdown: installShutdownUnit,
  async inspect(context) {
    const { dataPartition, clusterPartition } = context.options;
    const data = await inspect(context, dataPartition);
    const cluster = clusterPartition === undefined ? undefined : await inspect(context, clusterPartition);
    const metadata = await readMetadata(context);
    if (metadata === undefined) throw unreadableFault(clusterPartition ?? dataPartition);
    return { data, cluster, metadata };
  },
  identify: (context) => serialsOf(context, context.options.dataPartition),
  replicaId: (context) =>
    readMetadata(context).then((read) => read === undefined ? undefined : read?.replicaId ?? null),
  nodeId: async (context) => (await readMetadata(context))?.nodeId,
  partitionKiB: (context) => sizeKiB(context, context.options.dataPartition),
  async checkFormat({ exec, options }) {
    if (!isRaw(options)) await exec([`mkfs.${options.fileSystem}`, "-V"]);
  },
  erase,
  writeReplicaId,
  format,
  mountedAt,
  mount,
  demoteCommand: (context, reason) => demoteCommand([context.name, context.options, mirrorSettingsOf(context)], reason),
  killUsers: (context) => [killUsers([context.name, context.options, mirrorSettingsOf(context)])],
  abandonCommand: (context) => abandonCommand([context.name, context.options, mirrorSettingsOf(context)]),
  findUsersHint: ({ options }) =>
    `run fuser -vm ${volumesIn(options).map(({ device }) => device).join(" ")}; also check that multipathd ignores ` +
    "DRBD's devices",
  missingPrerequisites,
  otherUsers: async (context) => [...await otherUsers(context), ...await configurationWarnings(context)],
};

async function configurationWarnings({ name, options, files }: MirrorContext): Promise<Finding[]> {
  const warning = (message: string, remedy: string) =>
    warningFinding(name, FAULT_CODES.mirror, message, remedy, "system-unsupported");
  const found = [options.dataPartition, options.clusterPartition ?? ""].flat().filter((path) =>
    /^\/dev\/nvme\d/.test(path)
  )
    .map((path) =>
      warning(
        `the mirror "${name}" uses ${path}, which may refer to a different volume after the next boot`,
        "use the volume's path under /dev/disk/by-id instead",
      )
    );
  if ((await files.read("/sys/fs/selinux/enforce"))?.trim() !== "1") return found;
  const denied = "SELinux is enforcing, and may prevent DRBD's handler from contacting the agent, which would make " +
    "every failover fail";
  return [
    ...found,
    warning(denied, "run semanage permissive -a drbd_t, or test a failover with: baton drill GROUP --how isolation"),
  ];
}

async function install(context: MirrorContext): Promise<Installation> {
  const { files, exec, name } = context;
  if (await files.stat("/proc/drbd") === null) await exec(["modprobe", "drbd"]);
  await ensureFile(context, HANDLER_FILE, HANDLER);
  // Before the resource file is written, whose settings make DRBD suspend writes when a disk fails.
  await ensureFile(context, ABANDON_FILE, abandonScript([name, context.options, mirrorSettingsOf(context)]));
  await writeRemoval(context);
  const version = /^version: (\d+)/.exec(await files.read("/proc/drbd") ?? "")?.[1];
  if (version === undefined) {
    throw new Fault(FAULT_CODES.mirror, "the DRBD kernel module is not available on this server", {
      symptom: "system-unsupported",
      remedy: "install DRBD (the kernel module drbd and the package drbd-utils); see docs/mirror.md",
    });
  }
  const isVersion9 = Number(version) >= 9;
  return {
    path: `${RESOURCE_DIRECTORY}/baton-${name}.res`,
    hostname: (await files.read("/proc/sys/kernel/hostname") ?? (await exec(["uname", "-n"])).stdout).trim(),
    version: isVersion9 ? 9 : 8,
    canDemoteItself: isVersion9 && await canDemoteItself(context),
    handler: handlerIn(mirrorSettingsOf(context).folder),
    authenticates: true,
  };
}

async function missingPrerequisites(context: MirrorContext): Promise<[string, string][]> {
  const { options, files, exec } = context;
  const found: [string, string][] = [];
  for (const [program, from] of Object.entries(PROGRAMS)) {
    if (await execIfInstalled(context, [program, "--version"]) !== undefined) continue;
    found.push([`the program ${program} is not installed on this server`, `install the package ${from}`]);
  }
  if (await files.stat("/proc/drbd") === null && (await exec(["modprobe", "--dry-run", "drbd"])).status !== 0) {
    found.push([
      `the mirror "${context.name}" needs the DRBD kernel module, which is not available on this server`,
      "install the kernel module drbd; see docs/mirror.md",
    ]);
  }
  const helper = (await files.read("/sys/module/drbd/parameters/usermode_helper") ?? "").trim();
  if (helper !== "" && !/\/drbdadm$/.test(helper)) {
    found.push([
      `DRBD's usermode helper is ${helper} instead of drbdadm, so DRBD can't ask the agent whether writes to ` +
      `the mirror "${context.name}" may continue without the remote server`,
      "remove the option `usermode_helper` of the kernel module drbd from /etc/modprobe.d, and reload the module",
    ]);
  }
  // `drbdadm` parses all configuration files for each command, including those that the kernel invokes.
  const parsed = await execIfInstalled(context, ["drbdadm", "sh-nop"]);
  if (parsed?.status === UNREADABLE_FILES) {
    found.push([
      "drbdadm rejects its configuration files, so this server could not take over the mirror: " +
      `${parsed.stderr.trim().slice(0, 200)}`,
      `fix the file that drbdadm reports, or remove it from ${RESOURCE_DIRECTORY}`,
    ]);
  }
  const loaded = /^version: (\d+)/.exec(await files.read("/proc/drbd") ?? "")?.[1];
  const written = (await readMetadata(eachVolume(context)[0]!))?.version;
  if (loaded !== undefined && written !== undefined && written !== Number(loaded)) {
    found.push([
      `the replica on this server is in the format of DRBD ${written}, but the kernel has DRBD ${loaded}; the data ` +
      "is intact",
      `load the DRBD ${written} kernel module again; after a kernel upgrade, check that DKMS has rebuilt it`,
    ]);
  }
  for (const partition of [options.dataPartition, options.clusterPartition].flat()) {
    if (partition === undefined || await files.stat(partition) !== null) continue;
    found.push([
      `the partition ${partition} does not exist on this server`,
      "correct the mirror's option `dataPartition` in cluster.yaml. If the path differs between servers, set it " +
      "per server under the key `individually`",
    ]);
  }
  const volumes = isRaw(options) ? [] : volumesIn(options);
  for (const { mountPoint } of volumes.filter((one) => !volumes.some((other) => isInside(one, other)))) {
    if ((await files.stat(mountPoint))?.kind === "folder") continue;
    found.push([`the mount point directory ${mountPoint} does not exist`, `mkdir -p ${mountPoint}`]);
  }
  return found;
}

// The removal script tears down a mirror once `cluster.yaml` no longer has it on this server. It is written while the
// mirror is configured, because afterwards nothing else knows what to remove. `core/plugin/mirrored.ts` describes when
// the agent runs it.

export { REMOVAL_FILE };

/** The directory of DRBD's resource files. */
export const RESOURCE_DIRECTORY = "/etc/drbd.d";

/**
 * The removal script. It reads no other resource file, because `drbdadm` refuses every command while two files name the
 * same device, as they do after a mirror is renamed.
 */
export const REMOVAL = `#!/bin/sh
# Written by Baton. Takes the mirror from this server when cluster.yaml does not name it here any more.
folder=\${0%/*}
name=\${folder##*/}
file=${RESOURCE_DIRECTORY}/baton-$name.res
# Another agent on this server may have a mirror of the same name.
if IFS= read -r first 2>/dev/null <"$file" && [ "$first" = '${WRITTEN_BY_BATON}' ] &&
  grep -qF "'$folder/${HANDLER_FILE}'" "$file"; then
  case $(drbdsetup events2 --now "$name") in
    *"resource name:$name role:Primary"*)
      echo "this server is still using the mirror's data" >&2
      exit 1
      ;;
    *"resource name:$name "*)
      # By force, so that the other server asks the voters before it writes alone.
      drbdadm -c "$file" disconnect --force "$name" 2>/dev/null
      drbdsetup down "$name" || exit
      ;;
  esac
  rm -f "$file" || exit
  unit=baton-mirror-$name.service
  if [ -e "/run/systemd/transient/$unit" ]; then systemctl stop --no-block "$unit"; fi
fi
rm -f "$0"
`;

/**
 * A script that moves marker files over from a removed mirror on the same partition. Its arguments are the new mirror's
 * directory and the names of the markers.
 */
const ADOPT_MARKERS = `folder=$1
shift
for other in "\${folder%/*}"/*; do
  # One that still has its program is not removed.
  if [ "$other" != "$folder" ] && [ ! -e "$other/${REMOVAL_FILE}" ] &&
    cmp -s "$other/${PARTITION_FILE}" "$folder/${PARTITION_FILE}"; then
    for mark in "$@"; do
      if [ -e "$other/$mark" ]; then mv "$other/$mark" "$folder/" || exit; fi
    done
  fi
done
`;

/**
 * Writes the removal script. If this mirror is new on this server, it also inherits the markers of a removed mirror on
 * the same partition, so that renaming a mirror does not make a failed disk trusted again.
 */
export async function writeRemoval(context: PluginContext<MirrorDiskOptions>): Promise<void> {
  const isNew = await ensureFile(context, PARTITION_FILE, String(context.options.dataPartition)) === null;
  if (isNew) {
    await context.exec([
      "/bin/sh",
      "-c",
      ADOPT_MARKERS,
      "baton-marks",
      mirrorSettingsOf(context).folder,
      ...REPLICA_MARKERS,
    ]);
  }
  await ensureFile(context, REMOVAL_FILE, REMOVAL);
}
