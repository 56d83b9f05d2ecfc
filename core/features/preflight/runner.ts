/**
 * Runs an agent's preflights on a schedule and collects those of the other servers, so that it is known in advance
 * whether each server is ready to run each group.
 *
 * A preflight's errors become obstacles (`obstacles.ts`), which can block a planned change, but never a failover. The
 * cost of a preflight is its calls to EC2, which `cloud.ts` counts.
 *
 * @module
 */
import type { PreflightReport, PreflightState, Readiness } from "../../agent/reports.ts";
import type { Obstacle } from "../../cluster/protocol/obstacle.ts";
import type { Trouble } from "../../cluster/protocol/trouble.ts";
import { slowWriteMs } from "../../cluster/votes/state_disk.ts";
import { info, type Reason, warning } from "../../cluster/reasons.ts";
import type { View } from "../../cluster/view.ts";
import type { ClusterConfig } from "../../config/config.ts";
import type { Os } from "../../os/os.ts";
import { obstacleOf } from "../../problems/standbys.ts";
import { bootTime } from "./boot.ts";
import { DryRuns } from "./dry_runs.ts";
import { obstaclesOf, withWriteFailure } from "./obstacles.ts";
import type { InboundPath, PeerAnswer, PeerSurvey } from "./peers.ts";
import { readinessOf, readyNow } from "./report.ts";
import { bounded, elapsed } from "../../base/deadline.ts";
import type { WaitForLowLoad } from "../../agent/inbox.ts";
import type { Contexts } from "../../agent/contexts.ts";
import { type Handler, handler } from "../../agent/channel/rpc.ts";
import { pathDownMs } from "../../agent/interconnect/interconnect.ts";
import { type PeerReply, type PreflightAnswer, preflightAnswer, preflightRpc, queryPreflight } from "./rpc.ts";
import { readRecord } from "../../agent/votes/witness_record.ts";

/** The dependencies of a runner. */
export interface PreflightRunnerParts {
  config: ClusterConfig;
  server: string;
  version: string;
  os: Os;
  contexts: Contexts;
  /**
   * Requests another agent's latest report. With `fresh`, that agent starts a new preflight. Rejects if there is no
   * response in time.
   */
  ask(server: string, request: { fresh: boolean }, signal: AbortSignal): Promise<PreflightAnswer>;
  /** Returns the current state of this server's inbound heartbeat paths. */
  paths(): InboundPath[];
  /** Returns the servers whose packets arrive but can't be used, each with the reason. */
  unclear(): ReadonlyMap<string, string>;
  /** Returns the cluster as the engine of this server sees it. */
  view(): View;
  isOnline(group: string): boolean;
  troubles?(): readonly Trouble[];
  /** Waits while the server is overloaded. */
  calm?: WaitForLowLoad;
  /** Returns how much memory the machine can still give to programs. */
  availableBytes?(): number;
  /** Tests that the witness accepts writes. Never rejects. */
  probeWitness(): Promise<readonly Obstacle[]>;
  /** Shares the obstacles with the other servers at once. */
  publish(): void;
  isOwnMark?(mark: string): boolean | undefined;
  record(reasons: Reason[]): void;
}

/** The origin of a preflight: this agent, an operator, or an operator through another server's agent. */
type Origin = "agent" | "operator" | "peer";

/** The delay from the agent's start to the first preflight, which lets the groups settle. */
const INITIAL_DELAY_MS = 10_000;
/**
 * The maximum random variation of an interval, as a fraction. It keeps the servers from calling EC2 at the same time.
 */
const JITTER = 0.1;
/** The minimum time between two preflights, unless the first found an obstacle. */
const MIN_INTERVAL_MS = 10_000;
/** The timeouts for a peer's response, and for a peer to complete a preflight that an operator is waiting for. */
const RESPONSE_TIMEOUT_MS = 1_500;
const FRESH_REPORT_TIMEOUT_MS = 25_000;
/** The interval at which a peer is polled for a fresh report. */
const POLL_INTERVAL_MS = 500;
/** The interval at which the peers' reports are fetched between preflights. */
const PEER_REFRESH_INTERVAL_MS = 60_000;
/** The time after which the obstacles of a preflight expire, if no schedule repeats it. */
const OBSTACLE_TTL_MS = 600_000;
/** A scheduled preflight waits while less memory is available, but at most `mostMs`. */
const LOW_MEMORY = { bytes: 64e6, mostMs: 600_000 };

/** Runs the preflights of one agent. */
export class PreflightRunner {
  /** Handles the RPCs of other agents. */
  readonly handler: Handler = handler(preflightRpc, (request) => this.answer(request));
  /** The latest report of each peer, and how far its wall clock is ahead of ours. */
  readonly #peers = new Map<string, { report: PreflightReport; offsetMs: number }>();
  readonly #reportedReadiness = new Map<string, boolean | null>();
  readonly #dryRuns = new DryRuns();
  readonly #stop = new AbortController();
  readonly #bootMs = bootTime(Deno.osUptime() * 1_000, performance.now());
  #own: PreflightReport | null = null;
  #running: Promise<PreflightReport> | null = null;
  #startedMs = -Infinity;
  #endedMs = -Infinity;
  #obstacles: readonly Obstacle[] = [];
  /** The preflight obstacles in the latest heartbeat of each server, as text. */
  readonly #peerObstacles = new Map<string, string>();
  #runs = 0;
  #ended: Promise<void> = Promise.resolve();

  constructor(private readonly parts: PreflightRunnerParts) {}

  get state(): PreflightState {
    const view = this.parts.view();
    const views = new Map(view.groups.map((group) => [group.name, group]));
    const ages = new Map(this.parts.config.servers.map(({ name }) => [name, this.#ageMs(name)]));
    return {
      own: this.#own,
      peers: Object.fromEntries([...this.#peers].map(([name, { report }]) => [name, report])),
      readiness: this.#predictedReadiness().map((predicted) => {
        const { server } = predicted;
        const group = views.get(predicted.group);
        return readyNow(predicted, group, ages.get(server) ?? null, group && obstacleOf(view, group, server));
      }),
    };
  }

  /** Returns the obstacles from the latest preflight, unless it is too old or tested another configuration. */
  obstacles(): readonly Obstacle[] {
    const isCurrent = this.#own?.digest === this.parts.config.digest &&
      performance.now() - this.#endedMs < OBSTACLE_TTL_MS;
    return isCurrent ? this.#obstacles : [];
  }

  /**
   * Repeats a preflight that found an obstacle. Waits for a running one first, because that may have begun before the
   * fix.
   */
  async recheck(): Promise<void> {
    await this.#running;
    if (this.obstacles().length > 0) await this.#run("agent");
    this.#recordChanges();
  }

  /**
   * Takes the obstacles from a server's heartbeat, and fetches its report if its preflight obstacles have changed.
   * Returns undefined if they have not.
   */
  receive(server: string, obstacles: readonly Obstacle[] = []): Promise<void> | undefined {
    const text = obstacles.filter(({ kind }) => kind === "preflight").map(({ group, name }) => `${group} ${name}`)
      .join();
    if (text === (this.#peerObstacles.get(server) ?? "")) return undefined;
    this.#peerObstacles.set(server, text);
    return this.#queryPeer(server).then(() => this.#recordChanges());
  }

  /** Returns the readiness according to the latest preflights, ignoring what has happened since. */
  #predictedReadiness(): Readiness[] {
    return this.parts.config.groups.flatMap((group) =>
      group.servers.map((name) => readinessOf(group.name, name, this.#reportOf(name)))
    );
  }

  #reportOf(name: string): PreflightReport | undefined {
    return name === this.parts.server ? this.#own ?? undefined : this.#peers.get(name)?.report;
  }

  #ageMs(name: string): number | null {
    const report = this.#reportOf(name);
    if (report === undefined) return null;
    return Math.max(0, Date.now() + (this.#peers.get(name)?.offsetMs ?? 0) - Date.parse(report.at));
  }

  start(): void {
    this.#ended = this.#loop();
  }

  async close(): Promise<void> {
    this.#stop.abort(new DOMException("the agent is stopping", "AbortError"));
    await Promise.all([this.#ended, this.#running]);
  }

  /** Responds to another agent's request. */
  answer({ fresh }: { fresh: boolean }): PreflightAnswer {
    // The response does not wait for this, because the other agent polls. Failures become findings; nothing is thrown.
    if (fresh) Promise.all([this.#run("peer"), this.parts.probeWitness()]).catch(() => {});
    const { config, version } = this.parts;
    const isRunning = this.#running !== null;
    return preflightAnswer({ version, digest: config.digest, paths: this.parts.paths(), report: this.#own, isRunning });
  }

  get #others(): string[] {
    return this.parts.config.servers.map(({ name }) => name).filter((name) => name !== this.parts.server);
  }

  /** Runs a new preflight of this server, and of the others if `all` is set, for an operator who is waiting for it. */
  async now(all: boolean): Promise<PreflightState> {
    const others = all ? this.#others.map((server) => this.#awaitFreshReport(server)) : [];
    const [own, probed] = await Promise.all([this.#run("operator"), this.parts.probeWitness(), ...others]);
    this.parts.publish();
    this.#recordChanges();
    return { ...this.state, own: withWriteFailure(own, probed) };
  }

  get #needsRerun(): boolean {
    return this.#obstacles.length > 0 || this.#own?.digest !== this.parts.config.digest;
  }

  async #loop(): Promise<void> {
    const { signal } = this.#stop;
    const { intervalMs } = this.parts.config.preflight;
    if (intervalMs === 0) return;
    if (!await elapsed(Math.min(INITIAL_DELAY_MS, intervalMs) * (1 + Math.random() * JITTER), signal)) return;
    for (let nextMs = performance.now(), refreshMs = nextMs; !signal.aborted;) {
      await this.parts.calm?.(signal);
      if (signal.aborted) return;
      // Rerun early if needed, so that a fix, or a mistake in a new configuration, shows soon.
      const isDue = performance.now() >= nextMs || this.#needsRerun;
      const isPostponed = isDue && performance.now() < nextMs + LOW_MEMORY.mostMs && this.#shouldSpareMemory();
      if (isDue && !isPostponed) {
        await this.#run("agent");
        nextMs = performance.now() + intervalMs * (1 + (Math.random() * 2 - 1) * JITTER);
      }
      if (!isPostponed || performance.now() >= refreshMs) {
        refreshMs = performance.now() + Math.min(PEER_REFRESH_INTERVAL_MS, intervalMs);
        await Promise.all(this.#others.map((server) => this.#queryPeer(server)));
      }
      this.#recordChanges();
      const leftMs = isPostponed ? Math.min(MIN_INTERVAL_MS, intervalMs) : Math.max(0, nextMs - performance.now());
      if (!await elapsed(Math.min(PEER_REFRESH_INTERVAL_MS, leftMs), signal)) return;
    }
  }

  /**
   * A preflight loads code and starts several programs at once, which can make a server that is short of memory thrash.
   * A standby's can't wait, because it decides whether the server is eligible. Nor can a rerun, which tests a change.
   */
  #shouldSpareMemory(): boolean {
    const { config, server, isOnline, availableBytes } = this.parts;
    const isStandby = config.groups.some(({ name, servers }) => servers.includes(server) && !isOnline(name));
    const isRerun = this.#own !== null && this.#needsRerun;
    return !isStandby && !isRerun && (availableBytes?.() ?? Infinity) < LOW_MEMORY.bytes;
  }

  /**
   * Runs a preflight, but only one at a time and not too often. Otherwise the caller gets the running one, or the
   * latest report. An operator never gets one that has left out a dry run.
   */
  #run(origin: Origin): Promise<PreflightReport> {
    const lacksDryRuns = (): boolean => origin !== "agent" && this.#dryRuns.hasSkipped && !this.#stop.signal.aborted;
    if (this.#running !== null) return this.#running.then((report) => lacksDryRuns() ? this.#run(origin) : report);
    const isRecent = performance.now() - this.#startedMs < MIN_INTERVAL_MS;
    if (this.#own !== null && isRecent && !this.#needsRerun && !lacksDryRuns()) return Promise.resolve(this.#own);
    this.#startedMs = performance.now();
    const running = this.#execute(origin).then((report) => {
      this.#own = report;
      this.#endedMs = performance.now();
      this.#obstacles = obstaclesOf(report.findings, this.parts.config.groups, this.parts.server);
      this.parts.publish();
      return report;
    }).finally(() => this.#running = null);
    this.#running = running;
    return running;
  }

  async #execute(origin: Origin): Promise<PreflightReport> {
    const { config, server, version, os, contexts } = this.parts;
    const { signal } = this.#stop;
    const thorough = origin === "operator";
    const paceDryRun = this.#dryRuns.begin(config.preflight.dryRunIntervalMs, origin !== "agent");
    // Loaded lazily, so that startup does not wait for it, and an agent with `preflight.interval: 0` does without it.
    const { runPreflight } = await import("./run.ts");
    const peers = await this.#queryAllPeers();
    return await runPreflight({
      readRecord,
      isOnline: (group) => this.parts.isOnline(group),
      troubles: () => this.parts.troubles?.() ?? [],
      isOwnMark: (mark) => this.parts.isOwnMark?.(mark),
      config,
      server,
      version,
      os,
      thorough,
      run: ++this.#runs,
      bootMs: this.#bootMs,
      slowDiskMs: slowWriteMs(this.parts.config.timing),
      peers,
      context: (subject, within) => ({ ...contexts.preflight(subject, thorough, within), paceDryRun }),
      fenceContext: (subject, target, within) => contexts.fence(subject, target, within),
      inspection: () => contexts.inspection(),
      discovery: contexts.discovery,
      bounded: (ms, work) => bounded(signal, ms, work),
    });
  }

  async #queryAllPeers(): Promise<PeerSurvey> {
    const { config, server, version } = this.parts;
    const replies = await Promise.all(this.#others.map(async (name) => [name, await this.#queryPeer(name)] as const));
    return {
      server,
      version,
      digest: config.digest,
      deadMs: pathDownMs(config.timing.intervalMs),
      paths: this.parts.paths(),
      unclear: this.parts.unclear(),
      answers: new Map<string, PeerAnswer | string>(
        replies.map(([name, reply]) => [name, typeof reply === "string" ? reply : { server: name, ...reply }]),
      ),
    };
  }

  async #queryPeer(server: string, fresh = false): Promise<PeerReply | string> {
    const within = AbortSignal.any([this.#stop.signal, AbortSignal.timeout(RESPONSE_TIMEOUT_MS)]);
    const reply = await queryPreflight(() => this.parts.ask(server, { fresh }, within));
    if (typeof reply !== "string" && reply.report?.server === server) {
      this.#peers.set(server, { report: reply.report, offsetMs: reply.offsetMs });
    }
    return reply;
  }

  /** Waits until the server has a new report. If none arrives in time, the previous one is kept. */
  async #awaitFreshReport(server: string): Promise<void> {
    const { signal } = this.#stop;
    const first = await this.#queryPeer(server, true);
    if (typeof first === "string") return void this.#peers.delete(server);
    const before = first.report?.run ?? 0;
    // For a server that does not say whether it is making a report: it makes none after a recent one without obstacles.
    const ageMs = first.report === null ? Infinity : Date.now() - Date.parse(first.report.at);
    let isPending = first.isRunning ?? (ageMs > MIN_INTERVAL_MS || Boolean(this.#peerObstacles.get(server)));
    for (const endsMs = performance.now() + FRESH_REPORT_TIMEOUT_MS; isPending && performance.now() < endsMs;) {
      if (!await elapsed(POLL_INTERVAL_MS, signal)) return;
      const reply = await this.#queryPeer(server);
      if (typeof reply !== "string") isPending = reply.isRunning ?? (reply.report?.run ?? 0) === before;
    }
  }

  /** Writes each change of readiness to the journal, once. */
  #recordChanges(): void {
    const reasons: Reason[] = [];
    for (const { group, server, ready, message } of this.#predictedReadiness()) {
      const key = `${group} ${server}`;
      const before = this.#reportedReadiness.get(key);
      if (before === ready || ready === null) continue;
      this.#reportedReadiness.set(key, ready);
      // A first result is only worth reporting if it is bad.
      if (ready && before === undefined) continue;
      reasons.push(
        ready
          ? info({ kind: "preflight-ready", group, message })
          : warning({ kind: "preflight-unready", group, message }),
      );
    }
    if (reasons.length > 0) this.parts.record(reasons);
  }
}
