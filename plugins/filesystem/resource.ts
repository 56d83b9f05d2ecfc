/**
 * The `filesystem` resource: a file system that is mounted on the active server, from a local disk, an EBS volume, NFS,
 * EFS, FSx or iSCSI.
 *
 * An unmount counts only when the kernel has completed it. A lazy one (`umount -l`) hides the file system but keeps
 * writing to it, while the next server mounts the same disk.
 *
 * A mount reaches its data only through its device. If that is a volume of the same group that admits only one writer
 * (`aws-ebs/resource.ts`), the mount may outlast the lease. Any other needs a confirmed unmount: a shared disk would
 * receive the kernel's dirty pages, and an NFS client would also keep its locks. Only the volume ID proves which device
 * is meant; a label or a UUID does not.
 *
 * @module
 */
import { delay, isTimeout, withDeadline } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { defined } from "../../core/base/defined.ts";
import type { BlockDevice, Mount, Volumes } from "../../core/os/volumes.ts";
import type { PluginContext, ResourcePlugin } from "../../core/plugin/contract.ts";
import { faultVerdict, normal } from "../../core/plugin/verdict.ts";
import { isWanted, mountAt, MOUNTED_OPTIONS, type MountedOptions, volumesOf } from "../lib/mounted.ts";
import { filesystemPreflight } from "./preflight.ts";

/** Options of `filesystem`. */
export interface FilesystemOptions extends MountedOptions {
  fsck: "none" | "before";
  /** How long a stop waits for processes to release the file system before it terminates them, in milliseconds. */
  patience: number;
}

const UNMOUNT_RETRY_INTERVAL_MS = 200;
/** The time that a network file system gets to respond before an unmount is attempted. */
const PROBE_TIMEOUT_MS = 3_000;
/** The time that a process gets to exit after the request to terminate, before it is killed. */
const TERMINATE_GRACE_MS = 3_000;
/** The time that a deactivation needs after `patience`: to terminate the processes, to kill them, and to unmount. */
const AFTER_PATIENCE_MS = TERMINATE_GRACE_MS + 2_000;
/** The limit on `patience` in startup cleanup, where nothing is stopping the group's processes gracefully. */
const STARTUP_CLEANUP_PATIENCE_MS = 10_000;
/** Options of `mount` that are secrets. */
const PASSWORD = /^(?:pass(?:wd|word)?2?|secret)=/i;

const filesystem: ResourcePlugin<FilesystemOptions> = {
  kind: "resource",
  description: "Mounts a file system on the active server.",
  claims: [
    { what: "mount point", options: ["path"], within: "server" },
    { what: "block device", options: ["device"], within: "server" },
  ],
  options: {
    ...MOUNTED_OPTIONS,
    fsck: {
      type: "string",
      default: "none",
      oneOf: ["none", "before"],
      description: "whether to check and repair the file system before mounting it; only for block devices",
    },
    patience: {
      type: "duration",
      default: "10s",
      max: 3_600_000,
      deactivationRestMs: AFTER_PATIENCE_MS,
      description: "how long a stop waits for processes that use the file system to exit, before Baton terminates them",
    },
  },
  defaults: { activateTimeoutMs: 120_000, deactivateTimeoutMs: 60_000, activateRetries: 1 },

  validate: ({ path, mountOptions }) => [
    ...(path === "/" ? ["path is /, but the root file system is always mounted on every server"] : []),
    ...(mountOptions.some((option) => PASSWORD.test(option))
      ? [
        "mountOptions contains a password, which any local user could see in the process list; store it in a file " +
        "that only root can read, and use credentials=FILE (for Ceph: secretfile=FILE)",
      ]
      : []),
  ],

  async activate(context) {
    const { options, signal, log } = context;
    const { device, path, fsType, mountOptions, fsck } = options;
    const volumes = volumesOf(context);
    await volumes.online?.(device, signal);
    const block = await volumes.find(device, signal);
    const present = mountAt(await volumes.mounts(signal), path);
    if (present !== undefined && !isWanted(present, options, block)) throw mountPointTakenFault(path, present);
    if (present === undefined) {
      if (fsck === "before" && block !== null) await volumes.repair(block, fsType, signal);
      await volumes.mount(
        { device: block?.name ?? device, path, options: mountOptions, ...defined({ fsType }) },
        signal,
      );
    }
    const mount = mountAt(await volumes.mounts(signal), path);
    if (mount === undefined) throw mountMissingFault(path);
    if (mount.readOnly && !mountOptions.includes("ro")) throw readOnlyFault(mount);
    log.info(`${device} is mounted at ${path} (${mount.fsType})`);
  },

  async deactivate(context) {
    const { options: { path, patience }, signal, log, reason } = context;
    const volumes = volumesOf(context);
    if (reason === "emergency-stop" && volumes.unmountsByForce) return await volumes.unmount(path, signal);
    const startedAt = performance.now();
    let busy: Fault | undefined;
    let signalled: "users" | "containers" | undefined;
    for (;;) {
      const found = await tryUnmount(volumes, context).catch((error) => {
        throw signal.aborted ? busy ?? error : error;
      });
      if (found === undefined) return log.info(`${path} is not mounted`);
      if (found.message !== busy?.message) log.warn(found.message);
      busy = found;
      // In self-fencing (`emergency-stop`), the agent kills the processes on its own schedule, after it has asked all
      // resources to stop.
      const waitMs = reason === "sweep" ? Math.min(patience, STARTUP_CLEANUP_PATIENCE_MS) : patience;
      const overMs = performance.now() - startedAt - waitMs;
      const how = overMs < TERMINATE_GRACE_MS ? "ask" : "force";
      // Request termination only once: some programs treat a second signal as an order to exit without cleaning up.
      const targets = mountAt(await volumes.mounts(signal).catch(() => []), path) ? "users" : "containers";
      if (reason !== "emergency-stop" && overMs >= 0 && !(how === "ask" && signalled === targets)) {
        signalled = targets;
        for (const command of await terminateCommands(volumes, context, how)) {
          await context.exec(command).catch((error) => {
            throw signal.aborted ? found : error;
          });
        }
      }
      await delay(UNMOUNT_RETRY_INTERVAL_MS, signal).catch(() => {});
      if (signal.aborted) throw busy;
    }
  },

  async check(context) {
    const { mount } = await findOwnMount(volumesOf(context), context);
    return mount === undefined ? faultVerdict(notMountedFault(context.options)) : normal(`${mount.path} is mounted`);
  },

  stopTraits: ({ device, path }, below) => ({
    fencedBy: below.find(({ occupies }) => occupies?.kind === "volume" && occupies.name === device)?.fencedBy ?? "stop",
    storage: true,
    occupies: { kind: "mount", name: path },
  }),

  stopPlan: async (context) => ({
    stop: [volumesOf(context).unmountCommand(context.options.path)],
    kill: await terminateCommands(volumesOf(context), context, "force"),
  }),

  preflight: (context) => filesystemPreflight(context),

  companion: ({ device, path, fsType, mountOptions }) => ({
    type: "filesystem",
    options: { device, path, mountOptions, ...defined({ fsType }) },
  }),
};

export default filesystem;

/** The part of the context that inspecting the mounts needs. */
type MountContext = Pick<PluginContext<FilesystemOptions>, "options" | "signal">;

/**
 * Returns the mount that belongs to this resource, and its block device if it has one on this server. Ignores a
 * different file system that is mounted at the same path.
 */
async function findOwnMount(
  volumes: Volumes,
  { options, signal }: MountContext,
): Promise<{ mount?: Mount; block?: BlockDevice }> {
  const { device, path } = options;
  const mount = mountAt(await volumes.mounts(signal), path);
  const block = await findIfHere(volumes, device, signal);
  if (mount === undefined) return defined({ block: block ?? undefined });
  if (block === null) return isWanted(mount, options, null) ? { mount } : {};
  const isOwn = block !== undefined && isWanted(mount, options, block) || await hasLostDisk(volumes, mount, signal) ||
    // A link such as UUID=… may disappear while its disk is still present, for example if the disk is unreadable.
    block === undefined && !device.startsWith("vol-") && mount.device.startsWith("/dev/");
  return defined({ mount: isOwn ? mount : undefined, block });
}

/** Returns undefined for a block device that is not on this server. */
async function findIfHere(volumes: Volumes, device: string, signal: AbortSignal) {
  try {
    return await volumes.find(device, signal);
  } catch (error) {
    if (error instanceof Fault && error.symptom === "not-on-server") return undefined;
    throw error;
  }
}

/** Returns true if the disk was removed from under a mounted file system. It may have returned under another name. */
async function hasLostDisk(volumes: Volumes, { device }: Mount, signal: AbortSignal): Promise<boolean> {
  return device.startsWith("/dev/") && await findIfHere(volumes, device, signal) === undefined;
}

/** Unmounts the file system. Returns the reason why it is still in use, or undefined if it no longer is. */
async function tryUnmount(volumes: Volumes, context: MountContext): Promise<Fault | undefined> {
  const { options: { path, device }, signal } = context;
  for (;;) {
    const { mount, block } = await findOwnMount(volumes, context);
    if (mount === undefined) {
      if (block !== undefined) await volumes.offline?.(device, signal);
      return block === undefined ? undefined : await mountedElsewhere(volumes, block, context);
    }
    // Unmounting an export whose server is down would hang until the deadline, leaving no time for a forced stop.
    if (block === undefined && await isUnresponsive(volumes, mount, signal)) return unresponsiveFault(mount);
    try {
      await volumes.unmount(path, signal);
    } catch (error) {
      if (signal.aborted || !(error instanceof Fault)) throw error;
      const inside = (await volumes.mounts(signal)).filter((one) => one.path.startsWith(`${path}/`));
      const users = [...await volumes.users(path, signal), ...inside.map((one) => `the mount ${one.path}`)];
      if (users.length === 0) return error;
      return inUseFault(
        `${path} can't be unmounted:`,
        users,
        "stop whatever uses the file system, or manage it with a resource listed after this one in the group, " +
          "so that Baton stops it first",
      );
    }
  }
}

/**
 * Returns a fault if the disk is still mounted at another path or in a container, because the kernel can write to it
 * for as long as it is mounted anywhere.
 */
async function mountedElsewhere(
  volumes: Volumes,
  block: BlockDevice,
  { options: { path, device }, signal }: MountContext,
): Promise<Fault | undefined> {
  const what = `${device} is no longer mounted at ${path}, but`;
  // Queried before the mount table: a pending mount that completes in between then appears in the table.
  const copies = await volumes.copies(block, signal);
  const mounts = (await volumes.mountsOf(block, signal)).map((one) => `the mount ${one.path}`);
  if (mounts.length > 0) {
    return inUseFault(
      what,
      mounts,
      "unmount the device's other mounts, or manage them with resources listed after this one in the group, " +
        "so that Baton unmounts them first",
    );
  }
  return copies.length === 0 ? undefined : inUseFault(
    what,
    copies,
    "wait for the kernel to release the device. If the device is used by a container, add that container to the " +
      "group as a resource after this one, so that Baton stops the container first",
  );
}

/** Returns true if a file system does not respond in time. One that responds with errors can be unmounted. */
async function isUnresponsive(volumes: Volumes, mount: Mount, signal: AbortSignal): Promise<boolean> {
  try {
    await withDeadline(signal, PROBE_TIMEOUT_MS, (within) => volumes.ask(mount, within));
  } catch (error) {
    signal.throwIfAborted();
    return isTimeout(error);
  }
  return false;
}

function unresponsiveFault({ path, device }: Mount): Fault {
  return new Fault(FAULT_CODES.fileSystem, `${path} can't be unmounted: ${device} is not responding`, {
    symptom: "disk-failed",
    remedy:
      "restore the connection to the file server; until then only a forced unmount works, which loses unwritten data",
  });
}

/**
 * Returns the commands that terminate (`ask`) or kill (`force`) the processes that use the file system, or a copy of
 * its mount in a container.
 */
async function terminateCommands(volumes: Volumes, { options, signal }: MountContext, how: "ask" | "force") {
  const block = await volumes.find(options.device, signal).catch(() => null);
  return [volumes.endUsersCommand(options.path, how), ...block === null ? [] : volumes.endCopiesCommands(block, how)];
}

function inUseFault(what: string, users: readonly string[], remedy: string): Fault {
  return new Fault(FAULT_CODES.fileSystem, `${what} it is still used by ${users.join(", ")}`, {
    symptom: "still-used",
    remedy,
  });
}

function mountPointTakenFault(path: string, { device, fsType }: Mount): Fault {
  return new Fault(FAULT_CODES.fileSystem, `another file system is already mounted at ${path}: ${device} (${fsType})`, {
    symptom: "mount-failed",
    remedy: `unmount ${path}, or choose another path`,
  });
}

function mountMissingFault(path: string): Fault {
  return new Fault(FAULT_CODES.fileSystem, `the mount succeeded, but nothing is mounted at ${path}`, {
    symptom: "mount-failed",
    remedy: `set \`path\` to the real path without symbolic links, as shown by: readlink -f ${path}`,
  });
}

function readOnlyFault({ path, device }: Mount): Fault {
  return new Fault(FAULT_CODES.fileSystem, `${device} is mounted read-only at ${path}`, {
    symptom: "mount-failed",
    remedy: "find out why the disk is write-protected, or add ro to mountOptions",
  });
}

/** Returns the fault of a file system that should be mounted. */
export function notMountedFault({ device, path }: Pick<MountedOptions, "device" | "path">): Fault {
  return new Fault(FAULT_CODES.fileSystem, `${device} is not mounted at ${path}`, {
    symptom: "not-mounted",
    remedy: "find out what unmounted the file system",
  });
}
