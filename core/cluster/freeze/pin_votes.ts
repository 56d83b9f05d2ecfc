/**
 * Finds out which votes remember a pin of this server. `pins.ts` says which of them count, and why.
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { Local } from "../local.ts";
import type { Disk } from "../votes/disk.ts";
import type { WrittenVotes } from "../votes/written_votes.ts";
import type { Pin } from "./pin.ts";

/** The votes that remember the pins of one server. */
export class PinVotes {
  constructor(
    private readonly local: Local,
    private readonly disk: Disk,
    private readonly written: WrittenVotes,
  ) {}

  /** Returns whether it is on the disk here that enough votes remember the present pin. */
  isConfirmed(group: string): boolean {
    return this.disk.pins(group)[this.local.me]?.boot !== undefined;
  }

  /**
   * Returns the votes that have written the pin beside a vote record with this server's name and epoch. `alone`: they
   * are all on the disk of this server, and would be lost with it.
   */
  of(run: Pick<GroupRun, "name" | "epoch">, { number }: Pin): { votes: string[]; alone: boolean } {
    return this.written.of(run, ({ pins }) => pins?.[this.local.me]?.number === number);
  }
}
