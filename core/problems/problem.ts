/**
 * A problem of the cluster, as data: what is wrong, how urgent it is, and the facts from which `core/messages/problems`
 * builds its description and next steps.
 *
 * Status, explanations, health checks, metrics and notifications all read the same list (`problems.ts`), so they never
 * disagree.
 *
 * "The local server" is the one from whose view the problems are derived. Fields named `is` hold a server's condition,
 * and fields named `away` describe servers that are not online. The kinds and facts are public names, and some differ
 * from the usual terms: `carrier` is the active server, `dual-active` is split brain, `reserve` means the eligible
 * standbys, and `file` is the configuration.
 *
 * @module
 */
import type { Obstacle } from "../cluster/protocol/obstacle.ts";
import type { Stray } from "../cluster/protocol/trouble.ts";
import type { ReloadWait } from "../cluster/reasons/configuration.ts";
import type { HistoryTrouble } from "../cluster/reasons/journal_events.ts";
import type { KeepReason } from "../cluster/reasons/recovery.ts";
import type { ReportedFailure } from "../cluster/reasons/kinds.ts";
import type { ActiveServer, Condition, Requester, UnusableCause, Why } from "../cluster/reasons/why.ts";
import type { GroupStatus } from "../cluster/groups/status.ts";
import type { DrainView, FailbackView, FrozenView, SuspensionView } from "../cluster/view.ts";

/**
 * `critical`: clients are not served, or soon may not be, and an operator should act now. `warning`: the cluster
 * serves, but may not survive the next fault. `notice`: the state is intended, or passes by itself.
 */
export type Severity = "critical" | "warning" | "notice";

/** The object that has the problem. */
export interface Subject {
  /**
   * The kind of the affected object: group, server, resource, monitor, vote, drop-in or cluster.
   *
   * @open
   */
  kind: "group" | "server" | "resource" | "monitor" | "vote" | "drop-in" | "cluster";
  /** The name of the affected object. */
  name: string;
  /** The group that the problem also affects. */
  group?: string;
}

/**
 * A server whose vote is missing because it is unreachable, has left gracefully, or sends unreadable packets
 * (`unclear`).
 */
export interface OfflineServer {
  server: string;
  /** True if it has left the cluster gracefully. */
  left: boolean;
  /** The time since its last heartbeat; null if none was ever received. */
  silentMs: number | null;
  unclear: { cause: UnusableCause; message: string } | null;
  /** Addresses from which its packets arrive, although it does not receive the local server's. */
  arriving: string[];
}

/** The EC2 instance of a server. */
export interface Instance {
  id: string;
  state: string;
  /** The status checks that fail. */
  impaired: readonly string[];
  events: readonly { code: string; notBefore: string }[];
}

/** The votes that the local server (`me`) can reach, and why it can't reach more. */
export interface MissingVotes {
  me: string;
  visible: string[];
  total: number;
  majority: number;
  /** True if it reaches no other server and no other vote, so it may be the one that is cut off. */
  alone: boolean;
  /** Why the local server itself has no vote; null if it has one, or has just started. */
  voteless: Condition | null;
  /** The servers that it must contact once before it votes, because it has no saved state. */
  unheard: readonly string[];
  /** True if it may also vote once an operator has confirmed that those servers are off. */
  orOff: boolean;
  /** The servers that are not online. */
  away: OfflineServer[];
  /** Reachable servers whose votes do not count here, because they don't acknowledge its heartbeats. */
  unconfirmed: string[];
  /** Reachable servers that currently have no vote. */
  without: string[];
  /** The error message of the witness or tie-breaker, if it is unreachable. */
  witness: string | null;
  tieBreaker: string | null;
  /** Unreachable servers whose vote would not be needed if they were confirmed off. */
  fenceable: string[];
}

/** A server that could not take over a group now. */
export interface UnreadyServer {
  server: string;
  is: Condition | null;
  /**
   * Its preflight finding, if that is the reason and its Baton version is too old to report obstacles (see
   * `standbys.ts`).
   */
  found: string | null;
  /** True if a start or stop of the group failed there. */
  failed: boolean;
  /** The resource that failed, if the local server knows it. */
  failure: (ReportedFailure & { resource: string }) | null;
  away: OfflineServer | null;
}

/**
 * A remedy if no server may use its replica of a mirror disk: `keeps` continues without the writes that only `gives`
 * has.
 */
export interface DiscardChoice {
  keeps: string;
  gives: string;
}

/** A server that must be off before a group may start elsewhere. */
export interface Unfenced {
  server: string;
  /** The result of the latest fencing attempt; empty if there was none. */
  said: Why | string;
}

/** A group that is frozen for maintenance, is about to be, or has been thawed but is still frozen. */
export interface Frozen extends FrozenView {
  by: Requester;
  reason: string | null;
  /** The server on which the group is frozen, if it is not online; else null. */
  away: OfflineServer | null;
}

/** Why a group that should run is not online on any server. In `asked-*`, the "asked" server is the local one. */
export type Outage =
  | { kind: "no-majority"; votes: MissingVotes }
  /** `leftMs`: until the pause ends; null if that is not known. `votes`: null if the local server has quorum. */
  | { kind: "paused"; server: string; leftMs: number | null; votes: MissingVotes | null }
  /** A server without saved state votes only after it has contacted the servers in `votes.unheard`. */
  | { kind: "first-start"; votes: MissingVotes }
  | { kind: "dual-active"; carriers: readonly ActiveServer[]; servers: string[] }
  /** The cluster itself has stopped the group, and will not restart it. */
  | { kind: "given-up"; by: Exclude<Requester, string> }
  /** `alone`: no other server of the group is reachable. */
  | { kind: "asked-server-leaves"; server: string; alone?: true }
  | { kind: "asked-elsewhere"; server: string; servers: string[] }
  | { kind: "fence"; servers: Unfenced[] }
  /** The group does not run any more on the server on which it is frozen. */
  | { kind: "frozen"; server: string }
  | { kind: "starts-after"; groups: string[] }
  /** `discard`: whose writes an operator could discard, so that another server can run the group. */
  | { kind: "no-server-ready"; servers: UnreadyServer[]; discard: DiscardChoice[] }
  | { kind: "failover-by-hand" }
  /** The start on `server` waits for an address, because AWS does not answer. */
  | { kind: "awaits-aws"; server: string; resource: string; failure: ReportedFailure | null }
  /**
   * Too few servers agree, because those in `away` are running but their packets are unreadable. That does not pass by
   * itself.
   */
  | { kind: "not-understood"; waiting: Why; away: OfflineServer[] }
  /** `server`: where the group is starting or stopping, with its status there; null if no server has it yet. */
  | {
    kind: "on-its-way";
    server: string | null;
    status: GroupStatus | null;
    waiting: Why | null;
    away: OfflineServer[];
    /** The checks that the start is waiting for, each with its latest result. */
    checks?: { monitor: string; failure: ReportedFailure | null }[];
  };

/** The kinds of problems, each with its facts. */
export interface Problems {
  // Critical.
  "dual-active": { servers: string[] };
  "group-down": { cause: Outage };
  /**
   * The local server can't know whether another one runs the group. `witnessed`: the server that still writes to the
   * witness.
   */
  "group-unknown": { lastKnown: string | null; agoMs: number | null; votes: MissingVotes; witnessed: string | null };
  /** Part of the group could not be stopped on `server`. */
  "group-stuck": { server: string };
  /** A resource has failed to stop, and its server stays on. `why` is null if that has not reported the cause. */
  "group-blocked": { server: string; why: Why | null; away: OfflineServer | null };
  "no-majority": { votes: MissingVotes };
  /** The state directory is unusable. The agent exits when it can't persist its next vote. */
  "state-folder": { message: string };
  /**
   * `server`: the active server, if the local server knows of the error only from it. Then there may have been more
   * `failures`. `kept`: why the group stays up anyway.
   */
  "monitor-error": {
    failure: ReportedFailure;
    failures: number;
    server?: string;
    kept?: KeepReason;
    condition?: string;
  };
  /** A service has been busy for longer than a start may take, without a sign of work. */
  "service-stalled": { server: string; failure: ReportedFailure | null };
  /**
   * No check of the group has passed on its active server for a long time. `unserved`: the service does not respond to
   * this check.
   */
  "group-unchecked": { server: string; failure: ReportedFailure | null; unserved: boolean };
  /** A resource runs on a server on which its group is offline. */
  "resource-stray": { server: string; is: Stray | null };

  // Warnings.
  /** A check passes on loopback, but nothing listens on the group's address. */
  "not-listening": { server: string; address: string; port: number };
  /** AWS has not confirmed an address. `unserved`: it leads elsewhere, which is critical. */
  "address-unconfirmed": { server: string; failure: ReportedFailure | null; unserved: boolean };
  /** Baton is waiting for a restart or upgrade of a service that was started outside Baton. */
  "maintenance-wait": { server: string; work: string | null };
  "no-reserve": { carrier: string; servers: UnreadyServer[] };
  /** Groups that an exclusion rule should keep apart share a server. `free`: a server that could take over this one. */
  "groups-together": { server: string; rule: string; others: string[]; free: string | null };
  /** `optional`: `cluster.yaml` lets the group continue without it. */
  "resource-down": { server: string; failure: ReportedFailure | null; optional: boolean };
  /** `servers`: those that can't reach it, if the local server can. */
  "vote-unreachable": { vote: "witness" | "tie-breaker"; message: string; servers?: string[] };
  /** `obstacle`: that of the first of the `servers`. */
  "witness-read-only": { servers: string[]; obstacle: Obstacle };
  "fence-failed": { said: Why | string };
  "fence-unready": { fence: string; status: string; found: ReportedFailure };
  "server-unclear": { cause: UnusableCause; message: string };
  "server-silent": { me: string; away: OfflineServer };
  "server-not-ready": { unready: UnreadyServer };
  "instance-off": Pick<Instance, "id" | "state">;
  "instance-impaired": Pick<Instance, "id" | "impaired">;
  "instance-event": Pick<Instance, "id" | "events">;
  "instances-unknown": { failure: ReportedFailure };
  "group-frozen": Frozen;
  "agent-restarting": { server: string; leftMs: number };
  "disk-slow": { is: Condition };
  "server-late": { is: Condition };
  "answers-late": { me: string; tookMs: number; waitsMs: number };
  "path-down": { path: number; address: string; silentMs: number | null };
  "clocks-differ": { message: string };
  /**
   * `other`: the server has a different configuration. `before`: it has the same one, but still runs the previous one.
   */
  "file-differs": { is: "other" | "before"; generation: number; waits: ReloadWait | null };
  /** The server has another version of these files in `plugins`. */
  "drop-ins-differ": { files: readonly string[] };
  /**
   * The server was downgraded to a Baton version that does not support the cluster version. `speaks`: the version that
   * it supports.
   */
  "server-too-old": { speaks: number; uses: number };
  "server-removed": { generation: number };
  /**
   * The local server lacks a newer configuration. `servers`: those that may have it; empty if a server that has been
   * reachable has it, or had it.
   */
  "file-missing": { generation: number; servers: readonly string[] };
  /**
   * The group may still run under a previous configuration. `blocks`: other groups can't start until that is ruled out.
   */
  "not-seen-down": { blocks: boolean };
  "timing-changes": { servers: readonly string[] };
  /** `asks`: a server on which the operator can confirm that the old machine is gone. */
  "replacement-waits": { asks: string | null };
  "monitor-unsure": { server?: string; condition?: string; status: "warning" | "unknown"; failure: ReportedFailure };
  "monitor-forced": { by: string };
  "recovery-loop": { times: number };
  "drop-in-outdated": { why: string };
  /** The local server's history can't be written now. */
  "history-waits": { problem: HistoryTrouble };
  /** Actions that `--no-power` has suppressed: their number, and the latest ones as text. */
  "power-withheld": { count: number; latest: string[] };

  // Notices.
  /** The configuration relies on pausing the group after a loss of quorum, but the running resource can't be paused. */
  "group-unpausable": { server: string; cause: string | null };
  /** The service has been running since before the installation, and Baton does not manage it yet. */
  "service-unmanaged": { servers: readonly string[] };
  "group-stopped": { by: string | null };
  "server-drained": DrainView;
  "monitor-suspended": SuspensionView;
  "failback-waits": FailbackView;
  "leaving": unknown;
  "server-left": unknown;
  "versions-differ": { version: string; here: string; me: string };
  "version-can-rise": { uses: number; couldUse: number };
  "key-change": { accepted: number; waiting: string[] };
  "no-power": unknown;
  "witness-untested": { servers: string[]; obstacle: Obstacle };
}

/** The name of a kind, for metrics and alerts. */
export type ProblemKind = keyof Problems;

/** A problem. */
export type Problem = { [Kind in ProblemKind]: ProblemOf<Kind> }[ProblemKind];

/** A problem of one kind. */
export interface ProblemOf<Kind extends ProblemKind> {
  /** The kind of problem; later versions may add kinds. */
  kind: Kind;
  severity: Severity;
  subject: Subject;
  /** How long the problem has lasted, in milliseconds; null if unknown. */
  forMs: number | null;
  /**
   * Details that depend on the kind of problem; they may change in later versions.
   *
   * @opaque
   */
  facts: Problems[Kind];
}

/**
 * The default severity of each kind. Problems of the same severity are listed in this order: the most harmful to
 * clients first.
 */
export const SEVERITIES: Readonly<Record<ProblemKind, Severity>> = {
  "dual-active": "critical",
  "group-down": "critical",
  "group-stuck": "critical",
  "group-blocked": "critical",
  "group-unknown": "critical",
  "no-majority": "critical",
  "state-folder": "critical",
  "resource-stray": "critical",
  "monitor-error": "critical",
  "group-unchecked": "critical",
  "service-stalled": "critical",
  "resource-down": "critical",
  "no-reserve": "warning",
  "groups-together": "warning",
  "vote-unreachable": "warning",
  "witness-read-only": "warning",
  "fence-failed": "warning",
  "fence-unready": "warning",
  "server-unclear": "warning",
  "server-silent": "warning",
  "server-not-ready": "warning",
  "instance-off": "warning",
  "instance-impaired": "warning",
  "instance-event": "warning",
  "instances-unknown": "warning",
  "group-frozen": "warning",
  "agent-restarting": "warning",
  "disk-slow": "warning",
  "server-late": "warning",
  "answers-late": "warning",
  "path-down": "warning",
  "clocks-differ": "warning",
  "file-differs": "warning",
  "drop-ins-differ": "warning",
  "server-too-old": "warning",
  "server-removed": "critical",
  "file-missing": "warning",
  "not-seen-down": "warning",
  "timing-changes": "notice",
  "replacement-waits": "warning",
  "address-unconfirmed": "warning",
  "not-listening": "warning",
  "maintenance-wait": "warning",
  "monitor-unsure": "warning",
  "monitor-forced": "warning",
  "recovery-loop": "warning",
  "drop-in-outdated": "warning",
  "history-waits": "warning",
  "power-withheld": "warning",
  "group-unpausable": "notice",
  "service-unmanaged": "notice",
  "group-stopped": "notice",
  "server-drained": "notice",
  "monitor-suspended": "notice",
  "failback-waits": "notice",
  "leaving": "notice",
  "server-left": "notice",
  "versions-differ": "notice",
  "version-can-rise": "notice",
  "key-change": "notice",
  "no-power": "notice",
  "witness-untested": "notice",
};

/** All kinds, the most urgent first. */
export const PROBLEM_KINDS: readonly ProblemKind[] = Object.keys(SEVERITIES) as ProblemKind[];

/** Creates a problem. `more.severity` overrides the kind's default. */
export function problem<Kind extends ProblemKind>(
  kind: Kind,
  subject: Subject,
  facts: Problems[Kind],
  more: { forMs?: number | null; severity?: Severity } = {},
): Problem {
  const { forMs = null, severity = SEVERITIES[kind] } = more;
  return { kind, severity, subject, forMs, facts } as Problem;
}
