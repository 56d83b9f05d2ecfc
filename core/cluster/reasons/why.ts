/**
 * The reasons why a group is where it is, what it waits for, and why a request was refused.
 *
 * @module
 */
import type { CopyState } from "../copies/copy.ts";
import type { Obstacle } from "../protocol/obstacle.ts";
import type { FailedStopWhys } from "./failed_stop.ts";
import type { Said, Union } from "./kinds.ts";
import type { PauseWhys } from "./pause.ts";
import type { RestartWhys } from "./restart.ts";

/**
 * The condition of a server. It does not contain the server's name. So the same condition can stand in a list of
 * servers and in a sentence.
 */
export type Condition = Union<Conditions>;

/** The kinds of {@linkcode Condition}, and their facts. */
export interface Conditions {
  // As a peer.
  "left": unknown;
  "died": unknown;
  "off": unknown;
  "unheard": unknown;
  "silent": { forMs: number };
  /** The server is heard, but does not hear `whom`. */
  "deaf": { whom: string };
  /** The server confirms, but only heartbeats that were sent so long ago. */
  "confirms-late": { agoMs: number };
  /** The server has promised the group to another one, or under another epoch than the one `asked` for. */
  "promised": { epoch: number; holder: string; asked: number };
  "has-other-file": { group: string };

  // As a voter. `why` is null if the server has just given its vote away.
  "has-no-vote": { why: Why | null };
  "sees-minority": { votes: readonly string[]; total: number; needed: number };

  // As a candidate for a group.
  "sweeping": { group: string };
  "stuck": { why: Why };
  /** The server failed to start the group, and tries again after `forMs`. */
  "cools-down": { forMs: number };
  /**
   * An exclusion rule keeps the group away from the groups that run there, always or only if another server could have
   * it.
   */
  "excluded": { group: string; groups: readonly string[]; rule: string };
  "crowded": { groups: readonly string[]; rule: string };
  /** A monitor that the group needs to be well is in error there. */
  "unwell": { monitor: string };
  /** Such a monitor is not in error there, but has not passed either. This only holds a failback back. `forMs`: how long it must pass. */
  "unchecked": { monitor: string; forMs?: number };
  /** An operator has drained the server. */
  "drained": { by: string; reason: string | null };
  /** The group is known not to work there. This only holds planned changes back. */
  "unfit": { obstacle: Obstacle };
  "has-errors": { count: number };
  "not-ready": unknown;
  /** The server `to` runs a release that can't hear this one, and would carry beside it. */
  "yields": { to: string };
  /** It lacks this generation of the file, or does not run it yet. */
  "old-file": { generation: number };
  "removed": { generation: number };
  /** It keeps the group down until it runs a new file. */
  "makes-way": unknown;
  "held-back": { why: Why };

  // With mirrored data. The copies are those of the group on its servers.
  "copy-unseen": unknown;
  "copy": { state: CopyState };
  /**
   * Only the copies of the servers `current` have everything, as a carrier has recorded under `epoch`. `replaced`: the
   * server was one of them, with another volume.
   */
  "copy-behind": { current: readonly string[]; epoch: number; replaced: boolean; since?: string };
  /** The copy lacked something while the mirror was connected, and no carrier has seen it whole since. */
  "copy-lacks": unknown;
  /** The server may have forgotten that its copy lacks something, and the other one is not connected or replaced. */
  "copy-doubted": unknown;
  /** Nobody has recorded yet which copies have everything, and this one is not connected to another. */
  "copies-apart": unknown;
  /** No vote would remember it if `peer` had gone on alone. */
  "copy-unsure": { peer: string };
  /** The same, and `peer` is heard, but has lost its memory. */
  "copy-unremembered": { peer: string };
  /** Only these votes would remember it if another server had gone on alone. */
  "copy-forgotten": { votes: readonly string[]; needed: number };

  // Slow.
  "disk-waits": { forMs: number };
  "disk-took": { tookMs: number };
  "answered-late": { byMs: number };
  "loses-leases": unknown;
}

/**
 * The cause for which a server is not understood: another key, a second server with that name, a path for small packets
 * only, or the content.
 */
export type Obscurity = "key" | "name" | "size" | "content";

/**
 * A packet in the name of a server that was not taken in; `message` is in the words of the part that could not read it.
 */
export type Unclear = { cause: Obscurity; message: string } | { cause: "impossible" };

/** The author of a wish for a group: an operator, by the given name, or a part of the cluster. */
export type Asker = string | Union<Askers>;

/** The kinds of {@linkcode Asker} besides operators, and their facts. */
export interface Askers {
  "failback": unknown;
  /** The recovery of a monitor on `server`. */
  "recovery": { monitor: string; server: string };
  "final-action": { server: string };
  /** The drain of `server`, which the operator `by` asked for. */
  "drain": { server: string; by: string };
  /** The start of a resource failed for good. */
  "start-failed": { resource: string; server: string };
  /** The group that had to be online before it did not come online within `withinMs`. */
  "start-wait": { group: string; withinMs: number };
  /** The carrier could not freeze the group. */
  "freeze-refused": { server: string; why: Why };
  /** Two servers carried the group. */
  "dual-active": { carriers: readonly Carrier[] };
}

/** A server that carries a group, and the epoch. */
export interface Carrier {
  server: string;
  epoch: number;
}

/** A step of a monitor's recovery: the `number`th of its kind, of `of`. */
export type Step =
  | { step: "script" | "reactivation" | "failover"; number: number; of: number }
  | { step: "finalAction"; action: string };

/** The reasons for which a group is where it is on a server, or leaves it. */
interface GroupWhys {
  "agent-started": unknown;
  "never-active": unknown;
  "sweep-failed": { group: string; failure: Said; blocked?: boolean };
  /** `placement` named this server; `before` says what became of the former carrier. */
  "chosen": { placement: Why; before: Why | null };
  "start-failed": { resource: string; failure: Said };
  "stop-failed": { resource: string; failure: Said };
  "left-over": { group: string; failure: Said };
  "stop-timeout": { group: string; withinMs: number };
  /** An emergency stop has failed and is tried again, because of `again`. */
  "stop-again": { failure: Why; again: Why };
  "stopped": { by: Asker };
  "moved": { by: Asker; to: string };
  "asked-again": { by: Asker };
  "restart-requested": { target: string; by: string };
  "asked-to-leave": { by: string };
  "leaves": { server: string };
  "monitor-error": { monitor: string; failure: Said; step?: Step };
  "lease-ended": { group: string; why: Why };
  "switch-fired": unknown;
  "stood-still": { forMs: number };
  "suspended": { forMs: number };
  "dual-active": { carriers: readonly Carrier[] };
}

/** The reasons that have to do with a freeze. */
interface FreezeWhys {
  /** The group is pinned to `server`, so no other server gets it. */
  "frozen": { group: string; server: string };
  /** The agent has found the group running. */
  "adopted": unknown;
  "not-adopted": { failure: Said };
  /** The agent looks whether the group still runs. `thawed`: it is not to be frozen any more. */
  "adoption-waits": { group: string; thawed: boolean };
  /** Only these votes have written the pin. `alone`: only on the disk of the carrier. */
  "freeze-waits": { group: string; votes: readonly string[]; needed: number; alone: boolean };
  /** The carrier waits for its lease and its dead man's switch. */
  /** `missing`: the servers whose confirmation would help. `voteAt`: the server that holds the vote of this one. */
  "thaw-waits": { group: string; missing?: readonly string[]; voteAt?: string };
  /** Somebody was certain that this server is off. */
  "pin-ended": { group: string };
  "file-changes": unknown;
  "not-whole": { resources: readonly string[] };
  "unseen": { resource: string };
  "needs-its-agent": { server: string };
}

/** The reasons for which a claim is withdrawn. */
interface ClaimWhys {
  "to-clear": unknown;
  "outvoted": unknown;
  "not-agreed": { withinMs: number };
  "not-wanted": unknown;
  /** `better` could claim the group without delay. */
  "steps-aside": { server: string; is: Condition; better: string };
}

/** The reasons for which a server does not claim a group. */
interface WaitWhys {
  /** A resource of the group may still run in one of these. */
  "awaits-givers": { groups: readonly string[] };
  /** These servers may still ask the former witness. */
  "other-witness": { servers: readonly string[] };
  "manual-startup": unknown;
  "manual-failover": unknown;
  "not-its-server": { server: string };
  /** The condition of a server that prevents it. */
  "server": { server: string; is: Condition };
  "carried": { server: string; status: string };
  "epochs-ended": { epoch: number };
  "claim-pause": unknown;
  /**
   * `server` would be named before this one. It gets `leftMs` more to be heard, to hear of the group, or to get ready.
   */
  "comes-before": { server: string; group: string; for: "to-be-heard" | "to-hear" | "to-get-ready"; leftMs: number };
  "comes-before-soon": { server: string };
  /** `groups/adoption.ts`. */
  "runs-already": { server: string };
  "preexisting-elsewhere": { server: string };
  /** `on`: the server that `group` is on its way to; null if it is online nowhere. */
  "starts-after": { group: string; on: string | null };
  "stops-after": { groups: readonly string[] };
  /** The group has started here, and these monitors have not passed yet. */
  "awaits-monitors": { monitors: readonly string[] };
  "starts-at-once": { server: string; limit: number };
  /** The server is late itself, or with the lease of a group that it carries. */
  "late": { server: string; byMs: number; leftMs: number };
  "lease-late": { server: string; group: string; leftMs: number };
  /** The agent has just started, and its heartbeats are confirmed late. */
  "cluster-busy": { server: string; leftMs: number };
  "fencing": { servers: readonly FenceWait[] };
  /** Of a drained server: `group` went first, and is not online elsewhere yet. */
  "drains-after": { group: string };
  /** Of a drained server: `before` are the other servers of the group. */
  "no-other-able": { before: readonly Passed[] };
}

/** The state of a server that has to be off first. */
export type FenceWait =
  & { server: string }
  & Union<{
    "stopping": { forMs: number };
    /** `said`: the failure in words from outside, or why nobody is stopped. */
    "failed": { said: Why | string; inMs: number };
    "due": { inMs: number };
  }>;

/** The server that placement names, and what became of the one before. */
interface PlacementWhys {
  "asked-for": { by: Asker; server: string };
  /** `before`: the servers that would have come first. */
  "none-able": { before: readonly Passed[] };
  "next": { server: string; before: readonly Passed[] };
  "had-it-last": { server: string };
  "first": { server: string };
  "never-carried": unknown;
  "carried-before": { server: string; epoch: number };
  "not-carried": unknown;
  "released": { server: string; epoch: number };
}

/** A server that placement has passed over. */
export interface Passed {
  server: string;
  is: Condition;
}

/** The reasons for which votes are missing. */
interface VoteWhys {
  "witness-later-file": { generation: number };
  /** Only these votes would agree to a claim; `third` says why the vote that belongs to no server is not among them. */
  "too-few-agree": { votes: readonly string[]; total: number; needed: number; third: readonly Why[] };
  "never-confirmed": { needed: number; total: number };
  /** A majority last confirmed the lease so long ago; `absent` says what kept the others from it. */
  "last-confirmed": { needed: number; total: number; agoMs: number; limitMs: number; absent: readonly Why[] };
  "holds-itself": { holder: string | null; epoch: number };
  "may-be-active": { holder: string; epoch: number; silentMs: number; ofMs: number };
  "no-memory": { server: string; unheard: readonly string[] };
  "vote-forgotten": { unheard: readonly string[] };
  "vote-given": { to: string };
  "no-tie-breaker": unknown;
  "tie-breaker-lost": unknown;
  /** The tie-breaker was last reached so long ago; null: never. */
  "tie-breaker-reached": { agoMs: number | null };
  "tie-breaker-new": { forMs: number; ofMs: number };
  "tie-breaker-other-times": { server: string };
  "tie-breaker-not-silent": { server: string; silentMs: number; ofMs: number };
  "tie-breaker-restarted": { server: string; whom: string };
  "tie-breaker-unclear": { server: string; unclear: Unclear };
  "fence-unclear": { server: string; unclear: Unclear };
  "no-witness": unknown;
  "witness-lost": Said;
  "witness-empty": { group: string; unseen: readonly string[]; differs?: true };
  "witness-forgot": { group: string; agoMs: number };
  "witness-waits": { holder: string; epoch: number; silentMs: number; ofMs: number };
  "witness-knows": { holder: string | null; epoch: number };
  "witness-silent": unknown;
}

/** The reasons for which another server is stopped. */
interface FenceWhys {
  "to-take-over": { group: string };
  "carried-and-silent": { group: string };
  "might-fence": { server: string; group: string };
  /** Nobody is stopped because of `--no-power`; an operator may say that `server` is off. */
  "confirm-by-hand": { me: string; server: string };
  "confirmed-by": { by: string };
  "instance-terminated": { instance: string };
}

/** The reasons that prevent a final action, or decide it. */
interface FinalWhys {
  "no-other-runs": unknown;
  "no-other-could": { groups: readonly string[] };
  "last-server": { why: Why; cause: string };
  "power-limit": { server: string; times: number; limit: number };
  /** A majority confirms that no other server has the group, so the machine may stay on. */
  "still-confirmed": unknown;
  /** The machine should end, and does not because of `--no-power`. */
  "power-withheld": { action: string; group: string };
  "no-other-target": unknown;
}

/** The reasons for which a request is refused. */
interface RefusalWhys {
  "no-restart-target": { target: string; targets: readonly string[] };
  /** `server`: where the group is online; null if it is nowhere. */
  "not-online-here": { group: string; server: string | null };
  "no-group": { group: string; groups: readonly string[] };
  "no-server": { server: string; servers: readonly string[] };
  "no-monitor": { monitor: string; monitors: readonly string[] };
  "not-its-target": { server: string; group: string; servers: readonly string[]; known: boolean };
  "target-not-ready": { server: string; group: string; is: Condition };
  "target-unfit": { server: string; group: string; obstacle: Obstacle };
  "intents-ended": { group: string; version: number };
  "not-off": { server: string; heardAgoMs: number };
  "nothing-waits": unknown;
  /** A server without memory needs what `server` remembers, whether that is off or not. */
  "off-is-not-enough": { server: string };
  /** This server's vote is with `holder`, which could use it again after a boot. */
  "vote-is-away": { holder: string };
  "monitor-not-running": { monitor: string; server: string };
  "monitor-not-forced": { monitor: string; server: string };
  "monitor-suspended": { monitor: string; by: string };
  "unknown-server": { server: string; servers: readonly string[] };
  /** `of`: the server, monitor or group that the request is about. */
  "requests-ended": { of: string; version: number };
  /** `server`: null while no server has written the pin yet. */
  "is-frozen": { group: string; server: string | null };
  "not-frozen": { group: string };
  "not-online": { group: string };
  "not-mirrored": { group: string };
  /** The request is for another server; `servers` could keep their copy. */
  "not-to-discard": { group: string; server: string; servers: readonly string[] };
  /** `server` carries the group, so nothing has to be given up. */
  "discards-nothing": { group: string; server: string };
  /** `server` runs, and is not understood. */
  "is-there": { server: string; unclear: Unclear };
  /** `server` may carry the group out of sight, so nobody knows yet what would be given up. */
  "may-still-write": { server: string; why: Why };
  /** `server` is silent, and neither a fence nor an operator has confirmed that it is off. */
  "not-off-for-certain": { server: string };
  /** `server` is heard, and has everything. */
  "has-all-data": { group: string; server: string };
  /** The servers in `old` do not speak the cluster version; nothing is known of those in `unheard`. */
  "version-held-back": { version: number; old: readonly string[]; unheard: readonly string[] };
  /** The group would stop, and could not start again. */
  "move-held": { group: string; why: Why };
  "agent-stopping": unknown;
}

/** The kinds of {@linkcode Why}, and their facts. */
export interface Whys
  extends
    GroupWhys,
    FreezeWhys,
    ClaimWhys,
    WaitWhys,
    PlacementWhys,
    VoteWhys,
    FenceWhys,
    FinalWhys,
    FailedStopWhys,
    PauseWhys,
    RestartWhys,
    RefusalWhys {}

/** A reason. */
export type Why = Union<Whys>;
