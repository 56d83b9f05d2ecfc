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
  const local = new Local(spec, state.local, state.durable);
  const disk = new Disk(state.disk, local);
  const voterSet = new VoterSet(state.voterSet, local);
  const detectionPromise = new DetectionPromise(state.detectionPromise, local);
  const peers = new Peers(state.peers, local, voterSet, detectionPromise);
  const presence = new Presence(state.presence, local, peers);
  const version = new ClusterVersion(state.version, local, disk, peers);
  const waits = new GroupWaits(state.waits, local, disk, peers, version);
  const revisions = new ConfigRevisions(state.editions, local, disk, peers, version);
  const replacements = new Replacements(state.replacements, local, version, state.fencing);
  const tieBreaker = new TieBreaker(state.tieBreaker, local, peers, voterSet, presence);
  const voter = new Voter(state.voter, local, peers, waits, state.fencing);
  const switchReleases = new SwitchReleases(state.peers, local, peers, voter);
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
  const groups = state.groups.map((group) => {
    const groupSpec = spec.groups.find(({ name }) => name === group.name);
    if (!groupSpec) throw new Error(`the configuration has no group ${group.name}`);
    return new GroupRun(groupSpec, group, local, voter, waits);
  });
  const resumeCheck = new ResumeCheck(state.resume, local, peers, groups);
  const intents = new Intents(state.intents, local);
  const reminders = new Reminders(state.freeze.since, local, intents);
  const standing = new StandingRequests(state.standing, local);
  const splitBrain = new SplitBrain(local, voter, intents, groups);
  const fencing = new Fencing(state.fencing, local, peers, voterSet, presence, voter, groups);
  const leases = new Leases(local, peers, waits, resumeCheck, voter, voteTransfer, tieBreaker, fencing);
  const witness = new Witness(state.witness, local, disk, peers, waits, voter, leases, revisions);
  const regrouping = new Regrouping(local, peers, revisions, voteTransfer, fencing, witness, leases, groups);
  const retiming = new Retiming(local, disk, peers, revisions, leases, groups);
  const written = new WrittenVotes(local, disk, peers, voteTransfer, witness);
  const replicas = new Replicas(state.copies, local, peers, tieBreaker, fencing);
  const replicaFitness = new ReplicaFitness(state.copies, local, peers, tieBreaker, fencing, witness, voteTransfer);
  const furtherVote = new ExternalVote(local, waits, tieBreaker, witness);
  const absence = new Absence(peers, fencing);
  const leaseReport = new LeaseReport(local, peers, furtherVote, leases, absence);
  const votes = new Votes(local, peers, furtherVote, fencing, voter, voteTransfer);
  const discards = new Discards(state.copies, local, peers, presence, fencing, votes);
  const lateness = new Lateness(state.lateness, local, peers, voteTransfer, furtherVote, leases);
  const restraints = new Restraints(local, peers, voter, standing, groups);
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
  const headStart = new HeadStart(state.headStart, local, peers, voter, votes, fencing);
  const precedence = new Precedence(local, peers, voter, intents, restraints, headStart);
  const adoption = new Adoption(state.adoption, local, peers, voter, intents);
  const candidates = new Candidates(local, voter, intents, fitness, others, precedence, adoption);
  const dependencies = new Dependencies(state.dependencies, local, peers, intents, candidates, regrouping, groups);
  const draining = new Draining(state.draining, local, standing, intents, candidates, dependencies, groups);
  const starts = new StartThrottle(state.starts, local, groups, leases, lateness);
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
  const pinVotes = new PinVotes(local, disk, written);
  const restarts = new Restarts(state.restarts, local, peers, voter, leases, pinVotes, groups, revisions);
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
  const blocks = new Blocks(state.blocks, local, disk, voter, leases, pinVotes);
  const alternatives = new Alternatives(local, peers, candidates, groups, leases);
  const finalActions = new FinalActions(state.finalActions, local, intents, leave, groups, alternatives, blocks);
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
  const maintenance = new Maintenance(state.maintenance, local, groups, state.monitors);
  const repairs = new Repairs(state.repairs, local, groups, intents);
  const serving = new Serving(state.serving, local, groups, state.monitors);
  const freezeRequests = new FreezeRequests(local, peers, intents, groups);
  const freeze = new Freeze(state.freeze, local, leases, intents, pinVotes, groups, voteTransfer, revisions, ballot);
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
    verdicts: new Verdicts(monitors, maintenance, repairs, serving),
    ending,
    alternatives,
    headStart,
    waivers: new Waivers(local, peers, voteTransfer, votes, groups),
    pauses: new Pauses(local, peers, voteTransfer, fencing, leases, ballot, intents, replicaFitness, alternatives),
    cleanups: new Cleanups(local, candidates, alternatives, leave, finalActions, groups),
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
