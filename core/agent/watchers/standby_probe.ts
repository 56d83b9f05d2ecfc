/**
 * Periodically checks for *stray* resources, which run on this server although their group is offline here: a unit that
 * a package upgrade has started, or an address or mount that was added by hand. It only reports them, because it can't
 * know who needs them.
 *
 * It queries only this machine, and only two consecutive definite "running" results count. So a missing program or disk
 * is not a finding. The monitor of an OCF agent or `exec` program is trusted only after it has once reported "not
 * running", because some always report success.
 *
 * @module
 */
import { bounded, elapsed } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import type { GroupState } from "../../cluster/groups/group_state.ts";
import type { Stray, Trouble } from "../../cluster/protocol/trouble.ts";
import { error, type Reason } from "../../cluster/reasons.ts";
import type { ClusterConfig, MonitorConfig, ResourceConfig } from "../../config/config.ts";
import { monitorsOfResource } from "../../config/observability.ts";
import type { Contexts } from "../contexts.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";
import type { Watcher } from "./watcher.ts";

/** The delay between two rounds, and the time for which a group must have been offline. */
const ROUND_INTERVAL_MS = 5_000;
const MIN_OFFLINE_MS = 2_000;
/** The delay before a finding is confirmed, and the timeout of a probe. */
const CONFIRM_DELAY_MS = 1_000;
const PROBE_TIMEOUT_MS = 20_000;
/** A resource is probed once in this many rounds: if the probe queries the system, and if it runs a program. */
const SYSTEM_ROUNDS = 3;
const PROGRAM_ROUNDS = 12;
/** The delay after a round is at least this multiple of the time that its probes took. */
const ROUND_DELAY_FACTOR = 20;

/** The parts of the agent that the probe uses. */
export interface StandbyProbeParts {
  config(): Pick<ClusterConfig, "groups" | "monitors">;
  contexts: Pick<Contexts, "server" | "os" | "of">;
  group(name: string): Pick<GroupState, "phase" | "sinceMs"> | undefined;
  /** Returns whether the group is frozen on this server, so that an operator may run what they like. */
  frozenHere(group: string): boolean;
  suspended(monitor: string): boolean;
  /** Returns the time on the clock of the engine, in milliseconds. */
  nowMs(): number;
  record(reasons: readonly Reason[]): void;
}

/** How to probe one resource. */
interface ProbeMethod {
  /** The identity of the resource on this system. Absent if the probe runs a user's program. */
  is?: Stray;
  rounds: number;
  /** Resolves with whether the resource is running, or with undefined if that is unknown. */
  runs(signal: AbortSignal): Promise<boolean | undefined>;
}

/** The knowledge of a resource since its group became offline. */
interface ProbeState {
  group: string;
  dueRound: number;
  stray?: Trouble;
}

/** The probes of one agent. */
export class StandbyProbe implements Watcher {
  readonly #known = new Map<string, ProbeState>();
  /** The resources whose program has at some time reported "not running". */
  readonly #trusted = new Set<string>();
  #inFlight: { group: string; stop: AbortController } | undefined;
  #spentMs = 0;

  constructor(private readonly parts: StandbyProbeParts) {}

  /** Returns the resources that run here and should not. */
  troubles(): Trouble[] {
    return [...this.#known.values()].flatMap(({ group, stray }) => stray && this.#isOffline(group) ? [stray] : []);
  }

  /** Called after each step of the engine. Aborts a probe when its group begins to start. */
  stepped(): void {
    if (this.#inFlight && !this.#isOffline(this.#inFlight.group)) this.#inFlight.stop.abort();
  }

  /** Probes until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    for (
      let round = 0;
      await elapsed(Math.max(ROUND_INTERVAL_MS, ROUND_DELAY_FACTOR * this.#spentMs), signal);
      round++
    ) {
      this.#spentMs = 0;
      const resources = this.parts.config().groups
        .filter(({ name, servers }) => servers.includes(this.parts.contexts.server) && this.#mayProbe(name))
        .flatMap(({ resources }) => resources);
      const names = new Set(resources.map(({ name }) => name));
      for (const name of this.#known.keys()) if (!names.has(name)) this.#known.delete(name);
      for (const resource of resources) if (!signal.aborted) await this.#probe(resource, round, signal);
    }
  }

  async #probe(resource: ResourceConfig, round: number, signal: AbortSignal): Promise<void> {
    const { name, group } = resource;
    const known = this.#known.get(name) ?? { group, dueRound: round };
    this.#known.set(name, known);
    if (round < known.dueRound) return;
    const method = this.#methodFor(resource);
    known.dueRound = round + (method?.rounds ?? PROGRAM_ROUNDS);
    let runs = method && await this.#runProbe(group, method, signal);
    if (runs === false) this.#trusted.add(name);
    if (!method || !runs || (method.is === undefined && !this.#trusted.has(name))) return void delete known.stray;
    if (known.stray === undefined) {
      runs = await elapsed(CONFIRM_DELAY_MS, signal) && await this.#runProbe(group, method, signal);
    }
    if (!runs) return;
    // Probe in every round now, so that the status clears soon after an operator stops the resource.
    known.dueRound = round + 1;
    if (known.stray !== undefined) return;
    const is = defined({ is: method.is });
    known.stray = { kind: "stray", group, name, ...is };
    this.parts.record([error({ kind: "stray", group, resource: name, me: this.parts.contexts.server, ...is })]);
  }

  async #runProbe(group: string, method: ProbeMethod, signal: AbortSignal): Promise<boolean | undefined> {
    if (!this.#mayProbe(group)) return undefined;
    const { stop } = this.#inFlight = { group, stop: new AbortController() };
    const startedMs = this.parts.nowMs();
    const runs = await bounded(AbortSignal.any([signal, stop.signal]), PROBE_TIMEOUT_MS, method.runs).catch(() =>
      undefined
    );
    this.#inFlight = undefined;
    // A program that hangs costs no processor.
    this.#spentMs += Math.min(CONFIRM_DELAY_MS, this.parts.nowMs() - startedMs);
    return stop.signal.aborted ? undefined : runs;
  }

  #methodFor(resource: ResourceConfig): ProbeMethod | undefined {
    const { contexts } = this.parts;
    const { type, plugin, group } = resource;
    const options = resource.options.get(contexts.server) ?? {};
    const checkWith = (subject: ResourceConfig | MonitorConfig) => async (signal: AbortSignal) => {
      const verdict = await subject.plugin.check?.(contexts.of({ ...subject, group }, signal));
      return verdict === undefined || verdict.status === "unknown" ? undefined : verdict.status !== "error";
    };
    const { occupies: { kind, name = "" } = {}, monitorsItself } = traitsOf(resource, contexts.server);
    switch (kind) {
      case "service": {
        const is: Stray = { kind: Deno.build.os === "windows" ? "service" : "unit", name };
        return { is, rounds: SYSTEM_ROUNDS, runs: checkWith(resource) };
      }
      case "mount":
        return {
          is: { kind, name },
          rounds: plugin.mirrored ? PROGRAM_ROUNDS : SYSTEM_ROUNDS,
          runs: checkWith(resource),
        };
      case "address": {
        const runs = async (signal: AbortSignal) =>
          (await contexts.os.nics(signal)).some(({ addresses }) => addresses.some(({ ip }) => ip === name));
        return { is: { kind, name }, rounds: SYSTEM_ROUNDS, runs };
      }
    }
    if (!monitorsItself) return undefined;
    const own = monitorsOfResource(resource, this.parts.config().monitors).find((monitor) => {
      const theirs = monitor.options.get(contexts.server) ?? {};
      return monitor.type === type && !this.parts.suspended(monitor.name) &&
        Object.entries(options).every(([key, value]) => JSON.stringify(theirs[key]) === JSON.stringify(value));
    });
    return own && { rounds: PROGRAM_ROUNDS, runs: checkWith(own) };
  }

  #isOffline(group: string): boolean {
    return this.parts.group(group)?.phase === "offline";
  }

  #mayProbe(group: string): boolean {
    const { phase, sinceMs = 0 } = this.parts.group(group) ?? {};
    return phase === "offline" && this.parts.nowMs() - sinceMs >= MIN_OFFLINE_MS && !this.parts.frozenHere(group);
  }
}
