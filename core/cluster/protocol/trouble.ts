/**
 * The troubles of a group that only one server can see, and every status shows. Agents add them to heartbeats. Nothing
 * about the carrier of a group is decided by them.
 *
 * @module
 */
import type { Kept } from "../reasons/recovery.ts";

/**
 * On the carrier: `monitor-error`; `resource-down`; `unchecked`: no check of the service has passed for long, and
 * `name` is one of them. On another server: `stray`: the resource runs there.
 *
 * `awaited`: a start waits for the check `name`. `not-listening`: the check passes on loopback at `port`, but nothing
 * listens on the address `is`. `maintenance`: the active server waits for somebody's work on the resource.
 */
export const TROUBLE_KINDS = [
  "monitor-error",
  "resource-down",
  "unchecked",
  "stray",
  "awaited",
  "not-listening",
  "maintenance",
] as const;

/** Something that is wrong with a group on one server. */
export interface Trouble {
  kind: typeof TROUBLE_KINDS[number];
  group: string;
  /** The monitor or resource. */
  name: string;
  /** True if it shows that the service does not serve its clients. */
  unserved?: true;
  /** Why the group stays up although this monitor is in error. */
  kept?: Kept;
  /** True if `cluster.yaml` says that the group goes on without the resource. */
  optional?: true;
  code?: number;
  /** The words of the check or the start. Left out: there are none, or the heartbeat has no room for them. */
  message?: string;
  /** The stray thing. Left out: a program of the user says that it runs. */
  is?: Stray;
  port?: number;
}

/** A thing on a machine, with its name there. */
export interface Stray {
  kind: typeof STRAY_KINDS[number];
  name: string;
}

/** `unit`: of systemd. `service`: of Windows. */
export const STRAY_KINDS = ["unit", "service", "address", "mount"] as const;

/** A heartbeat stays small however much is wrong: so many troubles, and so many of them with so long a message. */
const MAX_TOLD = 12;
const MAX_MESSAGES = 2;
const MAX_MESSAGE_LENGTH = 160;
/** The first message about a group that does not serve may be longer, because it can end with a unit's log lines. */
const MAX_OUTAGE_MESSAGE_LENGTH = 600;

/** Returns what a heartbeat tells: first one trouble of each group, and those that cost clients before all others. */
export function toldTroubles(troubles: readonly Trouble[]): Trouble[] {
  const sorted = troubles.toSorted((a, b) => Number(b.unserved ?? false) - Number(a.unserved ?? false));
  const firsts = new Map(sorted.toReversed().map((one) => [one.group, one]));
  const isFirst = (one: Trouble) => Number(firsts.get(one.group) === one);
  return sorted.sort((a, b) => isFirst(b) - isFirst(a)).slice(0, MAX_TOLD).map(({ message, ...trouble }, index) => {
    if (message === undefined || index >= MAX_MESSAGES) return trouble;
    const isOutage = trouble.unserved || trouble.kind === "awaited";
    const limit = index === 0 && isOutage ? MAX_OUTAGE_MESSAGE_LENGTH : MAX_MESSAGE_LENGTH;
    const isLong = message.length > limit;
    return { ...trouble, message: isLong ? `${message.slice(0, limit - 3)}...` : message };
  });
}
