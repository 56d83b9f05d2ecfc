/**
 * Reads the table of mounts that the kernel has for each process (`/proc/PID/mountinfo`). Pure.
 *
 * @module
 */
import type { Mount } from "../volumes.ts";

/** Returns the mounts in their order, the latest last. */
export function parseMounts(mountinfo: string): Mount[] {
  return mountinfo.split("\n").flatMap((line) => {
    const [before = "", after = ""] = line.split(" - ");
    const [, , number = "", , path = "", options = ""] = before.split(" ");
    const [fsType = "", device = "", superOptions = ""] = after.split(" ");
    if (number === "" || path === "") return [];
    // The mount itself can be read-only, or the whole file system; the kernel sets the second after errors.
    const readOnly = [options, superOptions].some((list) => list.split(",").includes("ro"));
    return [{ path: unescaped(path), device: unescaped(device), number, fsType, readOnly }];
  });
}

/**
 * Returns whether other servers may use a mounted file system. FUSE counts as shared, because that can't be determined.
 */
export function isShared({ fsType }: Mount): boolean {
  return /^(?:nfs4?|cifs|smb3|ceph|lustre|gfs2|ocfs2|gpfs|beegfs|afs|9p|virtiofs|fuse(?:\..*)?)$/.test(fsType);
}

/** Writes a path as the kernel does in the table. */
export function escaped(path: string): string {
  return path.replace(/[ \t\n\\]/g, (found) => `\\${found.charCodeAt(0).toString(8).padStart(3, "0")}`);
}

/** Decodes the kernel's octal escapes in names. */
function unescaped(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8)));
}
