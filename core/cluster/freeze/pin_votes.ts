/**
 * Counts the votes that have persisted a *pin* of this server, the record that reserves a group for it. A pin is
 * confirmed once a majority has done so. `pins.ts` explains which votes count, and why.
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import type { StateDisk } from "../votes/state_disk.ts";
import type { WriteQuorum } from "../votes/write_quorum.ts";
import { FORGOTTEN_BOOT, type Pin } from "./pin.ts";

/** The votes that have persisted this server's pins. */
export class PinVotes {
  constructor(
    private readonly local: LocalContext,
    private readonly stateDisk: StateDisk,
    private readonly writeQuorum: WriteQuorum,
  ) {}

  /** Returns whether the confirmation of the current pin, which sets its `boot` field, is on this server's disk. */
  isConfirmed(group: string): boolean {
    const { me, pins } = this.local, persisted = this.stateDisk.pins(group)[me];
    return persisted?.number === pins.of(group, me).number && persisted.boot !== undefined;
  }

  /** Returns whether a majority reports that a pin of an earlier boot has not ended (`unmanaged.ts`). */
  isStillInForce(group: string, { number, boot }: Pin): boolean {
    const { me, majority } = this.local;
    const votes = this.writeQuorum.reachableVotesWith(
      group,
      (pins, holder) => pins[me]?.number === number && (boot !== FORGOTTEN_BOOT || holder === me),
    );
    return votes.length >= majority;
  }

  /**
   * Returns the votes that have persisted the pin together with a vote record that names this server and its epoch.
   * `alone` is true if all of them are on this server's disk, and would be lost with it.
   */
  votesFor(run: Pick<GroupRun, "name" | "epoch">, { number }: Pin): { votes: string[]; alone: boolean } {
    return this.writeQuorum.votesWith(run, ({ pins }) => pins?.[this.local.me]?.number === number);
  }
}
