/**
 * Whether this server may take a group over from its former holder: the votes that agree, the fence that must have
 * stopped the holder, and what became of it.
 *
 * @module
 */
import { isRestart, OFF_BOOT } from "../freeze/pin.ts";
import type { GroupRun } from "./group.ts";
import type { Local } from "../local.ts";
import { warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { Absence } from "../votes/absence.ts";
import type { VoteRecord } from "../votes/vote_record.ts";
import type { Votes } from "../votes/votes.ts";

/** The successions of one server. */
export class Succession {
  constructor(
    private readonly local: Local,
    private readonly votes: Votes,
    private readonly fencing: Fencing,
    private readonly absence: Absence,
  ) {}

  /** Returns why a claim would not win now; undefined if it would. */
  waitsFor(run: GroupRun): Why | undefined {
    const pinned = this.#pinned(run);
    if (pinned !== undefined) return pinned;
    // Only a server that would win fences others, and it then claims only with what is certain.
    const presumed = this.votes.agreement(run.name, true);
    if (!presumed.enough) return presumed.missing;
    // Where votes are sound, the fence is a second lock against a silent holder. A group that was released has none.
    const isFree = this.fencing.required && !this.fencing.contested &&
      this.votes.showsReleased(run.name, presumed.votes);
    const unfenced = isFree ? undefined : this.fencing.waitsFor(run);
    if (unfenced !== undefined) return unfenced;
    const agreement = this.votes.agreement(run.name);
    return agreement.enough ? undefined : agreement.missing;
  }

  /**
   * Returns why a group that was thawed is still pinned to a server that is away. Stops that server if there is a
   * fence, and then ends the pin.
   */
  #pinned({ name: group }: GroupRun): Why | undefined {
    const { pins } = this.local;
    for (const server of pins.servers(group)) {
      if (isRestart(pins.of(group, server))) return { kind: "agent-restarts", server };
      const waits = this.fencing.makeCertain(server, group);
      if (waits !== undefined) return waits;
      pins.end(group, server, OFF_BOOT);
      this.local.data.doubt(group);
      const by = this.fencing.terminatedServers().includes(server) ? "EC2" : "The fence";
      this.local.say(warning({ kind: "pin-ended", group, peer: server, by }));
    }
    return undefined;
  }

  /** Notes that this server has taken the group from `lost`, which has not released it. */
  follow(run: GroupRun, lost: string): void {
    this.fencing.follow(run, lost);
  }

  /** Returns what became of the former holder; null if `placement` already says so. */
  vacancy({ holder, released, won, epoch }: VoteRecord, placement: Why): Why | null {
    if (holder === null) return { kind: "never-carried" };
    if (holder === this.local.me) {
      return won ? { kind: "carried-before", server: holder, epoch } : { kind: "not-carried" };
    }
    if (released) return { kind: "released", server: holder, epoch };
    const is = this.absence.of(holder);
    // A holder without quorum has waived its lease, and is not silent.
    const said = placement.kind === "next" &&
      placement.before.some((passed) =>
        passed.server === holder && [is.kind, "sees-minority"].includes(passed.is.kind)
      );
    return said ? null : { kind: "server", server: holder, is };
  }
}
