/**
 * The entire state of an engine between two steps, as one tree of plain data: objects, arrays, maps and sets of
 * strings. An engine can therefore be printed, compared and forked.
 *
 * The engine's components (`parts.ts`) have no state of their own, only their branch of this tree and their constructor
 * arguments. So a copy of the tree with new components is another engine that behaves identically. A mutable field
 * outside the tree would be lost in such a copy; `tests/unit/cluster/state_test.ts` detects that. Copies share the
 * heartbeats of other servers, which never change.
 *
 * Some fields keep older names, because `baton debug state` prints them and some are persisted: `editions` are the
 * configuration revisions, `copies` the replicas of mirrored data, and fields that begin with `told` or `said` hold
 * what was last logged. `state_text.ts` lists the fields that are printed under another name.
 *
 * @module
 */
import { newReplicas, type ReplicasState } from "./replicas/replicas.ts";
import { copyOf } from "./copy.ts";
import { type ConfigRevisionsState, newRevisions } from "./reconfiguration/revisions.ts";
import { type MachineReplacementsState, newMachineReplacements } from "./reconfiguration/machine_replacements.ts";
import { type FencingState, newFencing } from "./stopping/fence_target.ts";
import { type FreezeState, mayStillRunFrozen, newFreeze } from "./freeze/freeze.ts";
import { isLeftToOperator } from "./freeze/unmanaged.ts";
import { type AdoptionState, newAdoption, type Preexisting } from "./groups/adoption.ts";
import { type BlockedGroupsState, newBlockedGroups } from "./groups/blocked_groups.ts";
import { type ClaimsState, newClaims } from "./groups/claims.ts";
import type { CloudAddressesState } from "./groups/cloud_addresses.ts";
import type { CloudMovesState } from "./groups/cloud_moves.ts";
import { type DecisionsState, newDecisions } from "./groups/decisions.ts";
import { type DependenciesState, newDependencies } from "./groups/dependencies.ts";
import { type DrainingState, newDraining } from "./groups/draining.ts";
import { type ExitDelayState, newExitDelay } from "./groups/exit_delay.ts";
import { type GroupState, newGroup } from "./groups/group_state.ts";
import { type HeadStartState, newHeadStart } from "./groups/head_start.ts";
import { type IntentsState, newIntents } from "./groups/intents.ts";
import { type AgentShutdownState, newAgentShutdown } from "./groups/agent_shutdown.ts";
import { newStartThrottle, type StartThrottleState } from "./groups/start_throttle.ts";
import { LocalContext, type LocalContextState, newLocalContext } from "./local_context.ts";
import { type ClusterVersionState, newClusterVersion } from "./protocol/cluster_version.ts";
import { type GroupWaitsState, newGroupWaits } from "./protocol/group_waits.ts";
import { type AckLatencyState, newAckLatency } from "./protocol/ack_latency.ts";
import {
  newPromisedDetectionTime,
  PromisedDetectionTime,
  type PromisedDetectionTimeState,
} from "./protocol/promised_detection_time.ts";
import { newPeers, type Peer } from "./protocol/peer.ts";
import { newUnusablePackets, type UnusablePacketsState } from "./protocol/unusable_packets.ts";
import { newResume, type ResumeState } from "./protocol/resume_check.ts";
import { info } from "./reasons.ts";
import { type FinalActionsState, newFinalActions } from "./recovery/final_actions.ts";
import { newServiceMaintenance, type ServiceMaintenanceState } from "./recovery/service_maintenance.ts";
import { type MonitorState, newMonitor } from "./recovery/monitor_run.ts";
import type { AddressRepairsState } from "./recovery/address_repairs.ts";
import type { ServingTrackerState } from "./recovery/serving_tracker.ts";
import type { ClusterSpec } from "./spec.ts";
import { forgetUnknown, newStanding, type StandingState } from "./standing_requests.ts";
import { newStateDisk, type StateDiskState } from "./votes/state_disk.ts";
import { type DurableState, NEWEST_VERSION } from "./votes/durable.ts";
import { newTieBreaker, type TieBreakerState } from "./votes/tie_breaker.ts";
import { newVoterSet, type VoterSetState } from "./votes/voter_set.ts";
import { newVoter, type VoterState } from "./votes/voter.ts";
import { newVoteTransfer, type VoteTransferState } from "./votes/vote_transfer.ts";
import { newRecordView, newWitness, type WitnessState } from "./votes/witness.ts";
import { type AgentRestartsState, newAgentRestarts } from "./freeze/agent_restarts.ts";

/** The values with which an engine starts. */
export interface EngineStart {
  spec: ClusterSpec;
  /** The name of this server; one of `spec.servers`. */
  me: string;
  /** Different at every start. */
  incarnation: string;
  /** The state that the previous agent has persisted. */
  durable: DurableState;
  /** False if there was none: at a first start, or after a lost disk. */
  remembers: boolean;
  /** The time of a monotonic clock, in milliseconds. */
  nowMs: number;
  /** The seed of the random delays between claims. */
  seed: number;
  /** The number of shutdowns and reboots by final actions within the last hour. Default: none. */
  powerActions?: number;
  /** True if Baton only reports shutdowns, reboots and fencing instead of executing them. Default: false. */
  noPower?: boolean;
  /** The machine's boot ID. Absent if the system has none, in which case no group can be frozen. */
  boot?: string;
  /**
   * The newest cluster version that this agent supports, for simulating earlier releases. Default: that of this code.
   */
  speaks?: number;
  /** The machine's identifiers (`reconfiguration/machine_replacements.ts`), if it has any. */
  machine?: readonly string[];
  /** The groups for which a newly installed agent has skipped the startup cleanup (`groups/adoption.ts`), if any. */
  preexisting?: Readonly<Record<string, Preexisting>>;
}

/** The state tree. Each branch is described in the file that uses it. */
export interface EngineState {
  local: LocalContextState;
  /** The state that is persisted, including pending changes. `disk` has what is already on the disk. */
  durable: DurableState;
  disk: StateDiskState;
  voterSet: VoterSetState;
  detectionPromise: PromisedDetectionTimeState;
  peers: Map<string, Peer>;
  presence: UnusablePacketsState;
  version: ClusterVersionState;
  waits: GroupWaitsState;
  editions: ConfigRevisionsState;
  replacements: MachineReplacementsState;
  resume: ResumeState;
  lateness: AckLatencyState;
  tieBreaker: TieBreakerState;
  witness: WitnessState;
  voter: VoterState;
  voteTransfer: VoteTransferState;
  fencing: FencingState;
  freeze: FreezeState;
  blocks: BlockedGroupsState;
  restarts: AgentRestartsState;
  copies: ReplicasState;
  groups: GroupState[];
  intents: IntentsState;
  adoption: AdoptionState;
  standing: StandingState;
  draining: DrainingState;
  claims: ClaimsState;
  headStart: HeadStartState;
  decisions: DecisionsState;
  dependencies: DependenciesState;
  starts: StartThrottleState;
  leave: AgentShutdownState;
  ending: ExitDelayState;
  /** In the order of the configuration. */
  monitors: MonitorState[];
  maintenance: ServiceMaintenanceState;
  repairs: AddressRepairsState;
  cloudAddresses: CloudAddressesState;
  cloudMoves: CloudMovesState;
  serving: ServingTrackerState;
  finalActions: FinalActionsState;
  /** When the next heartbeat is due, and the number of heartbeats so far. */
  heartbeats: { nextMs: number; sequence: number };
}

/** Returns the state of an engine before its first step. */
export function newState(start: EngineStart): EngineState {
  const { spec, me } = start;
  if (!spec.servers.includes(me)) throw new Error(`${me} is not one of the servers ${spec.servers.join(", ")}`);
  const durable = copyOf(start.durable);
  // State that may be older than the latest vote (a backup, after a torn write) counts as none. The server learns the
  // votes from its peers instead.
  if (!start.remembers) {
    delete durable.voteTransfer.closed[me];
    delete durable.vouched;
    // These votes may have been returned since. Their owners will request them.
    durable.voteTransfer.held = {};
  }
  const localState = newLocalContext(start);
  const local = new LocalContext(spec, localState, durable);
  // This must run before anything changes the state that was read.
  const disk = newStateDisk(local);
  if (!start.remembers) local.data.doubt();
  forgetUnknown(durable, spec);
  const voterSet = newVoterSet(local);
  const detectionPromise = newPromisedDetectionTime(local);
  localState.droppedMs += new PromisedDetectionTime(detectionPromise, local).excessMs;
  const state: EngineState = {
    local: localState,
    durable,
    disk,
    voterSet,
    detectionPromise,
    peers: newPeers(local, new PromisedDetectionTime(detectionPromise, local)),
    presence: newUnusablePackets(),
    version: newClusterVersion(local, start.speaks ?? NEWEST_VERSION),
    waits: newGroupWaits(),
    editions: newRevisions(),
    replacements: newMachineReplacements(start.machine),
    resume: newResume(),
    lateness: newAckLatency(),
    tieBreaker: newTieBreaker(),
    witness: newWitness(spec),
    voter: newVoter(spec),
    voteTransfer: newVoteTransfer(local),
    fencing: newFencing(),
    freeze: newFreeze(),
    blocks: newBlockedGroups(),
    restarts: newAgentRestarts(),
    copies: newReplicas(),
    groups: spec.groups.map(({ name }) => ({
      ...newGroup(name, start.nowMs, mayStillRunFrozen(local, name)),
      ...local.remembers && isLeftToOperator(local, name) && { phase: "offline", isUnmanaged: true } as const,
    })),
    intents: newIntents(),
    adoption: newAdoption(local, start.preexisting),
    standing: newStanding(local),
    draining: newDraining(),
    claims: newClaims(),
    headStart: newHeadStart(),
    decisions: newDecisions(),
    dependencies: newDependencies(),
    starts: newStartThrottle(),
    leave: newAgentShutdown(),
    ending: newExitDelay(),
    monitors: spec.monitors.map(({ name }) => newMonitor(name)),
    maintenance: newServiceMaintenance(),
    repairs: new Map(),
    cloudAddresses: new Map(),
    cloudMoves: new Map(),
    serving: new Map(),
    finalActions: newFinalActions(start.powerActions ?? 0, local),
    heartbeats: { nextMs: start.nowMs, sequence: 0 },
  };
  local.log(info({ kind: "started", me, remembers: start.remembers }));
  return state;
}

/** Returns a copy for another engine. */
export function forkOf(state: EngineState): EngineState {
  // The heartbeats are most of the state, and `copyOf` shares objects that `Object.freeze` has made immutable.
  for (const { heartbeat } of state.peers.values()) Object.freeze(heartbeat);
  return copyOf(state);
}

/**
 * Updates the state to the groups and monitors of a reloaded `spec` (`reconfiguration/reload.ts`). `resetGroups` get a
 * fresh state.
 */
export function reconfigureState(state: EngineState, spec: ClusterSpec, resetGroups: readonly string[]): void {
  forgetUnknown(state.durable, spec);
  const names = new Set(spec.groups.map(({ name }) => name));
  state.groups = state.groups.filter(({ name }) => names.has(name) && !resetGroups.includes(name));
  for (const name of state.adoption.keys()) {
    // The agent runs the startup cleanup for a group that is reset.
    if (!names.has(name)) state.adoption.delete(name);
    else if (resetGroups.includes(name)) state.adoption.set(name, "stopping");
  }
  for (const name of state.witness.pages.keys()) if (!names.has(name)) state.witness.pages.delete(name);
  for (const { name } of spec.groups) {
    if (state.groups.some((group) => group.name === name)) continue;
    state.groups.push(newGroup(name, state.local.nowMs));
    if (spec.witness && !state.witness.pages.has(name)) state.witness.pages.set(name, newRecordView());
  }
  const order = [...names];
  state.groups.sort((a, b) => order.indexOf(a.name) - order.indexOf(b.name));
  for (const name of state.repairs.keys()) {
    if (!spec.monitors.some((one) => one.name === name)) state.repairs.delete(name);
  }
  const resources = spec.groups.flatMap(({ resources }) => resources.filter(({ cloud }) => cloud?.address));
  for (const name of state.cloudAddresses.keys()) {
    if (!resources.some((one) => one.name === name)) state.cloudAddresses.delete(name);
  }
  for (const name of state.cloudMoves.keys()) if (!names.has(name)) state.cloudMoves.delete(name);
  // The counts of the remaining monitors stay.
  state.monitors = spec.monitors.map(({ name }) =>
    state.monitors.find((monitor) => monitor.name === name) ?? newMonitor(name)
  );
}
