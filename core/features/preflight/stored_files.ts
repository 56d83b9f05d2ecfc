/**
 * Checks whether this version of Baton can use the state and history files that an agent has written on this server.
 * For all other checks, `baton check --here` relies on the running agent. But that agent may be another version, and
 * this command is how an operator tests the next version before stopping anything.
 *
 * @module
 */
import type { PreflightState, ReportedFinding } from "../../agent/reports.ts";
import { versionMismatchIn } from "../history/store.ts";
import { FrozenDefinitions } from "../../agent/groups/frozen_definitions.ts";
import { StateError } from "../../agent/state/state_directory.ts";
import { storedState } from "../../agent/state/state_file.ts";
import { isInForce, NO_PIN } from "../../cluster/freeze/pin.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { errorFinding, type Finding, unknownFinding, warningFinding } from "../../plugin/finding.ts";
import { readinessOf, sorted } from "./report.ts";
import { VERSION } from "../../cli/version.ts";

/**
 * Adds to this server's preflight the findings about the stored files, and `records`, the findings about the witness's
 * records.
 */
export async function withStoredFiles(
  config: ClusterConfig,
  found: PreflightState,
  records: readonly ReportedFinding[],
): Promise<PreflightState> {
  if (found.own === null) return found;
  const { server, version, findings } = found.own;
  const more = [
    ...records,
    ...(await stateFindings(config, server, version)).map((finding) => ({ ...finding, group: "*" })),
    ...historyFindings(config.stateDir, version).map((finding) => ({ ...finding, group: null })),
  ];
  if (more.length === 0) return found;
  const own = { ...found.own, findings: sorted([...findings, ...more]) };
  // Keep a negative result, because the agent has reasons for it that are not among the findings.
  const readiness = found.readiness.map((one) =>
    one.server === server && one.ready !== false ? readinessOf(one.group, server, own) : one
  );
  return { ...found, own, readiness };
}

/** Returns whatever would keep an agent of this version from using the complete stored state of `server`. */
export async function stateFindings(config: ClusterConfig, server: string, version: string): Promise<Finding[]> {
  const { stateDir, cluster } = config;
  const subject = `state ${stateDir}`;
  try {
    const { state, damage } = await storedState(stateDir, { cluster, server });
    // An agent that starts while a group is frozen must find the same resource definitions as at the freeze.
    const isFrozen = (group: string) => isInForce(state?.pins[group]?.[server] ?? NO_PIN);
    await new FrozenDefinitions(stateDir, server).check(config, isFrozen);
    const remedy =
      "at its next start, the agent would set the damaged file aside and recover the lost state from the " +
      "other servers";
    return damage.map((problem) => warningFinding(subject, FAULT_CODES.stateDirectory, problem, remedy));
  } catch (thrown) {
    if (!(thrown instanceof StateError)) return unreadableFindings(subject, thrown, version);
    return [errorFinding(subject, FAULT_CODES.stateDirectory, thrown.what, thrown.remedy)];
  }
}

/** Checks the history database. A problem is only a warning, because an agent works without its history. */
function historyFindings(stateDir: string, version: string): Finding[] {
  const subject = `history ${stateDir}`;
  try {
    const versionProblem = versionMismatchIn(stateDir);
    if (versionProblem === undefined) return [];
    const remedy = "rename or move this history file, so that this version of Baton can create a new one. Until " +
      "then, this version can't record any history";
    return [warningFinding(subject, FAULT_CODES.stateDirectory, versionProblem, remedy)];
  } catch (thrown) {
    return unreadableFindings(subject, thrown, version);
  }
}

/**
 * Reports files that could not be read. `version` is the version that ran the preflight. If that is this version,
 * denied access is ignored, because the agent can use its own files.
 */
function unreadableFindings(subject: string, thrown: unknown, version: string): Finding[] {
  if (thrown instanceof Deno.errors.PermissionDenied && version === VERSION) return [];
  const message = `can't check whether this version of Baton can use the files in the agent's state directory: ` +
    (thrown as Error).message;
  return [
    unknownFinding(
      subject,
      FAULT_CODES.stateDirectory,
      message,
      "to check these files, run the command again as the user that runs the agent",
    ),
  ];
}
