/**
 * Handles the *release* of a group by a dead man's switch. When an agent dies, its switch (a separate process) stops
 * the group at once, and then reports that to the other servers. They need not wait for the detection time.
 *
 * ## Why there is still at most one active server
 *
 * `voter.ts` lets a voter grant a group to another server once its holder has released it: nothing of the group is
 * active there, and nothing will be under this epoch. A switch sends a release only if that is true:
 *
 * 1. *Nothing is active.* The switch has a stop command for each resource, and all have succeeded. Afterwards it has
 *    found no address and no process of the group (`core/os/send_release.ts`).
 * 2. *Nothing is in flight.* The agent had no command in progress, and no unanswered change in EC2
 *    (`core/agent/groups/group_orders.ts`). Such a change could undo one by the next active server.
 * 3. *This incarnation (run) of the agent starts nothing.* The switch has read to the end of its pipe, which only the
 *    agent's death closes. A switch that fires while the agent is alive sends nothing.
 * 4. *The next incarnation starts nothing under this epoch.* It claims a later one. It continues under the same epoch
 *    only with a frozen group, and the release of a pinned group (one that is reserved for its server,
 *    `freeze/pins.ts`) is ignored.
 *
 * The agent prepares and authenticates the release message, with its incarnation and the epoch, when it arms the
 * switch. Until it is sent, only the switch has it. From then on it stays true forever, so a delayed or replayed
 * release is harmless. It only must not be applied to votes granted to later incarnations. So it counts only for the
 * incarnation that sent the latest heartbeat, and only for the epoch in that heartbeat.
 *
 * A release that is lost, or never sent, only causes a delay: the voters then wait for the holder's silence.
 *
 * With a tie-breaker, and where failovers wait for fencing, releases are ignored, because those rules rest on silence.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { AdmittedHeartbeat, HeartbeatGroup, SwitchRelease } from "../protocol/message.ts";
import type { Peer } from "../protocol/peer.ts";
import type { Peers } from "../protocol/peers.ts";
import { warning } from "../reasons.ts";
import type { ClusterSpec, GroupSpec } from "../spec.ts";
import type { Voter } from "./voter.ts";

/**
 * Returns whether a switch may release this group. A mirror detects the loss of its peer by silence
 * (`replicas/replicas.ts`), so mirrored groups wait for that.
 */
export function isReleasedBySwitch(
  { servers, tieBreaker, witness, fence }: Pick<ClusterSpec, "servers" | "tieBreaker" | "witness" | "fence">,
  { mirrored }: Pick<GroupSpec, "mirrored">,
): boolean {
  return !mirrored && !tieBreaker && fence?.wait !== "always" && (witness || servers.length > 2);
}

/** The releases that the switches of other servers send. */
export class SwitchReleases {
  constructor(
    private readonly state: ReadonlyMap<string, Peer>,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voter: Voter,
  ) {}

  /** Applies a release as the final message of its incarnation, or ignores it. */
  receive(release: SwitchRelease): void {
    const { from, incarnation, group, epoch } = release;
    const peer = this.state.get(from);
    const lastHeartbeat = peer?.heartbeat;
    if (!lastHeartbeat || !this.#isApplicable(release, lastHeartbeat)) return;
    // Mark the incarnation as over, so that its heartbeats that are still in transit are ignored. They are older than
    // the release.
    if (!this.peers.died(from)) peer.former = [...peer.former, incarnation];
    peer.heartbeat = afterRelease(lastHeartbeat, group);
    this.local.log(warning({ kind: "peer-died", peer: from, group, epoch }));
    const mine = this.voter.voteRecord(group);
    if (mine.holder === from && mine.epoch === epoch) this.voter.write(group, { ...mine, released: true });
  }

  #isApplicable({ from, incarnation, group, epoch }: SwitchRelease, lastHeartbeat: AdmittedHeartbeat): boolean {
    const { spec, pins } = this.local;
    const groupSpec = spec.groups.find(({ name }) => name === group);
    if (!groupSpec || !isReleasedBySwitch(spec, groupSpec) || pins.servers(group).length > 0) return false;
    const theirs = lastHeartbeat.groups[group]?.voteRecord;
    if (theirs?.holder !== from || theirs.released || !this.peers.isReachable(from)) return false;
    return lastHeartbeat.incarnation === incarnation && theirs.epoch === epoch;
  }
}

/** Returns the heartbeat that the agent would send now if it could. */
function afterRelease(lastHeartbeat: AdmittedHeartbeat, group: string): AdmittedHeartbeat {
  const groups: Record<string, HeartbeatGroup> = {};
  for (const [name, report] of Object.entries(lastHeartbeat.groups)) {
    groups[name] = { ...report, ready: false, why: { kind: "died" } };
  }
  const { claim: _claim, promise: _promise, ...report } = groups[group]!;
  groups[group] = { ...report, voteRecord: { ...report.voteRecord, released: true }, idle: true, status: "offline" };
  return { ...lastHeartbeat, groups };
}
