/**
 * Decides whether this server could take a group over from its holder (the last active server), before it requests any
 * votes: enough votes must be ready to agree, and where fencing is required, the holder must have been fenced. It also
 * explains what became of the holder.
 *
 * @module
 */
import { isRestart, OFF_BOOT } from "../freeze/pin.ts";
import type { GroupRun } from "./group.ts";
import type { LocalContext } from "../local_context.ts";
import { warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { AbsenceReasons } from "../votes/absence_reasons.ts";
import type { VoteRecord } from "../votes/vote_record.ts";
import type { VoteCounter } from "../votes/vote_counter.ts";

/** The preconditions for a takeover by this server. */
export class TakeoverChecks {
  constructor(
    private readonly local: LocalContext,
    private readonly voteCounter: VoteCounter,
    private readonly fencing: Fencing,
    private readonly absenceReasons: AbsenceReasons,
  ) {}

  /** Returns why a claim would not win now; undefined if it would. */
  waitsFor(run: GroupRun): Why | undefined {
    const pinWait = this.#waitForPins(run);
    if (pinWait !== undefined) return pinWait;
    // First count the votes as if fencing had succeeded, so that only a server that would win fences others. The claim
    // itself waits until there are enough votes without that assumption.
    const withFencing = this.voteCounter.agreement(run.name, true);
    if (!withFencing.enough) return withFencing.missing;
    // With strong votes (fencing is not `contested`), fencing is only a second safeguard against a silent holder. So it
    // is skipped for a released group, which has no holder.
    const needsNoFencing = this.fencing.required && !this.fencing.contested &&
      this.voteCounter.showsReleased(run.name, withFencing.votes);
    const fencingWait = needsNoFencing ? undefined : this.fencing.fenceBeforeClaim(run);
    if (fencingWait !== undefined) return fencingWait;
    const agreement = this.voteCounter.agreement(run.name);
    return agreement.enough ? undefined : agreement.missing;
  }

  /**
   * Returns why a thawed group is still pinned to an unreachable server, that is, reserved for it (`freeze/pins.ts`).
   * If a fence is configured, fences that server and then ends the pin.
   */
  #waitForPins({ name: group }: GroupRun): Why | undefined {
    const { pins } = this.local;
    for (const server of pins.servers(group)) {
      if (isRestart(pins.of(group, server))) return { kind: "agent-restarts", server };
      const fencingWait = this.fencing.ensureOff(server, group);
      if (fencingWait !== undefined) return fencingWait;
      pins.end(group, server, OFF_BOOT);
      this.local.data.doubt(group);
      const by = this.fencing.terminatedServers().includes(server) ? "EC2" : "The fence";
      this.local.log(warning({ kind: "pin-ended", group, peer: server, by }));
    }
    return undefined;
  }

  /** Notes that this server has taken the group from `failedHolder`, which has not released it. */
  recordTakeover(run: GroupRun, failedHolder: string): void {
    this.fencing.fenceFormerHolder(run, failedHolder);
  }

  /** Returns what became of the former holder; null if `placement` already says so. */
  previousHolderStatus({ holder, released, won, epoch }: VoteRecord, placement: Why): Why | null {
    if (holder === null) return { kind: "never-carried" };
    if (holder === this.local.me) {
      return won ? { kind: "carried-before", server: holder, epoch } : { kind: "not-carried" };
    }
    if (released) return { kind: "released", server: holder, epoch };
    const condition = this.absenceReasons.of(holder);
    // Don't repeat what the placement's reason says about the holder. That includes `sees-minority`: a holder without
    // quorum is not silent, but has waived its lease (`votes/lease_waivers.ts`).
    const isExplained = placement.kind === "next" &&
      placement.before.some((passed) =>
        passed.server === holder && [condition.kind, "sees-minority"].includes(passed.is.kind)
      );
    return isExplained ? null : { kind: "server", server: holder, is: condition };
  }
}
