/**
 * The volume on the disk that a promoted mirror is on Windows.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { pause } from "../../../core/base/pause.ts";
import type { BlockDevice } from "../../../core/os/volumes.ts";
import { mountAt } from "../../lib/mounted.ts";
import { keepFile } from "../folder.ts";
import { volumeFile } from "../marks.ts";
import { minorOf } from "../options.ts";
import type { MirrorContext, VolumeContext } from "../system.ts";

/** Windows finds a new disk within so many looks, with this pause in milliseconds. */
const APPEARS = { looks: 120, pauseMs: 250 } as const;

/** Returns a volume by any of its names, or undefined if it is not here. */
export async function volumeNamed({ os, signal }: MirrorContext, name: string): Promise<BlockDevice | undefined> {
  try {
    return await os.volumes!.find(name, signal) ?? undefined;
  } catch (thrown) {
    if (isAbsent(thrown)) return undefined;
    throw thrown;
  }
}

/** Gives the disk one partition with an empty file system. */
export async function format(context: VolumeContext): Promise<void> {
  const { os, options, signal } = context;
  await onceThere(signal, () => os.volumes!.format!(diskOf(context), options.fileSystem, signal));
}

/** Returns where the volume is mounted, or undefined. */
export async function mountedAt(context: VolumeContext): Promise<string | undefined> {
  const volume = await volumeNamed(context, diskOf(context));
  const mounts = volume ? await context.os.volumes!.mountsOf(volume, context.signal) : [];
  const { mountPoint } = context.options;
  return mountAt(mounts, mountPoint) ? mountPoint : mounts[0]?.path;
}

/** Gives the volume its drive letter or folder. */
export async function mount(context: VolumeContext): Promise<void> {
  const { options: { mountPoint, fsck, fileSystem }, signal, log } = context;
  const volumes = context.os.volumes!;
  const volume = (await onceThere(signal, async () => {
    const found = await volumes.find(diskOf(context), signal);
    if (!found?.offline) return found;
    await volumes.online!(diskOf(context), signal);
    return await volumes.find(diskOf(context), signal);
  }))!;
  await keepFile(context, volumeFile(context.options.volume), volume.name);
  if (mountAt(await volumes.mountsOf(volume, signal), mountPoint)) return;
  if (fsck) await volumes.repair(volume, fileSystem, signal);
  await volumes.mount({ device: volume.name, path: mountPoint, options: [] }, signal);
  if (await mountedAt(context) === mountPoint) return log.info(`${volume.name} is mounted on ${mountPoint}`);
  throw new Fault(FAULT_CODES.mirror, `${volume.name} can't be mounted on ${mountPoint}`, {
    symptom: "command-failed",
    remedy: "see with mountvol whether another volume is there",
  });
}

/** The driver names its disks by their minor numbers. */
function diskOf({ options }: VolumeContext): string {
  return `DISK=WinDRBD${minorOf(options)}`;
}

async function onceThere<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
  for (let looks = 1;; looks++) {
    try {
      return await work();
    } catch (thrown) {
      if (!isAbsent(thrown) || looks === APPEARS.looks) throw thrown;
      await pause(APPEARS.pauseMs, signal);
    }
  }
}

function isAbsent(thrown: unknown): boolean {
  return thrown instanceof Fault && thrown.symptom === "not-on-server";
}
