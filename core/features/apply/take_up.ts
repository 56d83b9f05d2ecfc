/**
 * Takes an agent from the file that it runs to the one on its disk. If possible, the running agent goes on with the new
 * file, after the groups that change have left this server if they must. Otherwise the agent starts again when it is
 * its turn.
 *
 * @module
 */
import { waitsForServers } from "../../cluster/files/take_up.ts";
import { info, type Reason, warning } from "../../cluster/reasons.ts";
import type { FileWait, TakenUp } from "../../cluster/reasons/file.ts";
import type { Why } from "../../cluster/reasons/why.ts";
import type { View } from "../../cluster/view.ts";
import { type Change, changeOf } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { toSpec } from "../../config/spec.ts";
import { clause } from "../../sentences/why.ts";
import { downGroups } from "../../agent/view.ts";
import type { Applied, ConfigStore } from "./config_store.ts";
import type { FileNewsBoard } from "./file_news.ts";
import type { ReadFile } from "./read_file.ts";
import { READY_MS, type RestartOrderFacts, settledElsewhere, takerOf, waitsFor } from "./restart_order.ts";

/** The agent's side of taking up a file. */
export interface TakeUpHost {
  server: string;
  /** Returns the configuration with which the agent runs now. */
  running(): ClusterConfig;
  view(): View;
  record(reasons: readonly Reason[]): void;
  /** Goes on with the whole configuration. Rejects with a sentence if that can't be done now. */
  swap(config: ClusterConfig): Promise<void>;
  /** Moves a group in order. Returns why it can't, or undefined if it does. */
  move(group: string, to: string, by: string): Why | undefined;
  /** Stops these groups here, and keeps them down until the agent goes on with another file. */
  vacate(groups: readonly string[]): void;
  /** Listens to the servers of the configuration too. */
  expect(config: ClusterConfig): void;
  /** Leaves in order, for good. */
  retire(by: string): void;
  /** Leaves in order, then starts again with the configuration. */
  restart(config: ClusterConfig, by: string): void;
}

/** Takes up the files of one agent. */
export class TakeUp {
  /** True once the agent was told to start again. It has nothing more to do then. */
  restarting = false;
  #waitingSinceMs: number | null = null;
  /**
   * Groups that were asked to leave for the file on disk. Each is asked once; otherwise one that fails elsewhere would
   * come and go.
   */
  readonly #moved = new Map<string, string>();
  #movedMs = -Infinity;
  /** The groups that stop here for the file on disk. */
  #vacated: readonly string[] = [];

  constructor(
    private readonly host: TakeUpHost,
    private readonly store: Pick<ConfigStore, "passed">,
    private readonly read: Pick<ReadFile, "keep">,
    private readonly board: FileNewsBoard,
  ) {}

  /** Forgets what was done for the former file, because another one is on disk. */
  replaced(): void {
    this.#waitingSinceMs = null;
    this.#moved.clear();
    if (this.#vacated.length > 0) this.host.vacate(this.#vacated = []);
  }

  /**
   * Does what can be done now for the file on disk. Resolves with what it waits for, or null if the agent runs the
   * file.
   */
  async next(config: ClusterConfig, applied: Applied): Promise<FileWait | null> {
    const { server: me } = this.host;
    const change = changeOf(this.host.running(), config);
    const view = this.host.view();
    const down = downGroups(view);
    const restarts = change.restarts.includes(me);
    const leave = restarts ? view.groups.map(({ name }) => name) : change.movesOn[me]!;
    const up = leave.filter((name) => !down.includes(name));
    if (change.gone.includes(me)) return this.#retire(up, applied);
    // No server may start these as they were, and other groups wait for their stop.
    const { givers = [], heirs = [] } = applied.edition ?? {};
    const passing = up.filter((name) => change.movesOn[me]!.includes(name) && [...givers, ...heirs].includes(name));
    if (passing.length > 0 && canStop(view, passing)) return this.#vacate(passing);
    if (leave.length > 0 && up.length === 0) {
      const pending = [...this.#moved].find(([name]) => !settledElsewhere(view, name, me));
      if (pending && performance.now() - this.#movedMs < READY_MS) return { kind: "settles", group: pending[0] };
    }
    if (!restarts && up.length === 0) return await this.#goOn(config, change, view);
    if (!restarts && up.every((name) => this.#vacated.includes(name)) && canStop(view, up)) return this.#vacate(up);
    const nowMs = performance.now();
    const facts: RestartOrderFacts = {
      me,
      applied,
      view,
      board: this.board,
      waitedMs: this.#waitingSinceMs === null ? 0 : nowMs - this.#waitingSinceMs,
      ...(restarts ? {} : { groups: up }),
      still: change.down.some(({ lasts }) => lasts) || (change.timing && applied.edition === undefined),
    };
    const waiting = waitsFor(facts);
    this.#waitingSinceMs = waiting?.patient ? this.#waitingSinceMs ?? nowMs : null;
    if (waiting) return waiting.why;
    // A group leaves while this server still votes for the server that takes it, and can come back.
    if (up.length > 0 && up.every((name) => this.#moved.has(name) || takerOf(name, facts) !== undefined)) {
      if (this.#moveAway(up, facts)) {
        return { kind: "moves", groups: up.map((group) => ({ group, to: this.#moved.get(group)! })) };
      }
    }
    if (!restarts && canStop(view, up)) return this.#vacate(up);
    this.restarting = true;
    this.host.record([info({ kind: "file-restarts", digest: config.digest })]);
    this.host.restart(config, applied.by);
    return { kind: "restarts" };
  }

  #vacate(groups: readonly string[]): FileWait {
    const more = groups.filter((name) => !this.#vacated.includes(name));
    if (more.length > 0) this.host.vacate(this.#vacated = [...this.#vacated, ...more]);
    return { kind: "stops", groups };
  }

  /** Ends the agent of a server that the file does not have. The others confirm it until its groups are down. */
  #retire(up: readonly string[], { by }: Applied): FileWait {
    this.restarting = true;
    this.host.retire(by);
    return { kind: "stops", groups: up };
  }

  /** Takes the file up in the running agent. Resolves with what it waits for, or null if it has. */
  async #goOn(config: ClusterConfig, change: Change, view: View): Promise<FileWait | null> {
    const before = this.host.running();
    this.host.expect(config);
    const waits = waitsForServers(view, toSpec(config), this.board.all().map(({ server }) => server));
    if (waits) return waits;
    await this.host.swap(config);
    this.#vacated = [];
    await this.store.passed();
    await this.read.keep(config.digest);
    this.host.record([
      info({ kind: "file-goes-on", digest: config.digest, changes: takenUp(before, change) }),
      // An agent reports these when it starts. This one does not start, and the operator who applied the file may sit
      // elsewhere.
      ...config.warnings.map((message) => warning({ kind: "file-warning", path: config.path, message })),
    ]);
    return null;
  }

  /**
   * Moves the groups that the file changes away from this server, so that the running agent can take it up. False if
   * one can't move.
   */
  #moveAway(groups: readonly string[], facts: RestartOrderFacts): boolean {
    for (const name of groups) {
      if (this.#moved.has(name)) continue;
      const to = takerOf(name, facts)!;
      const refusal = this.host.move(name, to, `baton apply (${facts.applied.by})`);
      if (refusal?.kind === "move-held") return false;
      if (refusal !== undefined) throw new Error(clause(refusal));
      this.#moved.set(name, to);
      this.#movedMs = performance.now();
    }
    return true;
  }
}

/** Returns false if a stop has failed, or a sweep does: only a new agent tries that with the new file. */
function canStop({ groups }: View, names: readonly string[]): boolean {
  return groups.every(({ name, status, why }) =>
    !names.includes(name) || (status !== "offline-failure" && why.kind !== "sweep-failed")
  );
}

/** Returns the differences that a running agent has taken up. */
function takenUp(
  { groups: before }: ClusterConfig,
  { monitors, groups, moves, tieBreakers, witness, ...change }: Change,
): TakenUp {
  const added = groups.filter((name) => !before.some((group) => group.name === name));
  const removed = change.down.find(({ why }) => why === "removed")?.groups ?? [];
  const rules = groups.filter((name) => ![...added, ...moves, ...removed].includes(name));
  const more = [
    ...change.added.length + change.gone.length + change.replaced.length > 0 ? ["servers" as const] : [],
    ...change.timing ? ["times" as const] : [],
    ...removed.length > 0 ? ["removed groups" as const] : [],
  ];
  return { monitors, options: moves, rules, added, tieBreakers, witness, ...(more.length > 0 ? { more } : {}) };
}
