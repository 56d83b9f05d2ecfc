/**
 * A *tag* is a unique timer slack value that shows which resource a process descends from, after PAM has moved the
 * process out of the resource's cgroup.
 *
 * By then, no other trace of its origin may be left: `sudo su -` clears the environment, resets the limits and starts a
 * new session, and a daemon outlives its parents. But every process inherits the timer slack of its parent, even across
 * a change of user, and root can read it (PR_SET_TIMERSLACK in prctl(2)). So each resource gets its own slack, at most
 * 10 microseconds above the kernel's default. A program that sets its slack, or has a real-time priority, loses the
 * tag.
 *
 * A file named after each tag reserves it, and contains the owner.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { FENCING_DIR } from "./run_directory.ts";

const TAGS_DIR = `${FENCING_DIR}/tags`;
/** The directory of logind's records. Without it, no process is moved. */
export const SESSIONS_DIR = "/run/systemd/sessions";
export const DEFAULT_SLACK_NS = 50_000;
const TAGS = 10_000;
/** The number of tags that are tried for one owner. */
const PROBES = 64;

const reserved = new Map<string, number>();

/** Returns the tag of an owner: the mark of a resource, or the name of a unit. Undefined if there can be none. */
export function tagOf(owner: string): number | undefined {
  if (reserved.has(owner)) return reserved.get(owner);
  if (Deno.build.os !== "linux" || !existsSync(SESSIONS_DIR)) return undefined;
  try {
    const tag = reserve(owner);
    if (tag !== undefined) reserved.set(owner, tag);
    return tag;
  } catch {
    // The agent is not root, or /run is full.
    return undefined;
  }
}

function reserve(owner: string): number | undefined {
  Deno.mkdirSync(TAGS_DIR, { recursive: true, mode: 0o755 });
  const first = createHash("sha256").update(owner).digest().readUInt32BE();
  for (let probe = 0; probe < PROBES; probe++) {
    const tag = DEFAULT_SLACK_NS + 1 + (first + probe) % TAGS;
    try {
      Deno.writeTextFileSync(join(TAGS_DIR, String(tag)), owner, { createNew: true });
      return tag;
    } catch (error) {
      if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
      if (ownerOfTag(tag) === owner) return tag;
    }
  }
  return undefined;
}

/** Returns the owner of the tag that a process has; undefined if it has none. */
export function ownerOfProcess(pid: number): string | undefined {
  const tag = Number(read(`/proc/${pid}/timerslack_ns`));
  return tag > DEFAULT_SLACK_NS ? ownerOfTag(tag) : undefined;
}

function ownerOfTag(tag: number): string | undefined {
  return read(join(TAGS_DIR, String(tag))) || undefined;
}

function read(path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return "";
  }
}
