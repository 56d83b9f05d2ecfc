/** Adds random faults of the mirror disk to a history, on top of its other faults. */
import { Random } from "../../core/simulation/random.ts";
import type { Plan } from "./plan.ts";
import type { Draft } from "./draft.ts";

/** Share of the histories with mirrored data. */
const MIRRORED = 0.25;
/** Faults of one history. */
const FAULTS: readonly [number, number] = [1, 7];
/** Share of these histories in which an operator discards the writes of a server. */
const DISCARDED = 0.2;
/** Configuration changes to servers or groups would change which server has which replica. */
const CHANGES_SERVERS: ReadonlySet<string> = new Set(["grow", "remove", "add-group"]);

/** Returns whether the data of a history is mirrored. A null `seed` asks for mirrored data wherever possible. */
export function isMirrored(seed: number | null, actions: Plan["actions"]): boolean {
  return (seed === null || new Random(seed ^ 0x1f83d9ab).chance(MIRRORED)) &&
    !actions.some(({ what }) => CHANGES_SERVERS.has(what));
}

/** Adds mirror faults between the beginning of the plan and its current time. */
export function drawMirrorFaults(seed: number, draft: Draft): void {
  const random = new Random(seed ^ 0x5be0cd19);
  const untilMs = draft.nowMs;
  if (random.chance(DISCARDED)) {
    const [server, discarded] = random.pick([["server1", "server2"], ["server2", "server1"]]);
    const inMs = random.between(3_000, Math.max(4_000, untilMs)) - untilMs;
    draft.act("ask", { server, op: "discard", group: "failover1", discarded }, inMs);
  }
  const count = Math.round(random.between(...FAULTS));
  for (let fault = 0; fault < count; fault++) {
    const inMs = random.between(3_000, Math.max(4_000, untilMs)) - untilMs;
    const server = random.pick(["server1", "server2"]);
    const kind = random.pick(["link", "apart", "apart", "disk", "disk", "blank", "crash"]);
    const forMs = random.between(50, 12_000);
    if (kind === "apart") {
      // Only such an active server could continue alone while another one takes over.
      for (const [from, to] of [[server, "all"], ["all", server]]) {
        draft.act("cut", { from, to }, inMs);
        draft.act("mend", { from, to }, inMs + forMs);
      }
    }
    if (kind === "link" || kind === "apart" || kind === "crash") {
      draft.act("mirror-link", { cut: true }, inMs);
      draft.act("mirror-link", {}, inMs + forMs);
    }
    if (kind === "disk") {
      draft.act("copies", { server, fail: true }, inMs);
      draft.act("copies", { server }, inMs + forMs);
    } else if (kind === "blank") draft.act("copies", { server, blank: true }, inMs);
    else if (kind === "crash") draft.act("crash", { server }, inMs + random.between(0, 6_000));
  }
}
