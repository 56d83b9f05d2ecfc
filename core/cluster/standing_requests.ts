/**
 * Operator requests that stay in force and that every server persists and passes on ("standing requests"): which
 * servers are drained, which monitors are suspended, and which groups were reset.
 *
 * A suspension may have a time limit. Clocks are never compared, so a heartbeat carries the time that is left, and the
 * shorter of two values wins. The persisted value is up to a minute old. So time during which no agent runs does not
 * count, and a restart never ends a suspension too soon.
 *
 * An operator may suspend a monitor by its own name, or by that of a resource or group. Resources share monitors, so a
 * request lists in `via` the names under which its monitor is suspended. The monitor stays suspended until the last of
 * these suspensions has ended.
 *
 * @module
 */
import type { OperatorRequest } from "./events.ts";
import type { LocalContext } from "./local_context.ts";
import { hasNext } from "./numbers.ts";
import type { AdmittedHeartbeat } from "./protocol/message.ts";
import {
  monitorsMatching,
  replaces,
  type Standing,
  STANDING_KINDS,
  type StandingKind,
  type StandingRequest,
  suspensionIn,
} from "./protocol/standing.ts";
import { info, warning } from "./reasons.ts";
import type { Why } from "./reasons/why.ts";
import type { ClusterSpec } from "./spec.ts";
import type { DurableState } from "./votes/durable.ts";

/** An operator's request that this component handles. */
type StandingOperation = Extract<OperatorRequest, { op: typeof STANDING_OPS[number] }>;

/** A request about one server, monitor or group. */
type Change = StandingOperation & Pick<StandingRequest, "via">;

const STANDING_OPS = ["drain", "undrain", "suspend", "resume", "reset"] as const;

/** Returns whether a request is a standing request. */
export function isStanding(request: OperatorRequest): request is StandingOperation {
  return (STANDING_OPS as readonly string[]).includes(request.op);
}

/** The remaining time of a suspension is persisted at least this often, in milliseconds. */
const PERSIST_INTERVAL_MS = 60_000;

/** The state that is lost when the agent restarts. The requests themselves are in the durable state. */
export interface StandingState {
  /** Monitor -> when its suspension ends. A suspension without an end has no entry. */
  untilMs: Map<string, number>;
  /** Group -> the version of the latest reset that was executed here. */
  resets: Map<string, number>;
}

/** Returns the state of a server that has just read its durable state. */
export function newStanding({ durable: { standing }, nowMs }: LocalContext): StandingState {
  const ends = Object.entries(standing?.suspend ?? {}).flatMap(([monitor, { on, leftMs }]) =>
    on && leftMs ? [[monitor, nowMs + leftMs] as const] : []
  );
  const resets = Object.entries(standing?.reset ?? {}).map(([group, { version }]) => [group, version] as const);
  return { untilMs: new Map(ends), resets: new Map(resets) };
}

/** The standing requests, as one server knows them. */
export class StandingRequests {
  constructor(private readonly state: StandingState, private readonly local: LocalContext) {}

  /** Returns the request by which the server is drained; undefined if it is not. */
  drain(server: string): StandingRequest | undefined {
    const request = this.#of("drain", server);
    return request?.on ? request : undefined;
  }

  /** Returns the request by which the monitor is suspended now, with the time that is left; undefined if it is not. */
  suspension(monitor: string): StandingRequest | undefined {
    const request = suspensionIn(this.local.durable.standing, monitor);
    if (request?.leftMs === undefined) return request;
    const leftMs = this.#leftMs(monitor, request);
    return leftMs > 0 ? { ...request, leftMs } : undefined;
  }

  /** Returns the groups that were reset since the last call. */
  takeNewResets(): string[] {
    const newResets = Object.entries(this.local.durable.standing?.reset ?? {})
      .filter(([group, { version }]) => version > (this.state.resets.get(group) ?? 0));
    for (const [group, { version }] of newResets) this.state.resets.set(group, version);
    return newResets.map(([group]) => group);
  }

  /** Returns the requests for the heartbeat; undefined if there have been none. */
  forHeartbeat(): Standing | undefined {
    const { standing } = this.local.durable;
    if (standing?.suspend === undefined || this.state.untilMs.size === 0) return standing;
    const suspend = Object.fromEntries(
      Object.entries(standing.suspend).map(([monitor, request]) => {
        if (request.leftMs === undefined) return [monitor, request];
        return [monitor, { ...request, leftMs: Math.round(this.#leftMs(monitor, request)) }];
      }),
    );
    return { ...standing, suspend };
  }

  /** Returns whether the sender of `heartbeat` knows the latest request about `name`. */
  isKnownTo(heartbeat: AdmittedHeartbeat, kind: StandingKind, name: string): boolean {
    const mine = this.#of(kind, name);
    return mine === undefined || (heartbeat.standing?.[kind]?.[name]?.version ?? 0) >= mine.version;
  }

  receive({ standing }: AdmittedHeartbeat): void {
    if (standing === undefined) return;
    for (const kind of STANDING_KINDS) {
      for (const [name, theirs] of Object.entries(standing[kind] ?? {})) {
        const mine = this.#of(kind, name);
        if (!namesOf(this.local.spec, kind).includes(name)) continue;
        if (replaces(theirs, mine)) this.#adopt(kind, name, theirs);
        else if (mine !== undefined && !replaces(mine, theirs)) this.#shorten(name, mine, theirs);
      }
    }
  }

  /** Ends the suspensions that have expired, and periodically persists the remaining time of the others. */
  expireSuspensions(): void {
    for (const monitor of this.state.untilMs.keys()) {
      const request = this.#of("suspend", monitor);
      if (request?.leftMs === undefined) continue;
      const leftMs = Math.round(this.#leftMs(monitor, request));
      if (leftMs > 0 && request.leftMs - leftMs < PERSIST_INTERVAL_MS) continue;
      this.#put("suspend", monitor, { ...request, leftMs });
      if (leftMs > 0) continue;
      this.state.untilMs.delete(monitor);
      this.local.log(info({ kind: "monitor-resumed", monitor, by: null }));
    }
  }

  /** Handles an operator's request. Returns why it is refused; undefined if it is accepted. */
  handleRequest(request: StandingOperation): Why | undefined {
    if (request.op !== "suspend" && request.op !== "resume") return this.#applyChange(request);
    const monitors = this.local.spec.monitors.map((spec) => {
      const { target } = spec.recovery;
      return { ...spec, group: "group" in target ? target.group : null };
    });
    // Make one request for each monitor, because earlier versions of Baton ignore the names of resources and groups.
    const matchingMonitors = monitorsMatching(monitors, request.monitor);
    if (matchingMonitors.length === 0) return this.#applyChange(request);
    const changes = matchingMonitors.map((monitor) => this.#changeOf(monitor, request));
    return changes.map((change) => this.#applyChange(change)).find((why) => why !== undefined);
  }

  /** Returns the effect of a request on one monitor, given the other suspensions that include it. */
  #changeOf(
    { name, group, covers }: { name: string; group: string | null; covers?: readonly string[] },
    request: Extract<StandingOperation, { monitor: string }>,
  ): Change {
    const requestedName = request.monitor;
    const current = this.suspension(name);
    const isOwnResource = current?.via === undefined && requestedName === covers?.at(-1);
    const endsAll = request.op === "resume" && (requestedName === name || requestedName === group || isOwnResource);
    const otherNames = (current && !endsAll ? current.via ?? [name] : [])
      .filter((other) => other !== requestedName && this.#leftViaMs(other) > 0);
    const via = request.op === "suspend" ? [...otherNames, requestedName] : otherNames;
    const forMs = Math.ceil(Math.max(0, ...otherNames.map((other) => this.#leftViaMs(other))));
    const requestedMs = request.op === "suspend" ? request.forMs ?? Infinity : 0;
    if (!current || requestedMs >= forMs) return { ...request, monitor: name, via };
    const { by, reason } = current;
    return {
      op: "suspend",
      monitor: name,
      by,
      via,
      ...reason !== undefined && { reason },
      ...forMs < Infinity && { forMs },
    };
  }

  /**
   * Returns an upper bound of the time left of the suspension that was requested under `name`: the shortest time left
   * of its monitors, because none of them resumes before that suspension ends.
   */
  #leftViaMs(name: string): number {
    const requests = Object.entries(this.local.durable.standing?.suspend ?? {})
      .filter(([monitor, { on, via = [monitor] }]) => on && via.includes(name));
    return Math.min(...requests.map(([monitor, request]) => this.#leftMs(monitor, request)));
  }

  #applyChange(request: Change): Why | undefined {
    const { kind, name, on } = subjectOf(request);
    const names = namesOf(this.local.spec, kind);
    if (!names.includes(name)) return unknownNameRefusal(kind, name, names);
    const before = this.#of(kind, name);
    const inForce = kind === "suspend" ? this.suspension(name) : before?.on ? before : undefined;
    // There is nothing to withdraw.
    if (!on && inForce === undefined) return undefined;
    const version = before?.version ?? 0;
    if (!hasNext(version)) return { kind: "requests-ended", of: name, version };
    const { by } = request;
    const next: StandingRequest = { version: version + 1, on, by };
    if ("reason" in request && request.reason !== undefined) next.reason = request.reason;
    if ("force" in request && request.force) next.force = true;
    if ("forMs" in request && request.forMs !== undefined) next.leftMs = request.forMs;
    if (request.via?.some((other) => other !== name)) next.via = request.via;
    this.#adopt(kind, name, next);
    return undefined;
  }

  #of(kind: StandingKind, name: string): StandingRequest | undefined {
    return this.local.durable.standing?.[kind]?.[name];
  }

  #leftMs(monitor: string, { leftMs = Infinity }: StandingRequest): number {
    const untilMs = this.state.untilMs.get(monitor);
    return untilMs === undefined ? leftMs : Math.max(0, untilMs - this.local.nowMs);
  }

  #adopt(kind: StandingKind, name: string, request: StandingRequest): void {
    this.#put(kind, name, request);
    if (kind === "suspend") {
      this.state.untilMs.delete(name);
      if (request.on && request.leftMs) this.state.untilMs.set(name, this.local.nowMs + request.leftMs);
    }
    // Peers, and the components that run after this one, should learn of it at once.
    this.local.urgent = true;
    this.#logRequest(kind, name, request);
  }

  /** Adopts a peer's end of a suspension if that comes sooner. */
  #shorten(monitor: string, mine: StandingRequest, theirs: StandingRequest): void {
    if (theirs.leftMs === undefined || !mine.on || theirs.leftMs >= this.#leftMs(monitor, mine)) return;
    this.state.untilMs.set(monitor, this.local.nowMs + theirs.leftMs);
    if (mine.leftMs === undefined) this.#put("suspend", monitor, { ...mine, leftMs: theirs.leftMs });
  }

  #put(kind: StandingKind, name: string, request: StandingRequest): void {
    const { durable } = this.local;
    // Don't change the object in place: heartbeats that were already sent share it.
    durable.standing = { ...durable.standing, [kind]: { ...durable.standing?.[kind], [name]: request } };
    this.local.markDirty();
  }

  #logRequest(kind: StandingKind, name: string, request: StandingRequest): void {
    const { on, by } = request;
    const reason = request.reason ?? null;
    const forMs = request.leftMs ?? null;
    if (kind === "reset") return this.local.log(info({ kind: "operator-resets", group: name, by }));
    if (kind === "drain") {
      return this.local.log(
        on
          ? warning({ kind: "operator-drains", drained: name, by, reason })
          : info({ kind: "operator-undrains", drained: name, by }),
      );
    }
    // The suspension may have expired already on the peer that reports it.
    if (on && forMs === 0) return;
    this.local.log(
      on
        ? warning({ kind: "monitor-suspended", monitor: name, by, reason, forMs })
        : info({ kind: "monitor-resumed", monitor: name, by }),
    );
  }
}

/** Removes requests about names that are no longer configured, because the names may be reused. */
export function forgetUnknown(durable: DurableState, spec: ClusterSpec): void {
  for (const kind of STANDING_KINDS) {
    const requests = Object.entries(durable.standing?.[kind] ?? {});
    const known = requests.filter(([name]) => namesOf(spec, kind).includes(name));
    if (known.length < requests.length) durable.standing = { ...durable.standing, [kind]: Object.fromEntries(known) };
  }
}

function subjectOf(request: StandingOperation): { kind: StandingKind; name: string; on: boolean } {
  switch (request.op) {
    case "drain":
    case "undrain":
      return { kind: "drain", name: request.server, on: request.op === "drain" };
    case "suspend":
    case "resume":
      return { kind: "suspend", name: request.monitor, on: request.op === "suspend" };
    case "reset":
      return { kind: "reset", name: request.group, on: true };
  }
}

function namesOf({ servers, monitors, groups }: ClusterSpec, kind: StandingKind): readonly string[] {
  if (kind === "drain") return servers;
  return (kind === "suspend" ? monitors : groups).map(({ name }) => name);
}

function unknownNameRefusal(kind: StandingKind, name: string, names: readonly string[]): Why {
  if (kind === "drain") return { kind: "unknown-server", server: name, servers: names };
  if (kind === "suspend") return { kind: "no-monitor", monitor: name, monitors: names };
  return { kind: "no-group", group: name, groups: names };
}
