/**
 * Runs preflights on a schedule, so that it is known in advance whether each server is ready to take each group.
 *
 * Its errors are obstacles (`obstacles.ts`): they can hold back a planned change, but never a failover. `cloud.ts`
 * counts its calls to EC2, which are its cost.
 *
 * @module
 */
import type { PreflightReport, PreflightState, Readiness } from "../../agent/reports.ts";
import type { Obstacle } from "../../cluster/protocol/obstacle.ts";
import type { Trouble } from "../../cluster/protocol/trouble.ts";
import { slowMs } from "../../cluster/votes/disk.ts";
import { info, type Reason, warning } from "../../cluster/reasons.ts";
import type { View } from "../../cluster/view.ts";
import type { ClusterConfig } from "../../config/config.ts";
import type { Os } from "../../os/os.ts";
import { obstacleOf } from "../../problems/reserve.ts";
import { bootTime } from "./boot.ts";
import { obstaclesOf, withWriteFailure } from "./obstacles.ts";
import type { HeardPath, PeerAnswer, PeerNews } from "./peers.ts";
import { readinessOf, readyNow } from "./report.ts";
import { bounded, elapsed } from "../../base/deadline.ts";
import type { Calm } from "../../agent/inbox.ts";
import type { Contexts } from "../../agent/contexts.ts";
import { type Handler, handler } from "../../agent/channel/question.ts";
import { pathDownMs } from "../../agent/interconnect/interconnect.ts";
import { askPreflight, type PeerReply, type PreflightAnswer, preflightAnswer, preflightQuestion } from "./question.ts";
import { readRecord } from "../../agent/votes/witness_record.ts";

/** The parts of a runner. */
export interface PreflightRunnerParts {
  config: ClusterConfig;
  server: string;
  version: string;
  os: Os;
  contexts: Contexts;
  /**
   * Asks another agent for its latest report. With `fresh`, that agent begins a new preflight. Rejects if there is no
   * answer in time.
   */
  ask(server: string, asked: { fresh: boolean }, signal: AbortSignal): Promise<PreflightAnswer>;
  /** Returns the paths that this server hears now. */
  paths(): HeardPath[];
  /** Returns the servers that are there but not understood, each with the reason. */
  unclear(): ReadonlyMap<string, string>;
  /** Returns the cluster as the engine of this server sees it. */
  view(): View;
  isOnline(group: string): boolean;
  troubles?(): readonly Trouble[];
  calm?: Calm;
  /** Tests that the witness accepts writes. Never rejects. */
  probeWitness(): Promise<readonly Obstacle[]>;
  /** Shares the obstacles with the other servers at once. */
  publish(): void;
  isOwnMark?(mark: string): boolean | undefined;
  record(reasons: Reason[]): void;
}

/** The time from the start to the first preflight, in which the groups settle. */
const FIRST_MS = 10_000;
/** The largest random change of an interval, as a part of it. It keeps the servers from asking EC2 together. */
const JITTER = 0.1;
/** The least time between two preflights, unless the first has found an obstacle. */
const APART_MS = 10_000;
/** The time that others have to answer a question, and to carry out a preflight that somebody waits for. */
const ANSWER_MS = 1_500;
const FRESH_MS = 25_000;
/** The interval at which a fresh report is asked for. */
const POLL_MS = 500;
/** The interval at which the others are asked for their readiness between preflights. */
const NEWS_MS = 60_000;
/** The time after which the obstacles of a preflight expire, if no schedule repeats it. */
const VALID_MS = 600_000;

/** Runs the preflights of one agent. */
export class PreflightRunner {
  /** Answers other agents. */
  readonly handler: Handler = handler(preflightQuestion, (asked) => this.answer(asked));
  /** The latest report of each server, with the lead of its wall clock over ours in milliseconds. */
  readonly #peers = new Map<string, { report: PreflightReport; offsetMs: number }>();
  readonly #told = new Map<string, boolean | null>();
  readonly #stop = new AbortController();
  readonly #bootMs = bootTime(Deno.osUptime() * 1_000, performance.now());
  #own: PreflightReport | null = null;
  #running: Promise<PreflightReport> | null = null;
  #startedMs = -Infinity;
  #endedMs = -Infinity;
  #obstacles: readonly Obstacle[] = [];
  /** The preflight obstacles in the latest heartbeat of each server, as text. */
  readonly #heard = new Map<string, string>();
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
      readiness: this.#foreseen().map((foreseen) => {
        const { server } = foreseen;
        const group = views.get(foreseen.group);
        return readyNow(foreseen, group, ages.get(server) ?? null, group && obstacleOf(view, group, server));
      }),
    };
  }

  /** Returns the errors of the latest preflight, unless it is too old or was of another configuration. */
  obstacles(): readonly Obstacle[] {
    const isCurrent = this.#own?.digest === this.parts.config.digest && performance.now() - this.#endedMs < VALID_MS;
    return isCurrent ? this.#obstacles : [];
  }

  /** Repeats a preflight that has found an obstacle. One that is in flight may have begun before the fix. */
  async recheck(): Promise<void> {
    await this.#running;
    if (this.obstacles().length > 0) await this.#run(false);
    this.#settle();
  }

  /** Fetches the report of a server whose preflight has a new result. Returns undefined if it has none. */
  receive(server: string, obstacles: readonly Obstacle[] = []): Promise<void> | undefined {
    const text = obstacles.filter(({ kind }) => kind === "preflight").map(({ group, name }) => `${group} ${name}`)
      .join();
    if (text === (this.#heard.get(server) ?? "")) return undefined;
    this.#heard.set(server, text);
    return this.#askPeer(server).then(() => this.#settle());
  }

  /** Returns the readiness by the latest preflights, whatever has happened since. */
  #foreseen(): Readiness[] {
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

  /** Answers another agent. */
  answer({ fresh }: { fresh: boolean }): PreflightAnswer {
    // The answer does not wait for this, because the other agent asks again. Failures are findings; nothing is thrown.
    if (fresh) Promise.all([this.#run(false), this.parts.probeWitness()]).catch(() => {});
    const { config, version } = this.parts;
    return preflightAnswer({ version, digest: config.digest, paths: this.parts.paths(), report: this.#own });
  }

  get #others(): string[] {
    return this.parts.config.servers.map(({ name }) => name).filter((name) => name !== this.parts.server);
  }

  /** Runs a new preflight of this server, and of the others if `all` is set, for somebody who waits for it. */
  async now(all: boolean): Promise<PreflightState> {
    const others = all ? this.#others.map((server) => this.#freshly(server)) : [];
    const [own, probed] = await Promise.all([this.#run(true), this.parts.probeWitness(), ...others]);
    this.parts.publish();
    this.#settle();
    return { ...this.state, own: withWriteFailure(own, probed) };
  }

  get #isInDoubt(): boolean {
    return this.#obstacles.length > 0 || this.#own?.digest !== this.parts.config.digest;
  }

  async #loop(): Promise<void> {
    const { signal } = this.#stop;
    const { intervalMs } = this.parts.config.preflight;
    if (intervalMs === 0) return;
    if (!await elapsed(Math.min(FIRST_MS, intervalMs) * (1 + Math.random() * JITTER), signal)) return;
    for (let nextMs = performance.now(); !signal.aborted;) {
      await this.parts.calm?.(signal);
      if (signal.aborted) return;
      // A fix, or a mistake in a new configuration, should show soon.
      if (performance.now() >= nextMs || this.#isInDoubt) {
        await this.#run(false);
        nextMs = performance.now() + intervalMs * (1 + (Math.random() * 2 - 1) * JITTER);
      }
      await Promise.all(this.#others.map((server) => this.#askPeer(server)));
      this.#settle();
      if (!await elapsed(Math.min(NEWS_MS, Math.max(0, nextMs - performance.now())), signal)) return;
    }
  }

  /**
   * Runs one preflight at a time, and not too often. A caller in between gets the one that is in flight, or the latest.
   */
  #run(thorough: boolean): Promise<PreflightReport> {
    if (this.#running !== null) return this.#running;
    if (this.#own !== null && !this.#isInDoubt && performance.now() - this.#startedMs < APART_MS) {
      return Promise.resolve(this.#own);
    }
    this.#startedMs = performance.now();
    const running = this.#carryOut(thorough).then((report) => {
      this.#own = report;
      this.#endedMs = performance.now();
      this.#obstacles = obstaclesOf(report.findings, this.parts.config.groups, this.parts.server);
      this.parts.publish();
      return report;
    }).finally(() => this.#running = null);
    this.#running = running;
    return running;
  }

  async #carryOut(thorough: boolean): Promise<PreflightReport> {
    const { config, server, version, os, contexts } = this.parts;
    const { signal } = this.#stop;
    // No start waits for this code, and an agent with `preflight.interval: 0` does without it.
    const { runPreflight } = await import("./run.ts");
    const peers = await this.#askAll();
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
      slowDiskMs: slowMs(this.parts.config.timing),
      peers,
      context: (subject, within) => contexts.preflight(subject, thorough, within),
      fenceContext: (subject, target, within) => contexts.fence(subject, target, within),
      inspection: () => contexts.inspection(),
      discovery: contexts.discovery,
      bounded: (ms, work) => bounded(signal, ms, work),
    });
  }

  async #askAll(): Promise<PeerNews> {
    const { config, server, version } = this.parts;
    const replies = await Promise.all(this.#others.map(async (name) => [name, await this.#askPeer(name)] as const));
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

  async #askPeer(server: string, fresh = false): Promise<PeerReply | string> {
    const within = AbortSignal.any([this.#stop.signal, AbortSignal.timeout(ANSWER_MS)]);
    const reply = await askPreflight(() => this.parts.ask(server, { fresh }, within));
    if (typeof reply !== "string" && reply.report?.server === server) {
      this.#peers.set(server, { report: reply.report, offsetMs: reply.offsetMs });
    }
    return reply;
  }

  /** Waits until the server has a new report. If it gives none in time, the former one stays. */
  async #freshly(server: string): Promise<void> {
    const { signal } = this.#stop;
    const first = await this.#askPeer(server, true);
    if (typeof first === "string") return void this.#peers.delete(server);
    const before = first.report?.run ?? 0;
    // A recent report without obstacles is fresh enough. The server then makes no new one.
    const ageMs = first.report === null ? Infinity : Date.now() - Date.parse(first.report.at);
    const endsMs = performance.now() + (ageMs > APART_MS || this.#heard.get(server) ? FRESH_MS : 0);
    while (performance.now() < endsMs && (this.#peers.get(server)?.report.run ?? 0) === before) {
      if (!await elapsed(POLL_MS, signal)) return;
      await this.#askPeer(server);
    }
  }

  /** Reports each change once. */
  #settle(): void {
    const reasons: Reason[] = [];
    for (const { group, server, ready, message } of this.#foreseen()) {
      const key = `${group} ${server}`;
      const before = this.#told.get(key);
      if (before === ready || ready === null) continue;
      this.#told.set(key, ready);
      // A good result is no news at the first look.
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
