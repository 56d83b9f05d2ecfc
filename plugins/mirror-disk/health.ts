/**
 * Summarizes the DRBD state of a mirror as a status, and a colour for each replica. The terms and colours are those of
 * EXPRESSCLUSTER.
 *
 * @module
 */
import { isResyncing, type MirrorState } from "./state.ts";

/** The overall status of a mirror. */
export type MirrorStatus = "normal" | "recovering" | "suspended" | "abnormal" | "unknown" | "not constructed";

/** The state of one replica. Green: current; yellow: resynchronizing; red: outdated or broken; gray: unknown. */
export type ReplicaColour = "green" | "yellow" | "red" | "gray";

/** The health of a mirror, as one server sees it. */
export interface MirrorHealth {
  status: MirrorStatus;
  /** This server's replica, as far as this server knows: the other one may have newer writes. */
  own: ReplicaColour;
  other: ReplicaColour;
  /** Explains the status, as a clause without a full stop. */
  message: string;
  /** The amount that remains to be resynchronized. */
  remainingKiB: number;
  /** The share of the volume that is in sync, from 0 to 100. */
  samePercent: number;
}

/** Assesses a DRBD state. `state` is undefined if the mirror is not running on this server. */
export function assessMirror(state: MirrorState | undefined, isSplitBrain = false): MirrorHealth {
  if (state === undefined) {
    const message = "the mirror is not running on this server, or was never created";
    return { status: "not constructed", own: "gray", other: "gray", message, remainingKiB: 0, samePercent: 0 };
  }
  const { sizeKiB, peer: { differingKiB } } = state;
  const samePercent = sizeKiB > 0 ? Math.floor(1_000 * Math.max(0, 1 - differingKiB / sizeKiB)) / 10 : 0;
  const other = colourOf(state.peer.disk, isResyncing(state));
  const [status, message] = isSplitBrain ? SPLIT_BRAIN_STATUS : statusOf(state);
  return {
    own: colourOf(state.disk, isResyncing(state)),
    other,
    status,
    message,
    remainingKiB: differingKiB,
    samePercent,
  };
}

/** Corrects the health of a replica that the voters have recorded as outdated, which DRBD itself may not know yet. */
export function asOutdated(health: MirrorHealth): MirrorHealth {
  if (health.own !== "green" && health.status !== "unknown") return health;
  const message = health.message === SPLIT_BRAIN_STATUS[1] ? health.message : OUTDATED;
  return { ...health, own: "red", status: "abnormal", message };
}

const OUTDATED = "this server's replica is outdated";

const SPLIT_BRAIN_STATUS: [MirrorStatus, string] = [
  "abnormal",
  "a split brain has left each replica with writes that the other lacks. The replicas stay disconnected until you " +
  "discard one server's writes",
];

/** Returns the status and its message. */
function statusOf(state: MirrorState): [MirrorStatus, string] {
  const { disk, peer } = state;
  const missing = `${peer.differingKiB} KiB remaining`;
  if (disk === "Diskless" || disk === "Failed" || disk === "Detaching") {
    return ["abnormal", "this server's mirror disk has failed or was detached"];
  }
  if (isResyncing(state)) {
    const whose = disk === "UpToDate" ? "the other server's replica" : "this server's replica";
    return peer.paused
      ? ["suspended", `the resynchronization of ${whose} is paused; ${missing}`]
      : ["recovering", `${whose} is being resynchronized; ${missing}`];
  }
  if (disk === "Inconsistent") {
    return ["abnormal", "this server's replica is incomplete, and is not being resynchronized"];
  }
  if (disk === "Outdated") return ["abnormal", OUTDATED];
  if (disk !== "UpToDate") {
    return ["unknown", "this server does not know whether its replica is current"];
  }
  if (state.suspended.length > 0) {
    return [
      "abnormal",
      "the remote server is unreachable. Writes are blocked until a majority of the cluster marks the " +
      "remote replica as outdated",
    ];
  }
  if (peer.connection !== "Connected") {
    const why = peer.connection === "StandAlone"
      ? "is disconnected and DRBD is not trying to reconnect"
      : "is not responding";
    return ["abnormal", `the other server ${why}, so writes are not replicated`];
  }
  if (peer.disk !== "UpToDate") {
    return ["abnormal", `the other server's replica is in the DRBD state ${peer.disk}, so writes are not replicated`];
  }
  if (peer.differingKiB > 0) {
    return [
      "abnormal",
      `${peer.differingKiB} KiB differ between the replicas, although DRBD marks both as up to date. ` +
      "The group can't fail over until you run `baton mirror recover`",
    ];
  }
  return ["normal", "both replicas are in sync"];
}

function colourOf(disk: string, copying: boolean): ReplicaColour {
  if (disk === "UpToDate") return "green";
  if (disk === "Inconsistent" && copying) return "yellow";
  return disk === "DUnknown" || disk === "Consistent" || disk === "Attaching" || disk === "Negotiating"
    ? "gray"
    : "red";
}
