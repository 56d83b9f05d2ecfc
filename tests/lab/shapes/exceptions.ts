/** The short list of cases in which an episode may be worse than its control. Only safety is a reason. */
import { SLOW_STOP_MS } from "./drawn_shapes.ts";
import { neighborOf } from "./groups.ts";
import type { Difference, Impact } from "./impact.ts";
import type { Plan, Verb } from "./plan.ts";

interface Exception {
  /** It applies only to the plans that have one of these steps. */
  events: readonly Verb[];
  reason: string;
  covers(difference: Difference, plan: Plan, control: Impact): boolean;
}

/** The steps after which a group may run on another server. */
const RELEASING: readonly Verb[] = ["move", "stop", "drain", "partition", "agent-kill", "agent-hang"];

/** An overlap excuses only a harm to its own group. */
const overlapped = ({ overlaps = [] }: Impact, harm: string): boolean => overlaps.includes(harm.split(" ")[0]!);

export const EXCEPTIONS: readonly Exception[] = [
  {
    events: ["service-stop", "redeploy", "iisreset"],
    reason: "The control was faster because it started a service that an administrator had stopped to work on it.",
    covers: ({ excessMs }) => excessMs !== undefined,
  },
  {
    events: RELEASING,
    reason: "A unit that is tied to the service must not act once its group may run elsewhere.",
    covers({ harm }, plan, control) {
      const [group, role, kind] = harm.split(" ");
      // The worker of a listed shape is part of its service: a control that spared it broke the rule `overlap`.
      if (role === "worker") return kind === "ended" && overlapped(control, harm);
      const neighbor = neighborOf(plan, group!, role!);
      return neighbor !== undefined && neighbor.isTied && (!neighbor.isPulled || kind === "ended");
    },
  },
  {
    events: ["resource-restart"],
    // A restart by systemd 252 spares a part that is tied only by `StopPropagatedFrom=`.
    reason: "A resource starts again only after all of its parts were seen down, so old and new ones never overlap.",
    covers({ harm }, plan) {
      const [group, role, kind] = harm.split(" ");
      const neighbor = neighborOf(plan, group!, role!);
      return neighbor !== undefined && neighbor.isTied && neighbor.isPulled && kind === "ended";
    },
  },
  {
    events: [...RELEASING, "reboot"],
    reason: "The control was faster because it started the group while an old process still acted.",
    covers: ({ harm, excessMs }, _, control) =>
      overlapped(control, harm) && excessMs !== undefined && excessMs <= SLOW_STOP_MS,
  },
];
