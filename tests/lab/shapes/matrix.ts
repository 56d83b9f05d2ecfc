/** The service matrix: each cell takes one shape through one event, on two servers with a witness. */
import { createHash } from "node:crypto";
import type { Release } from "../../kit/guests/image.ts";
import type { Rule } from "./oracle.ts";
import { parsePlan } from "./plan.ts";
import type { Episode } from "./run.ts";
import { SABOTAGES } from "./sabotages.ts";

const DRAWN_SHAPES = 5;

/** An event: its steps, and the shapes that it gets in the standard matrix. Without a list, it gets all. */
export interface Event {
  steps: string;
  shapes?: readonly string[];
}

/** The events by their names. */
export const EVENTS: Readonly<Record<string, Event>> = {
  "switchover": { steps: "move NAME n2 on n1 +0" },
  "partition": { steps: "partition n1 +0" },
  "long-outage": { steps: "long-outage +15" },
  "short-outage": { steps: "short-outage +5", shapes: ["simple", "oneshot", "su-login-unit", "exec"] },
  "crash": {
    steps: "crash NAME +0",
    shapes: ["forking", "restart-always", "lock", "required-daemon", "init-script", "ocf", "recovers-in-place"],
  },
  "hang": { steps: "hang NAME +0", shapes: ["notify", "part-of", "su-login-script"] },
  "stall": { steps: "stall NAME +5", shapes: ["busy", "working", "hung"] },
  "agent-kill": {
    steps: "agent-kill n1 +0",
    shapes: ["simple", "slow-stop", "binds-to", "unneeded-required", "runuser-script", "pausable-script"],
  },
  "agent-hang": { steps: "agent-hang n1 +0", shapes: ["simple", "lock", "su-login-unit", "pausable-script", "exec"] },
  "agent-restart": { steps: "agent-restart n1 +0", shapes: ["template", "socket", "su-login-script", "exec"] },
  "baton-restart": { steps: "baton-restart n1 +5", shapes: ["simple", "inherited-output", "ocf"] },
  "reboot": { steps: "reboot n1 +0", shapes: ["target", "slow-stop", "init-script", "exec"] },
  "manual-start": { steps: "manual-start NAME +15", shapes: ["simple", "forking", "notify"] },
};

/** Returns the release on which a cell runs. The next seed gives it the other one. */
export function releaseFor(name: string, seed: number): Release {
  return (createHash("sha256").update(name).digest()[0]! + seed) % 2 === 0 ? 12 : 13;
}

/** Returns the drawn shapes of the matrix. Each seed has others. */
export function drawnShapes(seed: number): string[] {
  return Array.from({ length: DRAWN_SHAPES }, (_, index) => `drawn-${DRAWN_SHAPES * (seed - 1) + index + 1}`);
}

export function isStandard(shape: string, event: string): boolean {
  if (event === "crash" && shape.startsWith("drawn-")) return true;
  return EVENTS[event]!.shapes?.includes(shape) ?? true;
}

export function cellOf(shape: string, event: string, seed: number): Episode {
  const name = `${shape}/${event}`;
  const steps = EVENTS[event]!.steps.replace("NAME", shape);
  return { name, plan: parsePlan(`debian ${releaseFor(name, seed)}, 2 servers, ${shape}; ${steps}`) };
}

export function sabotageOf(rule: Rule, seed: number): Episode {
  const [name, { steps }] = [`sabotage/${rule}`, SABOTAGES[rule]];
  const cluster = `debian ${releaseFor(name, seed)}, 2 servers, simple`;
  return { name, plan: parsePlan(steps ? `${cluster}; ${steps}` : cluster), sabotage: rule };
}
