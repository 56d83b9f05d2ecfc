/**
 * Applies a file to all servers, from the server where the operator asked for it. Either every server prepares it, or
 * none has it.
 *
 * @module
 */
import type { Question } from "../../agent/channel/question.ts";
import { elapsed, isTimeout } from "../../base/deadline.ts";
import { digestOf } from "../../base/synced_files.ts";
import type { Proposal } from "../../cluster/files/edition.ts";
import type { Proposals, Stamping } from "../../cluster/files/proposals.ts";
import { hasNext } from "../../cluster/numbers.ts";
import type { FileObstacle, FileRefusal, Mistake } from "../../cluster/reasons/file.ts";
import type { FileNews } from "../../cluster/protocol/message.ts";
import type { View } from "../../cluster/view.ts";
import { WITNESS_VOTE } from "../../cluster/votes/vote_names.ts";
import type { Change, Reach } from "../../config/change.ts";
import { ConfigError } from "../../config/problem.ts";
import { cannotStartText, fileRefusalText, mistakeText } from "../../sentences/file.ts";
import type { ApplyRequest } from "./apply_request.ts";
import type { Applied } from "./config_store.ts";
import { demands, interrupted } from "./demands.ts";
import { dropInDigests } from "./drop_in_files.ts";
import { Occupied } from "./hold.ts";
import type { Applying, Prepared } from "./participant.ts";
import {
  abortFile,
  commitFile,
  type FileVersion,
  prepareFile,
  PRETEST_MS,
  pretestFile,
  type PretestResult,
} from "./questions.ts";
import { watchOf } from "./watch_plan.ts";

/** The outcome of an apply. */
export interface ApplyOutcome {
  generation: number;
  digest: string;
  reach: Reach;
  /** The order in which the agents start again. */
  order: string[];
  /** Servers that have prepared the file but did not confirm the commit, and why. They fetch it by themselves. */
  late: { server: string; why: string }[];
  warnings: string[];
  /** The groups that stop for it, and where. No other group does. */
  stops: { group: string; server: string }[];
  /** New groups that can't start until the servers that are left out return. Absent: there are none. */
  cannotStart?: string[];
  /** The cluster version to which the file raises the cluster; null if it does not. */
  raisesVersion: number | null;
  /** False if all servers had the file already, and nothing was applied. */
  changed: boolean;
}

/** The refusal of a file, as data and as a sentence. */
export class ApplyRefused extends Error {
  override name = "ApplyRefused";

  constructor(readonly why: FileRefusal) {
    super(fileRefusalText(why));
  }
}

/** Every server has this time to check the file. */
const PREPARE_MS = 20_000;
/** Every server has this time to put the file in place. */
const COMMIT_MS = 10_000;
/** A server that was busy with another file is asked again after this time. */
const AGAIN_MS = 200;

/**
 * The witness has this time for its stamps: if all servers take part and they are only tried, and if they are needed.
 */
const STAMP_MS = { tried: 2_000, needed: 10_000 };
/** The work that is left for the file before gets this time to end. */
const SETTLE_MS = 3_000;
/** The time between two looks at both. */
const LOOK_MS = 25;

/** Obstacles that the cluster clears by itself. */
const PASSING: readonly FileObstacle["kind"][] = ["not-seen-down", "still-retimes", "still-applies", "file-behind"];

/** Applies files, one at a time. */
export class Coordinator {
  /** The operator whose file is being applied. */
  #busy: string | null = null;

  constructor(private readonly applying: Applying, private readonly proposals: () => Proposals) {}

  /**
   * Applies a file. Resolves once the file counts, or for a dry run once it is decided; throws an {@linkcode
   * ApplyRefused} if it does not.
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
    const { applying } = this;
    const { host } = applying;
    const { text, dropIns, mayMove, by, presented, ifChangedSince } = request;
    const latest = Math.max(applying.versions.applied.generation, applying.board.generation);
    if (ifChangedSince !== undefined) {
      if (ifChangedSince !== latest) throw new ApplyRefused({ kind: "outdated", generation: latest });
      const unchanged = await this.#unchanged(request);
      if (unchanged) return unchanged;
    }
    if (!hasNext(latest)) throw new ApplyRefused({ kind: "generations-ended", generation: latest });
    const without = absentServers(host.view(), request);
    const tested = await this.#pretest(request, without, signal);
    const digest = await digestOf(text);
    const draft: Applied = {
      generation: latest + 1,
      digest,
      order: [],
      mayMove,
      by,
      ...(request.back && { back: true }),
      ...(request.undoes && { undoes: request.undoes }),
      ...(presented !== undefined && { presented }),
    };
    let own: Prepared;
    try {
      own = await applying.prepare(host.server, { applied: draft, text, dropIns }, request.gone);
    } catch (error) {
      throw new ApplyRefused(refusalOf(error));
    }
    const { change, config } = own;
    let plan = this.#plan(own, request, without);
    for (
      const untilMs = performance.now() + SETTLE_MS;
      performance.now() < untilMs;
      plan = this.#plan(own, request, without)
    ) {
      if (!plan.obstacles.some(({ kind }) => PASSING.includes(kind)) || !await elapsed(LOOK_MS, signal)) break;
    }
    const { generation, after, proposal, obstacles, others, order, stops, raisesTo: raisesVersion } = plan;
    const { reach } = change;
    const { mistakes } = tested;
    const { cannotStart, absent } = plan;
    const warnings = [
      ...change.warnings,
      ...tested.warnings,
      ...cannotStart.length > 0 ? [cannotStartText(cannotStart, absent)] : [],
    ];
    const outcome = {
      ...{ generation, digest, reach, order, late: [], warnings, stops, raisesVersion, changed: true },
      ...cannotStart.length > 0 && { cannotStart },
    };
    if (ifChangedSince !== undefined && after !== ifChangedSince) {
      await applying.abort(digest);
      throw new ApplyRefused({ kind: "outdated", generation: after });
    }
    if (mistakes.length + obstacles.length > 0 || request.dryRun) await applying.abort(digest);
    if (mistakes.length > 0) throw new ApplyRefused({ kind: "mistakes", mistakes });
    if (obstacles.length > 0) throw new ApplyRefused({ kind: "obstacles", obstacles });
    if (request.dryRun) return outcome;
    const watch = tested.serving.size > 0 && applying.versions.isRunning &&
      watchOf(host.running(), config, change, tested.serving);
    const applied: Applied = {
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
      await applying.abort(digest);
      await this.#ask(others, abortFile, digest, COMMIT_MS, signal);
    };
    const prepared = await this.#prepareAll(others, { applied, text, dropIns }, signal);
    if (prepared.size > 0 || signal.aborted) {
      await abort();
      const servers = [...prepared.keys()].sort().map((server) => ({ server, why: prepared.get(server)! }));
      throw new ApplyRefused({ kind: "not-accepted", servers });
    }
    // After a restart, this server has to recognize its own stamps.
    await applying.versions.prepare({ applied, text, dropIns }, config).catch(async (error) => {
      await abort();
      throw new ApplyRefused({ kind: "not-in-place", message: said(error) });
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
    // From here on the file counts. A server that does not hear of it fetches it.
    const late: ApplyOutcome["late"] = [];
    try {
      await applying.commit(applied);
    } catch (error) {
      // The stamps of a file that all servers have prepared can't be taken back.
      if (proposal?.strict !== false || !host.view().witness) {
        await abort();
        throw new ApplyRefused({ kind: "not-in-place", message: said(error) });
      }
      host.handle({ type: "proposal", proposal: null });
      if (stamping !== "done") throw new ApplyRefused({ kind: "undecided", message: said(error) });
      late.push({ server: host.server, why: said(error) });
    }
    for (const server of request.gone ?? []) host.handle({ type: "gone", server });
    const committed = await this.#ask(others, commitFile, applied, COMMIT_MS, signal);
    for (const [server, { why }] of committed) if (why) late.push({ server, why: fileRefusalText(why) });
    return { ...outcome, late };
  }

  /** Has the servers test a configuration that an operator has sent. One that does not answer refuses nothing. */
  async #pretest(
    { text, dropIns, back, presented, force }: ApplyRequest,
    without: readonly string[],
    signal: AbortSignal,
  ): Promise<Tested> {
    if (back || presented !== undefined) return judged(new Map(), true);
    const { host } = this.applying;
    const others = host.view().servers.filter(({ name, status }) =>
      name !== host.server && status === "online" && !without.includes(name)
    ).map(({ name }) => name);
    const [own, answers] = await Promise.all([
      this.applying.pretest({ text, dropIns }).catch(() => undefined),
      this.#ask(others, pretestFile, { text, dropIns }, PRETEST_MS + COMMIT_MS / 2, signal),
    ]);
    const results = [...answers].map(([server, { answer }]) => [server, answer] as const);
    return judged(new Map([[host.server, own], ...results]), force === true);
  }

  /** Returns the outcome for a file that every server that is heard has committed, or is about to fetch. */
  async #unchanged({ text, dropIns = {} }: ApplyRequest): Promise<ApplyOutcome | undefined> {
    const { host, board, news } = this.applying;
    const [digest, digests] = [await digestOf(text), JSON.stringify(await dropInDigests(dropIns))];
    const hasIt = (one: FileNews) => one.digest === digest && (!one.dropIns || JSON.stringify(one.dropIns) === digests);
    const order = host.view().servers.filter(({ status }) => status === "online").map(({ name }) => name);
    const others = board.all().filter(({ server, generation }) =>
      order.includes(server) && generation >= news.generation
    );
    if (![news, ...others].every(hasIt)) return undefined;
    const { generation } = news;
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

  /** Decides about a file as things are now. The dry run and the real one have nothing else. */
  #plan(
    { change, difference, config }: Prepared,
    request: ApplyRequest,
    without: readonly string[],
  ) {
    const { host, versions: { applied }, board } = this.applying;
    const { gone = [], mayMove } = request;
    const presented = request.presented !== undefined;
    const view = host.view();
    // A server that is removed takes part only if it is heard.
    const absent = view.servers.filter(({ name, status }) =>
      without.includes(name) || (change.gone.includes(name) && status !== "online")
    ).map(({ name }) => name);
    const asked = view.servers.map(({ name }) => name).filter((name) => !absent.includes(name));
    const others = asked.filter((server) => server !== host.server);
    const known = board.all().filter(({ server }) => !gone.includes(server)).map(({ generation }) => generation);
    const after = Math.max(applied.generation, ...known);
    const decision = this.proposals().decide({
      digest: config.digest,
      difference,
      servers: config.servers.map(({ name }) => name),
      absent,
      gone,
      generation: after,
      behind: board.all().filter(({ server, digest, running }) => others.includes(server) && running !== digest)
        .map(({ server }) => server),
      hasStopTime: config.groups.some(({ stopTimeMs }) => stopTimeMs !== undefined),
      presented,
    });
    const obstacles = [
      ...unheard(view, others),
      ...demands(view, change, { mayMove, presented }, undefined, decision.proposal ? undefined : decision.old),
      ...waitsForAbsent(view, change, without),
      // Servers that present a file are reached at its addresses too.
      ...presented ? [] : outOfReach(change, without),
      ...decision.obstacles,
    ];
    const order = inTurn(view, asked.filter((server) => !change.gone.includes(server)));
    // A group without a record in the witness needs a majority of servers, or the word of all of them.
    const needsAll = Boolean(view.witness) && absent.some((server) => !change.gone.includes(server)) &&
      view.votes.visible.filter((vote) => vote !== WITNESS_VOTE).length < view.votes.majority;
    const cannotStart = config.groups.filter(({ name, startup }) =>
      needsAll && startup !== "manual" && !view.groups.some((group) => group.name === name)
    ).map(({ name }) => name);
    return { ...decision, after, obstacles, absent, others, order, cannotStart, stops: interrupted(view, change) };
  }

  /** Has the engine stamp the records of the witness. Resolves with how far it has come in its time. */
  async #stamp(proposal: Proposal, signal: AbortSignal): Promise<Stamping> {
    this.applying.host.handle({ type: "proposal", proposal });
    const untilMs = performance.now() + (proposal.strict ? STAMP_MS.needed : STAMP_MS.tried);
    while (this.proposals().stamping === "waits" && performance.now() < untilMs && await elapsed(LOOK_MS, signal));
    return this.proposals().stamping;
  }

  /**
   * Asks all servers to prepare the file. Resolves with those that refused or did not answer, and why.
   *
   * If two servers apply at the same time, each may have the consent of some. The one that comes later by name gives
   * up, since the other refuses it too. So the earlier one asks those again that were busy with the later one.
   */
  async #prepareAll(
    servers: readonly string[],
    file: FileVersion,
    signal: AbortSignal,
  ): Promise<Map<string, FileRefusal>> {
    const { host } = this.applying;
    const untilMs = performance.now() + PREPARE_MS;
    const failed = new Map<string, FileRefusal>();
    for (let asked = servers; asked.length > 0;) {
      const again: string[] = [];
      const answers = await this.#ask(asked, prepareFile, file, Math.max(1, untilMs - performance.now()), signal);
      for (const [server, { why, answer }] of answers) {
        const refused = why ?? answer?.refused ?? null;
        const passes = refused?.kind === "busy" && host.server < refused.by && performance.now() < untilMs;
        if (passes) again.push(server);
        else if (refused !== null) failed.set(server, refused);
      }
      if (failed.size > 0 || again.length === 0 || !await elapsed(AGAIN_MS, signal)) break;
      asked = again;
    }
    return failed;
  }

  /** Asks all servers at once. Resolves with the answer of each, or with why it has not answered. */
  async #ask<Asked, Answered>(
    servers: readonly string[],
    question: Question<Asked, Answered>,
    asked: Asked,
    ms: number,
    signal: AbortSignal,
  ): Promise<Map<string, { why?: FileRefusal; answer?: Answered }>> {
    const answers = new Map<string, { why?: FileRefusal; answer?: Answered }>();
    await Promise.all(servers.map(async (server) => {
      try {
        const within = AbortSignal.any([signal, AbortSignal.timeout(ms)]);
        answers.set(server, { answer: await this.applying.host.ask(server, question, asked, within) });
      } catch (error) {
        answers.set(server, { why: isTimeout(error) ? { kind: "silent", withinMs: ms } : refusalOf(error) });
      }
    }));
    return answers;
  }
}

/** The result of the test before a commit. */
interface Tested {
  /** The mistakes that refuse the change. */
  mistakes: Mistake[];
  warnings: string[];
  /** The server of each group that serves. */
  serving: Map<string, string>;
}

function judged(results: ReadonlyMap<string, PretestResult | undefined>, force: boolean): Tested {
  const all = [...results];
  const serving = new Map(all.flatMap(([server, result]) => result?.serving.map((group) => [group, server]) ?? []));
  const found = all.flatMap(([, result]) => result?.found ?? []);
  const refusing = found.filter(({ isCertain, group }) => !force && isCertain && (!group || serving.has(group)));
  const warnings = [
    ...found.filter((one) => !refusing.includes(one)).map(({ mistake }) => mistakeText(mistake)),
    ...all.flatMap(([server, result]) =>
      result?.setsAside
        ? `the change replaces an unapplied edit on ${server}, which is kept in ${result.setsAside}`
        : []
    ),
  ];
  return { mistakes: refusing.map(({ mistake }) => mistake), warnings, serving };
}

/** Returns the configured servers that are left out. Throws if one is heard, or if the others are no majority. */
function absentServers(view: View, request: ApplyRequest): string[] {
  const isOnlyStamped = (server: string) =>
    view.files?.later?.servers.includes(server) && !view.servers.some(({ name }) => name === server);
  const without = [...new Set([...request.without, ...request.gone?.filter((one) => !isOnlyStamped(one)) ?? []])];
  for (const server of without) {
    const seen = view.servers.find(({ name }) => name === server);
    if (!seen) throw new ApplyRefused({ kind: "no-such-server", server });
    if (seen.status === "online") throw new ApplyRefused({ kind: "not-absent", server });
  }
  if (!view.votes.quorum) throw new ApplyRefused({ kind: "no-majority" });
  return without;
}

/** Sorts servers: standbys first, carriers last. */
function inTurn(view: View, servers: readonly string[]): string[] {
  const carriers = new Set(view.groups.map(({ carrier }) => carrier));
  return [...servers.filter((name) => !carriers.has(name)), ...servers.filter((name) => carriers.has(name))];
}

function unheard(view: View, servers: readonly string[]): FileObstacle[] {
  return view.servers.filter(({ name, status }) => servers.includes(name) && status !== "online").map(({ name }) => ({
    kind: "unheard",
    server: name,
  }));
}

function refusalOf(error: unknown): FileRefusal {
  return error instanceof Occupied ? error.why : { kind: "failed", message: said(error) };
}

function said(error: unknown): string {
  if (error instanceof ConfigError) return error.toString();
  return error instanceof Error ? error.message : String(error);
}

// Finds the changes that can't be applied while servers are left out (`--without`). A dead server comes back with the
// file on its disk, and serves and votes by it until it has heard of the newer one. It may come back where it hears
// nobody.

/** Returns why the change has to wait for the servers that are left out; empty if it need not wait. */
function waitsForAbsent(view: View, change: Change, without: readonly string[]): FileObstacle[] {
  const absent = without.filter((server) => !change.gone.includes(server));
  const found: FileObstacle[] = [];
  // Nobody could tell it the new times or the new witness, if it returns where it hears no other server.
  const lasting = [
    ...change.timing ? ["timing" as const] : [],
    ...change.down.filter(({ lasts }) => lasts).map(({ why }) => why),
    ...change.dropsWitness ? ["no-witness" as const] : [],
  ];
  for (const why of absent.length === 0 ? [] : lasting) found.push({ kind: "returns-with-old-file", absent, why });
  return absent.length === 0 ? found : [...found, ...votesThatAreMissing(view, change, absent)];
}

function outOfReach({ replaced }: Change, without: readonly string[]): FileObstacle[] {
  return replaced.filter((server) => !without.includes(server)).map((server) => ({ kind: "out-of-reach", server }));
}

/**
 * A new server has no memory, and votes only once it has heard all of the others (`core/cluster/votes/forgetful.ts`).
 * Until then its vote only makes the majority larger, and groups that are online now would go down.
 */
function votesThatAreMissing(view: View, { added }: Change, absent: readonly string[]): FileObstacle[] {
  if (added.length === 0) return [];
  const total = view.votes.total + added.length;
  const needed = Math.floor(total / 2) + 1;
  const inSight = view.votes.visible.length;
  return inSight >= needed ? [] : [{ kind: "no-votes-yet", added, absent, inSight, needed, total }];
}
