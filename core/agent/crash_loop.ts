/**
 * Lets the groups of an agent that crashes after every start fail over. Each of its starts sends heartbeats, so the
 * other servers would never find it silent for long enough. After a few such starts, it therefore waits before the next.
 *
 * That is safe, because an agent that has not started is an agent that is down. The wait must precede the creation of
 * the engine, which counts the silence of the other servers from then on.
 *
 * A start does not count once it has seen that no group waits for this server: the active server may depend on the
 * vote of even a crashing standby.
 *
 * @module
 */
import { join } from "node:path";
import * as z from "zod/mini";
import { atMost, elapsed } from "../base/deadline.ts";
import { replaceSynced } from "../base/synced_files.ts";
import type { ClusterSpec } from "../cluster/spec.ts";
import { groupTiming } from "../cluster/timing.ts";
import type { View } from "../cluster/view.ts";

/** A loop consists of this many agents in a row that have each lasted less than this time. */
const [LOOP_STARTS, STABLE_MS] = [3, 60_000];
/** The time that a standby gets after the detection time, to fence this server and win the votes. */
const TAKEOVER_MS = 20_000;
const [POLL_MS, DISK_TIMEOUT_MS] = [100, 2_000];

const schema = z.object({ format: z.literal(1), starts: z.int(), atMs: z.number() });

type Group = Pick<View["groups"][number], "carrier" | "intent" | "frozen" | "status" | "byHand" | "servers">;

/** Returns whether another server might take the group over if the server `me` fell silent. */
function waitsFor(me: string, { carrier: activeServer, intent, frozen, status, byHand, servers }: Group): boolean {
  if (frozen || !intent.run || byHand || (activeServer ?? me) !== me) return false;
  // Until the group is online here, this agent may not have heard from its standbys.
  return servers.some(({ name, ready }) => name !== me && (ready || status !== "online"));
}

/** The count of the recent starts that have ended in a crash. No method rejects. */
export class CrashLoop {
  private constructor(private readonly path: string, private readonly crashes: number) {}

  static async read(stateDir: string): Promise<CrashLoop> {
    const path = join(stateDir, "starts.json");
    const stored = await Deno.readTextFile(path).then((text) => schema.parse(JSON.parse(text))).catch(() => null);
    return new CrashLoop(path, stored && Math.abs(Date.now() - stored.atMs) < STABLE_MS ? stored.starts : 0);
  }

  /** Returns how long this start must wait; 0 unless the agent is in a loop. */
  waitMs(spec: ClusterSpec): number {
    const canFailOver = spec.servers.length > 2 || spec.witness || spec.tieBreaker || spec.fence !== undefined;
    if (this.crashes < LOOP_STARTS || !canFailOver) return 0;
    const movable = spec.groups.filter(({ servers, failover }) => servers.length > 1 && failover !== "manual");
    return Math.max(0, ...movable.map((group) => groupTiming(spec, group).detectionMs + TAKEOVER_MS));
  }

  /** Counts this start as a crash, until `clear`. Call it before the first heartbeat. */
  async count(): Promise<void> {
    const text = JSON.stringify({ format: 1, starts: this.crashes % LOOP_STARTS + 1, atMs: Date.now() });
    await atMost(DISK_TIMEOUT_MS, replaceSynced(this.path, text).catch(() => {}));
  }

  /** Clears the count as soon as the silence of the server `me` would help no group. */
  async watch(me: string, groups: () => readonly Group[], signal: AbortSignal): Promise<void> {
    const untilMs = performance.now() + STABLE_MS;
    while (this.crashes > 0 && performance.now() < untilMs && await elapsed(POLL_MS, signal)) {
      if (!groups().some((group) => waitsFor(me, group))) return await this.clear();
    }
  }

  async clear(): Promise<void> {
    await atMost(DISK_TIMEOUT_MS, Deno.remove(this.path).catch(() => {}));
  }
}
