/**
 * DRBD on Linux. Programs that have to run without the agent are shell scripts.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { doubtful, type Finding } from "../../../core/plugin/finding.ts";
import { said } from "../commands.ts";
import { homeOf, keepFile } from "../folder.ts";
import { isInside, volumesIn } from "../options.ts";
import { type DrbdSystem, eachVolume, type Installation, type MirrorContext } from "../system.ts";
import { erase, inspect, nameCopy, readMetadata, serialsOf, sizeKiB, unreadable } from "./disks.ts";
import { format, mount, mountedAt } from "./file_system.ts";
import { ABANDON_FILE, HANDLER, HANDLER_FILE, handlerIn } from "./handler.ts";
import { otherUsers } from "./other_users.ts";
import { RESOURCE_FOLDER, writeRemoval } from "./removal.ts";
import { abandonScript, wayOut } from "./demote.ts";

/** The programs that not every server has, and their packages. */
const PROGRAMS = { drbdadm: "drbd-utils", fuser: "psmisc" };

/** The exit status of `drbdadm` if one of its files is wrong. */
const UNREADABLE_FILES = 10;

/** The system. */
export const LINUX: DrbdSystem = {
  install,
  async inspect(context) {
    const { dataPartition, clusterPartition } = context.options;
    const data = await inspect(context, dataPartition);
    const cluster = clusterPartition === undefined ? undefined : await inspect(context, clusterPartition);
    const metadata = await readMetadata(context);
    if (metadata === undefined) throw unreadable(clusterPartition ?? dataPartition);
    return { data, cluster, metadata };
  },
  identify: (context) => serialsOf(context, context.options.dataPartition),
  copyId: (context) => readMetadata(context).then((read) => read === undefined ? undefined : read?.copyId ?? null),
  nodeId: async (context) => (await readMetadata(context))?.nodeId,
  partitionKiB: (context) => sizeKiB(context, context.options.dataPartition),
  checkFormat: async ({ exec, options }) => void await exec([`mkfs.${options.fileSystem}`, "-V"]),
  erase,
  nameCopy,
  format,
  mountedAt,
  mount,
  wayOut: (context, reason) => wayOut(context.name, volumesIn(context.options), homeOf(context), reason),
  // By its device, because a folder on which nothing is mounted stands for the whole system.
  killUsers: ({ options }) => volumesIn(options).map(({ device }) => ["fuser", "-k", "-m", device]),
  findUsers: ({ options }) =>
    `fuser -vm ${volumesIn(options).map(({ device }) => device).join(" ")}; multipathd must leave DRBD's devices alone`,
  lacks,
  otherUsers: async (context) => [...await otherUsers(context), ...await doubts(context)],
};

async function doubts({ name, options, files }: MirrorContext): Promise<Finding[]> {
  const doubt = (message: string, remedy: string) =>
    doubtful(name, FAULT_CODES.mirror, message, remedy, "system-unsupported");
  const found = [options.dataPartition, options.clusterPartition ?? ""].flat().filter((path) =>
    /^\/dev\/nvme\d/.test(path)
  )
    .map((path) => doubt(`${path} may be another volume after the next boot`, "write its path in /dev/disk/by-id"));
  if ((await files.read("/sys/fs/selinux/enforce"))?.trim() !== "1") return found;
  const denied = "SELinux is enforcing, and may keep the handler of DRBD from asking the votes; then no failover works";
  return [...found, doubt(denied, "semanage permissive -a drbd_t, or rehearse it: baton drill GROUP --how isolation")];
}

async function install(context: MirrorContext): Promise<Installation> {
  const { files, exec, name } = context;
  if (await files.stat("/proc/drbd") === null) await exec(["modprobe", "drbd"]);
  await keepFile(context, HANDLER_FILE, HANDLER);
  const volumes = volumesIn(context.options);
  if (volumes.length > 1) await keepFile(context, ABANDON_FILE, abandonScript(name, volumes, homeOf(context)));
  await writeRemoval(context);
  const version = /^version: (\d+)/.exec(await files.read("/proc/drbd") ?? "")?.[1];
  if (version === undefined) {
    throw new Fault(FAULT_CODES.mirror, "the kernel of this server has no DRBD", {
      symptom: "system-unsupported",
      remedy: "install DRBD (the module drbd, and drbd-utils); see docs/mirror.md",
    });
  }
  return {
    path: `${RESOURCE_FOLDER}/baton-${name}.res`,
    hostname: (await files.read("/proc/sys/kernel/hostname") ?? (await exec(["uname", "-n"])).stdout).trim(),
    version: Number(version) >= 9 ? 9 : 8,
    handler: handlerIn(homeOf(context).folder),
    authenticates: true,
  };
}

async function lacks(context: MirrorContext): Promise<[string, string][]> {
  const { options, files, exec } = context;
  const found: [string, string][] = [];
  for (const [program, from] of Object.entries(PROGRAMS)) {
    if (await said(context, [program, "--version"]) !== undefined) continue;
    found.push([`there is no program ${program} on this server`, `install the package ${from}`]);
  }
  if (await files.stat("/proc/drbd") === null && (await exec(["modprobe", "--dry-run", "drbd"])).status !== 0) {
    found.push(["the kernel of this server has no DRBD", "install the module drbd; see docs/mirror.md"]);
  }
  const helper = (await files.read("/sys/module/drbd/parameters/usermode_helper") ?? "").trim();
  if (helper !== "" && !/\/drbdadm$/.test(helper)) {
    found.push([
      `DRBD starts ${helper} instead of drbdadm, so the mirror could not ask the votes`,
      "remove the option usermode_helper of the module drbd (/etc/modprobe.d), and load the module again",
    ]);
  }
  // It reads all files for each command, also when the kernel calls it.
  const parsed = await said(context, ["drbdadm", "sh-nop"]);
  if (parsed?.status === UNREADABLE_FILES) {
    found.push([
      `drbdadm refuses its files, so this server could not take the data: ${parsed.stderr.trim().slice(0, 200)}`,
      `correct that file, or take it out of ${RESOURCE_FOLDER}`,
    ]);
  }
  const loaded = /^version: (\d+)/.exec(await files.read("/proc/drbd") ?? "")?.[1];
  const written = (await readMetadata(eachVolume(context)[0]!))?.version;
  if (loaded !== undefined && written !== undefined && written !== Number(loaded)) {
    found.push([
      `the copy on this server has the format of DRBD ${written}, but the kernel has DRBD ${loaded}; the data is whole`,
      `load the module of DRBD ${written} again; after an upgrade of the kernel, see whether DKMS has built it`,
    ]);
  }
  for (const partition of [options.dataPartition, options.clusterPartition].flat()) {
    if (partition === undefined || await files.stat(partition) !== null) continue;
    found.push([`there is no ${partition} on this server`, "correct dataPartition, or its value under individually"]);
  }
  const volumes = volumesIn(options);
  for (const { mountPoint } of volumes.filter((one) => !volumes.some((other) => isInside(one, other)))) {
    if ((await files.stat(mountPoint))?.kind === "folder") continue;
    found.push([`there is no folder ${mountPoint}`, `mkdir -p ${mountPoint}`]);
  }
  return found;
}
