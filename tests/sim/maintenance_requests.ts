/**
 * Adds random maintenance requests to a history, amid its other faults: drains, suspended monitors and resets, and
 * their ends. Uses its own random stream, so the rest of the history is unaffected.
 */
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";

/** Share of the histories in which there are some. */
const SHARE = 0.25;
/** Share of these in which a server is maintained at the end (`maintenance.ts`). */
const MAINTAINED = 0.5;
const MOST = 8;
/** When the first one comes, in milliseconds. */
const FIRST_MS = 2_000;
/** How long a monitor is suspended for, in milliseconds. */
const SUSPENDED_MS: readonly [number, number] = [500, 15_000];

/** Adds the requests to a plan. Returns whether a server is maintained at the end. */
export function drawMaintenance(seed: number, spec: ClusterSpec, draft: Draft): boolean {
  const random = new Random(seed ^ 0x1b56c4e9);
  if (!random.chance(SHARE)) return false;
  const count = 1 + Math.floor(random.next() * MOST);
  for (let asked = 0; asked < count; asked++) {
    const atMs = Math.round(random.between(FIRST_MS, Math.max(FIRST_MS, draft.nowMs)));
    const op = random.pick(["drain", "drain", "undrain", "suspend", "suspend", "resume", "reset"] as const);
    const about = op.endsWith("drain")
      ? { drained: random.pick(spec.servers), force: op === "drain" && random.chance(0.2) || undefined }
      : op === "reset"
      ? { group: random.pick(spec.groups).name }
      : { monitor: random.pick(spec.monitors).name };
    const time = op === "suspend" ? { for: Math.round(random.between(...SUSPENDED_MS)) } : {};
    draft.act("ask", { server: random.pick(spec.servers), op, ...about, ...time }, atMs - draft.nowMs);
  }
  return random.chance(MAINTAINED);
}
