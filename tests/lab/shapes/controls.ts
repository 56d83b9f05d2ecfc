/**
 * A *control* is an episode's plan under an earlier release, or on a single server that has only systemd.
 *
 * @module
 */
import { isSince, LATEST, type Release, RELEASES, THIRD } from "../../e2e/releases/releases.ts";
import { groupsOf, unitOf } from "./groups.ts";
import { isWindows, type Plan, type Verb } from "./plan.ts";

export const SINGLE = "single";
/** The names of the controls. The lab's configurations are written for 0.3.0 and later. */
export const CONTROLS = [...RELEASES.filter((one) => isSince(one, THIRD)).map(({ name }) => name), SINGLE];
export const DEFAULT_CONTROLS = `${LATEST.name},${SINGLE}`;

/**
 * The steps of a single server. A hang, a reboot or a loss of power spares nothing there, and lasts as long as its
 * operator or its firmware takes, so it gives nothing to compare.
 */
const ALONE: readonly Verb[] = ["crash", "service-restart", "resource-restart", "daemon-reload", "daemon-reexec"];

/** Returns the release of a control; undefined for the single server. */
export function releaseOfControl(control: string | undefined): Release | undefined {
  return RELEASES.find(({ name }) => name === control);
}

/** Returns the plan as a control plays it; undefined if it can't happen there. */
export function planUnder(control: string, plan: Plan): Plan | undefined {
  // The rules for API faults set their own limits, and earlier releases would only double the time of an episode.
  if (plan.aws) return undefined;
  if (control !== SINGLE) return plan.steps.some(({ verb }) => verb === "upgrade") ? undefined : plan;
  if (isWindows(plan)) return undefined;
  if (!groupsOf(plan).every(unitOf) || !plan.steps.every(({ verb }) => ALONE.includes(verb))) return undefined;
  const steps = plan.steps.map((step) => ({
    ...step,
    verb: step.verb === "resource-restart" ? "service-restart" : step.verb,
    ...step.server && { server: "n1" },
  }));
  return { ...plan, steps };
}
