/**
 * Servers of 0.2.0, the last release without pauses. They run that release's own engine if the world has it, and
 * otherwise this one, from which all that is new is kept.
 *
 * @module
 */
import type { Event } from "../cluster/events.ts";
import type { Heartbeat } from "../cluster/protocol/message.ts";
import type { ClusterSpec } from "../cluster/spec.ts";

/** Returns the same configuration as that release reads it. It gives a mirror no long lease. */
export function previousSpec(spec: ClusterSpec): ClusterSpec {
  const groups = spec.groups.map(({ maxPauseMs: _, endsAtOnce, ...group }) =>
    endsAtOnce && !group.mirrored ? { ...group, endsAtOnce } : group
  );
  return { ...spec, groups, monitors: spec.monitors.map(({ adaptive: _, ...monitor }) => monitor) };
}

/** Returns a heartbeat without the fields that it neither sends nor reads. */
export function previousHeartbeat({ waivers: _, groups, ...known }: Heartbeat): Heartbeat {
  const older = Object.entries(groups).map((
    [name, { paused: _paused, waives: _waives, incidents: _incidents, ...news }],
  ) => [name, news]);
  return { ...known, groups: Object.fromEntries(older) };
}

/** Returns the event that its agent would have made. */
export function previousEvent(event: Event): Event {
  if (event.type === "heartbeat") return { ...event, heartbeat: previousHeartbeat(event.heartbeat) };
  if (event.type === "file") return { ...event, spec: previousSpec(event.spec) };
  return event.type === "self-fenced" ? { type: "tick" } : event;
}
