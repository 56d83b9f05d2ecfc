/**
 * Records in the history when a check that matters to clients begins to fail, and when it passes again. The journal
 * does not say when a check last passed, or that it recovered within its retries. `outage/interruptions.ts` needs both
 * to date an outage.
 *
 * @module
 */
import type { EngineVerdict } from "../../cluster/events.ts";
import type { GroupState } from "../../cluster/groups/group_state.ts";
import { isPass } from "../../cluster/recovery/evidence.ts";
import { serviceOf } from "../../config/checked_service.ts";
import type { ClusterConfig } from "../../config/config.ts";
import type { CheckEvent } from "./outage/record.ts";

/** The thing that a monitor checks: the service of a group that is online here, or the clients' path to it. */
export interface CheckSubject {
  group: string;
  epoch: number;
  of: "service" | "path";
}

/** Returns the subject of a monitor; undefined if it checks something else, or its group is not online here. */
export function subjectOf(
  name: string,
  { groups, monitors }: Pick<ClusterConfig, "groups" | "monitors">,
  states: readonly Pick<GroupState, "name" | "phase" | "awaited" | "epoch">[],
): CheckSubject | undefined {
  const monitor = monitors.find((one) => one.name === name);
  if (!monitor || !("group" in monitor.recovery.target)) return undefined;
  const { group } = monitor.recovery.target;
  const state = states.find((one) => one.name === group);
  if (state?.phase !== "online" || state.awaited !== null) return undefined;
  const { epoch } = state;
  if (serviceOf(monitor, groups) === group) return { group, epoch, of: "service" };
  const { resources = [] } = groups.find((one) => one.name === group) ?? {};
  const isPath = resources.some(({ type, plugin }) => plugin.address && type === monitor.type);
  return isPath ? { group, epoch, of: "path" } : undefined;
}

/** These symptoms mean that the service responded, and only the check's own credentials or trust settings are wrong. */
const OWN_FAULTS: readonly string[] = ["login-refused", "certificate-invalid", "role-unknown"];

/** Turns the results of one agent's checks into `check-failed` and `check-passed` records. */
export class CheckEvidence {
  /** Monitor -> when its latest passing check began. */
  readonly #passedMs = new Map<string, number>();
  /** Monitor -> its recorded failure. `restarted`: the monitor has restarted since then. */
  readonly #failing = new Map<string, { group: string; restarted: boolean }>();

  constructor(private readonly add: (event: CheckEvent) => void) {}

  /** Call it with every check result. */
  checked(monitor: string, verdict: EngineVerdict, nowMs: number): void {
    if (!isPass(verdict)) return;
    this.#passedMs.set(monitor, nowMs - (verdict.took?.ms ?? 0));
    const { group } = this.#failing.get(monitor) ?? {};
    this.#failing.delete(monitor);
    if (group !== undefined) this.add({ type: "check-passed", group, monitor });
  }

  /** Call it with a check result that the engine has counted as a failure. */
  failed(monitor: string, subject: CheckSubject, verdict: EngineVerdict, nowMs: number): void {
    // A path check that times out has only waited for the cloud's API.
    const isEvidence = verdict.status === "unknown" ? verdict.timedOut && subject.of === "service" : !isPass(verdict);
    if (!isEvidence || OWN_FAULTS.includes(verdict.symptom ?? "")) return;
    if (this.#failing.get(monitor)?.restarted === false) return;
    this.#failing.set(monitor, { group: subject.group, restarted: false });
    const passedMs = this.#passedMs.get(monitor);
    // A crash is dated by its process, because the check before it may be a minute old.
    const passedAgoMs = passedMs === undefined
      ? null
      : Math.round(Math.min(nowMs - passedMs, verdict.intactAgoMs ?? Infinity));
    this.add({
      type: "check-failed",
      ...subject,
      monitor,
      passedAgoMs,
      failedAgoMs: Math.round(verdict.took?.ms ?? 0),
    });
  }

  /** Notes that a monitor was started or stopped, so that its next failure is new evidence. */
  restarted(monitor: string): void {
    const failing = this.#failing.get(monitor);
    if (failing) failing.restarted = true;
  }
}
