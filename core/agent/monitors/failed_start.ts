/**
 * Detects that a daemon has died while its start is waiting for a monitor to pass. The start then fails at once,
 * instead of at its timeout.
 *
 * A failed check is not enough evidence, because the service may only be slow. Nor is the absence of processes: some
 * starts hand the service to another manager. So the resource's own monitor (its *companion*, which Baton adds for it)
 * must report it as down. For a resource that consists of programs, the processes that its start left must be gone too,
 * since that monitor may also test the health.
 *
 * @module
 */
import { bounded } from "../../base/deadline.ts";
import type { MonitorConfig } from "../../config/config.ts";
import { observedBy } from "../../config/coverage.ts";
import { startingFor } from "../../os/programs.ts";
import { sanitizeVerdict, type Verdict } from "../../plugin/verdict.ts";
import type { Contexts } from "../contexts.ts";

/** The parts of the agent that the detection uses. */
export interface FailedStartParts {
  contexts: Contexts;
  monitors(): readonly MonitorConfig[];
  isSuspended(monitor: string): boolean;
  markOf(group: string): string;
  /** Returns whether the start of a resource left processes that Baton tracks, and all of them have exited. */
  hasExited(group: string, resource: string): boolean;
}

/** Returns the verdict to report if the resource behind a failed check has died; undefined if that is not certain. */
export async function findDeath(
  { checks, recovery }: MonitorConfig,
  parts: FailedStartParts,
  signal: AbortSignal,
): Promise<Verdict | undefined> {
  const target = checks ?? recovery.target;
  if (!("resource" in target)) return undefined;
  const { group, resource } = target;
  const own = parts.monitors().find(({ companionOf }) => companionOf === resource);
  if (own === undefined || parts.isSuspended(own.name)) return undefined;
  const queriesManager = observedBy(own).subject === "service-manager";
  if (!queriesManager && !(own.trustsStart && parts.hasExited(group, resource))) return undefined;
  const runCheck = (within: AbortSignal): Promise<unknown> =>
    startingFor(
      parts.markOf(group),
      () => own.plugin.check(parts.contexts.of({ name: own.name, options: own.options, group }, within)),
    );
  const verdict = await bounded(signal, own.timeoutMs, runCheck).then((result) => sanitizeVerdict(own.type, result))
    .catch(() => undefined);
  if (verdict?.status !== "error" || (queriesManager && verdict.symptom !== "service-down")) return undefined;
  const message = queriesManager ? verdict.message : `all processes of ${resource} have exited (${verdict.message})`;
  return { ...verdict, symptom: "service-down", message };
}
