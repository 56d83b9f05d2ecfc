/**
 * The saved histories of past bugs (`tests/sim/scenarios/histories`) that fit into the explorer's small clusters. Each has
 * to be found again in an engine without its fix; otherwise a search that finds nothing would prove nothing.
 */
import type { Fault } from "../mutations/mutant.ts";
import { MUTANTS } from "../mutations/mutants.ts";
import { runMutated } from "../mutations/mutate.ts";
import type { ClusterName } from "./clusters.ts";
import type { Caught, SearchRequest } from "./search_request.ts";
import type { Bounds } from "./search.ts";

/** A history, the mutation that reverts its fix, and the bounds of the search. */
export interface Known {
  history: string;
  fault: Fault;
  bounds: Bounds;
}

/** More capacity for states than any of the searches needs, and enough time on a busy machine, in milliseconds. */
const CAPACITY = 4_000_000;
const FOR_MS = 500_000;

/** Searches for a known history in an engine without its fix. Returns null if it was not found. */
export async function rediscover({ fault, bounds }: Known): Promise<Caught | null> {
  const order: SearchRequest = { bounds, capacity: CAPACITY, forMs: FOR_MS };
  const run = ["--allow-all", "--no-check", "tests/sim/explore/one.ts", JSON.stringify(order)];
  return JSON.parse(await runMutated(fault, run));
}

/** A prohibitive cost for acting early, so that moves are only made once the cluster has settled. */
const ONLY_WHEN_SETTLED = 99;

/** Cuts the link between two servers. */
const CUT = "network cut=server1>server2,server2>server1";
/** Cuts the first of three servers off from the others. */
const WITHOUT_1 = "network cut=server1>server2,server1>server3,server2>server1,server3>server1";

/** Nobody reaches the tie-breaker or the witness. */
const UNREACHED = "network cut=none reach=none";

/**
 * Returns bounds in which each fault happens once, in this order, in a settled cluster. The search varies their times
 * and the repairs in between.
 */
function inTurn(small: ClusterName, only: readonly string[]): Bounds {
  return { small, only, budget: only.length, haste: ONLY_WHEN_SETTLED, inTurn: true };
}

function mutant(name: string): Fault {
  const found = MUTANTS.find((one) => one.name === name);
  if (!found) throw new Error(`there is no deliberate fault "${name}"`);
  return found;
}

export const KNOWN: readonly Known[] = [
  {
    history: "carrier_that_its_peer_cannot_hear",
    fault: mutant("the tie-breaker keeps a carrier active that its peer can't hear"),
    bounds: { small: "two-and-tie-breaker", only: ["one-way"], budget: 1, haste: 1 },
  },
  {
    history: "link_that_dies_one_direction_after_the_other",
    fault: mutant("the tie-breaker confirms what a server that was still heard has not"),
    bounds: { small: "two-and-tie-breaker", only: ["one-way", "partition"], budget: 3, haste: 1 },
  },
  {
    history: "restart_behind_a_link_that_lets_nothing_out",
    fault: mutant("the tie-breaker keeps a carrier active whose peer has started again and can't hear it"),
    bounds: { small: "two-and-tie-breaker", only: ["one-way", "kill"], budget: 3, haste: 1 },
  },
  {
    history: "tie_breaker_reached_before_the_peers",
    fault: mutant("the tie-breaker supports a claim right after it is reached again"),
    bounds: { small: "two-and-tie-breaker", only: ["one-way", "partition"], budget: 2, haste: 1 },
  },
  {
    history: "tie_breaker_that_changes_sides_while_the_carrier_cannot_stop",
    fault: mutant("the tie-breaker speaks for a carrier whose lease has ended"),
    bounds: {
      small: "two-and-tie-breaker",
      only: ["stuck server=server1", "hang server=server2", `${CUT} reach=server1`, `${CUT} reach=server2`],
      budget: 6,
      haste: 1,
    },
  },
  {
    history: "restarted_voter_that_heard_the_carrier",
    fault: mutant("a restarted voter forgets that it may have heard the holder just before"),
    bounds: { small: "three", only: ["partition", "kill"], budget: 3, haste: ONLY_WHEN_SETTLED },
  },
  {
    history: "vote_given_away_and_still_used",
    fault: mutant("a vote that was given away is still used"),
    bounds: { small: "three", only: ["partition", "leave"], budget: 3, haste: ONLY_WHEN_SETTLED },
  },
  {
    history: "vote_in_two_hands_after_the_giver_forgot",
    fault: mutant("a server that has forgotten giving its vote away uses it"),
    bounds: {
      small: "three",
      only: ["leave", "lose-disk server=server2", WITHOUT_1],
      budget: 4,
      haste: ONLY_WHEN_SETTLED,
    },
  },
  {
    history: "votes_of_all_the_others_lost_with_a_disk",
    fault: {
      name: "a vote that is nowhere does not go back to its owner",
      file: "votes/vote_transfer.ts",
      from: "(knowsNotPassedOn || this.#isHeldNowhere(heartbeat.from, ask.serial));",
      to: "knowsNotPassedOn;",
    },
    bounds: { small: "three", only: ["leave", "lose-disk"], budget: 4, haste: ONLY_WHEN_SETTLED },
  },
  {
    history: "claims_from_a_voter_without_memory",
    fault: {
      name: "a voter without memory counts as agreeing to who had the group last",
      file: "votes/vote_counter.ts",
      from: "(holder !== this.local.me || released)",
      to: "(holder !== this.local.me || (released && false))",
    },
    bounds: { small: "three", only: ["leave", "lose-disk"], budget: 3, haste: ONLY_WHEN_SETTLED },
  },
  {
    history: "vote_in_two_hands_after_its_taker_forgot",
    fault: mutant("a server that may have forgotten passing a vote on says that it never came"),
    bounds: inTurn("three", [
      "kill server=server3",
      "leave server=server2",
      "leave server=server1",
      "lose-disk server=server1",
      "network cut=server2>server3,server3>server2",
      "network cut=server1>server3,server2>server3,server3>server1,server3>server2",
    ]),
  },
  {
    history: "vote_used_before_it_is_known_where_it_is",
    fault: mutant("a vote without memory counts before it is known where it is"),
    bounds: inTurn("three", [
      "kill server=server1",
      "leave server=server3",
      "move to=server1",
      "network cut=server2>server3,server3>server2",
      "lose-disk server=server3",
      "network cut=server1>server2,server2>server1,server2>server3,server3>server2",
    ]),
  },
  {
    history: "serial_number_of_a_vote_after_a_lost_disk",
    fault: mutant("after a lost disk the serial numbers of a vote begin anew"),
    bounds: inTurn("three", [
      "kill server=server2",
      "leave server=server3",
      "kill server=server1",
      "lose-disk server=server3",
      "leave server=server3",
      "network cut=server2>server1,server2>server3",
    ]),
  },
  {
    history: "freeze_that_a_lost_disk_forgot",
    fault: mutant("with a tie-breaker, a server without memory votes again after a while"),
    bounds: inTurn("two-and-tie-breaker", ["freeze server=server1", "kill server=server1", "lose-disk server=server2"]),
  },
  {
    history: "vote_in_two_hands_beside_a_tie_breaker",
    fault: mutant("with a tie-breaker, a server without memory votes again after a while"),
    bounds: inTurn("two-and-tie-breaker", [
      UNREACHED,
      "leave server=server2",
      "kill server=server1",
      "lose-disk server=server2",
    ]),
  },
  {
    history: "fence_that_answers_after_its_target_is_back",
    fault: {
      name: "a late answer of a fence counts for a server that was heard since",
      file: "stopping/fencing.ts",
      from: "if (stopped && target.heard) {",
      to: "if (stopped && target.heard && false) {",
    },
    bounds: inTurn("two-and-fence", [
      "fence-late server=server2",
      "kill server=server1",
      "move to=server1",
      "network cut=server1>server2",
    ]),
  },
  {
    history: "link_cut_while_both_reach_the_tie_breaker_with_a_fence",
    fault: mutant("a failover does not wait until the other server is off"),
    bounds: { small: "two-and-tie-breaker-and-fence", only: ["partition"], budget: 1, haste: ONLY_WHEN_SETTLED },
  },
  {
    history: "lost_disk_and_what_others_remember_of_it",
    fault: mutant("what a lost disk had of an earlier life is not released"),
    bounds: { small: "two-and-fence", only: ["leave", "lose-disk"], budget: 2, haste: ONLY_WHEN_SETTLED },
  },
  {
    history: "old_data_never_takes_the_group",
    fault: mutant("a server does not learn from the witness which copies are current"),
    bounds: { small: "mirrored-and-witness", only: ["crash"], budget: 2, haste: ONLY_WHEN_SETTLED },
  },
  {
    history: "old_data_waits_where_nobody_remembers",
    fault: mutant("with a tie-breaker a server takes over without knowing whether the other went on alone"),
    bounds: { small: "mirrored-and-tie-breaker", only: ["crash"], budget: 2, haste: ONLY_WHEN_SETTLED },
  },
  {
    history: "lost_disk_that_knew_who_went_on_alone",
    fault: mutant("a vote that has forgotten who went on alone counts"),
    bounds: inTurn("mirrored-and-witness", ["crash server=server1", UNREACHED, "lose-disk server=server2"]),
  },
  {
    history: "two_votes_that_were_lost_with_one_disk",
    fault: mutant("a vote that comes back from a lost disk counts as if it remembered"),
    bounds: inTurn("mirrored-and-witness", [
      UNREACHED,
      "leave server=server1",
      "crash server=server1",
      "lose-disk server=server2",
    ]),
  },
  {
    history: "discard_where_the_other_server_goes_on",
    fault: mutant("an operator gives up what another server will confirm"),
    bounds: inTurn("mirrored-and-tie-breaker", [
      "mirror-link cut",
      `${CUT} reach=server1`,
      "discard server=server2",
      "crash server=server1",
    ]),
  },
  {
    history: "forgetful_vote_that_is_given_away",
    fault: mutant("a vote that has forgotten counts as one that remembers when it is given away"),
    bounds: inTurn("mirrored-and-tie-breaker", [
      "crash server=server2",
      "mirror-link cut",
      "lose-disk server=server1",
      "network cut=none reach=none",
      "leave server=server1",
    ]),
  },
  {
    history: "discard_before_the_fence",
    fault: mutant("an operator gives up what another server will confirm until the fence has stopped it"),
    bounds: inTurn("mirrored-and-fence", ["mirror-link cut", CUT, "discard server=server2", "crash server=server1"]),
  },
  {
    history: "discard_that_waits_while_the_other_server_goes_on",
    fault: mutant("what an operator has given up stays given up while another server goes on out of sight"),
    bounds: inTurn("mirrored-and-tie-breaker", [
      "crash server=server2",
      "crash server=server1",
      "stop server=server2",
      "discard server=server2",
      "mirror-link cut",
      `${CUT} reach=server1`,
      "discard server=server1",
      "crash server=server1",
      "ask-start server=server2",
    ]),
  },
  {
    history: "discard_of_a_frozen_group",
    fault: mutant("an operator gives up what another server will confirm"),
    bounds: inTurn("mirrored-and-tie-breaker", [
      "freeze server=server1",
      "mirror-link cut",
      "kill server=server1",
      "discard server=server2",
      "crash server=server1",
    ]),
  },
  {
    history: "two_records_of_the_same_moment",
    fault: mutant("of two records of the same moment one is believed"),
    bounds: {
      ...inTurn("mirrored-and-tie-breaker", [
        "crash server=server2",
        "crash server=server1",
        "discard server=server1",
        "crash server=server1",
        "discard server=server2",
        "mirror-link cut",
        "crash server=server2",
        "crash server=server2",
      ]),
      repairs: ["start"],
    },
  },
  {
    history: "slow_stop_on_a_server_that_is_cut_off",
    fault: mutant("a voter does not wait for the stop time"),
    bounds: { small: "service-on-three", only: ["slow-stop", "partition"], budget: 2, haste: ONLY_WHEN_SETTLED },
  },
  {
    history: "slow_stop_that_only_the_witness_waits_for",
    fault: mutant("the witness does not wait for the stop time in its record"),
    bounds: { small: "service-and-witness", only: ["slow-stop", "partition"], budget: 3, haste: ONLY_WHEN_SETTLED },
  },
  {
    history: "slow_stop_when_the_tie_breaker_changes_sides",
    fault: mutant("the unbroken run of the tie-breaker does not last for the stop time"),
    bounds: { small: "service-and-tie-breaker", only: ["slow-stop", "partition"], budget: 3, haste: ONLY_WHEN_SETTLED },
  },
  {
    history: "stop_that_outlasts_its_stop_time",
    fault: mutant("the wait that a lease needs leaves its stop time out"),
    bounds: inTurn("service-on-three", ["slow-stop too-long", "move to=server2", "hang"]),
  },
  {
    history: "confirmed_stop_that_is_cut_off_again",
    fault: mutant("a stop that became an ordinary one needs no lease"),
    bounds: { small: "service-on-three", only: ["stuck server=server1", WITHOUT_1], budget: 5, haste: 1 },
  },
];

/** The saved histories that do not fit, each with the reason. */
export const OUT_OF_SCOPE: Readonly<Record<string, string>> = {
  deleted_stamp_of_a_prepared_file: "no file changes there",
  blank_replica_during_a_failing_cleanup: "no cleanup fails there",
  vote_returned_before_its_holder_forgot: "it takes more stops than any budget has",
  lost_disk_after_a_takeover_from_a_paused_server: "no group pauses there",
  rename_during_a_startup_cleanup: "no file changes there",
  forgotten_vote_that_returns_to_its_taker: "no file changes there",
  lost_state_during_a_rename: "no file changes there",
  lost_state_beside_an_open_claim: "no service is slow to stop there",
  lost_state_between_an_old_and_a_new_record: "no service is slow to stop there",
  thaw_without_a_state_beside_a_witness: "no file changes there",
  lost_state_after_a_win_with_the_witness: "no service is slow to stop there",
  lost_state_beside_a_restarted_holder: "no service is slow to stop there",
  freeze_during_the_removal_of_an_absent_server: "no file changes there",
  stamp_of_the_first_server_beside_a_prepared_change: "no file changes there",
  thaw_without_a_state_beside_a_lost_server: "no file changes there",
  leave_during_the_removal_of_the_other: "no file changes there",
  new_server_removes_the_only_common_one: "no file changes there",
  vote_for_a_removed_server_after_a_restart: "no file changes there",
  restart_under_a_raised_epoch: "no monitor fails there",
  abandoned_stamp_beside_a_replaced_coordinator: "no file changes there",
  stamp_of_an_abandoned_removal: "no file changes there",
  change_after_deleted_stamps: "no file changes there",
  removal_committed_after_the_next_addition: "no file changes there",
  fetch_after_a_later_preparation: "no file changes there",
  removed_server_beside_one_that_it_never_knew: "no file changes there",
  removal_without_witness_records: "no file changes there",
  old_server_removes_the_one_that_stamped: "no file changes there",
  removal_during_an_agent_restart: "no file changes there",
  freeze_during_a_removal: "no file changes there",
  lost_state_as_the_other_server_returns: "no service is slow to stop there",
  two_requests_for_votes_that_were_lost: "it takes more stops than any budget has",
  lost_state_after_a_win_with_a_given_vote: "no service is slow to stop there",
  restart_soon_after_a_lost_state: "no service is slow to stop there",
  undo_with_old_news: "no file changes there",
  removed_group_after_a_restart: "no file changes there",
  abandoned_stamp_beside_a_later_prepared_file: "no file changes there",
  commit_without_an_edition_beside_one_with: "no file changes there",
  coordinator_returns_to_its_own_stamp: "no file changes there",
  crash_after_a_change_has_served: "no file changes there",
  giver_started_during_a_change: "no file changes there",
  giver_stops_beside_a_new_agent: "no file changes there",
  no_vote_for_a_removed_server: "no file changes there",
  removed_server_commits_first: "no file changes there",
  vote_for_a_server_left_out_of_a_change: "no file changes there",
  abandoned_removal_of_an_old_server: "no file changes there",
  switch_deadline_after_a_thaw: "no switch takes a last resort there",
  two_changes_beside_a_slow_old_server: "no file changes there",
  votes_for_a_server_that_has_missed_its_removal: "no file changes there",
  lease_that_ends_within_a_step: "a step takes no time there",
  lost_disk_is_offered_a_passed_vote: "no agent is restarted under its groups there",
  block_on_a_server_that_is_cut_off: "no resource is new there",
  block_that_nobody_hears_of: "no resource is new there",
  discarded_copy_is_promoted: "its fix is in the simulated mirror",
  emergency_stop_that_never_answers: "it was found by the simulator, and nobody has looked for it there yet",
  grace_of_a_late_agent: "it was found by the simulator, and nobody has looked for it there yet",
  pause_after_a_lost_claim: "no group pauses there",
  pause_beside_a_successor_that_lost_its_disk: "no group pauses there",
  pause_beside_a_successor_with_an_earlier_epoch: "no group pauses there",
  pause_whose_clean_up_fails: "no group pauses there",
  pause_whose_freeze_takes_no_effect: "no group pauses there",
  pause_whose_waiver_is_confirmed_late: "no group pauses there",
  restart_and_a_hang: "no agent is restarted under its groups there",
  restart_into_a_partition: "no agent is restarted under its groups there",
  restart_that_nobody_hears_of: "no agent is restarted under its groups there",
  restart_without_return: "no agent is restarted under its groups there",
  slow_stop_that_loses_its_lease_four_times: "it was found by the simulator, and nobody has looked for it there yet",
  termination_beside_an_inherited_promise: "it was found by the simulator, and nobody has looked for it there yet",
  restart_and_a_stalled_machine: "no agent is restarted under its groups there",
  lost_record_and_an_old_configuration: "no record is deleted there",
  lost_record_and_an_old_copy: "no record is deleted there",
  frozen_mirror_confirmed_off_elsewhere: "it was found by hand, and nobody has looked for it there yet",
  last_peer_is_removed_while_it_has_a_vote_of_the_other: "no file changes there",
  longer_stop_time_on_a_server_that_is_cut_off: "no file changes there",
  new_machine_beside_an_old_one_that_the_witness_confirms: "no instance is replaced there",
  resource_that_is_dropped_and_given_to_another_group: "no file changes there",
  unseen_service_starts_during_a_cut: "it was found by the simulator, and nobody has looked for it there yet",
  vote_handed_back_to_a_server_without_memory: "a lost disk after a vote has moved takes more than two faults",
  change_without_a_server_whose_release_is_unknown: "no file changes there",
  commit_that_only_its_coordinator_knows_of: "no file changes there",
  commit_while_an_agent_restarts_under_its_group: "no file changes there",
  commit_without_a_stamp_beside_a_cut: "no file changes there",
  coordinator_dies_between_stamp_and_commit: "no file changes there",
  coordinator_stops_after_its_stamps: "no file changes there",
  coordinator_stops_between_two_stamps: "no file changes there",
  failback_to_a_server_that_leaves: "no group fails back there",
  first_version_joins_during_a_rename: "no file changes there",
  freeze_while_a_file_is_taken_up: "no file changes there",
  installation_beside_running_copies: "no service runs before its agent there",
  regrouping_beside_an_absent_server_of_the_first_version: "no file changes there",
  removal_of_a_server_of_the_first_version: "no file changes there",
  removed_server_is_added_by_an_edit: "no file changes there",
  rename_beside_a_service_that_stops_unseen: "no file changes there",
  rename_by_hand_and_restarts_in_turn: "no file changes there",
  stamp_that_a_removed_server_completes: "no file changes there",
  stamp_that_only_the_other_server_reads: "no file changes there",
  stamps_of_a_file_that_leaves_a_server_out: "no file changes there",
  switch_and_agent_stop_an_unseen_service: "its fix is in the simulated dead man's switch",
  thaw_after_a_withdrawn_claim: "it was found by the simulator, and nobody has looked for it there yet",
  thaw_after_two_claims_of_one_holder: "it was found by the simulator, and nobody has looked for it there yet",
  a_group_is_renamed_while_it_moves: "no file changes there",
  two_files_while_a_partition_heals: "no file changes there",
  two_files_with_the_same_edition: "no file changes there",
  voter_without_memory_hears_of_a_claim_that_was_never_won: "no file changes there",
  agent_killed_during_its_emergency_stop: "its fix is in the dead man's switch, which is only modelled here",
  blank_copy_of_a_server_that_is_silent: "no copy is replaced there while only it has everything",
  carrier_that_counts_on_a_longer_wait: "no answers are late there",
  carrier_that_nobody_listened_to: "a stop would have to take longer than a heartbeat interval",
  peer_heard_during_self_fencing: "a stop would have to take longer than a heartbeat interval",
  confirmation_ends_during_self_fencing: "it takes more cuts than any budget has",
  restarted_peer_that_receives_nothing: "its fault is that of restart_behind_a_link_that_lets_nothing_out",
  slow_server_loses_one_lease_twice: "a step takes no time there",
  witness_renewed_during_a_slow_read: "it depends on less time than a heartbeat interval",
  dead_agent_whose_service_does_not_stop: "no moment is shorter than an interval",
  unseen_service_that_outlives_its_switch: "its fix is in the dead man's switch, which is only modelled here",
  slow_sweep_beside_an_empty_witness: "no record is deleted there",
  freeze_that_only_its_own_server_remembers: "it was found by the simulator, and nobody has looked for it there yet",
  copy_that_lacked_something_and_a_blank_one: "no copy is replaced there while only it has everything",
  disk_that_fails_before_its_record_arrives: "disks are not slow there",
  failed_disk_that_a_server_forgets: "no server loses two disks there",
  volume_replaced_beside_a_frozen_group: "no copy is replaced there while only it has everything",
  freeze_whose_confirmation_was_lost_with_a_disk: "a link would have to fail between two heartbeats of one exchange",
  forgotten_failure_beside_a_replaced_volume: "no copy is replaced there while only it has everything",
  group_between_two_drained_servers: "nobody drains a server there",
  pin_that_only_the_witness_tells: "no server loses its disk twice there",
  slow_carrier_whose_stop_is_confirmed_again_and_again: "processors are not slow",
  servers_that_call_each_other_late: "processors are not slow",
  epoch_won_just_before_a_loss_of_power: "no write is torn there",
  vote_used_for_a_group_that_its_server_does_not_know: "all have the same file",
  discard_after_the_fence: "there is no fix",
  new_server_in_the_place_of_one_that_went_on_alone: "it takes two groups",
  disk_that_fails_twice: "no copy is replaced there while only it has everything",
  writes_of_which_no_trace_is_left: "there is no fix",
  forgetful_vote_beside_an_empty_witness: "it has the fix of forgetful_vote_that_is_given_away",
  discard_that_counts_once: "heartbeats are not late by chance there",
  frozen_group_that_went_on_alone_and_was_forgotten: "no data is mirrored where a group is frozen alone",
  group_left_by_an_agent_that_lost_its_memory: "what an earlier agent has left is removed at once there",
  volume_replaced_after_writes_that_nobody_recorded: "no copy is replaced there while only it has everything",
  discard_while_the_replicas_are_in_sync: "it begins with a wait for an operator, which counts as a violation there",
  only_current_disk_that_resynchronizes: "without its fix the group waits for an agent, which returns in the end",
  only_current_disk_that_fails_in_use: "it was written for a mutant, and no fix belongs to it",
  idle_disk_that_fails_under_a_proposed_record: "no poll is out of date there when a disk fails",
  idle_disk_that_fails_after_an_unheard_discard: "as the one before",
  idle_disk_that_fails_after_a_discard_without_a_record: "as the one before",
  idle_disk_that_fails_before_a_discard_is_known: "as the one before",
  idle_disk_that_fails_under_a_raised_epoch: "as the one before",
  discard_that_would_come_late: "a second rule holds without its fix",
  epoch_of_a_carrier_that_slept: "without its fix the group is interrupted, which breaks no invariant here",
  epoch_that_a_returning_server_remembers: "as the one before",
  epoch_that_never_won: "a second rule holds without its fix",
  failed_cleanup_after_a_failover: "without its fix the group is stopped, which breaks no invariant here",
  blocked_server_returns_after_fencing: "as the one before",
  heartbeat_from_before_a_failover: "as the one before",
  heartbeats_that_waited_for_a_process_that_stood_still: "all understand each other",
  key_changed_on_one_that_took_over_behind_a_cut: "all understand each other",
  later_epoch_that_was_over_before_the_promise: "it takes four servers",
  link_cut_while_both_reach_the_tie_breaker: "there is no fix; explore_test.ts finds it",
  link_that_is_cut_one_way_and_stalls_the_other: "there is no fix",
  lost_disk_right_after_a_vote: "a second rule holds without its fix",
  machine_that_ends_in_the_step_that_wins_a_group: "it takes two groups",
  other_times_of_a_peer_out_of_sight: "all have the same file",
  promise_taken_over_under_an_earlier_epoch: "it takes four servers",
  paused_group_under_a_raised_epoch: "it takes more changes of the network than a budget allows",
  cleanup_under_a_raised_epoch: "as the one before",
  raised_epoch_that_a_wiped_winner_confirms: "as the one before",
  data_record_under_a_raised_epoch: "as the one before",
  frozen_group_whose_vote_returns_advanced: "as the one before",
  frozen_group_whose_vote_advanced_loses_its_standby: "as the one before",
  frozen_group_whose_vote_never_arrived: "as the one before",
  data_record_under_the_claim_of_a_thaw: "as the one before",
  forgotten_freeze_that_only_the_witness_knows: "as the one before",
  forgotten_freeze_that_only_the_witness_knows_with_a_mirror: "as the one before",
  forgotten_freeze_with_a_slow_cleanup: "as the one before",
  pin_of_an_earlier_boot_that_the_witness_returns: "as the one before",
  standby_that_stops_during_its_cleanup: "it guards against a wait, which ends with the faults",
  new_standby_that_stops_during_its_cleanup: "it guards against a wait, which ends with the faults",
  first_start_with_a_slow_cleanup_and_no_witness: "it guards against a wait, which ends with the faults",
  new_server_of_two_groups_that_stops_during_its_cleanup: "it takes two groups",
  replaced_server_whose_vote_is_not_needed: "it takes two groups",
  failing_cleanup_after_a_move_that_the_witness_missed:
    "it guards against a needless reboot, which breaks no invariant",
  failing_cleanup_after_a_release_that_the_witness_missed: "as the one before",
  replaced_server_that_stops_just_before_its_peer: "it guards against a wait, which ends with the faults",
  wiped_active_server_that_stops_during_its_cleanup: "it takes more faults than a budget allows",
  wiped_active_server_that_restarts_and_stops: "as the one before",
  wiped_first_holder_that_stops_during_its_cleanup: "as the one before",
  wiped_first_holder_with_a_tie_breaker: "as the one before",
  replaced_server_among_four_that_stays_as_the_last: "it takes four servers",
  replaced_server_among_three_with_a_fence: "no small cluster has three servers and a fence",
  server_that_leaves_beside_a_peer_without_its_vote: "it takes four servers",
  forgotten_freeze_whose_record_is_deleted: "it takes more faults than a budget allows",
  cleanup_among_four_servers_after_a_witness_outage: "it takes four servers",
  raised_epoch_that_no_majority_voted_for: "it takes five servers",
  route_change_that_lands_late: "there are no routes",
  aws_address_leads_to_a_drained_server: "there are no routes",
  aws_address_returns_while_changes_fail: "there are no routes",
  aws_change_that_can_not_be_read: "there are no routes",
  aws_drain_that_is_undone: "there are no routes",
  aws_drain_that_no_standby_can_follow: "there are no routes",
  aws_late_change_after_a_return: "there are no routes",
  aws_late_change_of_a_rebooted_server: "there are no routes",
  aws_probes_pass_on_two_standbys: "there are no routes",
  aws_route_restored_by_hand: "there are no routes",
  aws_second_outage_after_giving_up: "there are no routes",
  stale_freeze_after_a_reboot: "nobody starts a service by hand there",
  thaw_after_a_reboot: "nobody starts a service by hand there",
  server_that_went_on_alone_and_was_lost: "no copy is replaced there while only it has everything",
  only_current_copy_is_replaced_by_a_blank_one: "no copy is replaced there while only it has everything",
  shorter_times_and_a_lost_disk: "all have the same file",
  fence_and_a_disk_that_is_slow: "without its fix writes wait, which breaks no invariant here",
  growth_that_nobody_confirmed: "a stop would have to take longer than a heartbeat interval",
  late_answers_beside_a_yes_that_waits_for_its_disk: "links are not slow for long",
  slow_links_beside_a_voter_whose_disk_hangs: "links are not slow for long",
  slow_processors_that_fall_behind: "processors are not slow",
  tie_breaker_reached_in_a_moment_too_short_for_a_heartbeat: "no moment is shorter than an interval",
  vote_given_with_another_that_was_back_already: "it takes five servers",
  vote_left_by_the_carriers_last_friend: "its taker claims an interval later, when the carrier is down",
  vote_of_a_server_whose_taker_left_the_file: "all have the same file",
  vote_with_a_promise_of_an_earlier_file: "all have the same file",
  lost_disk_and_an_epoch_that_comes_twice: "a second rule holds without its fix",
  claim_that_its_server_has_forgotten: "it takes five votes, and 8 faults",
  late_heartbeat_after_the_witness_has_told: "it takes five votes, and 7 faults",
  votes_that_come_back_crosswise: "it takes five votes, and 10 faults",
};
