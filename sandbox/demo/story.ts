/** Runs the steps of one cluster: each step performs an action, and then expects a result within a time limit. */
import { toldOutage } from "./asked_why.ts";
import type { DemoCluster } from "./cluster.ts";
import type { Machine, SeenStatus } from "./machine.ts";

/** The result of a step. */
export interface Step {
  topology: string;
  name: string;
  ok: boolean;
  /** The time from the action to the expected result, in milliseconds. */
  milliseconds: number;
  /** The time limit, in milliseconds. */
  limitMs: number;
  /**
   * The CPU wait of the demo's processes during the step, which is added to the limit. In milliseconds.
   */
  lateMs: number;
  /** The reason that the agents gave. */
  reason: string;
  epoch: number;
  carrier: string | null;
  /** The longest outage that clients saw, in milliseconds; 0 if there was none. */
  outageMs: number;
  /** The latest outage according to `baton why`, in milliseconds; null if there was none, or if it is not over. */
  toldMs: number | null;
  /** The output of `baton why --verbose` after the step; empty if it has nothing to report. */
  why: string;
}

/** Returns the reason once the expected result has occurred, and undefined until then. */
export type Expectation = () => Promise<string | undefined>;

/** Reports the steps as they happen. */
export interface Teller {
  /** Announces a step. The first sentence of `text` must be enough by itself, and fit on one line. */
  happens(text: string): void;
  /** Reports a result. `active`: the servers that ran the group at that moment. */
  came(step: Step, active: readonly string[]): void;
}

/** The time between two checks, in milliseconds. */
const POLL_MS = 20;
/** The longest additional wait for a busy machine, in milliseconds. */
const MOST_LATE_MS = 60_000;

/** Runs the steps of one cluster. */
export class Story {
  readonly steps: Step[] = [];

  constructor(readonly cluster: DemoCluster, private readonly teller: Teller) {}

  /** Runs `act`; `expected` must then return a reason within `limitMs`. */
  async step(
    name: string,
    happens: string,
    limitMs: number,
    act: () => Promise<void> | void,
    expected: Expectation,
  ): Promise<void> {
    this.teller.happens(happens);
    const { observer } = this.cluster;
    const overlapsBefore = observer.overlaps;
    const lateBeforeMs = observer.waitedMs;
    const startedMs = performance.now();
    // Several processes wait at the same time, but the delay can't be longer than the time that has passed.
    const late = () => Math.round(Math.min(observer.waitedMs - lateBeforeMs, performance.now() - startedMs));
    await act();
    let reason: string | undefined;
    // Waits for twice the limit, to report a late result with its time instead of no result.
    while (reason === undefined && performance.now() - startedMs < limitMs * 2 + Math.min(late(), MOST_LATE_MS)) {
      reason = await expected();
      if (reason === undefined) await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
    const milliseconds = Math.round(performance.now() - startedMs);
    const lateMs = late();
    const active = observer.activeServers();
    const overlaps = observer.overlaps - overlapsBefore;
    const where = await this.group();
    const outageMs = Math.round(observer.takeLongest()?.mostMs ?? 0);
    const asked = this.#asked(where?.carrier ?? null);
    const had = observer.ended;
    const { status, text } = await asked.baton("why", "--last", "--verbose");
    const told = had === null ? null : await toldOutage(this.cluster, asked, had);
    const problems = [
      ...overlaps > 0 ? [`split brain: two servers ran the group at once in ${overlaps} samples`] : [],
      ...told?.problem ? [told.problem] : [],
    ];
    const step: Step = {
      topology: this.cluster.kind,
      name,
      ok: reason !== undefined && milliseconds <= limitMs + lateMs && problems.length === 0,
      milliseconds,
      limitMs,
      lateMs,
      reason: problems.length > 0 ? problems.join("; ") : reason ??
        `the expected result did not occur within ${milliseconds} ms; ${where?.why.text ?? "no agent responds"}`,
      epoch: where?.epoch ?? 0,
      carrier: where?.carrier ?? null,
      outageMs,
      toldMs: told?.toldMs ?? null,
      why: status === 0 ? text : "",
    };
    this.steps.push(step);
    this.teller.came(step, active);
  }

  /** Returns the server on which to run `baton why`: the active one, or else any with a running agent. */
  #asked(activeServer: string | null): Machine {
    const running = this.cluster.machines.filter(({ pid }) => pid !== undefined);
    return running.find(({ name }) => name === activeServer) ?? running[0]!;
  }

  /** Returns the group as an agent sees it, preferably on the active server. */
  async group(): Promise<SeenStatus["view"]["groups"][number] | undefined> {
    let any: SeenStatus["view"]["groups"][number] | undefined;
    for (const machine of this.cluster.machines) {
      const group = (await machine.status())?.view.groups[0];
      if (group?.status === "online") return group;
      any ??= group;
    }
    return any;
  }

  /**
   * Expects that the group is online on `machine`, that it serves the clients, and that no other server has any
   * part of the group.
   */
  async carriedBy(machine: Machine, code = "won"): Promise<string | undefined> {
    const { observer } = this.cluster;
    if (observer.answering() !== machine.name) return undefined;
    const status = await machine.status();
    const group = status?.view.groups[0];
    if (group?.status !== "online" || observer.activeServers().length !== 1) return undefined;
    return this.latest(status!, code) ?? group.why.text;
  }

  /**
   * Expects the same after startup. On a busy machine the other server may start the group first, which is then moved.
   */
  async carriedFirstBy(machine: Machine): Promise<string | undefined> {
    for (const other of this.cluster.machines) {
      const group = other === machine ? undefined : (await other.status())?.view.groups[0];
      if (group?.status === "online") await other.baton("move", group.name, machine.name);
    }
    return await this.carriedBy(machine);
  }

  /** Returns the latest reason with this `code`. */
  latest(status: SeenStatus, code: string): string | undefined {
    return status.reasons.findLast((reason) => reason.code === code)?.text;
  }
}
