/**
 * Decides whether a move helps clients while AWS may not answer.
 *
 * **Asking first.** Before a drain or a failback, the active server asks in its heartbeats whether the standbys reach
 * AWS. Each tests that with a *probe*, a dry run or a read, and reports a success in its heartbeats; a failure becomes
 * an obstacle. The agent probes the target of an operator's move itself, so that it can refuse the request.
 *
 * **Giving up.** A server that can't get an address (`cloud_addresses.ts`) first waits for as long as a move would take.
 * It then gives the group to a standby that has kept reaching AWS meanwhile, or else to the one to which the address
 * still leads. If there is neither, the group stays.
 *
 * ## Why the group does not bounce
 *
 * 1. A server that has given up gets no group in this way until the group has served somewhere, or its own probes have
 *    failed and then succeeded. So while AWS behaves the same, each server gives up at most once.
 * 2. A planned move that ends like this records an error against its target, so no drain or failback repeats it. The
 *    error ends when a third server serves the group, because that move is over then.
 * 3. If the service fails again after its return, the next return waits for the longest cool-down.
 *
 * Every move is an ordinary stop, release and claim, so none of this affects safety.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { HeartbeatCloud } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import type { MonitorState } from "../recovery/monitor_run.ts";
import { type AwsWait, type CloudAddresses, waitsForAws } from "./cloud_addresses.ts";
import { type GroupRun, MAX_COOL_DOWN_MS } from "./group.ts";
import { type Candidate, place } from "./placement.ts";

/** The bounds of the wait before a server gives up. Between them, it is as long as the group's start. */
const [MIN_WAIT_MS, MAX_WAIT_MS] = [5_000, 60_000];
/** A standby must reach AWS for longer than a retry takes here. Otherwise AWS may just have recovered for all. */
const REACHES_FOR_MS = 12_000;
const PROBE_DELAY_MS = 3_000;

/** The moves of one group. */
interface GroupMoves {
  /** The number of this server's question, which is its time; null if it does not ask. */
  asks: number | null;
  /** True if a decision of this step needs the answer. */
  isAsking: boolean;
  /** Since when this server has waited for an address, and since when each standby has reached AWS meanwhile. */
  wait: { sinceMs: number; reaching: Map<string, number> } | null;
  /** The latest question of another server, with the result of the latest probe for it. */
  probe: { asks: number; reaches: boolean | null } | null;
  /** The question for which a probe runs; null if none does. */
  probing: number | null;
  nextProbeMs: number;
  gaveUp: boolean;
  /** The latest server to which this one gave the group, with its errors at the time. */
  gaveTo: { server: string; errors: number; atMs: number } | null;
}

/** By the name of the group. */
export type CloudMovesState = Map<string, GroupMoves>;

/** The moves of the groups that need AWS for their start. */
export class CloudMoves {
  readonly #groups: ReadonlySet<GroupRun>;

  constructor(
    private readonly state: CloudMovesState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly addresses: CloudAddresses,
    groups: readonly GroupRun[],
    private readonly monitors: readonly MonitorState[],
  ) {
    this.#groups = new Set(groups.filter(({ spec }) => spec.resources.some(({ cloud }) => cloud)));
  }

  /** Returns the address that keeps clients from the group here, because AWS does not answer. */
  awaited(run: GroupRun): AwsWait | undefined {
    return this.addresses.awaited(run);
  }

  /** Returns whether a move to `server` would leave clients worse off if AWS did not answer there. */
  needsAws(run: GroupRun, server: string): boolean {
    return this.#startNeedsAws(run, server) && this.#serves(run);
  }

  /** Returns whether a planned move to `server` may begin. If that is not known yet, asks the standbys. */
  mayMoveTo(run: GroupRun, server: string): boolean {
    // A service that has yet to pass its checks is about to serve.
    const mayServe = this.#serves(run) || (run.phase === "online" && run.awaited !== null && !this.awaited(run));
    // An earlier release does not answer.
    if (!mayServe || !this.#startNeedsAws(run, server) || !this.#reportOf(run, server)) return true;
    return this.#reaches(run, server);
  }

  /** Returns the server to which this one gives a group that waits for AWS; undefined if the group stays. */
  giveUp(run: GroupRun, { resource }: AwsWait, candidates: readonly Candidate[]): string | undefined {
    const spec = run.spec.resources.find(({ name }) => name === resource)!;
    if (run.phase === "activating" && !waitsForAws(spec)) return undefined;
    const moves = this.#of(run), { nowMs, me } = this.local;
    const { sinceMs, reaching } = moves.wait ??= { sinceMs: nowMs, reaching: new Map() };
    for (const server of this.local.others) {
      if (!this.#reaches(run, server)) reaching.delete(server);
      else if (!reaching.has(server)) reaching.set(server, nowMs);
    }
    const startMs = run.phase === "activating" ? sinceMs - run.sinceMs : run.lastDurations.startMs ?? 0;
    if (nowMs - sinceMs < Math.min(MAX_WAIT_MS, Math.max(MIN_WAIT_MS, startMs))) return undefined;
    const { gaveTo } = moves;
    const able = candidates.filter(({ server, errors }) =>
      server !== me && !this.#reportOf(run, server)?.gaveUp && !this.peers.heartbeat(server)?.leaving &&
      !(server === gaveTo?.server && errors > gaveTo.errors && nowMs - gaveTo.atMs < MAX_COOL_DOWN_MS)
    );
    const reachers = able.filter(({ server, crowded }) =>
      crowded?.kind !== "drained" && nowMs - (reaching.get(server) ?? nowMs) >= REACHES_FOR_MS
    );
    const hinted = able.filter(({ server }) => this.#reportOf(run, server)?.here?.[resource] !== undefined);
    const to = place(reachers).server ?? place(hinted).server;
    if (to === undefined) return undefined;
    moves.gaveUp = true;
    moves.gaveTo = { server: to, errors: able.find(({ server }) => server === to)!.errors, atMs: nowMs };
    if (run.phase === "activating" && run.cause === "move") run.recordError();
    return to;
  }

  /** Takes the result of a probe. */
  probed(run: GroupRun, reaches: boolean): void {
    const moves = this.#of(run), { probe, probing } = moves;
    moves.probing = null;
    if (probe?.asks !== probing) return;
    if (probe.reaches === false && reaches) moves.gaveUp = false;
    if (probe.reaches !== reaches) this.local.urgent = true;
    probe.reaches = reaches;
    moves.nextProbeMs = this.local.nowMs + PROBE_DELAY_MS * Math.max(1, this.#groups.size / 4);
  }

  /** Runs in every step, after the decisions. */
  advance(): void {
    for (const run of this.#groups) {
      const moves = this.#of(run);
      if (!moves.isAsking) moves.asks = null;
      moves.isAsking = false;
      if (moves.wait && !this.awaited(run)) moves.wait = null;
      if (moves.gaveUp && this.#serves(run)) moves.gaveUp = false;
      if (this.#hasMovedOn(run, moves)) run.clearErrors();
      this.#answer(run, moves);
    }
  }

  /** Returns this server's part of the heartbeat; undefined if the group does not need AWS. */
  forHeartbeat(run: GroupRun): HeartbeatCloud | undefined {
    if (!this.#groups.has(run)) return undefined;
    const { asks = null, probe, gaveUp } = this.state.get(run.name) ?? {}, here = this.addresses.hints(run);
    return {
      ...Object.keys(here).length > 0 && { here },
      ...asks !== null && { asks },
      ...probe?.reaches && { reaches: probe.asks },
      ...gaveUp && { gaveUp },
      ...this.addresses.mayLandLate(run) && { mayLandLate: true },
    };
  }

  /** Probes for as long as another server asks. */
  #answer(run: GroupRun, moves: GroupMoves): void {
    const asks = this.local.others.filter((server) => this.peers.isReachable(server))
      .map((server) => this.#reportOf(run, server)?.asks).find((one) => one !== undefined);
    if (asks === undefined || !run.spec.servers.includes(this.local.me)) return void (moves.probe = null);
    if (moves.probe?.asks !== asks) [moves.probe, moves.nextProbeMs] = [{ asks, reaches: null }, -Infinity];
    if (moves.probing !== null || this.local.nowMs < moves.nextProbeMs) return;
    moves.probing = asks;
    this.local.issueCommand({ do: "probe", group: run.name });
  }

  /** Asks the standbys, and returns whether the latest probe of `server` for that question has succeeded. */
  #reaches(run: GroupRun, server: string): boolean {
    const moves = this.#of(run);
    if (moves.asks === null) this.local.urgent = true;
    moves.asks ??= Math.round(this.local.nowMs);
    moves.isAsking = true;
    return this.peers.isReachable(server) && this.#reportOf(run, server)?.reaches === moves.asks;
  }

  #startNeedsAws(run: GroupRun, server: string): boolean {
    const here = server === this.local.me ? this.addresses.hints(run) : this.#reportOf(run, server)?.here;
    return run.spec.resources.some(({ name, cloud, activateFinalAction }) =>
      cloud && activateFinalAction !== "continue" && here?.[name] === undefined
    );
  }

  /** Returns whether the group is online somewhere, and nothing shows that its clients are not served. */
  #serves(run: GroupRun): boolean {
    if (run.status === "online") {
      return !this.awaited(run) &&
        !this.monitors.some(({ status }, index) =>
          status === "error" && this.local.spec.monitors[index]!.service?.group === run.name
        );
    }
    return this.local.others.some((server) => this.#servesOn(run, server));
  }

  #servesOn({ name }: GroupRun, server: string): boolean {
    return this.peers.isReachable(server) && this.peers.groupReport(server, name)?.status === "online" &&
      !this.peers.heartbeat(server)?.troubles?.some(({ group, unserved }) => group === name && unserved);
  }

  /** Returns whether this server has an error from giving up, and the group now serves on a third one. */
  #hasMovedOn(run: GroupRun, { gaveTo }: GroupMoves): boolean {
    return gaveTo !== null && run.errors > 0 && run.why.kind === "awaits-aws" &&
      this.local.others.some((server) => server !== gaveTo.server && this.#servesOn(run, server));
  }

  #reportOf({ name }: GroupRun, server: string): HeartbeatCloud | undefined {
    return this.peers.groupReport(server, name)?.cloud;
  }

  #of({ name }: GroupRun): GroupMoves {
    let moves = this.state.get(name);
    if (moves) return moves;
    moves = {
      asks: null,
      isAsking: false,
      wait: null,
      probe: null,
      probing: null,
      nextProbeMs: -Infinity,
      gaveUp: false,
      gaveTo: null,
    };
    this.state.set(name, moves);
    return moves;
  }
}
