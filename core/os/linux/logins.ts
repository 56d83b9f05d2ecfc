/**
 * The login sessions that the programs of resources open. PAM moves `su -` and `runuser -l` out of the resource's cgroup
 * into a new scope, and they clear the environment, so a daemon that they start has neither cgroup nor mark.
 *
 * pam_systemd(8) takes the desktop name of a session from `XDG_SESSION_DESKTOP` of the program that opens it, and logind
 * keeps that name until the last process of the session has exited. Baton puts the mark there. So a session belongs to a
 * resource only if one of its processes opened it, whatever else began at the same time. The agent stores nothing: the
 * dead man's switch and a later agent find the same sessions.
 *
 * @module
 */
import { join } from "node:path";

/** The variable that labels a session. */
export const LOGIN_VARIABLE = "XDG_SESSION_DESKTOP";
/** A label is this word, followed by the mark of the resource. */
export const LOGIN_PREFIX = "baton";
/** logind's records, in tmpfs. */
const SESSIONS = "/run/systemd/sessions";

/** A session that a resource has opened. */
export interface MarkedLogin {
  /** The mark of the resource. */
  mark: string;
  /** Its cgroup, relative to the mount point. */
  scope: string;
}

/** Returns the sessions that resources have opened. Reads one small file for each session of the machine. */
export function markedLogins(folder = SESSIONS): MarkedLogin[] {
  return recordsIn(folder).flatMap((record) => {
    const [label, uid, scope] = [/^DESKTOP="?([^"\n]*)/m, /^UID=(\d+)$/m, /^SCOPE=(session-\w+\.scope)$/m]
      .map((field) => field.exec(record)?.[1]);
    if (!label?.startsWith(`${LOGIN_PREFIX}:`) || uid === undefined || scope === undefined) return [];
    return [{ mark: label.slice(LOGIN_PREFIX.length), scope: `user.slice/user-${uid}.slice/${scope}` }];
  });
}

/** Returns the marks that the mark of a resource answers to: that of its group, and its own. */
export function marksIn(mark: string): string[] {
  const group = /^:[\w-]+:/.exec(mark)?.[0];
  return group === undefined ? [] : [group, mark];
}

function recordsIn(folder: string): string[] {
  try {
    // The folder also has FIFOs, and reading one would block.
    return [...Deno.readDirSync(folder)].filter(({ isFile }) => isFile).map(({ name }) => read(join(folder, name)));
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
