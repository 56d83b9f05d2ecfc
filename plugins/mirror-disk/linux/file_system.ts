/**
 * The file system on the device of a mirror.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import type { VolumeContext } from "../system.ts";

/** Makes an empty one. */
export async function format({ exec, options: { fileSystem, device } }: VolumeContext): Promise<void> {
  const { status, stderr } = await exec([`mkfs.${fileSystem}`, "-q", device]);
  if (status === 0) return;
  throw new Fault(
    FAULT_CODES.mirror,
    `mkfs.${fileSystem} ended with status ${status}: ${stderr.trim().slice(0, 300)}`,
    {
      symptom: "command-failed",
      remedy:
        `the mirror is new and has no data: promote it with drbdadm primary, and make the file system on ${device}`,
    },
  );
}

/** Returns where the device is mounted, or undefined. */
export async function mountedAt({ files, options }: VolumeContext): Promise<string | undefined> {
  const mounts = await files.read("/proc/self/mounts") ?? "";
  return mounts.split("\n").map((line) => line.split(" ")).find(([what]) => what === options.device)?.[1];
}

/** Checks it if that is wanted, and mounts it. */
export async function mount(context: VolumeContext): Promise<void> {
  const { options: { device, mountPoint, fileSystem, mountOptions, fsck, volume }, exec, files, log } = context;
  if (await mountedAt(context) === mountPoint) return;
  if (fsck) {
    const { status, lastLines = [] } = await exec(["fsck", "-p", "-t", fileSystem, device]);
    // 1: it has repaired something.
    if (status > 1) {
      throw new Fault(FAULT_CODES.mirror, `fsck of ${device} ended with status ${status}: ${lastLines.at(-1) ?? ""}`, {
        symptom: "command-failed",
        remedy: `repair the file system by hand: fsck ${device}`,
      });
    }
  }
  // Its folder may be on an earlier volume, which is empty when it is new.
  if (volume > 0 && await files.stat(mountPoint) === null) await exec(["mkdir", "-p", mountPoint]);
  const { stderr } = await exec(["mount", "-t", fileSystem, "-o", mountOptions, device, mountPoint]);
  if (await mountedAt(context) !== mountPoint) {
    throw new Fault(FAULT_CODES.mirror, `${device} can't be mounted on ${mountPoint}: ${stderr.trim().slice(0, 300)}`, {
      symptom: "command-failed",
      remedy: `see dmesg, and whether ${mountPoint} exists and fileSystem and mountOptions are right; fsck: true ` +
        "repairs a damaged file system",
    });
  }
  log.info(`${device} is mounted on ${mountPoint}`);
}
