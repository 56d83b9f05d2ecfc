/**
 * The names that a plan may use: its actions, their parameters, and the roles. An action that misses its target does
 * nothing, so a name that nothing reads would silently remove a fault from every history.
 *
 * @module
 */
import { rejectUnknown } from "../../core/simulation/options.ts";
import { FLAGS, type Plan } from "./plan.ts";

/** The roles that the action `roles` assigns, and that a parameter names as `@carrier`. */
export const ROLES = ["carrier", "friend", "challenger", "group", "fourth", "fifth"] as const;

/** The parameters of an edit of the configuration (`edits.ts`). */
const EDIT = ["server", "edit", "pick", "name", "detection", "for"];

/** Action -> its parameters. An action can't read any other (`Params` in `runner.ts`). */
export const PARAMETERS: Readonly<Record<string, readonly string[]>> = {
  // runner.ts
  "acquaint": [],
  "add-group": ["group"],
  "ail": ["server", "group", "finds", "times"],
  "ask": ["server", "op", "group", "drained", "stopped", "discarded", "to", "monitor", "force", "for"],
  "clock": ["server", "rate", "offset"],
  "cloud": ["latency", "throttled", "reply-lost", "late", "late-by", "deadline"],
  "copies": ["server", "blank", "fail"],
  "crash": ["server"],
  "cut": ["from", "to"],
  "delete-record": ["group"],
  "disk": ["server", "sync"],
  "down": ["for"],
  "fence": ["send", "stop", "fails", "slow", "slow-by", "answer-lost", "answer", "deadline"],
  "first-verdict": ["in"],
  "foreign-thaw": ["server"],
  "forge": ["server", "as"],
  "forget-loss": ["server"],
  "grow": ["server"],
  "hang": ["server", "for"],
  "heal": [],
  "install": ["server", "speaks"],
  "kill": ["server"],
  "leave": ["server"],
  "link": ["server", "late"],
  "lose-disk": ["server"],
  "manners": ["server", "activate", "activate-fails", "deactivate", "deactivate-fails", "emergency-stop"],
  "mend": ["from", "to"],
  "mirror-link": ["cut"],
  "mistake": ["server", "group"],
  "narrow": ["ways"],
  "network": ["cut", "reach", "or-all-if-acquainted"],
  "pause": ["server", "for", "events-first"],
  "preexisting": ["server", "group", "unknown"],
  "previous-release": ["server", "upgraded"],
  "processor": ["server", "step"],
  "reach": ["what", "servers"],
  "rekey": ["server", "key"],
  "remove": ["server"],
  "restart-agent": ["server", "for"],
  "retime": ["server", "detection"],
  "roles": ["pick"],
  "self-fencing": ["server", "exit", "freeze", "stalls", "fails"],
  "service-crashes": ["server", "group"],
  "service-fails-to-start": [],
  "service-flaps": ["group", "for"],
  "service-starts": ["in"],
  "slow-stop": ["server", "for", "early", "sight"],
  "start": ["server"],
  "step": ["server", "by"],
  "suspend": ["server", "for"],
  "sweeps": ["server", "for", "fails"],
  "take-file": ["server"],
  "tearing": ["share"],
  "tie-breaker-dead": [],
  "upgrade": ["server", "for"],
  "weather": ["loss", "duplicates", "delay"],
  "wipe": ["server"],
  "witness": ["latency", "lost", "throttled", "slow", "slow-by", "reply-lost", "stale", "outage"],
  // applies.ts
  "apply": [...EDIT, "without", "gone", "lost", "works", "watched", "unasked"],
  "edit": [...EDIT, "except", "also"],
  "launch": ["server"],
  "terminate": [],
  // aws_outages.ts
  "api": ["server", "fault", "silent", "late-by"],
  "move": ["server", "to", "group", "force"],
  "reroute": ["for"],
};

const FIELDS = ["seed", "kind", "groups", "quietMs", "actions", ...FLAGS];
const ACTIONS = Object.keys(PARAMETERS);

/** Throws if the plan has a field, an action, a parameter or a role that the simulator does not know. */
export function checkNames(plan: Plan): void {
  rejectUnknown("a plan", Object.keys(plan), FIELDS);
  rejectUnknown("the actions of a plan", plan.actions.map(({ what }) => what), ACTIONS);
  for (const { what, params } of plan.actions) {
    rejectUnknown(`the parameters of ${what}`, Object.keys(params), PARAMETERS[what]!);
    for (const value of Object.values(params)) {
      if (typeof value === "string" && value.startsWith("@")) rejectUnknown("the roles", [value.slice(1)], ROLES);
    }
  }
}
