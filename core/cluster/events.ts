/**
 * The events that the engine takes and the commands that it returns.
 *
 * @module
 */
import type { Copy } from "./copies/copy.ts";
import type { DataRecord } from "./copies/data_record.ts";
import type { Edition, PreparedFile, Proposal, Stamp } from "./files/edition.ts";
import type { GroupPins } from "./freeze/pin.ts";
import type { Obstacle } from "./protocol/obstacle.ts";
import type { Write } from "./votes/durable.ts";
import type { Frozen, Heartbeat, Moment, SwitchRelease } from "./protocol/message.ts";
import type { Reason } from "./reasons.ts";
import type { Said } from "./reasons/kinds.ts";
import type { Obscurity, Why } from "./reasons/why.ts";
import type { VoteRecord } from "./votes/vote_record.ts";
import type { ClusterSpec, RecoveryStep } from "./spec.ts";
import type { LeaseExtension } from "./votes/lease_record.ts";

/** The parts of a monitor's verdict that the engine needs. */
export interface EngineVerdict {
  status: "normal" | "warning" | "error" | "unknown";
  code?: number;
  /** The symptom. */
  symptom?: string;
  message: string;
  /** True if the service is certainly not running, whatever the symptom. */
  stopped?: boolean;
  /** True if the service has died while a start waits for the monitor. */
  died?: true;
  /** How long ago all processes of the service still ran, if one of them has ended since, in milliseconds. */
  intactAgoMs?: number;
  /** True if the check did not end in time. */
  timedOut?: boolean;
  /** How long the check took, and how long it was allowed to take, in milliseconds. */
  took?: { ms: number; ofMs: number };
  /**
   * The processes of the service after a failed check. `busy`: they do real I/O. `starved`: they only compete for
   * saturated processors. `blocked`: one waits for a disk, in a group with a mirror. `absent`: there are none. Left
   * out: they are idle, or can't be seen.
   */
  activity?: "busy" | "starved" | "blocked" | "absent";
  /** True for a check outside the schedule that only looks for a pass, while a service starts or is being recovered. */
  isExtra?: true;
  /** True if only this machine was probed, between two checks. */
  isLocalProbe?: true;
  /** How long the verdict has waited for the service manager since the check ended. */
  delay?: { ms: number };
  /**
   * The outcome of the order `repair`. If the repair is done, the verdict is that of a new check; otherwise it is the
   * original one again. Without a `failure`, the group allowed no repair.
   */
  repair?: { isDone: true } | { isDone: false; failure?: Said };
}

/** The service manager's report on a service. */
export interface ServiceReport {
  /** `idle`: it has exited by design. `changing`: its manager is starting, stopping or restarting it. */
  state: "running" | "idle" | "changing" | "down";
  /** The state in a few words. `stopped` means a clean stop. */
  detail: string;
  /** How often the manager has restarted it by itself. */
  restarts: number;
  /** The job or the package upgrade that is working on it, as a clause. Left out: there is none. */
  work?: string;
  /** Changes with each start. Left out: the manager does not report it. */
  run?: string;
  /**
   * The time since its latest start ended, since its group came online under an earlier agent, and since the previous
   * query of the manager. Each is left out if it is not known.
   */
  ages: { startMs?: number; onlineMs?: number; previousMs?: number };
}

/** A failure that has a numeric code. */
export interface Failure extends Said {
  code: number;
}

/** The record of a group in a witness: a voter's vote record, and its author. */
export interface WitnessRecord extends VoteRecord {
  /** The detection time that the holder's times require, in milliseconds. */
  detectionMs: number;
  /** The incarnation that wrote the record and its number there. No two writes are alike. */
  writer: string;
  write: number;
  /** The pins of the group (`freeze/pins.ts`). Left out: it was never frozen. */
  pins?: GroupPins;
  /** The memory of the voters of the group's data (`copies/copies.ts`). Left out: it is not mirrored. */
  data?: DataRecord;
  /** The generation of the file (`files/editions.ts`). Left out: none was applied. */
  stamp?: Stamp;
}

/** The result of a question to the witness. */
export type WitnessOutcome =
  | { kind: "record"; version: string; record: WitnessRecord }
  | { kind: "none" }
  | { kind: "written"; version: string }
  | { kind: "conflict" }
  /**
   * No answer, or one that could not be understood. A write may have been carried out all the same. `message` describes
   * the failure in words, with its number.
   */
  | { kind: "unreached"; message: string; failure?: Said };

/** Why a resource is activated or deactivated; the plugin contract has the same words. */
export type Cause = "start" | "failover" | "move" | "recover" | "stop" | "emergency-stop";

/** The reports of a group while it fences itself. */
export type FencingProgress = Extract<Event, { type: "self-fenced" | "paused" | "pause-failed" }>;

/** Returns whether an event reports the progress of self-fencing, which the engine takes beside another event. */
export function isFencingProgress(event: Event): event is FencingProgress {
  return event.type === "self-fenced" || event.type === "paused" || event.type === "pause-failed";
}

const WAITING: readonly Event["type"][] = [
  "heartbeat",
  "witness",
  "activated",
  "start-finished",
  "deactivated",
  "new-resources",
];

/** Returns whether an event may wait, and share a step with others. Its sender must not count on an immediate effect. */
export function canWait(event: Event): boolean {
  return WAITING.includes(event.type) || isFencingProgress(event) || (event.type === "swept" && !event.failure);
}

/** Something that happened. */
export type Event =
  | { type: "tick" }
  /** An authentic heartbeat, newer than any earlier one of the same incarnation. */
  /** `unchanged`: only its pulse is new, so the step may leave the decisions to the next one (`engine.ts`). */
  | { type: "heartbeat"; heartbeat: Heartbeat; unchanged?: true }
  /** An authentic release of a dead man's switch. It may be late, or a recording. */
  | { type: "release"; release: SwitchRelease }
  /** The dead man's switch of the group has fired, although this agent runs. */
  | { type: "switch-fired"; group: string }
  /** A start has left a service whose processes Baton can't see, so it can't end the group at once. */
  | { type: "unseen"; group: string }
  /**
   * A packet came from the address of `server`, or in its name, and was not understood; `message` says why. If the
   * server itself made it with a key of this cluster, it has a `moment` of that server and an `echo` of what the server
   * has heard of this one. `blind`: it has a key of this cluster, and its sender takes this server for silent.
   */
  | { type: "unclear"; server: string; cause: Obscurity; message: string; moment?: Moment; echo?: Moment; blind?: true }
  /** The tie-breaker was asked at `startedMs` (this server's clock) and answered, or did not. */
  | { type: "tie-breaker"; startedMs: number; reached: boolean; message: string }
  /**
   * The remains of a group from an earlier process are removed, or could not be removed. `seen`: something of it is
   * seen running.
   * `resources`: those that have failed, if the sweep has run.
   */
  | { type: "swept"; group: string; failure?: Failure; seen?: true; resources?: readonly string[] }
  /** All resources that have never been online and have the default final action (`groups/blocks.ts`). */
  | { type: "new-resources"; resources: readonly string[] }
  /** Everything that would keep this server from taking a group over. */
  | { type: "obstacles"; obstacles: readonly Obstacle[] }
  /**
   * The agent has looked whether a frozen group still runs that an earlier agent left. `failure`: a resource is not
   * there; then `swept` follows.
   */
  | { type: "adopted"; group: string; failure?: Failure }
  /** The previous agent has left the group running, and its switch still waits. Comes in place of `swept`. */
  | { type: "inherited"; group: string; extension: LeaseExtension }
  /** The answer to `guard` with `armed`. */
  | { type: "guarded"; group: string; failure?: Failure }
  /** `unfinished`: the service listens, and its start job still runs. `start-finished` follows unless a stop is ordered. */
  | { type: "activated"; group: string; resource: string; epoch: number; failure?: Failure; unfinished?: true }
  | { type: "start-finished"; group: string; resource: string; epoch: number; failure?: Failure }
  | { type: "deactivated"; group: string; resource: string; epoch: number; failure?: Failure }
  /** Nothing of the group can act any more. For each `emergency-stop` it precedes `paused` or `emergency-stopped`. */
  | { type: "self-fenced"; group: string; epoch: number }
  /** The answer to `emergency-stop` with `pause`: the freeze is confirmed, and the agent holds it. */
  | { type: "paused"; group: string; epoch: number }
  /**
   * The group can't be paused, or can't be held paused any longer. The agent already kills it and cleans up under the
   * same order, and `emergency-stopped` follows.
   */
  | { type: "pause-failed"; group: string; epoch: number; message: string }
  /** The answer to `resume`. After a failure the engine orders an emergency stop. */
  | { type: "resumed"; group: string; epoch: number; failure?: Failure }
  /**
   * The answer to `emergency-stop`: everything of the group is down, or something is left. A failure after
   * `self-fenced` means that the clean-up has used up its normal timeouts.
   */
  | { type: "emergency-stopped"; group: string; epoch: number; failure?: Failure }
  /** The answer to the latest `witness-read` or `witness-write` of the group. `strained`: a slow write of an overloaded server. */
  | { type: "witness"; group: string; request: number; outcome: WitnessOutcome; strained?: true }
  /** The answer to `fence`: the server is certainly off, or nobody could make certain. */
  | { type: "fenced"; server: string; request: number; stopped: boolean } & Said
  /** EC2 says that the instance is terminated on which this incarnation of the server ran. It may say so late. */
  | { type: "terminated"; server: string; incarnation: string; instance: string }
  /**
   * The mirror has looked at the copy of the group's data on this server. These events come in the order of the looks.
   */
  | { type: "copy"; group: string; copy: Copy }
  /** The disk has a write that a step asked for. */
  | { type: "written"; number: number }
  | { type: "verdict"; monitor: string; verdict: EngineVerdict }
  /** The state of a service has changed, or a job is still working on it. */
  | { type: "service-report"; resource: string; report: ServiceReport }
  /** The order `repair` has succeeded. A verdict follows. */
  | { type: "repaired"; monitor: string; tookMs: number }
  /** The usual start time that an earlier agent has measured. */
  | { type: "start-time"; monitor: string; tookMs: number }
  /** The answer to `script`. */
  | { type: "script-done"; monitor: string; request: number; failure?: Failure }
  /** The number of shutdowns and reboots by final actions within the last hour has gone down. */
  | { type: "power-actions"; count: number }
  | { type: "operator"; request: OperatorRequest }
  /**
   * There is another file (`files/adopt.ts`). `tieBreakers`: from now on other tie-breakers are asked. `rebuilt`: more
   * groups that begin anew, because their resources have other types. `redefined`: groups with other options, whose
   * earlier failures no longer count.
   */
  | { type: "file"; spec: ClusterSpec; tieBreakers?: true; rebuilt?: readonly string[]; redefined?: readonly string[] }
  /**
   * The generations of the file on the disk and of the one that runs, the edition of the first, and the digest of the
   * second. `prepared`: a later file that this server could commit without its coordinator. `commits`: one is being
   * put in place now.
   */
  | {
    type: "generation";
    has: number;
    runs: number;
    digest?: string;
    edition?: Edition;
    prepared?: PreparedFile;
    commits?: true;
  }
  /** This server is about to commit a file, and stamps the records of the witness. Null: it will not. */
  | { type: "proposal"; proposal: Proposal | null }
  /** These groups stop here, and stay down until the next `file` or `vacate`. */
  | { type: "vacate"; groups: readonly string[] }
  /** An operator says that the machine of a server never returns. */
  | { type: "gone"; server: string }
  /** A new machine with the name of a server asks to join, from another address. */
  | { type: "joins"; server: string }
  /** The answer to `retime`. */
  | { type: "retimed"; group: string; request: number; failure?: Failure }
  /** The machine was suspended: real time went on while this server's clock stood still. `atLeast`: nobody knows how much. */
  | { type: "suspended"; forMs: number; atLeast?: true };

/** An operator's request to this server. `by` is the operator's name, for the journal. */
export type OperatorRequest =
  | { op: "start"; group: string; by: string }
  | { op: "stop"; group: string; by: string }
  | { op: "move"; group: string; to: string; force?: boolean; by: string }
  /** Restarts a group, or a resource and those after it, on this server. */
  | { op: "restart"; target: string; by: string }
  /** Lets the group run where it is without its agent, until `thaw`. */
  | { op: "freeze"; group: string; note: Frozen; by: string }
  | { op: "thaw"; group: string; by: string }
  /** An operator has made sure that the server is off. */
  | { op: "confirm-stopped"; server: string; by: string }
  /**
   * From now on every check of the monitor counts as failed, so that the operator sees the consequences; `clear` ends
   * that.
   */
  | { op: "fail-monitor"; monitor: string; clear: boolean; by: string }
  /**
   * The server moves its groups away and takes none, until `undrain`. `force`: it also gives up groups that no other
   * server can take.
   */
  | { op: "drain"; server: string; force: boolean; reason?: string; by: string }
  | { op: "undrain"; server: string; by: string }
  /** The monitor does not run anywhere for `forMs`. Left out: until `resume`. */
  | { op: "suspend"; monitor: string; forMs?: number; reason?: string; by: string }
  | { op: "resume"; monitor: string; by: string }
  /** All servers forget the errors, the cool-down and the recovery steps of the group. */
  | { op: "reset"; group: string; by: string }
  /** An operator has made sure that nothing of a blocked group runs on this server. */
  | { op: "unblock"; group: string; by: string }
  /** Gives up the writes that only the copy of `server` has, so that another server can carry the group. */
  | { op: "discard"; group: string; server: string; by: string }
  /** The cluster uses the newest cluster version of this server from now on. */
  | { op: "raise-version"; by: string }
  /** The server stops its groups in order, says goodbye, and exits. `keep`: groups for the next agent. */
  | { op: "leave"; by: string; keep?: readonly string[] };

/** A command to the driver. The driver reports the results of the first three as events. */
export type Command =
  | {
    do: "activate";
    group: string;
    resource: string;
    epoch: number;
    cause: Cause;
    attempt: number;
    /** The epoch that the resource is told, if no majority has confirmed `epoch` yet. */
    granted?: number;
    /** The server that went down with the group, if that is why it is activated. */
    lost?: string;
    /** The servers whose writes an operator has given up, so that the group can be activated here. */
    discards?: readonly string[];
    /** The addresses to preactivate meanwhile, unless that has begun (`groups/overlap.ts`). */
    preactivates?: readonly string[];
    /** True for an address that has stayed with this server during a restart. */
    isKept?: true;
  }
  /** `confirmed`: it takes the place of an emergency stop, because a majority has confirmed this server since. */
  | {
    do: "deactivate";
    group: string;
    resource: string;
    epoch: number;
    cause: Cause;
    attempt: number;
    confirmed?: true;
    isKept?: true;
  }
  /**
   * Cancels what is in flight and fences the group within `budgetMs`; the clean-up follows. `again`: the
   * emergency stop before has failed, and a majority has confirmed since it began, so the lease is what the engine says
   * once more. `pause`: the group is frozen instead of killed, if possible. An order without it ends a pause: the
   * processes are killed without being thawed.
   */
  | { do: "emergency-stop"; group: string; epoch: number; budgetMs: number; again?: true; pause?: true }
  /** Thaws a paused group and restores its addresses, if its lease is valid at that moment. The answer is `resumed`. */
  | { do: "resume"; group: string; epoch: number }
  /**
   * Arms or disarms the dead man's switch and the watchdog of a group that is up. The answer to arming is `guarded`.
   */
  | { do: "guard"; group: string; armed: boolean }
  /** Disarms the switch and the watchdog of a group, and sweeps it until it is released. Answered by `swept`. */
  | { do: "sweep"; group: string }
  /** Replaces the dead man's switch by one with the present times of the group. The answer is `retimed`. */
  | { do: "retime"; group: string; request: number }
  /** The mirror may go on without the copies that it has lost. `held` is the number of the event `copy`. */
  | { do: "resume-writes"; group: string; held: number }
  /** The copy on this server is older than others. The mirror marks it, so that nobody uses it. */
  | { do: "outdate"; group: string }
  /** `grace`: a start waits for the monitor, so its checks follow each other quickly until the next such command. */
  | { do: "monitor"; monitor: string; run: boolean; grace?: true }
  /** Repairs the address that the monitor has just found broken. The answer is a verdict with `repair`. */
  | { do: "repair"; monitor: string }
  /** Runs the monitor's script of this step, for the `count`th time. The answer is `script-done`. */
  | { do: "script"; monitor: string; request: number; step: RecoveryStep; count: number }
  /** Reads the record of the witness. The answer is `witness`, within the lease time. */
  | { do: "witness-read"; group: string; request: number }
  /** Replaces the record of the group if it still has the version `expected`. */
  | { do: "witness-write"; group: string; request: number; expected: string | null; record: WitnessRecord }
  /** Stops another server for certain. The answer is `fenced`. */
  | { do: "fence"; server: string; request: number }
  /** `counts`: the action is remembered over the restart, because the number of such actions is limited. */
  | { do: "power"; action: "shutdown" | "reboot"; reason: Why; counts?: boolean }
  /**
   * Everything is in order, and the process may end. `final`: a final action asked for it, so the agent must stay down.
   */
  | { do: "exit"; reason: Why; final?: true };

/** The result of one step. */
export interface Output {
  /**
   * The driver writes this, synced, and answers with `written`. The engine asks for one write at a time. Nothing else
   * waits for it, because the engine only tells others what is already on the disk (`disk.ts`).
   */
  persist?: Write;
  /** The driver sends this to every other server. */
  heartbeat?: Heartbeat;
  commands: Command[];
  /** Lines for the journal. */
  reasons: Reason[];
  /** The answer to an operator's request: why it was refused, or undefined if it was accepted. */
  refused?: Why;
  /** When `tick` is due at the latest, in milliseconds of the engine's clock. */
  wakeMs: number;
}
