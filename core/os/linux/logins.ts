/**
 * Attributes login sessions to the resources that opened them. PAM moves `su` and `runuser -l` out of the resource's
 * cgroup into a new scope, and they clear the environment. A daemon that they start therefore has neither the cgroup
 * nor the mark by which Baton normally tracks it (`core/os/marked_processes.ts`).
 *
 * A session belongs to a resource only if it descends from it; starting at the same time is not enough. There are two
 * kinds of evidence. Both are stored in /run, so the dead man's switch and a later agent find the same sessions.
 *
 * - The session's label. pam_systemd(8) takes the desktop name of a session from `XDG_SESSION_DESKTOP` of the program
 *   that opens it, and logind keeps that name until the last process has exited. Baton puts the mark of a script there.
 * - The tag of one of its processes (`process_tags.ts`). Systemd units have only this, and it also survives `sudo`. It
 *   counts only in a session that a change of user has opened: the logins of a managed SSH server belong to their
 *   users.
 *
 * @module
 */
import { join } from "node:path";
import { ownerOfProcess, SESSIONS_DIR } from "./process_tags.ts";

/** The variable that labels a session. */
export const LOGIN_VARIABLE = "XDG_SESSION_DESKTOP";
/** A label is this word, followed by the mark of the resource. */
export const LOGIN_PREFIX = "baton";
/** The PAM services that change the user of a program. */
const USER_CHANGES: readonly string[] = ["su", "su-l", "runuser", "runuser-l", "sudo", "sudo-i"];
/** The maximum number of processes per session whose tag is read. */
const TAGS_READ = 32;

/** A login session. */
export interface Login {
  /** Its cgroup, relative to the mount point. */
  scope: string;
  /** The process that opened it. It may have exited. */
  leader: number;
  isUserChange: boolean;
  /** The mark of the resource, or the name of the unit, that it descends from. */
  owner: string | undefined;
}

/** Returns the sessions of the machine. Reads only files in memory. `processesOf` lists a scope. */
export function readLogins(processesOf: (scope: string) => number[], directory = SESSIONS_DIR): Login[] {
  return recordsIn(directory).flatMap((record) => {
    const field = (name: string, value: string): string | undefined =>
      new RegExp(`^${name}="?(${value})"?$`, "m").exec(record)?.[1];
    const [uid, name] = [field("UID", "\\d+"), field("SCOPE", "session-\\w+\\.scope")];
    if (uid === undefined || name === undefined) return [];
    const scope = `user.slice/user-${uid}.slice/${name}`;
    const isUserChange = USER_CHANGES.includes(field("SERVICE", "[\\w-]+") ?? "");
    const owner = field("DESKTOP", `${LOGIN_PREFIX}:[^"\\n]*`)?.slice(LOGIN_PREFIX.length) ??
      (isUserChange ? processesOf(scope).slice(0, TAGS_READ).values().map(ownerOfProcess).find(Boolean) : undefined);
    return [{ scope, leader: Number(field("LEADER", "\\d+") ?? 0), isUserChange, owner }];
  });
}

/** Returns the marks under which a resource's processes are found: that of its group, and its own. */
export function marksIn(mark: string): string[] {
  const group = /^:[\w-]+:/.exec(mark)?.[0];
  return group === undefined ? [] : [group, mark];
}

function recordsIn(directory: string): string[] {
  try {
    // The directory also has FIFOs, and reading one would block.
    return [...Deno.readDirSync(directory)].filter(({ isFile }) => isFile).map(({ name }) =>
      read(join(directory, name))
    );
  } catch {
    // There is no logind.
    return [];
  }
}

function read(path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    // The session has ended meanwhile.
    return "";
  }
}
