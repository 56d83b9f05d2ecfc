/**
 * Wires up the components ("parts") of an engine: each gets its branch of the state tree and the components that it
 * calls. No component calls one that is created after it, so control flows one way. If a later component has to decide
 * something for an earlier one, the decision is passed as an argument.
 *
 * @module
 */
import { Replicas } from "./replicas/replicas.ts";
import { ReplicaFitness } from "./replicas/replica_fitness.ts";
import { Discards } from "./replicas/discards.ts";
import { ConfigRevisions } from "./reconfiguration/revisions.ts";
import { Regrouping } from "./reconfiguration/regrouping.ts";
import { Proposals } from "./reconfiguration/proposals.ts";
import { Replacements } from "./reconfiguration/replacements.ts";
import { Retiming } from "./reconfiguration/retiming.ts";
import { Fencing } from "./stopping/fencing.ts";
import { Freeze } from "./freeze/freeze.ts";
import { FreezeRequests } from "./freeze/freeze_requests.ts";
import { PinVotes } from "./freeze/pin_votes.ts";
import { Reminders } from "./freeze/reminders.ts";
import { Restarts } from "./freeze/restarts.ts";
import { Queries } from "./queries.ts";
import { Adoption } from "./groups/adoption.ts";
import { Blocks } from "./groups/blocks.ts";
import { Candidates } from "./groups/candidates.ts";
import { Claims } from "./groups/claims.ts";
import { Decisions } from "./groups/decisions.ts";
import { Dependencies } from "./groups/dependencies.ts";
import { Draining } from "./groups/draining.ts";
import { ExitDelay } from "./groups/exit_delay.ts";
import { Fitness } from "./groups/fitness.ts";
import { GroupRun } from "./groups/group.ts";
import { HeadStart } from "./groups/head_start.ts";
import { Intents } from "./groups/intents.ts";
import { Leave } from "./groups/leave.ts";
import { PeerCandidates } from "./groups/peer_candidates.ts";
import { Precedence } from "./groups/precedence.ts";
import { Restraints } from "./groups/restraints.ts";
import { StartThrottle } from "./groups/start_throttle.ts";
import { Succession } from "./groups/succession.ts";
import { Local } from "./local.ts";
import { ClusterVersion } from "./protocol/cluster_version.ts";
import { GroupWaits } from "./protocol/group_waits.ts";
import { Lateness } from "./protocol/lateness.ts";
import { DetectionPromise } from "./protocol/detection_promise.ts";
import { Peers } from "./protocol/peers.ts";
import { Presence } from "./protocol/presence.ts";
import { ResumeCheck } from "./protocol/resume_check.ts";
import { Alternatives } from "./recovery/alternatives.ts";
import { FinalActions } from "./recovery/final_actions.ts";
import { Maintenance } from "./recovery/maintenance.ts";
import { Monitors } from "./recovery/monitors.ts";
import { Repairs } from "./recovery/repairs.ts";
import { Serving } from "./recovery/serving.ts";
import { Verdicts } from "./recovery/verdicts.ts";
import type { ClusterSpec } from "./spec.ts";
import { StandingRequests } from "./standing_requests.ts";
import type { EngineState } from "./state.ts";
import { Cleanups } from "./stopping/cleanups.ts";
import { Pauses } from "./stopping/pauses.ts";
import { Terminations } from "./stopping/termination.ts";
import { Absence } from "./votes/absence.ts";
import { Ballot } from "./votes/ballot.ts";
import { Disk } from "./votes/disk.ts";
import { SplitBrain } from "./votes/split_brain.ts";
import { ExternalVote } from "./votes/external_vote.ts";
import { Leases } from "./votes/lease.ts";
import { LeaseReport } from "./votes/lease_report.ts";
import { SwitchReleases } from "./votes/switch_release.ts";
import { TieBreaker } from "./votes/tie_breaker.ts";
import { Voter } from "./votes/voter.ts";
import { VoterSet } from "./votes/voter_set.ts";
import { Votes } from "./votes/votes.ts";
import { VoteTransfer } from "./votes/vote_transfer.ts";
import { Waivers } from "./votes/waivers.ts";
import { Witness } from "./votes/witness.ts";
import { WrittenVotes } from "./votes/written_votes.ts";

/** All components of one engine. */
export type Parts = ReturnType<typeof partsOf>;

/** Creates the components for `state`. From then on, only they may change it. */
export function partsOf(spec: ClusterSpec, state: EngineState) {
  // The context that all components share, and which part of the durable state is on disk.
  const local = new Local(spec, state.local, state.durable);
  const disk = new Disk(state.disk, local);

  // The failure detector: whose votes count, how long this server promises to wait for a silent server, which servers
  // are reachable, and which send packets that can't be used.
  const voterSet = new VoterSet(state.voterSet, local);
  const detectionPromise = new DetectionPromise(state.detectionPromise, local);
  const peers = new Peers(state.peers, local, voterSet, detectionPromise);
  const presence = new Presence(state.presence, local, peers);

  // The protocol version in use, and the longer waits for groups that need more time to stop.
  const version = new ClusterVersion(state.version, local, disk, peers);
  const waits = new GroupWaits(state.waits, local, disk, peers, version);

  // Guards against a server with an outdated configuration, and against a new machine with an old server's name.
  const revisions = new ConfigRevisions(state.editions, local, disk, peers, version);
  const replacements = new Replacements(state.replacements, local, version, state.fencing);

  // The results of probing the tie-breaker.
  const tieBreaker = new TieBreaker(state.tieBreaker, local, peers, voterSet, presence);
  // Grants or refuses this server's vote when another server requests it for a group.
  const voter = new Voter(state.voter, local, peers, waits, state.fencing);
  // Handles the report of another server's dead man's switch that it has stopped a group.
  const switchReleases = new SwitchReleases(state.peers, local, peers, voter);
  // Hands this server's vote to another at a graceful shutdown, and takes it back afterwards.
  const voteTransfer = new VoteTransfer(
    state.voteTransfer,
    local,
    peers,
    voter,
    detectionPromise,
    waits,
    disk,
    () => revisions.has,
  );

  // The state machine of each group, which starts and stops its resources.
  const groups = state.groups.map((group) => {
    const groupSpec = spec.groups.find(({ name }) => name === group.name);
    if (!groupSpec) throw new Error(`the configuration has no group ${group.name}`);
    return new GroupRun(groupSpec, group, local, voter, waits);
  });
  // Self-fences the groups after this agent or its machine has stalled for longer than a lease.
  const resumeCheck = new ResumeCheck(state.resume, local, peers, groups);

  // Operators' requests: the desired state of each group, how long each group has been frozen (`baton freeze`), and
  // drains, suspended monitors and resets.
  const intents = new Intents(state.intents, local);
  const reminders = new Reminders(state.freeze.since, local, intents);
  const standing = new StandingRequests(state.standing, local);

  // Stops a group that another server runs too.
  const splitBrain = new SplitBrain(local, voter, intents, groups);
  // Decides when to power off another server.
  const fencing = new Fencing(state.fencing, local, peers, voterSet, presence, voter, groups);
  // Computes how long this server may run each group, from the votes that confirm its heartbeats.
  const leases = new Leases(local, peers, waits, resumeCheck, voter, voteTransfer, tieBreaker, fencing);
  // Reads and writes the witness's records.
  const witness = new Witness(state.witness, local, disk, peers, waits, voter, leases, revisions);

  // After a change of configuration: proves that no group still runs under the old one, and moves running leases to the
  // new timing.
  const regrouping = new Regrouping(local, peers, revisions, voteTransfer, fencing, witness, leases, groups);
  const retiming = new Retiming(local, disk, peers, revisions, leases, groups);

  // Counts the votes that have persisted a fact about a group, such as its freeze.
  const written = new WrittenVotes(local, disk, peers, voteTransfer, witness);
  // Mirrored data: which replicas are current, and whether this server's is good enough to run the group.
  const replicas = new Replicas(state.copies, local, peers, tieBreaker, fencing);
  const replicaFitness = new ReplicaFitness(state.copies, local, peers, tieBreaker, fencing, witness, voteTransfer);

  // One interface to the tie-breaker and the witness.
  const furtherVote = new ExternalVote(local, waits, tieBreaker, witness);
  // Explanations for the journal and the status: why a server is absent, and why a lease was not renewed.
  const absence = new Absence(peers, fencing);
  const leaseReport = new LeaseReport(local, peers, furtherVote, leases, absence);
  // Counts the reachable votes (quorum), and those that this server would get for a group.
  const votes = new Votes(local, peers, furtherVote, fencing, voter, voteTransfer);
  // Handles an operator's request to discard the writes that only a lost server's replica has.
  const discards = new Discards(state.copies, local, peers, presence, fencing, votes);

  // Detects that this server's heartbeats are acknowledged late, so that placement prefers other servers.
  const lateness = new Lateness(state.lateness, local, peers, voteTransfer, furtherVote, leases);
  // Applies the exclusion rules and a drain to this server.
  const restraints = new Restraints(local, peers, voter, standing, groups);
  // Describes this server, and then the other servers, as candidates for a group.
  const fitness = new Fitness(
    local,
    disk,
    presence,
    lateness,
    votes,
    restraints,
    replicaFitness,
    revisions,
    state.monitors,
    state.leave,
  );
  const others = new PeerCandidates(local, peers, absence);
  // Reasons to wait briefly for another server: it ran the group before an outage, or placement would prefer it.
  const headStart = new HeadStart(state.headStart, local, peers, voter, votes, fencing);
  const precedence = new Precedence(local, peers, voter, intents, restraints, headStart);
  // Takes over a service that was running before Baton was installed.
  const adoption = new Adoption(state.adoption, local, peers, voter, intents);
  // Chooses among the candidates.
  const candidates = new Candidates(local, voter, intents, fitness, others, precedence, adoption);

  // The order and pace of starts and stops: `startAfter` and `stopAfter`, moving the groups off a drained server, and
  // the limit on concurrent starts.
  const dependencies = new Dependencies(state.dependencies, local, peers, intents, candidates, regrouping, groups);
  const draining = new Draining(state.draining, local, standing, intents, candidates, dependencies, groups);
  const starts = new StartThrottle(state.starts, local, groups, leases, lateness);

  // Acquiring a group: the election, the checks that precede it, and this server's requests for votes (claims).
  const ballot = new Ballot(local, disk, peers, voter, witness, leases);
  const succession = new Succession(local, votes, fencing, absence);
  const claims = new Claims(
    state.claims,
    local,
    ballot,
    succession,
    intents,
    starts,
    replicaFitness,
    discards,
    revisions,
    regrouping,
  );
  // Decides for each group whether this server claims it, waits, or stops it.
  const decisions = new Decisions(
    state.decisions,
    local,
    candidates,
    intents,
    dependencies,
    claims,
    replicaFitness,
    revisions,
    regrouping,
    state.monitors,
  );

  // A pin is a record at the voters that reserves a group for one server. These components count the votes for a pin,
  // and use one to keep a group running while the agent restarts.
  const pinVotes = new PinVotes(local, disk, written);
  const restarts = new Restarts(state.restarts, local, peers, voter, leases, pinVotes, groups, revisions);
  // Shuts this agent down gracefully.
  const leave = new Leave(
    state.leave,
    local,
    peers,
    waits,
    voteTransfer,
    dependencies,
    groups,
    leases,
    restarts,
    revisions,
  );
  // Pins a group whose newly added resource fails to stop, instead of rebooting the machine.
  const blocks = new Blocks(state.blocks, local, disk, voter, leases, pinVotes);

  // Final actions, such as a reboot, and the facts on which they depend, such as whether another server could run the
  // groups.
  const alternatives = new Alternatives(local, peers, candidates, groups, leases);
  const finalActions = new FinalActions(state.finalActions, local, intents, leave, groups, alternatives, blocks);
  // Runs the monitors and their recovery steps.
  const monitors = new Monitors(
    state.monitors,
    local,
    groups,
    decisions,
    leave,
    finalActions,
    starts,
    peers,
    state.copies,
  );
  // Failed checks that start no recovery: an administrator is restarting the service, or an address can be repaired in
  // place.
  const maintenance = new Maintenance(state.maintenance, local, groups, state.monitors);
  const repairs = new Repairs(state.repairs, local, groups, intents);
  // Decides from the checks whether each group serves its clients.
  const serving = new Serving(state.serving, local, groups, state.monitors);

  // Maintenance mode: accepts `baton freeze` and `baton thaw`, and executes them on the active server.
  const freezeRequests = new FreezeRequests(local, peers, intents, groups);
  const freeze = new Freeze(state.freeze, local, leases, intents, pinVotes, groups, voteTransfer, revisions, ballot);

  // Delays the agent's exit until its state is on disk.
  const ending = new ExitDelay(state.ending, local, disk, groups);

  return {
    local,
    disk,
    voterSet,
    detectionPromise,
    peers,
    presence,
    version,
    waits,
    editions: revisions,
    regrouping,
    retiming,
    replacements,
    // Decides whether this server may apply a new configuration to the cluster.
    proposals: new Proposals(local, version, revisions, regrouping, retiming, fencing, witness),
    dependencies,
    tieBreaker,
    voter,
    switchReleases,
    voteTransfer,
    groups,
    groupByName: new Map(groups.map((run) => [run.name, run])),
    resumeCheck,
    intents,
    reminders,
    standing,
    draining,
    dualActive: splitBrain,
    fencing,
    // Counts a server as fenced if EC2 reports that its instance is terminated.
    terminations: new Terminations(local, peers, presence, fencing),
    freeze,
    freezeRequests,
    restarts,
    blocks,
    written,
    copies: replicas,
    discards,
    leases,
    witness,
    furtherVote,
    leaseReport,
    votes,
    lateness,
    fitness,
    adoption,
    candidates,
    starts,
    ballot,
    claims,
    decisions,
    leave,
    finalActions,
    monitors,
    maintenance,
    serving,
    // Decides whether a failed check counts.
    verdicts: new Verdicts(monitors, maintenance, repairs, serving),
    ending,
    alternatives,
    headStart,
    // Lets another server take over at once when a group is fenced here and this server has no quorum.
    waivers: new Waivers(local, peers, voteTransfer, votes, groups),
    // Resumes or kills a group whose processes were paused when its lease expired.
    pauses: new Pauses(local, peers, voteTransfer, fencing, leases, ballot, intents, replicaFitness, alternatives),
    // Decides what follows when a self-fenced group can't be cleaned up.
    cleanups: new Cleanups(local, candidates, alternatives, leave, finalActions, groups),
    // Cheap read-only queries for the agent.
    queries: new Queries(
      peers,
      voter,
      voteTransfer,
      intents,
      standing,
      candidates,
      groups,
      restarts,
      maintenance,
      serving,
    ),
  };
}
