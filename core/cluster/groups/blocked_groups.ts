/**
 * Blocks a group whose *new* resource fails to stop, instead of rebooting or shutting down the machine (a power
 * action). A resource is new until it has been online once. Its failure is most likely a mistake in the configuration,
 * which no power action would fix. Any other blocked group is treated so once its agent has to exit
 * (`stopping/failed_stops.ts`).
 *
 * The server *pins* the group to itself: the voters persist a record that refuses the group to all other servers
 * (`freeze/pins.ts`). Once the pin is confirmed, the group is treated like the leftovers of a previous agent: the dead
 * man's switch is disarmed, and the startup cleanup (phase `sweeping`) is repeated until it succeeds. So the agent may
 * lose quorum, stop, die or load a corrected configuration without a power action.
 *
 * ## Why the group runs nowhere else
 *
 * 1. Until the pin is confirmed, the group keeps its lease, its dead man's switch and its last-resort power action,
 *    like any group that failed to stop.
 * 2. The pin is confirmed by the same rule as for a freeze: while the lease is valid, a majority has persisted it
 *    together with a vote record that names this server and its epoch. By the proof in `pins.ts`, no other server wins
 *    the group until the pin ends. Earlier Baton releases honour it too: they take it for a freeze whose thaw was
 *    requested.
 * 3. This server ends the pin only when the group is released: after a successful stop or cleanup, or on an operator's
 *    confirmation. Applying a configuration without the resource counts as such a confirmation. Another server ends the
 *    pin only when this one is confirmed off.
 *
 * A standby may also find a new resource running that Baton has not started, and fail to stop it. The standby has no
 * lease, so its pin is never confirmed. That pin keeps the group down only at servers that receive it before they vote
 * on a claim.
 *
 * @module
 */
import { BLOCK_BOOT, BLOCK_CONFIRMED_BOOT, isBlock, isInForce } from "../freeze/pin.ts";
import type { PinVotes } from "../freeze/pin_votes.ts";
import type { LocalContext } from "../local_context.ts";
import { error, info, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { StateDisk } from "../votes/state_disk.ts";
import type { Leases } from "../votes/lease.ts";
import type { Voter } from "../votes/voter.ts";
import type { GroupRun } from "./group.ts";

/** The volatile state. The blocks themselves are pins in the durable state. */
export interface BlockedGroupsState {
  /** The new resources that have the default final action. */
  newResources: readonly string[];
}

/** Returns the state before the agent has reported any new resource. */
export function newBlockedGroups(): BlockedGroupsState {
  return { newResources: [] };
}

/** The blocked groups of one server. */
export class BlockedGroups {
  constructor(
    private readonly state: BlockedGroupsState,
    private readonly local: LocalContext,
    private readonly stateDisk: StateDisk,
    private readonly voter: Voter,
    private readonly leases: Leases,
    private readonly pinVotes: PinVotes,
  ) {}

  /**
   * Returns whether only new resources hold up the group's stop or cleanup. `unswept` are the resources that the
   * cleanup has failed to stop, and `raised` is the number of resources that may be up.
   */
  isHeldUpByNewResources({ phase, unswept, spec, raised }: GroupRun): boolean {
    const names = phase === "sweeping" ? unswept : spec.resources.slice(0, raised).slice(-1).map(({ name }) => name);
    return names.length > 0 && names.every((name) => this.state.newResources.includes(name));
  }

  /** Returns whether a new resource of the group may be up. */
  hasNewResource({ spec, raised }: GroupRun): boolean {
    return spec.resources.slice(0, raised).some(({ name }) => this.state.newResources.includes(name));
  }

  /**
   * Returns whether a new configuration may change a blocked group: its other resources are down, and nothing that this
   * server has started is seen running.
   */
  mayRedefine(run: GroupRun): boolean {
    return this.isHeldUpByNewResources(run) &&
      (run.leftover === "unseen" || (run.leftover === "seen" && !this.voter.holds(run.name)));
  }

  /** Blocks the group on this server. */
  block(run: GroupRun): void {
    const { me, pins } = this.local;
    if (isInForce(pins.of(run.name, me))) return;
    pins.begin(run.name, BLOCK_BOOT);
    if (run.blocked && !run.failedStop) this.local.log(error({ kind: "blocked", group: run.name, me, why: run.why }));
  }

  /** Returns whether the machine may stay on although the group's cleanup fails. */
  avoidsPowerAction(run: GroupRun): boolean {
    if (this.#isBlockConfirmed(run)) return true;
    if (!this.isHeldUpByNewResources(run)) return false;
    // A standby may stay on. But a server that has lost its state may have been the active one, which it can rule out
    // only once it has the heartbeats of the others.
    if (!this.voter.holds(run.name)) return this.voter.awaitedServers().length === 0;
    return this.local.nowMs < this.leases.renewedUntilMs(run.lease);
  }

  /** Creates, confirms or ends the block of a group. */
  advance(run: GroupRun): void {
    const { me, pins, nowMs } = this.local;
    const { name: group, lease } = run;
    if (run.leftover !== null && this.isHeldUpByNewResources(run) && this.avoidsPowerAction(run)) {
      if (lease !== null || this.voter.voteRecord(group).released) this.block(run);
    }
    const pin = pins.of(group, me);
    if (!isBlock(pin)) return;
    // A server that lost its state may receive an old block after it has cleaned up the group and won it again.
    if (run.phase === "offline" || run.phase === "activating" || run.phase === "online") {
      pins.end(group, me);
      return this.local.log(info({ kind: "unblocked", group }));
    }
    if (this.#isBlockConfirmed(run)) {
      if (run.phase === "stuck" && !run.lost) run.handOverToStartupCleanup();
    } else if (pin.boot !== BLOCK_CONFIRMED_BOOT && lease !== null && nowMs < this.leases.untilMs(lease)) {
      const { votes, alone } = this.pinVotes.votesFor({ name: group, epoch: lease.epoch }, pin);
      if (votes.length >= this.local.majority && !alone) pins.confirm(group, BLOCK_CONFIRMED_BOOT);
    }
  }

  /** Accepts an operator's confirmation that nothing of a blocked group runs here. Returns the reason if it refuses. */
  unblock(run: GroupRun, by: string): Why | undefined {
    const { name: group } = run;
    const server = this.local.pins.blockedOn(group);
    if (server === undefined) return { kind: "not-blocked", group };
    if (!run.blocked) return { kind: "is-blocked", group, server };
    if (run.phase !== "sweeping") return { kind: "block-unconfirmed", group };
    run.excuseStartupCleanup();
    this.local.log(warning({ kind: "operator-unblocks", group, by }));
    return undefined;
  }

  /** Only a persisted confirmation counts, because the next agent relies on it. */
  #isBlockConfirmed({ name }: GroupRun): boolean {
    const { me, pins } = this.local;
    const written = this.stateDisk.pins(name)[me];
    return written?.boot === BLOCK_CONFIRMED_BOOT && written.number === pins.of(name, me).number;
  }
}
