/**
 * Unmounts a volume with a few calls of the kernel, as `mountvol /P` does. It starts no program, so it is fast enough
 * for self-fencing, and it succeeds if nothing is mounted, so it can be repeated.
 *
 * @module
 */
import { until } from "../../base/deadline.ts";
import { kernel32 } from "../../win32/kernel32.ts";
import { fromWide, INVALID_HANDLE, wide } from "../../win32/library.ts";

/** The control codes, by their names in winioctl.h. */
export const VOLUME_CONTROLS = {
  FSCTL_LOCK_VOLUME: 0x9_0018,
  FSCTL_DISMOUNT_VOLUME: 0x9_0020,
  IOCTL_VOLUME_OFFLINE: 0x56_c00c,
} as const;
const [READ_AND_WRITE, SHARE_ALL, OPEN_EXISTING] = [0xc000_0000, 3, 3];

/** The functions that an unmount calls. */
export type VolumeCalls = Pick<
  ReturnType<typeof kernel32>,
  "GetVolumeNameForVolumeMountPointW" | "CreateFileW" | "DeviceIoControl" | "DeleteVolumeMountPointW" | "CloseHandle"
>;

/** Flushes the volume at a drive letter or directory, invalidates its open files, and takes it offline. */
export function unmountVolume(path: string, signal: AbortSignal, calls: VolumeCalls = kernel32()): Promise<void> {
  return until(unmount(path.replace(/\\?$/, "\\"), calls), signal);
}

async function unmount(root: string, calls: VolumeCalls): Promise<void> {
  const name = new Uint8Array(256);
  if (!await calls.GetVolumeNameForVolumeMountPointW(wide(root), name, name.length / 2)) return;
  // With its trailing backslash, the name would refer to the root directory instead of the volume.
  const device = wide(fromWide(name).slice(0, -1));
  const volume = await calls.CreateFileW(device, READ_AND_WRITE, SHARE_ALL, null, OPEN_EXISTING, 0, 0n);
  if (volume === INVALID_HANDLE) throw new Error(`the volume at ${root} can't be opened`);
  const control = (code: number) => calls.DeviceIoControl(volume, code, null, 0, null, 0, new Uint32Array(1), null);
  try {
    // The lock fails while files are open. The dismount then invalidates them.
    await control(VOLUME_CONTROLS.FSCTL_LOCK_VOLUME);
    if (!await control(VOLUME_CONTROLS.FSCTL_DISMOUNT_VOLUME)) throw new Error(`${root} can't be dismounted`);
    // Until it is offline, the next access would mount it again. Its path stays until then, so that a retry finds it.
    if (!await control(VOLUME_CONTROLS.IOCTL_VOLUME_OFFLINE)) throw new Error(`${root} can't be taken offline`);
    if (!await calls.DeleteVolumeMountPointW(wide(root))) throw new Error(`the mount point ${root} can't be removed`);
  } finally {
    calls.CloseHandle(volume);
  }
}
