/**
 * Checks that only root and the agent's account can change what the agent reads, as sudo and ssh do. The agent runs
 * plugins and scripts with its own privileges, so anyone who can write its configuration, a plugin, or a parent
 * directory has those privileges too.
 *
 * @module
 */
import { dirname, join, resolve } from "node:path";
import { rightsOf } from "../win32/security.ts";
import { type PathRole, untrustedWriter } from "./windows_rights.ts";

/** Write permission for others than the owner and the group. */
const OTHERS = 0o002;
const GROUP = 0o020;
/** The sticky bit: in such a directory, users can't remove or replace each other's files. */
const STICKY = 0o1000;
/** The maximum number of symbolic links to follow; a longer chain counts as a loop. */
const MAX_LINKS = 40;
const CONSEQUENCE = "anyone with write access to it can run code with the agent's privileges";

/** The owner and the mode of a file. */
type OwnerAndMode = Pick<Deno.FileInfo, "uid" | "gid" | "mode" | "isDirectory" | "isSymlink">;

/** A file or directory that other accounts could change. */
export interface Exposed {
  /** The path, its owner, its mode, and the consequence, without a full stop. */
  message: string;
  /** The advice, as a clause. */
  remedy: string;
}

/** The account on whose behalf the check is made. */
export interface Account {
  uid: number | null;
  gid: number | null;
  /** Its SID on Windows. Absent: that of this process. */
  sid?: string;
}

/** The account of the service on this machine. */
export const SERVICE_ACCOUNT: Account = Deno.build.os === "windows"
  ? { uid: null, gid: null, sid: "S-1-5-18" }
  : { uid: 0, gid: 0 };

/** The account of this process. It has no ids on Windows. */
let SELF: Account = { uid: Deno.uid(), gid: Deno.gid() };

/** Makes root also trust the files of this account from now on. Only for an account that can become root anyway. */
export function trustAccount(account: Account): void {
  SELF = account;
}

/**
 * Checks whether accounts other than root and `self` can change `path`, directly or through a parent directory or a
 * link. Returns undefined if they can't, or if `path` does not exist. Throws the system's error if it can't be
 * inspected.
 */
export async function findUnsafePermissions(path: string, self: Account = SELF): Promise<Exposed | undefined> {
  const windows = Deno.build.os === "windows";
  if (self.uid === null && !windows) return undefined;
  const waiting = [resolve(path)];
  const seen = new Set<string>();
  for (let links = 0; waiting.length > 0;) {
    const file = waiting.pop()!;
    for (const one of [...directoriesTo(file), file]) {
      if (seen.has(one)) continue;
      seen.add(one);
      let info: Deno.FileInfo;
      try {
        info = await Deno.lstat(one);
      } catch (error) {
        if (error instanceof Deno.errors.NotFound) return undefined;
        throw error;
      }
      const found = windows
        ? await exposedOnWindows(one, one === file ? "itself" : "above", self.sid)
        : exposedByMode(one, info, self);
      if (found !== undefined) return found;
      if (!info.isSymlink) continue;
      if (++links > MAX_LINKS) throw new Error(`${path} resolves through more than ${MAX_LINKS} symbolic links`);
      // The target of the link is checked by its own path.
      const target = resolve(dirname(one), await Deno.readLink(one));
      waiting.push(one === file ? target : join(target, file.slice(one.length + 1)));
      break;
    }
  }
  return undefined;
}

/** Returns the finding and its remedy as one sentence. */
export function adviceFor({ message, remedy }: Exposed): string {
  return `${message}; ${remedy}`;
}

/** Checks one file or directory on Windows, without its parents. */
export async function exposedOnWindows(path: string, place: PathRole, self?: string): Promise<Exposed | undefined> {
  const rights = await rightsOf(path);
  const writer = rights && untrustedWriter(path, rights, place, self);
  return writer && { message: `${path} ${writer.who}: ${CONSEQUENCE}`, remedy: `run \`${writer.remedy}\`` };
}

/** Checks one file or directory by its mode, without its parents. */
export function exposedByMode(
  path: string,
  { uid, gid, mode, isDirectory, isSymlink }: OwnerAndMode,
  self: Account = SELF,
): Exposed | undefined {
  if (uid === null || mode === null) return undefined;
  const shown = `${path} is owned by ${accountName(uid)} and has mode ${(mode & 0o7777).toString(8).padStart(4, "0")}`;
  if (uid !== 0 && uid !== self.uid) {
    const owner = self.uid === 0 ? "root" : String(self.uid);
    const remedy = path === accountRow(uid)?.[5] || /^\/home\/[^/]+$/.test(path)
      ? "move Baton's files (configuration, key, plugins) out of that home directory, for example to /etc/baton; " +
        "`baton install --now` does that for cluster.yaml"
      : `run \`chown ${isSymlink ? "-h " : ""}${owner} ${path}\``;
    return { message: `${shown}: ${CONSEQUENCE}`, remedy };
  }
  // A link has no mode of its own.
  if (isSymlink || (isDirectory && (mode & STICKY) !== 0)) return undefined;
  if ((mode & OTHERS) !== 0) {
    return { message: `${shown}: it is world-writable, and ${CONSEQUENCE}`, remedy: `run \`chmod go-w ${path}\`` };
  }
  // The account's own group usually has no other members.
  if ((mode & GROUP) !== 0 && gid !== 0 && gid !== self.gid) {
    return {
      message: `${shown}: it is writable by group ${gid}, and ${CONSEQUENCE}`,
      remedy: `run \`chmod g-w ${path}\``,
    };
  }
  return undefined;
}

/** Returns the directories that contain `path`, from the top down. */
function directoriesTo(path: string): string[] {
  const directories: string[] = [];
  for (let at = dirname(path);; at = dirname(at)) {
    directories.unshift(at);
    if (at === dirname(at)) return directories;
  }
}

/** Returns the name of an account, with its number. */
export function accountName(uid: number | null): string {
  if (uid === null) return "an unknown account";
  if (uid === 0) return "root";
  const name = accountRow(uid)?.[0];
  return name ? `${name} (uid ${uid})` : `uid ${uid}`;
}

function accountRow(uid: number): string[] | undefined {
  try {
    return Deno.readTextFileSync("/etc/passwd").split("\n").map((row) => row.split(":")).find((row) =>
      row[2] === String(uid)
    );
  } catch {
    return undefined;
  }
}
