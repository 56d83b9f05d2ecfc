/**
 * Stores the desired state of each group, as requested by operators or by the cluster itself. Such an *intent* is a
 * versioned register that every server passes on in its heartbeats; the highest version wins. A move is part of an
 * intent and is executed once, so it never becomes a constraint that an operator must remember to remove.
 *
 * @module
 */
import type { OperatorRequest } from "../events.ts";
import type { LocalContext } from "../local_context.ts";
import { type AdmittedHeartbeat, type Intent, overrules } from "../protocol/message.ts";
import { hasNext } from "../numbers.ts";
import type { Obstacle } from "../protocol/obstacle.ts";
import type { Candidate } from "./placement.ts";
import { error, info } from "../reasons.ts";
import type { Requester, Why } from "../reasons/why.ts";

/** The default intents of a group that has had no request: start automatically, or stay down (`startup: manual`). */
const DEFAULT_AUTO_START: Intent = Object.freeze({ version: 0, run: true, by: "cluster.yaml" });
const DEFAULT_MANUAL_START: Intent = Object.freeze({ version: 0, run: false, by: "cluster.yaml" });

/** The intents that have been logged. The intents themselves are in the durable state. */
export interface IntentsState {
  /** Groups for which it has been logged that the version counter is exhausted. */
  ended: Set<string>;
}

/** Returns the state before any group has reached its last version. */
export function newIntents(): IntentsState {
  return { ended: new Set() };
}

/** The intents of all groups, and which moves have been executed. */
export class Intents {
  readonly #manualStartGroups: ReadonlySet<string>;

  constructor(private readonly state: IntentsState, private readonly local: LocalContext) {
    this.#manualStartGroups = new Set(
      local.spec.groups.filter(({ startup }) => startup === "manual").map(({ name }) => name),
    );
  }

  of(group: string): Intent {
    return this.local.durable.intents[group] ??
      (this.#manualStartGroups.has(group) ? DEFAULT_MANUAL_START : DEFAULT_AUTO_START);
  }

  /** Returns the latest version whose move has been executed, as far as this server knows. */
  served(group: string): number {
    return this.local.durable.served[group] ?? -1;
  }

  markServed(group: string): void {
    this.#recordServed(group, this.of(group).version);
  }

  /** Returns the target server of a move that is still pending; undefined if there is none. */
  pendingMoveTarget(group: string): string | undefined {
    const intent = this.of(group);
    return intent.version > this.served(group) ? intent.to : undefined;
  }

  receive(heartbeat: AdmittedHeartbeat): void {
    for (const { name } of this.local.spec.groups) {
      const report = heartbeat.groups[name];
      if (!report) continue;
      const { intent: theirs, served } = report;
      // `served` is the latest version whose move has been executed, so it can't exceed the intent's version. A higher
      // value is ignored, because it would mark all later moves as executed.
      if (served <= theirs.version) this.#recordServed(name, served);
      if (!overrules(theirs, this.of(name))) continue;
      this.local.durable.intents[name] = theirs;
      this.local.markDirty();
    }
  }

  #recordServed(group: string, version: number): void {
    if (version <= this.served(group)) return;
    this.local.durable.served[group] = version;
    this.local.markDirty();
  }

  /** Records a new intent, unless the version counter is exhausted (`numbers.ts`). */
  record(group: string, change: Pick<Intent, "run" | "to" | "recovery" | "frozen">, by: Requester): void {
    if (!hasNext(this.of(group).version)) {
      if (!this.state.ended.has(group)) this.local.log(error(this.#exhaustedReason(group)));
      this.state.ended.add(group);
      return;
    }
    this.local.durable.intents[group] = { version: this.of(group).version + 1, by, ...change };
    this.local.markDirty();
  }

  /**
   * Accepts or refuses an operator's request. A request that is impossible now is refused with the reason, not queued.
   * For a move, `moveBlocker` is why the group could not start again on any server, and `obstacle` is why it would not
   * work on the target.
   */
  handleRequest(
    request: Extract<OperatorRequest, { op: "start" | "stop" | "move" }>,
    candidates: readonly Candidate[] | undefined,
    moveBlocker?: Why,
    obstacle?: Obstacle,
  ): void {
    const { op, group, by } = request;
    if (!candidates) {
      this.local.refused = { kind: "no-group", group, groups: this.local.spec.groups.map(({ name }) => name) };
      return;
    }
    this.local.refused = this.refusalIfExhausted(group);
    if (this.local.refused !== undefined) return;
    if (op === "move") {
      const target = candidates.find(({ server }) => server === request.to);
      if (!target) {
        const known = this.local.spec.servers.includes(request.to);
        const servers = candidates.map(({ server }) => server);
        this.local.refused = { kind: "not-its-target", server: request.to, known, group, servers };
        return;
      }
      if (!target.alive || !target.ready || target.slow !== undefined) {
        const condition = target.why ?? target.slow ?? { kind: "not-ready" };
        this.local.refused = { kind: "target-not-ready", group, server: request.to, is: condition };
        return;
      }
      if (moveBlocker !== undefined) return void (this.local.refused = { kind: "move-held", group, why: moveBlocker });
      if (obstacle) return void (this.local.refused = { kind: "target-unfit", group, server: request.to, obstacle });
      this.record(group, { run: true, to: request.to }, by);
      this.local.log(info({ kind: "operator-moves", group, by, to: request.to }));
      return;
    }
    this.record(group, { run: op === "start" }, by);
    this.local.log(info({ kind: op === "start" ? "operator-starts" : "operator-stops", group, by }));
  }

  /** Returns a refusal if the group's version counter is exhausted; otherwise undefined. */
  refusalIfExhausted(group: string): Why | undefined {
    return hasNext(this.of(group).version) ? undefined : this.#exhaustedReason(group);
  }

  #exhaustedReason(group: string): { kind: "intents-ended"; group: string; version: number } {
    return { kind: "intents-ended", group, version: this.of(group).version };
  }
}
