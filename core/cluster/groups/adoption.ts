/**
 * Adopts a service that was running before Baton was installed, so that the installation causes no outage.
 *
 * An agent normally begins with a startup cleanup (the phase `sweeping`), which stops whatever it finds of each group.
 * On its first start after an installation, it defers that cleanup until all servers have joined. Of the servers on
 * which the whole service runs, the first in the group's order then keeps it, and claims the group (requests the votes
 * to run it) without a cleanup. All others clean up.
 *
 * ## Why no second instance starts
 *
 * 1. From its first heartbeat on, a server reports that something may be running there. It stops reporting this only
 *    when a cleanup has succeeded, or when it has won the group, so that its lease covers the instance.
 * 2. No server claims the group while it receives such a report. A new voter votes only after it has received a
 *    heartbeat from every server (`votes/lost_state.ts`), and the same holds for a new claimant.
 * 3. Claims are only delayed, so the proofs about leases are unchanged.
 *
 * A group that has ever been won is cleaned up as usual, because the running instance is then a stray or a leftover.
 *
 * Until the group is won, Baton does not fence the instance. If its server becomes unreachable in the short time
 * between the last server's joining and the claim, another server may start a second instance.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { HeartbeatGroup } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import { info, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { Voter } from "../votes/voter.ts";
import type { GroupRun } from "./group.ts";
import type { Intents } from "./intents.ts";

/** `running`: the service runs, and can be adopted. `unknown`: something may run that has to be stopped first. */
export type Preexisting = "running" | "unknown";

/** Group -> what was found. `stopping`: its cleanup has been commanded. */
export type AdoptionState = Map<string, Preexisting | "stopping">;

/** Returns the state of a server that has found these groups at its start. */
export function newAdoption(local: LocalContext, found: Readonly<Record<string, Preexisting>> = {}): AdoptionState {
  for (const [group, is] of Object.entries(found)) {
    if (is === "running") local.log(info({ kind: "preexisting-found", group, me: local.me }));
  }
  return new Map(Object.entries(found));
}

/** The adoptions of one server. */
export class Adoption {
  constructor(
    private readonly state: AdoptionState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voter: Voter,
    private readonly intents: Intents,
  ) {}

  /** Returns the value of `preexisting` for the heartbeat. */
  forHeartbeat({ name }: GroupRun): HeartbeatGroup["preexisting"] {
    const finding = this.state.get(name);
    return finding === "stopping" ? "unknown" : finding;
  }

  /** Returns whether this server keeps a running instance of the group. */
  keeps({ name }: GroupRun): boolean {
    return this.state.get(name) === "running";
  }

  /** Returns the servers that keep a running instance, in the group's order. */
  keepers(run: GroupRun): string[] {
    return run.spec.servers.filter((server) =>
      server === this.local.me ? this.keeps(run) : this.#reportOf(server, run) === "running"
    );
  }

  /** Returns why the group may not be claimed yet; undefined if no other server reports an instance of it. */
  waitsFor(run: GroupRun): Why | undefined {
    const server = this.local.others.find((other) => this.#reportOf(other, run) !== undefined);
    return server === undefined ? undefined : { kind: "preexisting-elsewhere", server };
  }

  /**
   * Advances the adoption of a group. It ends once the group is won or cleaned up. Until then, the instance is either
   * stopped, or kept and the group made ready for a claim.
   */
  advance(run: GroupRun): void {
    const { name: group, phase } = run;
    const finding = this.state.get(group);
    if (finding === undefined || phase === "claiming") return;
    const { me } = this.local;
    if (phase !== "sweeping" && (finding === "stopping" || phase !== "offline")) {
      this.state.delete(group);
      if (finding === "running") this.local.log(info({ kind: "preexisting-adopted", group, me }));
    } else if (finding === "stopping") return;
    else if (this.#mustStop(run)) {
      if (finding === "running") this.local.log(warning({ kind: "preexisting-stopped", group, me }));
      this.state.set(group, "stopping");
      run.repeatStartupCleanup();
    } else if (finding === "running" && phase === "sweeping" && this.#haveAllJoined() && !this.waitsFor(run)) {
      run.release({ kind: "never-active" });
    }
  }

  /**
   * Returns whether to stop what was found here: the group has been won before, an operator has stopped it, or all
   * servers have joined and this is not the instance to keep.
   */
  #mustStop(run: GroupRun): boolean {
    const { me, others } = this.local;
    const { name } = run;
    if (
      this.voter.voteRecord(name).won || others.some((server) => this.peers.groupReport(server, name)?.voteRecord.won)
    ) {
      return true;
    }
    const intent = this.intents.of(name);
    // With `startup: manual`, everything stays as it is until an operator decides. Version 0 is the default intent.
    if (!intent.run) return intent.version > 0;
    return this.#haveAllJoined() &&
      (!this.keeps(run) || (this.intents.pendingMoveTarget(name) ?? this.keepers(run)[0]) !== me);
  }

  /**
   * Returns whether all servers have joined. Servers known from an earlier run of the agent get the detection time to
   * become reachable again.
   */
  #haveAllJoined(): boolean {
    const { others, nowMs, startedMs, spec } = this.local;
    return this.voter.awaitedServers().length === 0 &&
      (nowMs - startedMs >= spec.timing.detectionMs || others.every((server) => this.peers.isReachable(server)));
  }

  #reportOf(server: string, { name }: GroupRun): HeartbeatGroup["preexisting"] {
    const report = this.peers.groupReport(server, name)?.preexisting;
    return report && this.peers.isReachable(server) && !this.peers.left(server) ? report : undefined;
  }
}
