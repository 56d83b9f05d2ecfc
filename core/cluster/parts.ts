/**
 * Wires up the components ("parts") of an engine: each gets its branch of the state tree and the components that it
 * calls. No component calls one that is created after it, so control flows one way. If a later component has to decide
 * something for an earlier one, the decision is passed as an argument.
 *
 * @module
 */
import { Replicas } from "./replicas/replicas.ts";
import { IdleFailures } from "./replicas/idle_failures.ts";
import { ReplicaFitness } from "./replicas/replica_fitness.ts";
import { DiscardRequests } from "./replicas/discard_requests.ts";
import { ConfigRevisions } from "./reconfiguration/revisions.ts";
import { OldConfigGuard } from "./reconfiguration/old_config_guard.ts";
import { ConfigProposals } from "./reconfiguration/proposals.ts";
import { MachineReplacements } from "./reconfiguration/machine_replacements.ts";
import { Retiming } from "./reconfiguration/retiming.ts";
import { Fencing } from "./stopping/fencing.ts";
import { Freeze } from "./freeze/freeze.ts";
import { FreezeRequests } from "./freeze/freeze_requests.ts";
import { PinVotes } from "./freeze/pin_votes.ts";
import { FreezeDurations } from "./freeze/freeze_durations.ts";
import { AgentRestarts } from "./freeze/agent_restarts.ts";
import { Queries } from "./queries.ts";
import { Adoption } from "./groups/adoption.ts";
import { BlockedGroups } from "./groups/blocked_groups.ts";
import { CandidateServers } from "./groups/candidate_servers.ts";
import { Claims } from "./groups/claims.ts";
import { CloudAddresses } from "./groups/cloud_addresses.ts";
import { CloudMoves } from "./groups/cloud_moves.ts";
import { Decisions } from "./groups/decisions.ts";
import { Dependencies } from "./groups/dependencies.ts";
import { Draining } from "./groups/draining.ts";
import { ExitDelay } from "./groups/exit_delay.ts";
import { LocalEligibility } from "./groups/local_eligibility.ts";
import { GroupRun } from "./groups/group.ts";
import { HeadStart } from "./groups/head_start.ts";
import { Intents } from "./groups/intents.ts";
import { AgentShutdown } from "./groups/agent_shutdown.ts";
import { PeerCandidates } from "./groups/peer_candidates.ts";
import { PreferredServerWait } from "./groups/preferred_server_wait.ts";
import { PlacementConstraints } from "./groups/placement_constraints.ts";
import { StartThrottle } from "./groups/start_throttle.ts";
import { TakeoverChecks } from "./groups/takeover_checks.ts";
import { LocalContext } from "./local_context.ts";
import { ClusterVersion } from "./protocol/cluster_version.ts";
import { GroupWaits } from "./protocol/group_waits.ts";
import { AckLatency } from "./protocol/ack_latency.ts";
import { PromisedDetectionTime } from "./protocol/promised_detection_time.ts";
import { Peers } from "./protocol/peers.ts";
import { UnusablePackets } from "./protocol/unusable_packets.ts";
import { ResumeCheck } from "./protocol/resume_check.ts";
import { TakeoverAssessment } from "./recovery/takeover_assessment.ts";
import { FinalActions } from "./recovery/final_actions.ts";
import { ServiceMaintenance } from "./recovery/service_maintenance.ts";
import { HungDisk } from "./recovery/hung_disk.ts";
import { Monitors } from "./recovery/monitors.ts";
import { AddressRepairs } from "./recovery/address_repairs.ts";
import { ServingTracker } from "./recovery/serving_tracker.ts";
import { VerdictRouter } from "./recovery/verdict_router.ts";
import type { ClusterSpec } from "./spec.ts";
import { StandingRequests } from "./standing_requests.ts";
import type { EngineState } from "./state.ts";
import { FailedCleanups } from "./stopping/failed_cleanups.ts";
import { FailedStops } from "./stopping/failed_stops.ts";
import { PausedGroups } from "./stopping/paused_groups.ts";
import { InstanceTerminations } from "./stopping/termination.ts";
import { AbsenceReasons } from "./votes/absence_reasons.ts";
import { Election } from "./votes/election.ts";
import { StateDisk } from "./votes/state_disk.ts";
import { SplitBrain } from "./votes/split_brain.ts";
import { ExternalVote } from "./votes/external_vote.ts";
import { Leases } from "./votes/lease.ts";
import { LeaseReport } from "./votes/lease_report.ts";
import { SwitchReleases } from "./votes/switch_release.ts";
import { TieBreaker } from "./votes/tie_breaker.ts";
import { Voter } from "./votes/voter.ts";
import { VoterSet } from "./votes/voter_set.ts";
import { VoteCounter } from "./votes/vote_counter.ts";
import { VoteTransfer } from "./votes/vote_transfer.ts";
import { LeaseWaivers } from "./votes/lease_waivers.ts";
import { Witness } from "./votes/witness.ts";
import { WriteQuorum } from "./votes/write_quorum.ts";

/** All components of one engine. */
export type Parts = ReturnType<typeof partsOf>;

/** Creates the components for `state`. From then on, only they may change it. */
export function partsOf(spec: ClusterSpec, state: EngineState) {
  // The context that all components share, and which part of the durable state is on disk.
  const local = new LocalContext(spec, state.local, state.durable);
  const stateDisk = new StateDisk(state.disk, local);

  // The failure detector: whose votes count, how long this server promises to wait for a silent server, which servers
  // are reachable, and which send packets that can't be used.
  const voterSet = new VoterSet(state.voterSet, local);
  const promisedDetectionTime = new PromisedDetectionTime(state.detectionPromise, local);
  const peers = new Peers(state.peers, local, voterSet, promisedDetectionTime);
  const unusablePackets = new UnusablePackets(state.presence, local, peers);

  // The protocol version in use, and the longer waits for groups that need more time to stop.
  const clusterVersion = new ClusterVersion(state.version, local, stateDisk, peers);
  const groupWaits = new GroupWaits(state.waits, local, stateDisk, peers, clusterVersion);

  // Guards against a server with an outdated configuration, and against a new machine with an old server's name.
  const revisions = new ConfigRevisions(state.editions, local, stateDisk, peers, clusterVersion);
  const machineReplacements = new MachineReplacements(state.replacements, local, clusterVersion, state.fencing);

  // The results of probing the tie-breaker.
  const tieBreaker = new TieBreaker(state.tieBreaker, local, peers, voterSet, unusablePackets);
  // Grants or refuses this server's vote when another server requests it for a group.
  const voter = new Voter(state.voter, local, peers, groupWaits, state.fencing, state.disk.groups);
  // Handles the report of another server's dead man's switch that it has stopped a group.
  const switchReleases = new SwitchReleases(state.peers, local, peers, voter);
  // Hands this server's vote to another at a graceful shutdown, and takes it back afterwards.
  const voteTransfer = new VoteTransfer(
    state.voteTransfer,
    local,
    peers,
    voter,
    promisedDetectionTime,
    groupWaits,
    stateDisk,
    () => revisions.has,
  );

  // The state machine of each group, which starts and stops its resources.
  const groups = state.groups.map((group) => {
    const groupSpec = spec.groups.find(({ name }) => name === group.name);
    if (!groupSpec) throw new Error(`the configuration has no group ${group.name}`);
    return new GroupRun(groupSpec, group, local, voter, groupWaits);
  });
  // Self-fences the groups after this agent or its machine has stalled for longer than a lease.
  const resumeCheck = new ResumeCheck(state.resume, local, peers, groups);

  // Operators' requests: the desired state of each group, how long each group has been frozen (`baton freeze`), and
  // drains, suspended monitors and resets.
  const intents = new Intents(state.intents, local);
  const freezeDurations = new FreezeDurations(state.freeze.since, local, intents);
  const standingRequests = new StandingRequests(state.standing, local);

  // Stops a group that another server runs too.
  const splitBrain = new SplitBrain(local, peers, voter, intents, groups);
  // Decides when to power off another server.
  const fencing = new Fencing(state.fencing, local, peers, voterSet, unusablePackets, voter, groups);
  // Computes how long this server may run each group, from the votes that confirm its heartbeats.
  const leases = new Leases(local, peers, groupWaits, resumeCheck, voter, voteTransfer, tieBreaker, fencing);
  // Reads and writes the witness's records.
  const witness = new Witness(state.witness, local, stateDisk, peers, groupWaits, voter, leases, revisions);

  // After a change of configuration: proves that no group still runs under the old one, and moves running leases to the
  // new timing.
  const oldConfigGuard = new OldConfigGuard(local, peers, revisions, voteTransfer, fencing, witness, leases, groups);
  const retiming = new Retiming(local, stateDisk, peers, revisions, leases, groups);

  // Counts the votes that have persisted a fact about a group, such as its freeze.
  const writeQuorum = new WriteQuorum(local, stateDisk, peers, voteTransfer, witness);
  // Mirrored data: which replicas are current, and whether this server's is good enough to run the group.
  const idleFailures = new IdleFailures(state.copies.idle, local, peers, fencing, voter, voteTransfer, witness);
  const replicas = new Replicas(state.copies, local, peers, tieBreaker, fencing, idleFailures);
  const replicaFitness = new ReplicaFitness(state.copies, local, peers, tieBreaker, fencing, witness, voteTransfer);

  // One interface to the tie-breaker and the witness.
  const externalVote = new ExternalVote(local, groupWaits, tieBreaker, witness);
  // Explanations for the journal and the status: why a server is absent, and why a lease was not renewed.
  const absenceReasons = new AbsenceReasons(peers, fencing);
  const leaseReport = new LeaseReport(local, peers, externalVote, leases, absenceReasons);
  // Counts the reachable votes (quorum), and those that this server would get for a group.
  const voteCounter = new VoteCounter(local, peers, externalVote, fencing, voter, voteTransfer);
  // Handles an operator's request to discard the writes that only a lost server's replica has.
  const discardRequests = new DiscardRequests(state.copies, local, peers, unusablePackets, fencing, voteCounter);

  // Detects that this server's heartbeats are acknowledged late, so that placement prefers other servers.
  const ackLatency = new AckLatency(state.lateness, local, peers, voteTransfer, externalVote, leases);
  // Tracks where the addresses in AWS lead.
  const cloudAddresses = new CloudAddresses(state.cloudAddresses, local, peers, intents, groups, state.monitors);
  // Applies the exclusion rules and a drain to this server.
  const placementConstraints = new PlacementConstraints(local, peers, voter, standingRequests, groups, cloudAddresses);
  // Describes this server, and then the other servers, as candidates for a group.
  const localEligibility = new LocalEligibility(
    local,
    stateDisk,
    unusablePackets,
    ackLatency,
    voteCounter,
    placementConstraints,
    replicaFitness,
    revisions,
    state.monitors,
    state.leave,
  );
  const peerCandidates = new PeerCandidates(local, peers, absenceReasons);
  // Reasons to wait briefly for another server: it ran the group before an outage, or placement would prefer it.
  const headStart = new HeadStart(state.headStart, local, peers, voter, voteCounter, fencing);
  const preferredServerWait = new PreferredServerWait(local, peers, voter, intents, placementConstraints, headStart);
  // Takes over a service that was running before Baton was installed.
  const adoption = new Adoption(state.adoption, local, peers, voter, intents);
  // Decides which moves help while AWS does not answer.
  const cloudMoves = new CloudMoves(state.cloudMoves, local, peers, cloudAddresses, groups, state.monitors);
  // Chooses among the candidates.
  const candidateServers = new CandidateServers(
    local,
    voter,
    intents,
    localEligibility,
    peerCandidates,
    preferredServerWait,
    adoption,
    cloudMoves,
  );

  // The order and pace of starts and stops: `startAfter` and `stopAfter`, moving the groups off a drained server, and
  // the limit on concurrent starts.
  const dependencies = new Dependencies(
    state.dependencies,
    local,
    peers,
    intents,
    candidateServers,
    oldConfigGuard,
    groups,
    state.monitors,
  );
  const draining = new Draining(
    state.draining,
    local,
    standingRequests,
    intents,
    candidateServers,
    dependencies,
    groups,
    cloudMoves,
  );
  const startThrottle = new StartThrottle(state.starts, local, groups, leases, ackLatency);

  // Acquiring a group: the election, the checks that precede it, and this server's requests for votes (claims).
  const election = new Election(local, stateDisk, peers, voter, witness, leases);
  const takeoverChecks = new TakeoverChecks(local, voteCounter, fencing, absenceReasons);
  const claims = new Claims(
    state.claims,
    local,
    election,
    takeoverChecks,
    intents,
    startThrottle,
    replicaFitness,
    discardRequests,
    revisions,
    oldConfigGuard,
  );
  // Decides for each group whether this server claims it, waits, or stops it.
  const decisions = new Decisions(
    state.decisions,
    local,
    candidateServers,
    intents,
    dependencies,
    claims,
    replicaFitness,
    revisions,
    oldConfigGuard,
    state.monitors,
    cloudMoves,
  );

  // A pin is a record at the voters that reserves a group for one server. These components count the votes for a pin,
  // and use one to keep a group running while the agent restarts.
  const pinVotes = new PinVotes(local, stateDisk, writeQuorum);
  const agentRestarts = new AgentRestarts(state.restarts, local, peers, voter, leases, pinVotes, groups, revisions);
  // Shuts this agent down gracefully.
  const agentShutdown = new AgentShutdown(
    state.leave,
    local,
    peers,
    groupWaits,
    voteTransfer,
    dependencies,
    groups,
    leases,
    agentRestarts,
    revisions,
  );
  // Pins a group whose newly added resource fails to stop, instead of rebooting the machine.
  const blockedGroups = new BlockedGroups(state.blocks, local, stateDisk, voter, leases, pinVotes);

  // Final actions, such as a reboot, and the facts on which they depend, such as whether another server could run the
  // groups.
  const takeoverAssessment = new TakeoverAssessment(local, peers, candidateServers, groups, leases, intents, fencing);
  const finalActions = new FinalActions(
    state.finalActions,
    local,
    intents,
    agentShutdown,
    groups,
    takeoverAssessment,
    blockedGroups,
  );
  // Decides whether a failed stop blocks its group, or powers the machine off.
  const failedStops = new FailedStops(
    local,
    candidateServers,
    takeoverAssessment,
    agentShutdown,
    finalActions,
    blockedGroups,
    groups,
  );
  // Runs the monitors and their recovery steps.
  const monitors = new Monitors(
    state.monitors,
    local,
    groups,
    decisions,
    agentShutdown,
    finalActions,
    startThrottle,
    peers,
    state.copies,
  );
  // Failed checks that start no recovery: an administrator is restarting the service, or an address can be repaired in
  // place.
  const serviceMaintenance = new ServiceMaintenance(state.maintenance, local, groups, state.monitors);
  const addressRepairs = new AddressRepairs(state.repairs, local, groups, intents);
  // Decides from the checks whether each group serves its clients.
  const servingTracker = new ServingTracker(state.serving, local, groups, state.monitors);
  // Gives the groups to a standby if this server's disk hangs.
  const hungDisk = new HungDisk(
    state.disk.groups,
    local,
    stateDisk,
    peers,
    fencing,
    intents,
    candidateServers,
    dependencies,
    groups,
    monitors,
    state.copies,
  );

  // Maintenance mode: accepts `baton freeze` and `baton thaw`, and executes them on the active server.
  const freezeRequests = new FreezeRequests(local, peers, intents, groups);
  const freeze = new Freeze(state.freeze, local, leases, intents, pinVotes, groups, voteTransfer, revisions, election);

  // Delays the agent's exit until its state is on disk.
  const exitDelay = new ExitDelay(state.ending, local, stateDisk, groups);

  return {
    local,
    disk: stateDisk,
    voterSet,
    detectionPromise: promisedDetectionTime,
    peers,
    presence: unusablePackets,
    version: clusterVersion,
    waits: groupWaits,
    revisions,
    regrouping: oldConfigGuard,
    retiming,
    replacements: machineReplacements,
    // Decides whether this server may apply a new configuration to the cluster.
    proposals: new ConfigProposals(local, clusterVersion, revisions, oldConfigGuard, retiming, fencing, witness),
    dependencies,
    tieBreaker,
    voter,
    switchReleases,
    voteTransfer,
    groups,
    groupByName: new Map(groups.map((run) => [run.name, run])),
    resumeCheck,
    intents,
    reminders: freezeDurations,
    standing: standingRequests,
    draining,
    splitBrain,
    fencing,
    // Counts a server as fenced if EC2 reports that its instance is terminated.
    terminations: new InstanceTerminations(local, peers, unusablePackets, fencing),
    freeze,
    freezeRequests,
    restarts: agentRestarts,
    blocks: blockedGroups,
    written: writeQuorum,
    replicas,
    discards: discardRequests,
    leases,
    witness,
    furtherVote: externalVote,
    leaseReport,
    votes: voteCounter,
    lateness: ackLatency,
    fitness: localEligibility,
    adoption,
    cloudAddresses,
    cloudMoves,
    candidateServers,
    starts: startThrottle,
    ballot: election,
    claims,
    decisions,
    leave: agentShutdown,
    finalActions,
    failedStops,
    monitors,
    maintenance: serviceMaintenance,
    serving: servingTracker,
    // Decides whether a failed check counts.
    verdictRouter: new VerdictRouter(monitors, serviceMaintenance, addressRepairs, servingTracker, hungDisk),
    hungDisk,
    ending: exitDelay,
    alternatives: takeoverAssessment,
    headStart,
    // Lets another server take over at once when a group is fenced here and this server has no quorum.
    leaseWaivers: new LeaseWaivers(local, peers, voteTransfer, voteCounter, groups, state.disk.groups),
    // Resumes or kills a group whose processes were paused when its lease expired.
    pausedGroups: new PausedGroups(
      local,
      peers,
      voteTransfer,
      fencing,
      leases,
      election,
      intents,
      replicaFitness,
      takeoverAssessment,
    ),
    // Decides what follows when a self-fenced group can't be cleaned up.
    failedCleanups: new FailedCleanups(
      local,
      candidateServers,
      takeoverAssessment,
      agentShutdown,
      finalActions,
      failedStops,
      groups,
    ),
    // Cheap read-only queries for the agent.
    queries: new Queries(
      peers,
      voter,
      voteTransfer,
      intents,
      standingRequests,
      candidateServers,
      groups,
      agentRestarts,
      serviceMaintenance,
      servingTracker,
      monitors.monitors,
      takeoverAssessment,
      cloudAddresses,
    ),
  };
}
