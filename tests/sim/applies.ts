/**
 * Simulates `baton apply`, manual edits of the configuration and replaced instances: the part that real agents perform
 * around their engines. It is less careful than they are. It removes running groups, changes the witness under them,
 * and lets agents restart in any order, because the engines alone must prevent split brain.
 *
 * A *revision* summarizes the applied changes (`revisions.ts`); a *stamp* stores it in a witness record.
 */
import { groupsToRebuild, isReloadable } from "../../core/cluster/reconfiguration/reload.ts";
import { type Difference, differenceOf } from "../../core/cluster/reconfiguration/difference.ts";
import type { ConfigRevision, Proposal } from "../../core/cluster/reconfiguration/revision.ts";
import { waitsForGivers, waitsForServers } from "../../core/cluster/reconfiguration/reload_waits.ts";
import type { View } from "../../core/cluster/view.ts";
import { REVISIONS_VERSION } from "../../core/cluster/votes/durable.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import { type Act, Params } from "./runner.ts";
import type { Random } from "../../core/simulation/random.ts";
import { Violation } from "../../core/simulation/trace.ts";
import type { World } from "../../core/simulation/world.ts";
import { type Config, edited, outlineOf, TYPO } from "./edits.ts";
import { type WatchedChange, Watches, watchOf } from "./watches.ts";

/**
 * The interval at which an agent polls its configuration, and at which the coordinator of an apply polls its stamps.
 */
const POLL_INTERVAL_MS = 250;
const STAMP_POLL_INTERVAL_MS = 20;
/** The time limit for writing the stamps, if only some or if all servers take part. */
const STAMP_TIMEOUT_MS = { some: 2_000, all: 10_000 };

/** A configuration that was applied, or is about to be. */
interface Version extends Config {
  generation: number;
  revision?: ConfigRevision | undefined;
  watched?: WatchedChange | undefined;
  /** The change that it undoes. */
  undoes?: WatchedChange | undefined;
  /** True if its coordinator did not reach the witness. */
  isUnstamped?: boolean;
}

/** A version that a server has prepared. It waits for the commit until `untilMs`, if its agent runs that long. */
interface Prepared {
  version: Version;
  from: Machine;
  runId: number;
  untilMs: number;
}

/** The flags of an apply. `lost`: the share of commits and aborts that don't arrive. */
interface ApplyOptions {
  without: boolean;
  gone: boolean;
  lost: number;
  presented?: boolean;
  watched?: boolean;
  /** Removes a running server without a revision, as a manual edit can in a cluster with 0.1.0. */
  unasked?: boolean;
  undoes?: WatchedChange;
}

/** The configuration changes of one simulated cluster. */
export class Applies {
  /** The number of configurations that were committed. */
  committed = 0;
  /** The number of manual edits that all servers have started with and prepared. */
  presented = 0;
  /** The number of changes that were undone. */
  undone = 0;
  #removals = 0;
  /** The removals and deleted records for which epochs were last forgotten. */
  #losses = 0;
  readonly #watches = new Watches();
  readonly #prepared = new Map<Machine, Prepared>();
  /** The versions that were committed. */
  readonly #committedVersions = new Set<Version>();
  /** Each machine's manually edited configuration, and its agent run at the edit. Only later agents propose it. */
  readonly #edited = new Map<Machine, { file: Config; runId: number }>();
  readonly #random: Random;
  /** The machine that waits to replace that of a server. */
  #successor: Machine | null = null;

  /** `isSteady`: a link may be cut one way while both ends reach the tie-breaker, so no agent may be killed. */
  constructor(private readonly world: World, private readonly isSteady = false) {
    world.invariants.byResource = true;
    this.#random = world.streams("applies");
    for (const machine of world.machines) machine.names = [`instance:${machine.name}`];
    const poll = () => {
      this.#forgetLostEpochs();
      for (const machine of world.machines) if (machine.running && !machine.stalled) this.#poll(machine);
      world.after(POLL_INTERVAL_MS, poll);
    };
    world.after(POLL_INTERVAL_MS, poll);
  }

  /** The actions of a plan. */
  readonly acts: Readonly<Record<string, Act>> = {
    "apply": ({ params, servers }) => servers().slice(0, 1).forEach((machine) => this.apply(machine, params)),
    "edit": ({ params, servers }) => this.edit(servers(), params),
    "launch": ({ servers }) => servers().slice(0, 1).forEach((machine) => this.launch(machine)),
    // The only copy of the latest generation is never lost: that would be like a manually changed configuration.
    "lose-disk": ({ world, servers }) => {
      for (const machine of servers()) {
        const hasCopy = (other: Machine) => other !== machine && other.applied.generation >= machine.applied.generation;
        if (world.machines.some(hasCopy) && world.invariants.loseDisk(machine.name)) machine.crash(false);
      }
    },
    "terminate": () => this.terminate(),
  };

  /** Applies an edit on a server. Returns false if it is refused at once. */
  apply(machine: Machine, params: Params): boolean {
    const file = edited({ spec: machine.file, place: machine.applied.place }, params);
    const options = { without: params.has("without"), gone: params.has("gone"), lost: params.number("lost", 0) };
    if (params.text("edit") === "typo" && !params.has("works")) {
      for (const one of this.world.machines) one.injectedFailures.activate.set(TYPO, Infinity);
    }
    const more = { watched: params.has("watched"), unasked: params.has("unasked") };
    return file !== undefined && this.#propose(machine, file, { ...options, ...more });
  }

  /**
   * Manually edits the first machine's configuration, and copies it to the others `except` one. `also` is a second
   * edit.
   */
  edit(all: readonly Machine[], params: Params): void {
    const machines = all.filter(({ name }) => !params.has("except") || name !== params.text("except"));
    const [first] = machines;
    let file = first && edited({ spec: first.file, place: first.applied.place }, params);
    if (file && params.has("also")) {
      const also = { edit: params.text("also"), pick: params.number("pick"), name: `${params.text("name")}0` };
      file = edited(file, new Params({ atMs: 0, what: "edit", params: also }));
    }
    for (const machine of file ? machines : []) this.#edited.set(machine, { file: file!, runId: machine.runId });
  }

  /** Applies a manual edit if every remaining server has started with it. */
  #applyManualEdit(machine: Machine): void {
    const presented = (one: Machine | undefined) => {
      const edit = one && this.#edited.get(one);
      return edit && one.runId > edit.runId ? edit.file : undefined;
    };
    const file = presented(machine);
    const staying = machine.spec.servers.filter((name) => file?.spec.servers.includes(name));
    const agrees = (name: string) => {
      const one = this.world.machines.find((one) => one.name === name);
      return presented(one) === file && (one === machine || this.#hears(machine, one!));
    };
    if (!file || staying[0] !== machine.name || !staying.every(agrees)) return;
    this.#propose(machine, file, { without: true, gone: false, lost: this.#random.pick([0, 0.5]), presented: true });
  }

  #propose(machine: Machine, file: Config, options: ApplyOptions): boolean {
    const { engine, name: me, applied } = machine;
    const { presented = false } = options;
    const before = { spec: machine.file, place: applied.place };
    if (!engine || machine.stalled || !file.spec.servers.includes(me) || machine.spec !== machine.file) return false;
    const view = engine.view();
    if (view.leaving && !machine.isPrevious) return false;
    // 0.2.0 commits no manual edit, and its rules for the first cluster version are known to be wrong.
    if (machine.isPrevious && (presented || (view.version?.uses ?? 0) < REVISIONS_VERSION)) return false;
    const absent = view.servers.filter(({ status }) => status !== "online").map(({ name }) => name);
    const others = view.servers.filter(({ name }) => name !== me && !absent.includes(name))
      .map(({ name }) => this.world.machines.find((one) => one.name === name));
    const difference = differenceOf(outlineOf(before), outlineOf(file));
    const { servers } = file.spec;
    const strangers = view.files?.later?.servers.filter((server) => !before.spec.servers.includes(server)) ?? [];
    const isGone = (server: string) =>
      !servers.includes(server) || !this.world.machines.some(({ as }) => as === server);
    const gone = options.gone ? [...absent, ...strangers].filter(isGone) : [];
    const asked = [machine, ...others.filter((one) => one !== undefined)];
    const generation = Math.max(...asked.map(({ applied }) => applied.generation));
    if (options.undoes && generation !== options.undoes.generation) return false;
    const decision = engine.proposals.decide({
      digest: `${me} ${this.world.nowMs}`,
      difference,
      servers,
      absent,
      gone,
      generation,
      behind: asked.filter((one) => one.spec !== one.file).map(({ as }) => as),
      presented,
    });
    const keepsAll = presented && before.spec.servers.every((server) => servers.includes(server));
    const isReady = (one: Machine) =>
      one.running && !one.stalled && (one === machine || this.#hears(machine, one)) && !one.isImpostor &&
      !this.#isHeld(one) && (one.isPrevious || !one.engine!.proposals.whyKeepPrepared([me, ...gone])) &&
      (one.isPrevious || !decision.proposal?.strict || !one.engine!.view().leaving) &&
      (keepsAll || this.#isNear(one, file)) &&
      this.#meetsDemands(one, one.spec === one.file ? difference : differenceTo(file, one), decision.proposal !== null);
    const isRefused = !view.votes.quorum || decision.obstacles.length > 0 || asked.length <= others.length ||
      !asked.every(isReady) || (absent.length > 0 && !options.without);
    // A running server would not learn of a removal without a revision (`still-runs` in `preconditions.ts`).
    if (decision.proposal === null && !options.unasked && asked.some(({ as }) => !servers.includes(as))) return false;
    if (isRefused || (absent.length > 0 && !this.#mayLeaveOut(view, file, before, absent, gone))) return false;
    if (presented) this.presented += 1;
    if (decision.raisesTo && !presented) {
      this.world.invariants.recordVersionAnnouncement(
        before.spec.servers.filter((server) => !servers.includes(server)),
      );
    }
    for (const server of gone) if (this.world.machines.some(({ name }) => name === server)) this.world.retire(server);
    // Apart from another witness, only that server may have known an epoch.
    if (gone.some((server) => strangers.includes(server))) this.world.invariants.forgetEpochs();
    if (gone.length > 0 || before.spec.servers.some((server) => !servers.includes(server))) this.#removals += 1;
    const version: Version = { ...file, generation: decision.generation, revision: decision.proposal?.edition };
    version.undoes = options.undoes;
    if (options.watched) {
      this.#watches.follow(this.world.machines);
      const [watch, order] = [watchOf(before.spec, file.spec, view), asked.map(({ as }) => as)];
      version.watched = {
        watch,
        previous: before,
        spec: file.spec,
        generation: version.generation,
        order,
        served: new Set(),
      };
    }
    const untilMs = this.world.nowMs + STAMP_TIMEOUT_MS.all + 1_000;
    for (const one of asked) {
      this.#prepared.set(one, { version, from: machine, runId: one.runId, untilMs });
      const { asked, strict } = decision.proposal ?? {};
      const own = one === machine && { coordinatedInRun: one.runId };
      one.prepared = asked && { generation: version.generation, servers, asked, strict: strict!, ...own };
      one.reportGeneration();
    }
    this.world.note(machine, `Generation ${version.generation} is prepared on ${asked.map(({ name }) => name)}.`);
    this.#stamp(asked, version, decision.proposal, options.lost);
    return true;
  }

  /** Starts a new instance with the name of a server, whatever has become of the old one. */
  launch(old: Machine): void {
    const { world } = this;
    const others = world.machines.filter((machine) => machine !== old);
    const isKnown = others.every(({ disk }) => disk?.machines?.[old.name]?.names[0] === old.names![0]);
    if (
      others.length === 0 || !isKnown || !world.spec.servers.includes(old.name) || !world.invariants.loseDisk(old.name)
    ) return;
    const machine = this.#successor = world.addMachine(`${old.name}-new`, others[0]!.file);
    Object.assign(machine, { as: old.name, succeeds: true, names: [`instance:${machine.name}`] });
    machine.applied = { generation: 0, place: others[0]!.applied.place };
    machine.start();
  }

  /** Terminates the instance that a new one waits to replace, and reports that. */
  terminate(): void {
    const { world } = this, machine = this.#successor;
    if (machine === null) return;
    this.#successor = null;
    if (world.machines.some(({ name }) => name === machine.as)) world.retire(machine.as);
    world.invariants.forgetEpochs();
    machine.name = machine.as;
  }

  /**
   * Ends the fault phase: removes the machines that the latest configuration lacks, and does what an operator would.
   */
  endFaults(): void {
    const { world } = this;
    this.terminate();
    this.#edited.clear();
    for (const machine of world.machines) machine.injectedFailures.activate.delete(TYPO);
    // A freeze may hold up a change, even one that has not taken effect. The status or the refusal asks for the thaw.
    for (const machine of world.machines.filter(({ engine }) => engine?.view().groups.some(({ frozen }) => frozen))) {
      for (const { name: group } of machine.spec.groups) {
        machine.deliver({ type: "operator", request: { op: "thaw", group, by: "operator" } });
      }
    }
    // After stamps were deleted, a removed server may have continued with its own configurations. The operator keeps
    // the newer side.
    for (const { name, file, applied: { generation } } of world.machines) {
      // A newly added server is ahead too, but shares its configuration with a server that this one knows.
      const isAhead = (other: Machine) =>
        other.applied.generation > generation &&
        !world.machines.some((one) => one.file === other.file && file.servers.includes(one.as));
      if (world.witness.deletedStamps.has(generation) && world.machines.some(isAhead)) world.retire(name);
    }
    // The latest configuration may have been lost with its instance.
    const latest = world.machines.reduce((a, b) => b.applied.generation > a.applied.generation ? b : a);
    world.spec = latest.file;
    // A server may have committed its removal after a later configuration had added it again.
    const hasLeft = ({ as, file, running }: Machine) => !running && !file.servers.includes(as);
    const returning = world.machines.filter((one) => hasLeft(one) && world.spec.servers.includes(one.as));
    this.#addServers(returning.map(({ as }) => as), latest.applied.place);
    for (const { name } of world.machines) if (!world.spec.servers.includes(name)) world.retire(name);
    // If no server has the configuration that the others know of, the status asks for a new apply. It also does if both
    // sides of a partition have applied a configuration without a revision.
    const hasTwin = ({ file, applied }: Machine) =>
      world.machines.some((other) => other.applied.generation === applied.generation && other.file !== file);
    const stuck = world.machines.find((one) => one.engine?.view().files?.later?.servers.length === 0 || hasTwin(one));
    const name = world.spec.servers.find((server) => !world.machines.some((one) => one.as === server));
    if (stuck && this.#random.chance(0.1)) {
      const params = { edit: "nothing", ...name && { without: "", gone: "" } };
      this.apply(stuck, new Params({ atMs: 0, what: "apply", params }));
    }
    // Only a new instance with its name can return the votes that a server has taken with it.
    const isOwed = (one: Machine) =>
      one.disk?.voteTransfer.given?.to === name && one.engine?.view().votes.quorum === false;
    if (name && world.machines.every(isOwed) && world.invariants.loseDisk(name)) {
      return this.#addServers([name], latest.applied.place);
    }
    // An operator whose apply has failed repeats it, because that server is gone.
    const waiting = name && this.#random.pick(world.machines);
    if (waiting && this.#random.chance(0.1)) {
      // Without a record in the witness, the status first asks for confirmation that it is off.
      if ([...waiting.engine?.state().witness.pages.values() ?? []].some(({ record }) => record === null)) {
        waiting.deliver({ type: "operator", request: { op: "confirm-stopped", server: name, by: "operator" } });
      }
      const params = { edit: "remove-server", name, without: "", gone: "" };
      this.apply(waiting, new Params({ atMs: 0, what: "apply", params }));
    }
  }

  /** Returns what keeps the latest configuration from being in full use; undefined if nothing does. */
  unfinished(): string | undefined {
    const { machines, spec: { servers, witness } } = this.world;
    // Alone, a server can't create a record in the witness.
    const isAlone = witness && machines.length === 1 && servers.length === 2;
    // Nor does a server without stored state vote before it has been in contact with all others.
    const isAwaited = servers.some((server) => !machines.some(({ as }) => as === server)) &&
      machines.some(({ as, disk }) => disk?.voteTransfer.closed[as] === undefined);
    if (isAlone || isAwaited) return "a server that is gone is still in the file";
    for (const { name, engine, spec, applied } of this.world.machines) {
      if (spec !== this.world.spec) return `${name} runs another file than the latest, and has ${applied.generation}`;
      const view = engine?.view();
      if (view?.files) return `${name} has not finished a change of the file: ${JSON.stringify(view.files)}`;
      if (view?.servers.some(({ replacement }) => replacement)) return `${name} knows of a replacement that waits`;
    }
    return undefined;
  }

  /** Whether the agent's rules allow leaving these servers out, and Baton's guarantees cover that without a witness. */
  #mayLeaveOut(view: View, file: Config, before: Config, absent: readonly string[], gone: readonly string[]): boolean {
    const { spec } = file;
    const staying = absent.filter((server) => spec.servers.includes(server));
    const isSound = spec.witness || (!spec.tieBreaker && !spec.fence);
    if (file.place !== before.place || (!isSound && absent.some((one) => !gone.includes(one)))) return false;
    if (staying.length === 0) return true;
    const total = view.votes.total + spec.servers.length - before.spec.servers.length;
    return spec.timing === before.spec.timing && 2 * view.votes.visible.length > total;
  }

  /** The rules of `preconditions.ts` that the engines can't do without. */
  #meetsDemands({ engine }: Machine, { times, givers, removed, disjoint }: Difference, hasRevision: boolean): boolean {
    const { groups } = engine!.view();
    const mustBeDown = (name: string) => times !== undefined || disjoint || [...givers, ...removed].includes(name);
    return groups.every(({ name, frozen, carrier: activeServer, intent, servers }) => {
      const isDown = activeServer === null && !intent.run && !servers.some(({ why }) => why?.kind === "sweeping");
      return frozen === undefined && (hasRevision || !mustBeDown(name) || isDown);
    });
  }

  /** A removed server or a deleted record may have held the only record of an epoch (`safety.md`). */
  #forgetLostEpochs(): void {
    const { witness: { lostRecords }, invariants } = this.world;
    if (lostRecords === 0 || this.#removals === 0 || this.#losses === lostRecords + this.#removals) return;
    this.#losses = lostRecords + this.#removals;
    invariants.forgetEpochs();
  }

  #isHeld(machine: Machine): boolean {
    const prepared = this.#prepared.get(machine);
    return prepared?.runId === machine.runId && this.world.nowMs < prepared.untilMs;
  }

  #drop(machine: Machine, version: Version): void {
    if (this.#prepared.get(machine)?.version !== version) return;
    this.#prepared.delete(machine);
    machine.prepared = undefined;
    machine.reportGeneration();
  }

  /** Each server compares the configuration with the one that it runs: at most one vote may differ. */
  #isNear({ spec, place }: Machine, file: Config): boolean {
    const all = new Set([...spec.servers, ...file.spec.servers]);
    return 2 * all.size - spec.servers.length - file.spec.servers.length + Number(place !== file.place) <= 1;
  }

  #hears(from: Machine, to: Machine): boolean {
    const hears = (one: Machine, other: Machine) => one.engine?.queries.lastHeard(other.as)?.silentMs === null;
    return hears(from, to) && hears(to, from);
  }

  #stamp(asked: readonly Machine[], version: Version, proposal: Proposal | null, lost: number): void {
    const { world } = this, machine = asked[0]!, { runId } = machine;
    if (!machine.running) return;
    const untilMs = world.nowMs + (proposal?.strict ? STAMP_TIMEOUT_MS.all : STAMP_TIMEOUT_MS.some);
    if (proposal) machine.deliver({ type: "proposal", proposal });
    const abort = (): void => {
      machine.deliver({ type: "proposal", proposal: null });
      for (const one of asked) {
        if (one === machine || (one.running && !this.#random.chance(lost))) this.#drop(one, version);
      }
    };
    const poll = (): void => {
      if (runId !== machine.runId) return;
      const state = machine.stalled ? "waits" : proposal ? machine.engine!.proposals.stamping : "done";
      if (state === "waits" && (machine.stalled || world.nowMs < untilMs)) {
        return world.after(STAMP_POLL_INTERVAL_MS, poll);
      }
      if (state === "overtaken" || (state === "waits" && proposal?.strict)) return abort();
      if (!machine.isPrevious && machine.engine!.proposals.frozenMeanwhile !== undefined) return abort();
      version.isUnstamped = state !== "done";
      if (!keepsConfig(machine)) this.#commit(machine, version);
      else if (proposal?.strict !== false || !machine.spec.witness) return abort();
      else {
        // The stamps stay, so this server commits the configuration later, like any other that has prepared it.
        machine.prepared = {
          generation: version.generation,
          servers: version.spec.servers,
          asked: proposal.asked,
          strict: false,
        };
        machine.reportGeneration();
        machine.deliver({ type: "proposal", proposal: null });
        if (state !== "done") return;
      }
      for (const one of asked.slice(1)) {
        const { runId } = one;
        if (this.#random.chance(lost)) continue;
        world.after(
          this.#random.between(1, 200),
          () => one.running && runId === one.runId && this.#commit(one, version),
        );
      }
    };
    world.after(this.#random.between(1, 200), poll);
  }

  /** Notes the first commit of a version. */
  #begin(machine: Machine, version: Version): void {
    const { world } = this;
    const twin = [...this.#committedVersions].find(({ revision }) => revision?.generation === version.generation);
    const isPromised = world.spec.witness ||
      !(world.spec.tieBreaker || world.spec.fence || world.machines.some(({ isPrevious }) => isPrevious));
    // A server that is cut off can't know of a stamp that was deleted.
    const isForgotten = world.witness.deletedStamps.has(version.generation);
    // An earlier release forgets that it has prepared a configuration, which may be committed without a stamp
    // (`upgrading.md`).
    const isUnseen = twin?.isUnstamped && machine.isPrevious;
    const isHeld = world.machines.some(({ file }) => file === twin?.spec);
    if (twin && version.revision && isPromised && !isForgotten && !isUnseen && isHeld) {
      throw new Violation(`two files count as generation ${version.generation}`);
    }
    const { undoes } = version;
    if (
      undoes && isPromised &&
      [...this.#committedVersions].some((one) => one.revision && one.generation > undoes.generation)
    ) {
      throw new Violation(`the undo of generation ${undoes.generation} replaces a later one`);
    }
    if (undoes) this.undone += 1;
    this.#committedVersions.add(version);
    this.committed += 1;
    world.spec = version.spec;
    this.#addServers(version.spec.servers, version.place);
  }

  /** Installs those of the servers that are missing from their own configuration. */
  #addServers(names: readonly string[], place: number): void {
    const { world } = this;
    for (const name of names) {
      const known = world.machines.find((one) => one.as === name);
      if (known?.file.servers.includes(name)) continue;
      // A server that a configuration has removed returns with an empty state directory.
      if (known) world.retire(known.name);
      const added = world.addMachine(name);
      Object.assign(added, { names: [`instance:${name}`], applied: { generation: 0, place } });
      world.after(this.#random.between(0, 4_000), () => added.start());
    }
  }

  #commit(machine: Machine, version: Version, isFetched = false): void {
    const { spec, watched, undoes: _, isUnstamped: __, ...applied } = version;
    if (applied.generation <= machine.applied.generation || keepsConfig(machine)) return;
    if (!isFetched && !this.#committedVersions.has(version)) this.#begin(machine, version);
    this.#watches.begin(machine, watched);
    this.#edited.delete(machine);
    machine.prepared = undefined;
    this.world.note(machine, `The file of generation ${applied.generation} is in place.`);
    this.#prepared.delete(machine);
    machine.file = spec;
    machine.applied = applied;
    machine.reportGeneration();
  }

  #poll(machine: Machine): void {
    const { engine, as: me } = machine;
    this.#rollForward(machine);
    for (const other of this.world.machines) {
      const isNewer = other.applied.generation > machine.applied.generation && other.file.servers.includes(me);
      if (!isNewer || !this.#hears(machine, other) || this.#awaitsLater(machine, other.applied.generation)) continue;
      this.#commit(machine, { ...other.applied, spec: other.file }, true);
    }
    if (!machine.running) return;
    this.#applyManualEdit(machine);
    if (!machine.running) return;
    const undoes = this.#watches.due(machine, this.world.machines);
    if (undoes) {
      const previous = { ...undoes.previous, spec: { ...undoes.previous.spec } };
      this.#propose(machine, previous, { without: true, gone: false, lost: 0, undoes });
    }
    if (!machine.running) return;
    // An operator confirms that the old instance is off, as the status asks.
    for (
      const { name, replacement } of this.#successor || !engine!.state().replacements.waitingMs.size
        ? []
        : engine!.view().servers
    ) {
      if (replacement) {
        machine.deliver({ type: "operator", request: { op: "confirm-stopped", server: name, by: "operator" } });
      }
    }
    if (machine.running && machine.spec !== machine.file) this.#takeUp(machine);
  }

  /** Returns whether fetching this generation would make the server forget a later one that may be committed. */
  #awaitsLater(machine: Machine, generation: number): boolean {
    return (machine.prepared?.generation ?? 0) > generation && !machine.isPrevious &&
      (this.#isHeld(machine) || machine.engine!.proposals.whyKeepPrepared([]) !== undefined);
  }

  /** Commits or drops a prepared configuration without its coordinator. */
  #rollForward(machine: Machine): void {
    const { version, from } = this.#prepared.get(machine) ?? {};
    if (
      version === undefined || machine.prepared === undefined || machine.prepared.coordinatedInRun === machine.runId
    ) return;
    const { proposals } = machine.engine!;
    const isKnown = machine.engine!.state().durable.editions?.edition.digest === version.revision!.digest;
    if (!isKnown && this.#isHeld(machine) && this.#hears(machine, from!)) return;
    if (isKnown || proposals.preparedOutcome === "counts") this.#commit(machine, version);
    else if (proposals.preparedOutcome === "superseded") this.#drop(machine, version);
  }

  #takeUp(machine: Machine): void {
    const { engine, spec, file, as: me } = machine;
    const view = engine!.view();
    if (view.leaving) return;
    const stays = file.servers.includes(me);
    const goesOn = stays && isReloadable(spec, file) && machine.place === machine.applied.place;
    const groups = goesOn ? groupsToRebuild(spec, file) : spec.groups.map(({ name }) => name);
    // On a slow processor the configuration would reach the engine after this poll, which never happens in a real
    // agent.
    const mayStart = (name: string) => machine.isBusy && !engine!.state().editions.vacated.includes(name);
    const isUp = ({ name, raised, phase }: { name: string; raised: number; phase: string }) =>
      raised > 0 || (goesOn && (phase === "sweeping" || mayStart(name) || (machine.isBusy && phase !== "offline")));
    if (engine!.state().groups.some((group) => groups.includes(group.name) && isUp(group))) {
      // Now and then an agent is killed during a slow stop, and starts with the new configuration while its switches
      // still run.
      if (!this.#random.chance(machine.conditions.stopsMs ? 0.03 : 0) || !stays || this.isSteady) {
        return void machine.deliver({ type: "vacate", groups });
      }
      machine.kill();
      return machine.start();
    }
    if (machine.applied.revision === undefined) {
      const { givers } = differenceOf(outlineOf({ spec, place: 0 }), outlineOf({ spec: file, place: 0 }));
      const behind = this.world.machines.filter((other) => other.spec !== file).map(({ as }) => as);
      const wait = waitsForGivers(view, givers, behind);
      // An operator stops the group again, as the status asks.
      for (const group of wait?.kind === "stop-elsewhere" ? wait.groups : []) {
        if (this.#random.chance(0.2)) {
          machine.deliver({ type: "operator", request: { op: "stop", group, by: "operator" } });
        }
      }
      if (wait) return;
    }
    if (!goesOn) {
      machine.deliver({ type: "operator", request: { op: "leave", by: "baton apply" } });
      const again = (): void =>
        machine.running && machine.spec === spec ? this.world.after(POLL_INTERVAL_MS, again) : machine.start();
      return this.world.after(POLL_INTERVAL_MS, again);
    }
    const heard = this.world.machines.filter(({ running }) => running).map(({ as }) => as);
    if (waitsForServers(view, file, heard) === undefined) machine.applyConfig();
  }
}

/** Compares a new configuration with the one that a server runs. */
function differenceTo(file: Config, { spec, place }: Machine): Difference {
  return differenceOf(outlineOf({ spec, place }), outlineOf(file));
}

/** Returns whether a group may outlive the agent, which then commits no configuration. */
function keepsConfig(machine: Machine): boolean {
  return machine.engine?.view().leaving === true || isFrozen(machine);
}

function isFrozen({ engine, as: me }: Machine): boolean {
  return engine?.view().groups.some(({ frozen }) => frozen?.server === me) ?? false;
}
