/**
 * Tells whether a disk has failed while its mirror was idle (`CopyLook.failedIdle`).
 *
 * DRBD shows roles only at each poll, and the mirror may be used and released between two of them. So a poll's finding
 * is dropped before each mount, even if that poll is still running. It is kept in memory only, and a poll that fails
 * replaces it too: without a finding, the disk counts as in use.
 *
 * @module
 */
import type { PluginContext } from "../../core/plugin/contract.ts";

type Context = Pick<PluginContext, "memory" | "name">;

/** The result of one poll. */
interface Finding {
  isIdle: boolean;
}

/**
 * Ends a poll. `isIdle` says that it saw both replicas in sync and unused. Returns whether the previous poll saw that,
 * and this server has not used the mirror since.
 */
type EndPoll = (isIdle: boolean) => boolean;

/** Memory key. Maps a resource to the finding of its latest poll. */
const FINDINGS = {};

function findingsIn({ memory }: Context): Map<string, Finding> {
  const known = memory.get(FINDINGS) as Map<string, Finding> | undefined ?? new Map<string, Finding>();
  memory.set(FINDINGS, known);
  return known;
}

/** Call this before a poll reads DRBD's state. */
export function beginPoll(context: Context): EndPoll {
  const findings = findingsIn(context);
  const wasIdle = findings.get(context.name)?.isIdle ?? false;
  const finding: Finding = { isIdle: false };
  findings.set(context.name, finding);
  return (isIdle) => {
    finding.isIdle = isIdle;
    return wasIdle && findings.get(context.name) === finding;
  };
}

/** Call this after a promotion, before the resource is online and clients can write. */
export function beginUse(context: Context): void {
  findingsIn(context).delete(context.name);
}
