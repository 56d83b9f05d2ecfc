/**
 * Delays this server's claim to a group (its request for votes) briefly, in favour of servers that placement would
 * prefer. They may have started at the same moment, or may be reconnecting after a network partition.
 *
 * @module
 */
import type { GroupRun } from "./group.ts";
import type { HeadStart } from "./head_start.ts";
import type { Intents } from "./intents.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import type { PlacementConstraints } from "./placement_constraints.ts";
import type { Why } from "../reasons/why.ts";
import type { Voter } from "../votes/voter.ts";

/** The waits of this server for preferred servers. */
export class PreferredServerWait {
  constructor(
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voter: Voter,
    private readonly intents: Intents,
    private readonly placementConstraints: PlacementConstraints,
    private readonly headStart: HeadStart,
  ) {}

  /** Returns why this server gives others more time before it claims; undefined if it does not. */
  whyWait(run: GroupRun, chosenMs: number): Why | undefined {
    return this.#waitAfterStart(run) ?? this.#waitAfterPartition(run, chosenMs) ?? this.headStart.waitsFor(run);
  }

  /**
   * Returns the servers that placement would prefer to this one if they were eligible. That is all of them if an
   * exclusion rule or a drain applies here (`crowded`).
   */
  #preferredServers(run: GroupRun): string[] {
    const { me } = this.local;
    const { crowded } = this.placementConstraints.of(run);
    if (crowded !== undefined) return run.spec.servers.filter((server) => server !== me);
    const lastVoteRecord = run.spec.policy === "last" ? this.voter.voteRecord(run.name) : undefined;
    if (lastVoteRecord?.won && lastVoteRecord.holder === me) return [];
    const ownIndex = run.spec.servers.indexOf(me);
    return run.spec.servers.filter((server, index) =>
      index < ownIndex || (lastVoteRecord?.won && lastVoteRecord.holder === server)
    );
  }

  /** After this server's start, waits for preferred servers to become reachable and ready. */
  #waitAfterStart(run: GroupRun): Why | undefined {
    const { startedMs, spec: { timing: { detectionMs } } } = this.local;
    // The wait counts from when this engine first had the group (`bornMs`). So it also applies to a group that a new
    // configuration has added, which other servers may apply a moment later.
    const untilMs = run.bornMs + detectionMs;
    if (this.local.nowMs >= untilMs || this.intents.pendingMoveTarget(run.name) === this.local.me) return undefined;
    const preferred = this.#preferredServers(run);
    const leftMs = Math.ceil(untilMs - this.local.nowMs);
    const wait = { kind: "comes-before", group: run.name, leftMs } as const;
    for (const server of preferred) {
      if (!this.peers.everHeard(server)) {
        if (this.local.nowMs >= startedMs + detectionMs) continue;
        return { ...wait, server, for: "to-be-heard" };
      }
      const report = this.peers.groupReport(server, run.name);
      if (!report && this.peers.isReachable(server) && !this.peers.left(server)) {
        return { ...wait, server, for: "to-hear" };
      }
      const isInStartupCleanup = report && !report.ready && !report.idle && report.status === "offline";
      if (isInStartupCleanup) return { ...wait, server, for: "to-get-ready" };
    }
    return undefined;
  }

  /**
   * After a network partition, waits one heartbeat interval for preferred servers to report that they are ready again.
   */
  #waitAfterPartition(run: GroupRun, chosenMs: number): Why | undefined {
    if (this.local.nowMs - chosenMs >= this.local.spec.timing.intervalMs) return undefined;
    const notReadyYet = this.#preferredServers(run).find((server) => {
      const isReachable = this.peers.isReachable(server) && !this.peers.left(server) && !this.peers.died(server);
      const report = isReachable && this.peers.groupReport(server, run.name);
      return report && !report.ready && report.status === "offline";
    });
    return notReadyYet === undefined ? undefined : { kind: "comes-before-soon", server: notReadyYet };
  }
}
