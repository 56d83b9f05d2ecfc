/**
 * The coordinator of the two-phase commit that applies a new configuration to all servers. It runs on the server that
 * received the operator's request; `participant.ts` is the other side. Either all servers prepare the configuration, or
 * none commits it.
 *
 * If the cluster has a witness, the coordinator *stamps* it between the two phases: it writes the new generation into
 * the witness's record of each group, so that a server with an older configuration can't acquire a changed group
 * (`core/cluster/reconfiguration/revisions.ts`). An apply is `strict` if a server is left out; then the stamps are required.
 *
 * @module
 */
import type { Rpc } from "../../agent/channel/rpc.ts";
import { elapsed, isTimeout } from "../../base/deadline.ts";
import { digestOf } from "../../base/synced_files.ts";
import type { Proposal } from "../../cluster/reconfiguration/revision.ts";
import type { ConfigProposals, Stamping } from "../../cluster/reconfiguration/proposals.ts";
import { hasNext } from "../../cluster/numbers.ts";
import type { ApplyObstacle, ApplyRefusal, ConfigMistake } from "../../cluster/reasons/configuration.ts";
import type { HeartbeatConfig } from "../../cluster/protocol/message.ts";
import type { View } from "../../cluster/view.ts";
import { WITNESS_VOTE } from "../../cluster/votes/vote_names.ts";
import type { Change, ChangeImpact } from "../../config/change.ts";
import { ConfigError } from "../../config/problem.ts";
import { cannotStartText, configRefusalText, mistakeText } from "../../messages/config.ts";
import type { ApplyRequest } from "./apply_request.ts";
import type { VersionMetadata } from "./config_store.ts";
import { interruptedGroups, unmetPreconditions } from "./preconditions.ts";
import { dropInDigests } from "./drop_in_files.ts";
import { PrepareConflict } from "./prepare_lock.ts";
import type { Participant, PreparedChange } from "./participant.ts";
import {
  abortFile,
  commitFile,
  type FileVersion,
  prepareFile,
  PRETEST_TIMEOUT_MS,
  pretestFile,
  type PretestResult,
} from "./rpcs.ts";
import { watchOf } from "./watch_plan.ts";

/** The outcome of an apply. */
export interface ApplyOutcome {
  generation: number;
  digest: string;
  reach: ChangeImpact;
  /** The order in which the agents restart. */
  order: string[];
  /** Servers that prepared the configuration but did not confirm the commit, and why. They fetch it later. */
  late: { server: string; why: string }[];
  warnings: string[];
  /** The only groups that the change stops, with their active servers. */
  stops: { group: string; server: string }[];
  /** New groups that can't start until the servers that are left out return. Absent: there are none. */
  cannotStart?: string[];
  /** The new cluster version, if the configuration raises it; otherwise null. */
  raisesVersion: number | null;
  /** False if all servers already had the configuration, and nothing was applied. */
  changed: boolean;
}

/** A refused apply, with the reason as data and as a message. */
export class ApplyRefused extends Error {
  override name = "ApplyRefused";

  constructor(readonly why: ApplyRefusal) {
    super(configRefusalText(why));
  }
}

/** The time that each server has to validate and store the configuration. */
const PREPARE_TIMEOUT_MS = 20_000;
/** The time that each server has to commit the configuration. */
const COMMIT_TIMEOUT_MS = 10_000;
/** The delay before retrying a server that was busy with another apply. */
const RETRY_DELAY_MS = 200;

/**
 * The timeout for stamping the witness. `tried`: all servers take part, so the stamps are optional. `needed`: a server
 * is left out.
 */
const STAMP_TIMEOUT_MS = { tried: 2_000, needed: 10_000 };
/** How long to wait for the remaining work of the previous apply to finish. */
const SETTLE_TIMEOUT_MS = 3_000;
/** The polling interval while waiting for the stamps or for the previous apply. */
const POLL_INTERVAL_MS = 25;

/** Reasons to refuse an apply that clear up without an operator: the previous change is still taking effect. */
const TRANSIENT_OBSTACLES: readonly ApplyObstacle["kind"][] = [
  "not-seen-down",
  "still-retimes",
  "still-applies",
  "file-behind",
];

/** Applies configurations, one at a time. */
export class Coordinator {
  /** The operator whose apply is in progress. */
  #busy: string | null = null;

  constructor(private readonly participant: Participant, private readonly proposals: () => ConfigProposals) {}

  /**
   * Applies a configuration. Resolves once it is committed or, for a dry run, once it is known to be acceptable.
   * Otherwise throws an {@linkcode ApplyRefused}.
   */
  async apply(request: ApplyRequest, signal: AbortSignal): Promise<ApplyOutcome> {
    if (this.#busy !== null) throw new ApplyRefused({ kind: "applying", by: this.#busy });
    this.#busy = request.by;
    try {
      return await this.#apply(request, signal);
    } finally {
      this.#busy = null;
    }
  }

  async #apply(request: ApplyRequest, signal: AbortSignal): Promise<ApplyOutcome> {
    const { participant } = this;
    const { host } = participant;
    const { text, dropIns, mayMove, by, presented, ifChangedSince } = request;
    const latest = Math.max(participant.versions.applied.generation, participant.peerConfigs.generation);
    if (ifChangedSince !== undefined) {
      if (ifChangedSince !== latest) throw new ApplyRefused({ kind: "outdated", generation: latest });
      const unchanged = await this.#unchanged(request);
      if (unchanged) return unchanged;
    }
    if (!hasNext(latest)) throw new ApplyRefused({ kind: "generations-ended", generation: latest });
    const without = absentServers(host.view(), request);
    const pretestSummary = await this.#pretest(request, without, signal);
    const digest = await digestOf(text);
    const draft: VersionMetadata = {
      generation: latest + 1,
      digest,
      order: [],
      mayMove,
      by,
      ...(request.back && { back: true }),
      ...(request.undoes && { undoes: request.undoes }),
      ...(presented !== undefined && { presented }),
    };
    let own: PreparedChange;
    try {
      own = await participant.prepare(host.server, { applied: draft, text, dropIns }, request.gone);
    } catch (error) {
      throw new ApplyRefused(refusalOf(error));
    }
    const { change, config } = own;
    let plan = this.#plan(own, request, without);
    for (
      const untilMs = performance.now() + SETTLE_TIMEOUT_MS;
      performance.now() < untilMs;
      plan = this.#plan(own, request, without)
    ) {
      if (
        !plan.obstacles.some(({ kind }) => TRANSIENT_OBSTACLES.includes(kind)) ||
        !await elapsed(POLL_INTERVAL_MS, signal)
      ) break;
    }
    const { generation, after, proposal, obstacles, others, order, stops, raisesTo: raisesVersion } = plan;
    const { reach } = change;
    const { mistakes } = pretestSummary;
    const { cannotStart, absent } = plan;
    const warnings = [
      ...change.warnings,
      ...pretestSummary.warnings,
      ...cannotStart.length > 0 ? [cannotStartText(cannotStart, absent)] : [],
    ];
    const outcome = {
      ...{ generation, digest, reach, order, late: [], warnings, stops, raisesVersion, changed: true },
      ...cannotStart.length > 0 && { cannotStart },
    };
    if (ifChangedSince !== undefined && after !== ifChangedSince) {
      await participant.abort(digest);
      throw new ApplyRefused({ kind: "outdated", generation: after });
    }
    if (mistakes.length + obstacles.length > 0 || request.dryRun) await participant.abort(digest);
    if (mistakes.length > 0) throw new ApplyRefused({ kind: "mistakes", mistakes });
    if (obstacles.length > 0) throw new ApplyRefused({ kind: "obstacles", obstacles });
    if (request.dryRun) return outcome;
    const watch = pretestSummary.serving.size > 0 && participant.versions.runsCommitted &&
      watchOf(host.running(), config, change, pretestSummary.serving);
    const applied: VersionMetadata = {
      ...draft,
      ...watch && { watch },
      generation,
      order,
      plan: {
        asked: [...proposal?.asked ?? [host.server, ...others]],
        strict: proposal?.strict ?? false,
        after,
        ...request.gone?.length ? { gone: [...request.gone] } : {},
      },
      ...(proposal && { edition: proposal.edition }),
    };
    const abort = async () => {
      host.handle({ type: "proposal", proposal: null });
      await participant.abort(digest);
      await this.#callAll(others, abortFile, digest, COMMIT_TIMEOUT_MS, signal);
    };
    const prepared = await this.#prepareAll(others, { applied, text, dropIns }, signal);
    if (prepared.size > 0 || signal.aborted) {
      await abort();
      const servers = [...prepared.keys()].sort().map((server) => ({ server, why: prepared.get(server)! }));
      throw new ApplyRefused({ kind: "not-accepted", servers });
    }
    // Store the final metadata before stamping, so that this server recognizes its own stamps after a restart.
    await participant.versions.prepare({ applied, text, dropIns }, config).catch(async (error) => {
      await abort();
      throw new ApplyRefused({ kind: "not-in-place", message: errorText(error) });
    });
    const stamping = proposal ? await this.#stamp(proposal, signal) : "done";
    if (stamping === "overtaken" || (stamping === "waits" && proposal?.strict)) {
      await abort();
      throw new ApplyRefused({ kind: "not-stamped", overtaken: stamping === "overtaken" });
    }
    const group = this.proposals().frozenMeanwhile;
    if (group !== undefined) {
      await abort();
      throw new ApplyRefused({ kind: "obstacles", obstacles: [{ kind: "frozen", group }] });
    }
    // The commit point. A server that misses the commit fetches the configuration later.
    const late: ApplyOutcome["late"] = [];
    try {
      await participant.commit(applied);
    } catch (error) {
      // The local commit has failed. With a witness and no server left out, the stamps count as the commit and can't be
      // withdrawn, so the apply can be aborted only in the other cases.
      if (proposal?.strict !== false || !host.view().witness) {
        await abort();
        throw new ApplyRefused({ kind: "not-in-place", message: errorText(error) });
      }
      host.handle({ type: "proposal", proposal: null });
      if (stamping !== "done") throw new ApplyRefused({ kind: "undecided", message: errorText(error) });
      late.push({ server: host.server, why: errorText(error) });
    }
    for (const server of request.gone ?? []) host.handle({ type: "gone", server });
    const committed = await this.#callAll(others, commitFile, applied, COMMIT_TIMEOUT_MS, signal);
    for (const [server, { why }] of committed) if (why) late.push({ server, why: configRefusalText(why) });
    return { ...outcome, late };
  }

  /**
   * Has the servers test a configuration that an operator has sent. A server that does not respond does not block the
   * apply.
   */
  async #pretest(
    { text, dropIns, back, presented, force }: ApplyRequest,
    without: readonly string[],
    signal: AbortSignal,
  ): Promise<PretestSummary> {
    if (back || presented !== undefined) return summarizePretest(new Map(), true);
    const { host } = this.participant;
    const others = host.view().servers.filter(({ name, status }) =>
      name !== host.server && status === "online" && !without.includes(name)
    ).map(({ name }) => name);
    const [own, answers] = await Promise.all([
      this.participant.pretest({ text, dropIns }).catch(() => undefined),
      this.#callAll(others, pretestFile, { text, dropIns }, PRETEST_TIMEOUT_MS + COMMIT_TIMEOUT_MS / 2, signal),
    ]);
    const results = [...answers].map(([server, { answer }]) => [server, answer] as const);
    return summarizePretest(new Map([[host.server, own], ...results]), force === true);
  }

  /** Returns a no-op outcome if every reachable server has committed this configuration, or is about to fetch it. */
  async #unchanged({ text, dropIns = {} }: ApplyRequest): Promise<ApplyOutcome | undefined> {
    const { host, peerConfigs, heartbeatConfig } = this.participant;
    const [digest, digests] = [await digestOf(text), JSON.stringify(await dropInDigests(dropIns))];
    const hasConfig = (one: HeartbeatConfig) =>
      one.digest === digest && (!one.dropIns || JSON.stringify(one.dropIns) === digests);
    const order = host.view().servers.filter(({ status }) => status === "online").map(({ name }) => name);
    const others = peerConfigs.all().filter(({ server, generation }) =>
      order.includes(server) && generation >= heartbeatConfig.generation
    );
    if (![heartbeatConfig, ...others].every(hasConfig)) return undefined;
    const { generation } = heartbeatConfig;
    return {
      generation,
      digest,
      reach: "nothing",
      order,
      late: [],
      warnings: [],
      stops: [],
      raisesVersion: null,
      changed: false,
    };
  }

  /** Plans the apply from the current state of the cluster. A dry run and a real apply both rely on this plan alone. */
  #plan(
    { change, difference, config }: PreparedChange,
    request: ApplyRequest,
    without: readonly string[],
  ) {
    const { host, versions: { applied }, peerConfigs } = this.participant;
    const { gone = [], mayMove } = request;
    const presented = request.presented !== undefined;
    const view = host.view();
    // A server that the change removes takes part only if it is reachable.
    const absent = view.servers.filter(({ name, status }) =>
      without.includes(name) || (change.gone.includes(name) && status !== "online")
    ).map(({ name }) => name);
    const asked = view.servers.map(({ name }) => name).filter((name) => !absent.includes(name));
    const others = asked.filter((server) => server !== host.server);
    const known = peerConfigs.all().filter(({ server }) => !gone.includes(server)).map(({ generation }) => generation);
    const after = Math.max(applied.generation, ...known);
    const decision = this.proposals().decide({
      digest: config.digest,
      difference,
      servers: config.servers.map(({ name }) => name),
      absent,
      gone,
      generation: after,
      behind: peerConfigs.all().filter(({ server, digest, running }) => others.includes(server) && running !== digest)
        .map(({ server }) => server),
      hasStopTime: config.groups.some(({ stopTimeMs }) => stopTimeMs !== undefined),
      presented,
    });
    const obstacles = [
      ...unreachableServers(view, others),
      ...unmetPreconditions(
        view,
        change,
        { mayMove, presented },
        undefined,
        decision.proposal ? undefined : decision.old,
      ),
      ...waitsForAbsent(view, change, without),
      // Servers that were restarted with the new configuration are also reachable at its addresses.
      ...presented ? [] : replacedButNotLeftOut(change, without),
      ...decision.obstacles,
    ];
    const order = restartOrder(view, asked.filter((server) => !change.gone.includes(server)));
    // A new group has no record in the witness yet. Its first start needs a majority without the witness's vote, or a
    // response from all servers.
    const needsAll = Boolean(view.witness) && absent.some((server) => !change.gone.includes(server)) &&
      view.votes.visible.filter((vote) => vote !== WITNESS_VOTE).length < view.votes.majority;
    const cannotStart = config.groups.filter(({ name, startup }) =>
      needsAll && startup !== "manual" && !view.groups.some((group) => group.name === name)
    ).map(({ name }) => name);
    return {
      ...decision,
      after,
      obstacles,
      absent,
      others,
      order,
      cannotStart,
      stops: interruptedGroups(view, change),
    };
  }

  /** Has the engine stamp the witness's records. Resolves with the state of the stamping when it ends or times out. */
  async #stamp(proposal: Proposal, signal: AbortSignal): Promise<Stamping> {
    this.participant.host.handle({ type: "proposal", proposal });
    const untilMs = performance.now() + (proposal.strict ? STAMP_TIMEOUT_MS.needed : STAMP_TIMEOUT_MS.tried);
    while (
      this.proposals().stamping === "waits" && performance.now() < untilMs && await elapsed(POLL_INTERVAL_MS, signal)
    );
    return this.proposals().stamping;
  }

  /**
   * Sends the prepare request to all servers. Resolves with those that refused or did not respond, and why.
   *
   * If two coordinators apply at the same time, each may have prepared some servers. The one whose name sorts later
   * gives up, since the other refuses it too. So the earlier one retries the servers that were busy with the later one.
   */
  async #prepareAll(
    servers: readonly string[],
    file: FileVersion,
    signal: AbortSignal,
  ): Promise<Map<string, ApplyRefusal>> {
    const { host } = this.participant;
    const untilMs = performance.now() + PREPARE_TIMEOUT_MS;
    const failed = new Map<string, ApplyRefusal>();
    for (let asked = servers; asked.length > 0;) {
      const toRetry: string[] = [];
      const answers = await this.#callAll(asked, prepareFile, file, Math.max(1, untilMs - performance.now()), signal);
      for (const [server, { why, answer }] of answers) {
        const refused = why ?? answer?.refused ?? null;
        const shouldRetry = refused?.kind === "busy" && host.server < refused.by && performance.now() < untilMs;
        if (shouldRetry) toRetry.push(server);
        else if (refused !== null) failed.set(server, refused);
      }
      if (failed.size > 0 || toRetry.length === 0 || !await elapsed(RETRY_DELAY_MS, signal)) break;
      asked = toRetry;
    }
    return failed;
  }

  /** Sends an RPC to all servers in parallel. Resolves with each server's response or failure. */
  async #callAll<Asked, Answered>(
    servers: readonly string[],
    rpc: Rpc<Asked, Answered>,
    asked: Asked,
    ms: number,
    signal: AbortSignal,
  ): Promise<Map<string, { why?: ApplyRefusal; answer?: Answered }>> {
    const answers = new Map<string, { why?: ApplyRefusal; answer?: Answered }>();
    await Promise.all(servers.map(async (server) => {
      try {
        const within = AbortSignal.any([signal, AbortSignal.timeout(ms)]);
        answers.set(server, { answer: await this.participant.host.ask(server, rpc, asked, within) });
      } catch (error) {
        answers.set(server, { why: isTimeout(error) ? { kind: "silent", withinMs: ms } : refusalOf(error) });
      }
    }));
    return answers;
  }
}

/** The result of the test before a commit. */
interface PretestSummary {
  /** The mistakes for which the change is refused. */
  mistakes: ConfigMistake[];
  warnings: string[];
  /** Healthy, online group -> its active server. */
  serving: Map<string, string>;
}

function summarizePretest(results: ReadonlyMap<string, PretestResult | undefined>, force: boolean): PretestSummary {
  const all = [...results];
  const serving = new Map(all.flatMap(([server, result]) => result?.serving.map((group) => [group, server]) ?? []));
  const found = all.flatMap(([, result]) => result?.found ?? []);
  const blockingMistakes = found.filter(({ isCertain, group }) =>
    !force && isCertain && (!group || serving.has(group))
  );
  const warnings = [
    ...found.filter((one) => !blockingMistakes.includes(one)).map(({ mistake }) => mistakeText(mistake)),
    ...all.flatMap(([server, result]) =>
      result?.setsAside
        ? `the change replaces an unapplied edit on ${server}, which is kept in ${result.setsAside}`
        : []
    ),
  ];
  return { mistakes: blockingMistakes.map(({ mistake }) => mistake), warnings, serving };
}

/**
 * Returns the configured servers that the apply leaves out. Throws if one of them is reachable, or if there is no
 * quorum.
 */
function absentServers(view: View, request: ApplyRequest): string[] {
  const isKnownOnlyFromStamp = (server: string) =>
    view.files?.later?.servers.includes(server) && !view.servers.some(({ name }) => name === server);
  const without = [
    ...new Set([...request.without, ...request.gone?.filter((one) => !isKnownOnlyFromStamp(one)) ?? []]),
  ];
  for (const server of without) {
    const seen = view.servers.find(({ name }) => name === server);
    if (!seen) throw new ApplyRefused({ kind: "no-such-server", server });
    if (seen.status === "online") throw new ApplyRefused({ kind: "not-absent", server });
  }
  if (!view.votes.quorum) throw new ApplyRefused({ kind: "no-majority" });
  return without;
}

/** Sorts servers: standbys first, active servers last. */
function restartOrder(view: View, servers: readonly string[]): string[] {
  const activeServers = new Set(view.groups.map(({ carrier: activeServer }) => activeServer));
  return [...servers.filter((name) => !activeServers.has(name)), ...servers.filter((name) => activeServers.has(name))];
}

function unreachableServers(view: View, servers: readonly string[]): ApplyObstacle[] {
  return view.servers.filter(({ name, status }) => servers.includes(name) && status !== "online").map(({ name }) => ({
    kind: "unheard",
    server: name,
  }));
}

function refusalOf(error: unknown): ApplyRefusal {
  return error instanceof PrepareConflict ? error.why : { kind: "failed", message: errorText(error) };
}

function errorText(error: unknown): string {
  if (error instanceof ConfigError) return error.toString();
  return error instanceof Error ? error.message : String(error);
}

// The functions below find the changes that can't be applied while servers are left out (`--without`). Such a server
// returns with its old configuration, and uses it to run groups and to vote until it learns of the newer one. It may
// return in a partition where it reaches no other server.

/** Returns why the change has to wait for the servers that are left out; empty if it need not wait. */
function waitsForAbsent(view: View, change: Change, without: readonly string[]): ApplyObstacle[] {
  const absent = without.filter((server) => !change.gone.includes(server));
  const found: ApplyObstacle[] = [];
  // If an absent server returns isolated, it can't learn of new timing settings or a new witness, so such changes must
  // wait for it.
  const blockingReasons = [
    ...change.timing ? ["timing" as const] : [],
    ...change.down.filter(({ lasts }) => lasts).map(({ why }) => why),
    ...change.dropsWitness ? ["no-witness" as const] : [],
  ];
  for (const why of absent.length === 0 ? [] : blockingReasons) {
    found.push({ kind: "returns-with-old-file", absent, why });
  }
  return absent.length === 0 ? found : [...found, ...missingVotes(view, change, absent)];
}

function replacedButNotLeftOut({ replaced }: Change, without: readonly string[]): ApplyObstacle[] {
  return replaced.filter((server) => !without.includes(server)).map((server) => ({ kind: "out-of-reach", server }));
}

/**
 * A new server has no vote records, and votes only once it has heard from all the others
 * (`core/cluster/votes/lost_state.ts`). Until then its vote only raises the majority, and groups that are online now
 * would go down.
 */
function missingVotes(view: View, { added }: Change, absent: readonly string[]): ApplyObstacle[] {
  if (added.length === 0) return [];
  const total = view.votes.total + added.length;
  const needed = Math.floor(total / 2) + 1;
  const inSight = view.votes.visible.length;
  return inSight >= needed ? [] : [{ kind: "no-votes-yet", added, absent, inSight, needed, total }];
}
