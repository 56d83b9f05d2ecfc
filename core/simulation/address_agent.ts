/**
 * Simulates what an agent and its plugins do for cloud addresses. It mirrors `plugins/lib/cloud_address.ts`,
 * `core/agent/groups/address_reconciler.ts` and `core/agent/readiness/cloud_probes.ts`. In a world without a `Cloud`, AWS
 * always answers, and each address leads to the server that asks.
 *
 * @module
 */
import type { AddressNews, Command, EngineVerdict, Event, Failure } from "../cluster/events.ts";
import type { Obstacle } from "../cluster/protocol/obstacle.ts";
import type { MonitorSpec } from "../cluster/spec.ts";
import { type Cloud, REFUSAL } from "./cloud.ts";
import type { Server, WorldView } from "./world_view.ts";

/** The times of the real agent and plugins. */
const [READ_PATIENCE_MS, PRECAUTION_AFTER_MS] = [2_000, 250];
const [BACKOFF_MS, QUICK_ROUNDS, TURN_INTERVAL_MS] = [200, 3, 2_000];
const REPAIR_TIMEOUT_MS = 5_000;
const [PROBE_TIMEOUT_MS, PROBE_RETRY_INTERVAL_MS] = [6_000, 10_000];
const CHECK_INTERVAL_MS = 30_000;

/** The symptom of a route that leads to another server. */
export const ROUTE_ELSEWHERE = "route-elsewhere";
const NO_ANSWER: Failure = { code: 6, symptom: "endpoint-silent", message: "EC2 does not answer" };
const REFUSED: Failure = { code: 3, symptom: "denied", message: REFUSAL };
const NO_LEASE: Failure = { code: 5, message: "the lease has ended" };

/** A start, preactivation or repair of one address. */
interface Work {
  group: string;
  resource: string;
  /** True while a change awaits its answer. */
  isChanging: boolean;
  /** The failure of its latest attempt. */
  latest: Failure | undefined;
  end(failure?: Failure): void;
}

/** The cloud addresses of one machine. */
export class AddressAgent {
  /** The hints on the disk: address -> epoch. */
  readonly #hints = new Map<string, number>();
  readonly #work = new Set<Work>();
  /** Address -> its preactivation, and what waits for that. */
  readonly #preactivations = new Map<string, { group: string; then: (() => void) | undefined; isOver: boolean }>();
  /** Group -> the obstacle from its latest probe. */
  readonly #obstacles = new Map<string, Obstacle>();
  /** Monitor -> its current series of checks. */
  readonly #checks = new Map<string, { latest?: EngineVerdict }>();

  /** `recordCall` notes that a change is sent, and returns the function to call when that has succeeded. */
  constructor(
    private readonly machine: Server,
    private readonly world: WorldView & { readonly cloud: Cloud | null },
    private readonly recordCall: (group: string) => () => void,
  ) {}

  /** Returns whether the resource is a cloud address. */
  has(group: string, resource: string): boolean {
    const { resources = [] } = this.machine.spec.groups.find(({ name }) => name === group) ?? {};
    return resources.some(({ name, cloud }) => name === resource && cloud?.address);
  }

  /** Gives the stored hints to a new engine. */
  recall(): void {
    for (const { name: group, resources } of this.machine.spec.groups) {
      for (const { name } of resources) {
        const epoch = this.#hints.get(name);
        if (epoch !== undefined) this.#report(group, name, { kind: "remembered", epoch });
      }
    }
  }

  /** Loses the hints along with the disk. */
  forget(): void {
    this.#hints.clear();
  }

  /** Stores the engine's hints, and drops the obstacles of groups that are online here. */
  stepped(): void {
    const { engine, isPrevious } = this.machine;
    if (!engine || isPrevious || !this.world.cloud) return;
    for (const [name, { hereEpoch }] of engine.state().cloudAddresses) {
      if (hereEpoch === null) this.#hints.delete(name);
      else if (hereEpoch !== undefined) this.#hints.set(name, hereEpoch);
    }
    for (const group of this.#obstacles.keys()) {
      if (engine.queries.status(group) === "online") this.#after(0, () => this.#setObstacle(group, undefined));
    }
  }

  /** Ends everything, because the agent is gone. */
  abandon(): void {
    this.#work.clear();
    this.#preactivations.clear();
    this.#obstacles.clear();
    this.#checks.clear();
  }

  /** Aborts the work for a group that stops. */
  abort(group: string): void {
    for (const [name, one] of this.#preactivations) if (one.group === group) this.#preactivations.delete(name);
    for (const work of this.#work) {
      if (work.group !== group) continue;
      this.#work.delete(work);
      this.#after(0, () => {
        if (work.isChanging) this.#report(group, work.resource, { kind: "unanswered", failure: NO_ANSWER });
        work.end({ code: 5, message: "it was aborted" });
      });
    }
  }

  /** Sends the change while the resources ahead of the address start. */
  preactivate(group: string, resource: string): void {
    const { cloud } = this.world;
    if (!cloud || this.#preactivations.has(resource) || this.#leadsHere(resource)) return;
    const preactivation = { group, then: undefined as (() => void) | undefined, isOver: false };
    this.#preactivations.set(resource, preactivation);
    const work = this.#begin(group, resource, cloud.startTimeoutMs, () => {
      preactivation.isOver = true;
      if (this.#preactivations.get(resource) === preactivation) preactivation.then?.();
    });
    this.#change(work, () => this.#end(work));
  }

  /** Starts an address that was not kept. */
  start(group: string, resource: string, done: (failure?: Failure) => void): void {
    const { cloud } = this.world;
    if (!cloud) {
      this.#report(group, resource, { kind: "confirmed" });
      return done();
    }
    const work = this.#begin(group, resource, cloud.startTimeoutMs, done);
    const preactivation = this.#preactivations.get(resource);
    const point = (): void => {
      this.#preactivations.delete(resource);
      this.#attempt(work, this.#leadsHere(resource));
    };
    if (preactivation && !preactivation.isOver) preactivation.then = point;
    else point();
  }

  /** Gives up an Elastic IP at a stop, provided that AWS answers. */
  release(group: string, resource: string): void {
    const { machine, world: { cloud } } = this;
    if (!cloud?.released.has(resource)) return;
    this.#after(0, () => {
      const isSilent = !machine.isPrevious && machine.engine!.queries.cloudAddress(resource).isSilent;
      if (isSilent && !this.#leadsHere(resource)) return;
      if (cloud.release(machine, resource)) this.#report(group, resource, { kind: "elsewhere" });
    });
  }

  /** Executes the command `reconcile`. */
  reconcile({ group, resource }: Extract<Command, { do: "reconcile" }>): void {
    const tenure = (): string => {
      const { epoch, phase, sinceMs } = this.machine.engine!.state().groups.find(({ name }) => name === group) ?? {};
      return `${epoch} ${phase} ${sinceMs}`;
    };
    const before = tenure(), done = (): void => void this.machine.deliver({ type: "reconciled", group, resource });
    this.#read(resource, (leadsHere) => {
      if (tenure() !== before) return done();
      this.#reportRead(group, resource, leadsHere);
      if (leadsHere || !this.#isHintOld(group, resource) || !this.#repair(group, resource, done)) done();
    });
  }

  /** Tests whether AWS would let the group start here. A failure is an obstacle until a later probe succeeds. */
  probe(group: string, done: (reaches: boolean) => void, timeoutMs = PROBE_TIMEOUT_MS): void {
    const { machine, world: { cloud } } = this;
    if (!cloud || machine.engine?.queries.status(group) === "online") return this.#after(1, () => done(true));
    cloud.probe(
      machine,
      timeoutMs,
      this.#whileRunning((problem) => {
        const failure = problem === undefined ? undefined : failureOf(problem);
        if (failure === NO_ANSWER && !this.#obstacles.get(group)?.unanswered) this.#probeAgain(group);
        this.#setObstacle(group, failure);
        done(failure === undefined);
      }),
    );
  }

  /** Runs the automatic monitor of an address for as long as the engine wants it. */
  watch({ name: monitor, repairs }: MonitorSpec): void {
    const series = {};
    this.#checks.set(monitor, series);
    const poll = (): void => {
      if (this.#checks.get(monitor) !== series || !this.machine.monitors.has(monitor)) return;
      this.#check(monitor, repairs!.resource);
      this.#after(CHECK_INTERVAL_MS, poll);
    };
    this.#after(0, poll);
  }

  /** Executes the command `repair`. */
  repair(monitor: string): void {
    const { machine } = this, series = this.#checks.get(monitor), verdict = series?.latest;
    const { repairs } = machine.spec.monitors.find(({ name }) => name === monitor) ?? {};
    if (!verdict || !repairs) return;
    const startedMs = machine.clockMs;
    const done = (failure?: Failure): void => {
      if (this.#checks.get(monitor) !== series || !machine.monitors.has(monitor)) return;
      if (failure) {
        machine.deliver({ type: "verdict", monitor, verdict: { ...verdict, repair: { isDone: false, failure } } });
        return;
      }
      machine.deliver({ type: "repaired", monitor, tookMs: machine.clockMs - startedMs });
      this.#check(monitor, repairs.resource, { repair: { isDone: true } });
    };
    this.#after(0, () => void (this.#repair(repairs.group, repairs.resource, done) || done(NO_LEASE)));
  }

  #check(monitor: string, resource: string, facts: Pick<EngineVerdict, "repair"> = {}): void {
    const series = this.#checks.get(monitor)!;
    this.#read(resource, (leadsHere) => {
      if (this.#checks.get(monitor) !== series || !this.machine.monitors.has(monitor)) return;
      series.latest = leadsHere === undefined
        ? { status: "unknown", ...NO_ANSWER }
        : leadsHere
        ? { status: "normal", message: "the route points here" }
        : { status: "error", code: 8, symptom: ROUTE_ELSEWHERE, message: `the route of ${resource} points elsewhere` };
      this.machine.deliver({ type: "verdict", monitor, verdict: { ...series.latest, ...facts } });
    });
  }

  /** Returns false if the group allows no repair now. */
  #repair(group: string, resource: string, done: (failure?: Failure) => void): boolean {
    if (this.machine.engine?.queries.status(group) !== "online" || !this.#isLeased(group)) return false;
    this.#attempt(this.#begin(group, resource, REPAIR_TIMEOUT_MS, done), false);
    return true;
  }

  /** One round of `pointHere`. With `isAssumed`, the address probably leads here, and is only read. */
  #attempt(work: Work, isAssumed: boolean, round = 1): void {
    const { group, resource } = work;
    const read = (mayAssume: boolean, failure?: Failure): void => {
      let isOver = false;
      const go = (leadsHere: boolean | undefined): void => {
        if (isOver || !this.#work.has(work)) return;
        isOver = true;
        if (leadsHere === undefined && mayAssume) return this.#end(work);
        this.#reportRead(group, resource, leadsHere);
        if (leadsHere) return this.#end(work);
        work.latest = failure ?? (leadsHere === undefined ? NO_ANSWER : { code: 6, message: "it is not visible yet" });
        const delayMs = round > QUICK_ROUNDS ? TURN_INTERVAL_MS : round === 1 && !failure ? 0 : BACKOFF_MS * round;
        this.#after(delayMs, () => this.#attempt(work, false, round + 1));
      };
      if (isAssumed && this.#isHintOld(group, resource)) return this.#checkOldHint(work, go);
      this.#read(resource, go);
      if (mayAssume) this.#after(READ_PATIENCE_MS, () => go(undefined));
    };
    if (!this.#work.has(work)) return;
    if (isAssumed) return read(true);
    this.#change(work, (failure) => {
      if (failure && failure !== NO_ANSWER) this.#end(work, failure);
      else if (failure && this.#leadsHere(resource)) this.#end(work);
      else read(!failure && !this.machine.isPrevious, failure);
    });
  }

  /** Reads the address, and sends the change as a precaution if that takes long. */
  #checkOldHint(work: Work, done: (leadsHere: boolean | undefined) => void): void {
    const { group, resource } = work;
    let read: { leadsHere: boolean | undefined } | undefined, isOver = false;
    let change: "none" | "sent" | "accepted" | "failed" = "none";
    const isOpen = (): boolean => !isOver && this.#work.has(work);
    const end = (leadsHere: boolean | undefined): void => {
      if (!isOpen()) return;
      isOver = true;
      // The end of the wait aborts the change.
      if (work.isChanging) this.#report(group, resource, { kind: "unanswered", failure: NO_ANSWER });
      work.isChanging = false;
      done(leadsHere);
    };
    const advance = (): void => {
      if (!isOpen() || !read || change === "sent") return;
      if (change === "none" && read.leadsHere === undefined) send();
      else if (read.leadsHere === undefined || (change === "accepted" && !read.leadsHere)) this.#read(resource, end);
      else end(read.leadsHere);
    };
    const send = (): void => {
      if (!isOpen() || change !== "none") return;
      change = "sent";
      this.#change(work, (failure) => {
        change = failure ? "failed" : "accepted";
        advance();
      }, isOpen);
    };
    this.#read(resource, (leadsHere) => {
      read = { leadsHere };
      advance();
    });
    this.#after(PRECAUTION_AFTER_MS, send);
    this.#after(READ_PATIENCE_MS, () => end(change === "accepted" ? undefined : read?.leadsHere));
  }

  #change(work: Work, done: (failure?: Failure) => void, isAwaited = (): boolean => this.#work.has(work)): void {
    const { group, resource } = work;
    if (!this.#isLeased(group)) return this.#after(0, () => done(NO_LEASE));
    const succeeded = this.recordCall(group);
    work.isChanging = true;
    this.world.cloud!.setRoute(
      this.machine,
      resource,
      this.#whileRunning((problem) => {
        if (!isAwaited()) return;
        work.isChanging = false;
        const failure = work.latest = problem === undefined ? undefined : failureOf(problem);
        if (!failure) succeeded();
        this.#report(
          group,
          resource,
          failure === NO_ANSWER ? { kind: "unanswered", failure } : { kind: failure ? "refused" : "accepted" },
        );
        if (this.#work.has(work)) done(failure);
      }),
    );
  }

  #begin(group: string, resource: string, timeoutMs: number, end: Work["end"]): Work {
    const work: Work = { group, resource, isChanging: false, latest: undefined, end };
    this.#work.add(work);
    this.#after(timeoutMs, () => {
      if (!this.#work.has(work)) return;
      if (work.isChanging) this.#report(group, resource, { kind: "unanswered", failure: NO_ANSWER });
      const { symptom, ...failure } = work.latest ?? NO_ANSWER;
      // An earlier release does not know what the symptom means.
      this.#end(work, { ...failure, ...symptom && !this.machine.isPrevious && { symptom }, timedOut: true });
    });
    return work;
  }

  #end(work: Work, failure?: Failure): void {
    if (this.#work.delete(work)) work.end(failure);
  }

  /** `done` gets undefined if AWS does not answer. */
  #read(resource: string, done: (leadsHere: boolean | undefined) => void): void {
    const { cloud } = this.world;
    if (cloud) cloud.read(this.machine, resource, this.#whileRunning(done));
    else this.#after(1, () => done(true));
  }

  #probeAgain(group: string): void {
    this.#after(PROBE_RETRY_INTERVAL_MS, () => {
      if (this.#obstacles.get(group)?.unanswered) this.probe(group, (reaches) => reaches || this.#probeAgain(group));
    });
  }

  #setObstacle(group: string, failure: Failure | undefined): void {
    if (this.#obstacles.get(group)?.message === failure?.message) return;
    const { resources } = this.machine.spec.groups.find(({ name }) => name === group)!;
    if (failure) {
      const { code, message } = failure, { name } = resources.find(({ cloud }) => cloud)!;
      const unanswered = failure === NO_ANSWER && { unanswered: true as const };
      this.#obstacles.set(group, { kind: "preflight", group, name, blocks: true, code, message, ...unanswered });
    } else this.#obstacles.delete(group);
    this.#deliver({ type: "obstacles", obstacles: [...this.#obstacles.values()] });
  }

  #leadsHere(resource: string): boolean {
    const { engine, isPrevious } = this.machine;
    return !isPrevious && engine !== null && engine.queries.cloudAddress(resource).leadsHere;
  }

  #isHintOld(group: string, resource: string): boolean {
    const { cloudAddresses, groups } = this.machine.engine!.state();
    return cloudAddresses.get(resource)?.hereEpoch !== groups.find(({ name }) => name === group)?.epoch;
  }

  #isLeased(group: string): boolean {
    return this.machine.clockMs < (this.machine.engine?.leaseUntilMs(group) ?? -Infinity);
  }

  #reportRead(group: string, resource: string, leadsHere: boolean | undefined): void {
    const news: AddressNews = leadsHere === undefined
      ? { kind: "unanswered", failure: NO_ANSWER }
      : { kind: leadsHere ? "confirmed" : "elsewhere" };
    this.#report(group, resource, news);
  }

  #report(group: string, resource: string, news: AddressNews): void {
    this.#deliver({ type: "address", group, resource, news });
  }

  #deliver(event: Event): void {
    if (!this.machine.isPrevious) this.machine.deliver(event);
  }

  #after(ms: number, run: () => void): void {
    this.machine.after(ms, this.#whileRunning(run));
  }

  /** Returns a callback that waits for the end of a stall, and is dropped when this agent is gone. */
  #whileRunning<Args extends unknown[]>(run: (...args: Args) => void): (...args: Args) => void {
    const { machine } = this, { runId } = machine;
    const call = (...args: Args): void => {
      if (runId !== machine.runId || !machine.engine) return;
      if (machine.stalled) this.world.after(machine.stalledForMs + 1, () => call(...args));
      else run(...args);
    };
    return call;
  }
}

function failureOf(problem: string): Failure {
  return problem === REFUSAL ? REFUSED : NO_ANSWER;
}
