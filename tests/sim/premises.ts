/**
 * The premises of the proofs in `core/cluster/freeze`, `replicas` and `reconfiguration`, checked after every step of an
 * engine. The invariants of `core/simulation` notice only the harm, which often takes several more faults. A premise
 * fails in the step that breaks it.
 *
 * The checks only read. They use no random number and no rule of the engine, so they change no history.
 *
 * @module
 */
import type { Engine } from "../../core/cluster/engine.ts";
import type { Event, Output } from "../../core/cluster/events.ts";
import { type GroupPins, isInForce, isRestart, NO_PIN, NO_PINS } from "../../core/cluster/freeze/pin.ts";
import type { GroupState } from "../../core/cluster/groups/group_state.ts";
import { generationOf, NO_REVISION } from "../../core/cluster/reconfiguration/revision.ts";
import { type DataRecord, isLater } from "../../core/cluster/replicas/data_record.ts";
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import type { EngineState } from "../../core/cluster/state.ts";
import type { DurableState } from "../../core/cluster/votes/durable.ts";
import { Violation } from "../../core/simulation/trace.ts";
import type { Server } from "../../core/simulation/world_view.ts";

/** An engine's knowledge of a group between two steps. The engine replaces these values, and never changes them. */
export interface Knowledge {
  pins: GroupPins;
  record: DataRecord | undefined;
  /** The generation of the latest revision, and the latest one that changed the group. */
  generation: number;
  changed: number;
  phase: GroupState["phase"];
  frozen: boolean;
}

/** One step of an engine, as far as it concerns one group. */
export interface Step {
  spec: ClusterSpec;
  events: readonly Event[];
  output: Output;
  /** The state after the step, and the group's part of it. */
  state: Readonly<EngineState>;
  group: GroupState;
  before: Knowledge;
  after: Knowledge;
  /** The state that is really on the server's disk. */
  disk: DurableState | null;
  leaseUntilMs(): number;
  /** Returns the highest number of this server's pin that another server has ever sent. */
  pinElsewhere(): number;
}

/** Each premise, as a function that returns whether it holds. */
export const PREMISES: Readonly<Record<string, (step: Step) => boolean>> = {
  // freeze/pins.ts
  "a pin's counter only grows": ({ before, after }) =>
    before.pins === after.pins ||
    Object.entries(before.pins).every(([server, { number }]) => (after.pins[server]?.number ?? 0) >= number),

  "a server sends only pins that it has persisted": ({ output, group: { name }, disk }) => {
    const sent = output.heartbeat?.groups[name]?.pins;
    return !sent ||
      Object.entries(sent).every(([server, { number }]) => (disk?.pins[name]?.[server]?.number ?? 0) >= number);
  },

  "a voter refuses a pinned group to all other servers": (step) =>
    everyGrant(step, (claimant) =>
      step.spec.servers.every((server) => {
        const pin = step.before.pins[server] ?? NO_PIN;
        return server === claimant || !isInForce(pin) || step.after.pins[server]?.number !== pin.number;
      })),

  "a pin is confirmed only if it is on another disk or in the witness": (
    { spec, state, before, after, pinElsewhere },
  ) =>
    !after.frozen || before.frozen || before.phase !== "online" || spec.witness || spec.servers.length === 1 ||
    pinElsewhere() >= (after.pins[state.local.me] ?? NO_PIN).number,

  // freeze/freeze.ts
  "a group runs without a lease only under a pin whose confirmation is on disk": ({ state, group, after, disk }) => {
    if (!after.frozen) return true;
    const pin = after.pins[state.local.me] ?? NO_PIN, persisted = disk?.pins[group.name]?.[state.local.me];
    return isInForce(pin) && persisted?.number === pin.number && persisted.boot !== undefined;
  },

  "a thawed group has its lease and its dead man's switch again": ({ state, group, before, after, leaseUntilMs }) =>
    !before.frozen || after.frozen || after.phase !== "online" ||
    (leaseUntilMs() > state.local.nowMs && state.freeze.guards.get(group.name)?.is === "armed"),

  // freeze/agent_restarts.ts
  "a lease is extended only under a restart pin": ({ state, group: { lease }, after }) =>
    !lease?.extension || after.phase !== "online" || isRestart(after.pins[state.local.me] ?? NO_PIN),

  // replicas/replicas.ts
  "a data record is replaced only by a later one, or loses replicas": ({ before, after }) => {
    const [old, next] = [before.record, after.record];
    if (old === next || old === undefined) return true;
    if (next === undefined || isLater(old, next)) return false;
    return isLater(next, old) ||
      Object.entries(next.current).every(([server, volume]) => old.current[server] === volume);
  },

  "a server sends only data records that it has persisted": ({ output, group: { name }, disk }) => {
    const sent = output.heartbeat?.groups[name]?.data, persisted = disk?.data[name];
    return !sent || (persisted !== undefined && !isLater(sent, persisted));
  },

  "writes resume only under a record of the granted epoch that lists no lost replica": (
    { output, state, group, after },
  ) => {
    if (!output.commands.some((command) => command.do === "resume-writes" && command.group === group.name)) return true;
    const connected = [state.local.me, ...state.copies.seen.get(group.name)?.together ?? []];
    return after.record !== undefined &&
      (group.frozen || after.record.epoch >= (group.lease?.raised?.from ?? group.epoch)) &&
      Object.keys(after.record.current).every((server) => connected.includes(server));
  },

  "a voter refuses a server that its data record does not list": (step) =>
    everyGrant(step, (claimant, { groups }) => {
      const { record } = step.before, replica = groups[step.group.name]?.copy;
      if (record === undefined || record !== step.after.record || Object.keys(record.current).length === 0) return true;
      const isDiscarded = replica?.discards !== undefined && !isLater(record, replica.discards);
      return isDiscarded || (replica !== undefined && record.current[claimant] === replica.volume);
    }),

  // reconfiguration/revisions.ts
  "the generation of a server's revision only grows": ({ before, after }) => after.generation >= before.generation,

  "a server reports only a revision that it has persisted": ({ output, disk }) =>
    (output.heartbeat?.editions?.edition.generation ?? 0) <= (disk?.editions?.edition.generation ?? 0),

  "a server claims no group whose latest change it lacks": ({ state, after }) =>
    after.phase !== "claiming" || state.editions.has >= after.changed,

  "a voter refuses a server that does not know the group's latest change": (step) =>
    everyGrant(step, (_claimant, { editions }) => (editions?.edition.generation ?? 0) >= step.before.changed),
};

type ReceivedHeartbeat = Extract<Event, { type: "heartbeat" }>["heartbeat"];

/** Returns whether each vote that the step has granted was for a heartbeat that satisfies `isAllowed`. */
function everyGrant(
  { events, output, group }: Step,
  isAllowed: (claimant: string, heartbeat: ReceivedHeartbeat) => boolean,
): boolean {
  for (const reason of output.reasons) {
    if (reason.kind !== "granted" || reason.group !== group.name) continue;
    const isCause = (event: Event): boolean =>
      event.type === "heartbeat" && event.heartbeat.from === reason.peer && isAllowed(reason.peer, event.heartbeat);
    if (!events.some(isCause)) return false;
  }
  return true;
}

const CHECKS = Object.entries(PREMISES);

/** Checks the premises for all engines of one world. */
export class Premises {
  /** Engine -> a group's state -> what was known after the latest step. A group that is rebuilt gets a new state. */
  readonly #knowledge = new WeakMap<Engine, WeakMap<GroupState, Knowledge>>();
  /** "group server" -> the highest number of that pin in the heartbeats of other servers. */
  readonly #pinsElsewhere = new Map<string, number>();

  /** Throws a {@linkcode Violation} if the step has broken a premise. */
  afterStep({ name, engine, spec, disk, isPrevious }: Server, events: readonly Event[], output: Output): void {
    this.#notePins(output);
    if (!engine || isPrevious) return;
    const state = engine.state();
    const known = this.#knowledge.get(engine) ?? new WeakMap<GroupState, Knowledge>();
    this.#knowledge.set(engine, known);
    for (const group of state.groups) {
      const after = knowledgeOf(state, group), before = known.get(group) ?? after;
      known.set(group, after);
      const leaseUntilMs = (): number => engine.leaseUntilMs(group.name);
      const pinElsewhere = (): number => this.#pinsElsewhere.get(`${group.name} ${state.local.me}`) ?? 0;
      const step = { spec, events, output, state, group, before, after, disk, leaseUntilMs, pinElsewhere };
      for (const [premise, holds] of CHECKS) {
        if (!holds(step)) throw new Violation(`${name} breaks the premise that ${premise}; the group is ${group.name}`);
      }
    }
  }

  #notePins({ heartbeat }: Output): void {
    if (!heartbeat) return;
    for (const [group, { pins }] of Object.entries(heartbeat.groups)) {
      for (const [server, { number }] of pins ? Object.entries(pins) : []) {
        if (server === heartbeat.from) continue;
        const key = `${group} ${server}`;
        this.#pinsElsewhere.set(key, Math.max(number, this.#pinsElsewhere.get(key) ?? 0));
      }
    }
  }
}

function knowledgeOf({ durable }: Readonly<EngineState>, { name, phase, frozen }: GroupState): Knowledge {
  const { generation, changed } = (durable.editions ?? NO_REVISION).edition;
  const pins = durable.pins[name] ?? NO_PINS;
  return { pins, record: durable.data[name], generation, changed: generationOf(changed, name), phase, frozen };
}
