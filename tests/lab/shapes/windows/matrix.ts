/** The cells of the service matrix on Windows. A server costs far more under Wine, so each event has chosen shapes. */
import { type Event, EVENTS } from "../matrix.ts";
import { parsePlan } from "../plan.ts";
import type { Episode } from "../run.ts";

const shared = (event: string, ...shapes: string[]): Record<string, Event> => ({
  [event]: { steps: EVENTS[event]!.steps, shapes },
});

/** The events, with their steps and the shapes that they get in the standard matrix. The longest come first. */
export const WINDOWS_EVENTS: Readonly<Record<string, Event & { beside?: string }>> = {
  "service-stop": { steps: "service-stop NAME on n1 +55", shapes: ["quick"] },
  "upgrade": { steps: "upgrade NAME on n1 +0", shapes: ["batch"], beside: "quick" },
  ...shared("crash", "crash-recovery", "recovery-with-503", "quick", "exec"),
  ...shared("hang", "quick", "batch"),
  ...shared("long-outage", "quick", "two-services", "pausable-batch", "slow-batch"),
  ...shared("partition", "slow-stop", "stuck", "pausable-batch", "net-start"),
  ...shared("switchover", "slow-start", "slow-stop", "stuck", "two-daemons"),
  ...shared("agent-kill", "two-services", "two-daemons"),
  ...shared("agent-hang", "quick"),
  ...shared("baton-restart", "exec"),
  "refuse-login": { steps: "refuse-login NAME +25", shapes: ["sql-server"] },
  "resource-restart": { steps: "resource-restart NAME on n1 +0", shapes: ["two-daemons"] },
  "service-restart": { steps: "service-restart NAME +0", shapes: ["slow-start"] },
  "iisreset": { steps: "iisreset NAME on n1 +0", shapes: ["two-services"] },
  "redeploy": { steps: "redeploy NAME on n1 +0", shapes: ["quick"] },
  // It needs both processors, so it comes last, when the other cells end.
  "agent-stop": { steps: "agent-stop n1 +0", shapes: ["eight-groups"] },
};

export function windowsCellOf(shape: string, event: string): Episode {
  const { steps, beside = shape } = WINDOWS_EVENTS[event]!;
  const cluster = `windows, 2 servers, ${[...new Set([shape, beside])].join("+")}`;
  return { name: `windows/${shape}/${event}`, plan: parsePlan(`${cluster}; ${steps.replace("NAME", shape)}`) };
}
