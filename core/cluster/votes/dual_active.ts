/**
 * Handles two carriers that find each other.
 *
 * With sound votes only the later epoch can have a lease, so the earlier carrier stops. (It overslept the end of its
 * own lease.) With a weak vote, both may have been told that they are not cut off. Then both stop until an operator has
 * looked, because a machine can't know which of the two histories should live on. But if the file names a survivor, the
 * group starts again there once both are down.
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { Intents } from "../groups/intents.ts";
import type { Local } from "../local.ts";
import { type AdmittedHeartbeat, decided, type GroupNews } from "../protocol/message.ts";
import { error } from "../reasons.ts";
import { isPromisedTo } from "./vote_record.ts";
import { mayBeActive } from "../groups/status.ts";
import type { Voter } from "./voter.ts";

/** Finds others that carry what this server carries. */
export class DualActive {
  constructor(
    private readonly local: Local,
    private readonly voter: Voter,
    private readonly intents: Intents,
    private readonly groups: readonly GroupRun[],
  ) {}

  receive(heartbeat: AdmittedHeartbeat): void {
    for (const run of this.groups) {
      const news = heartbeat.groups[run.name];
      if (!run.active || run.fenced || !news) continue;
      const settled = this.#settled(run, heartbeat.from);
      // A group in an emergency stop stops anyway, but it must not start again by itself if the other one does not.
      if (!this.#clash(run, heartbeat.from, news) || (run.phase === "emergency-stop" && settled)) continue;
      this.#stop(run, heartbeat.from, decided(news).epoch, settled);
    }
  }

  /** Returns whether the sender carries the group too, or this server's own vote has gone to another. */
  #clash(run: GroupRun, from: string, news: GroupNews): boolean {
    const { status } = news;
    const voteRecord = decided(news);
    if (!isPromisedTo(this.voter.voteRecord(run.name), this.local.me, run.epoch)) return true;
    // A server that has just started still has its old vote record. Its status says that nothing is active there.
    if (!mayBeActive(status) || voteRecord.holder !== from || !voteRecord.won || voteRecord.released) return false;
    return this.local.spec.tieBreaker || voteRecord.epoch > run.epoch;
  }

  /**
   * Returns whether nothing is left to decide: votes are sound, or an operator or the file has decided about the group.
   */
  #settled(run: GroupRun, from: string): boolean {
    const { survivor, tieBreaker } = this.local.spec;
    if (!tieBreaker || !this.intents.of(run.name).run) return true;
    return this.#survives(from) && this.intents.wanted(run.name) === survivor;
  }

  /** Returns whether one of the two is the named survivor. */
  #survives(from: string): boolean {
    const { survivor } = this.local.spec;
    return survivor === this.local.me || survivor === from;
  }

  #stop(run: GroupRun, from: string, epoch: number, settled: boolean): void {
    const { me, spec: { survivor, tieBreaker } } = this.local;
    const carriers = [{ server: from, epoch }, { server: me, epoch: run.epoch }];
    const stops = tieBreaker ? null : me;
    this.local.say(error({ kind: "dual-active", group: run.name, epoch: run.epoch, carriers, stops }));
    // An intent reaches every server, including those that were away, and outlives a restart.
    if (!settled) {
      const wish = this.#survives(from) && survivor !== undefined ? { run: true, to: survivor } : { run: false };
      this.intents.want(run.name, wish, { kind: "dual-active", carriers });
    }
    run.emergencyStop({ kind: "dual-active", carriers });
  }
}
