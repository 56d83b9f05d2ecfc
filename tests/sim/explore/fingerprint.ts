/**
 * Hashes the state of an explored cluster, so that the search visits equivalent states only once. States are equivalent
 * if they differ only in the absolute time, in how often servers were started, in the absolute values of epochs and
 * versions, in messages for people, and in the age of events that are too old to matter. Equivalent states must behave
 * the same; `fingerprint_test.ts` checks that on random pairs.
 */
import { type GroupPins, UNMANAGED_BOOT } from "../../../core/cluster/freeze/pin.ts";
import type { EngineState } from "../../../core/cluster/state.ts";
import { BOOT_GRACE_MS } from "../../../core/cluster/stopping/fencing.ts";
import { groupTiming } from "../../../core/cluster/timing.ts";
import { GROUP, SMALL_TIMING } from "./clusters.ts";
import type { Server } from "./server.ts";
import { type SmallMirror, volumesOf } from "./small_mirror.ts";
import { keyOf } from "./small_service.ts";
import { PAGE } from "./small_witness.ts";
import { bootsOf, type SmallWorld } from "./small_world.ts";
import { type Branch, BRANCHES_IGNORED, branchOf, type Rule, ruleOf, word } from "./state_rules.ts";

const { intervalMs, leaseMs } = SMALL_TIMING;

/** Agent runs at least this far behind the latest are all equivalent. */
const MAX_RUN_DISTANCE = 2;

/**
 * Servers can fence each other for ever, since a restart costs nothing, so gaps between counters are capped at this
 * value. Without a fence, a counter that grows by itself is a bug, which the search has to see.
 */
const MAX_GAP = 4;

const OLD = -1_000_001;
const NEVER = -1_000_002;
const ALWAYS = -1_000_003;

const PEERS = branchOf("peers");
const DURABLE = branchOf("durable");
const COPIES = branchOf("copies");
const WITNESS = branchOf("witness");

/** Serializes states as numbers and hashes them. One instance can be reused for all states. */
export class Fingerprints {
  #tokens = new Int32Array(1 << 14);
  #length = 0;
  #epochs: number[] = [];
  #versions: number[] = [];
  #generations: number[] = [];
  /** Server -> the positions of its pin numbers among the tokens. */
  readonly #pinned = new Map<string, number[]>();
  #nowMs = 0;
  #isFenced = false;
  /** The time by which the `stopTime` of the group makes each wait longer. */
  #longerMs = 0;
  readonly #latestNumbers = new Map<string, number>();
  /** If set, collects the path of each token, to show where two states differ. */
  paths: string[] | null = null;
  #path = "";

  /** Two hashes of 32 bits. */
  of(world: SmallWorld): [number, number] {
    this.#write(world);
    let a = 0x9747b28c;
    let b = 0x3c6ef372;
    const tokens = this.#tokens;
    for (let i = 0; i < this.#length; i++) {
      const token = tokens[i]!;
      a = Math.imul(a ^ token, 0x85ebca6b);
      a ^= a >>> 13;
      b = Math.imul(b ^ token, 0xc2b2ae35) + i;
      b ^= b >>> 15;
    }
    return [a | 0, b | 0];
  }

  /** Returns the tokens themselves, each with its path. */
  describe(world: SmallWorld): string[] {
    this.paths = [];
    this.#write(world);
    const lines = this.paths.map((path, i) => `${path} ${this.#tokens[i]}`);
    this.paths = null;
    return lines;
  }

  #write(world: SmallWorld): void {
    this.#length = 0;
    this.#epochs = [];
    this.#versions = [];
    this.#generations = [];
    this.#pinned.clear();
    this.#nowMs = world.nowMs;
    this.#isFenced = world.spec.fence !== undefined;
    this.#longerMs = groupTiming(world.spec, world.spec.groups[0]!).detectionMs - SMALL_TIMING.detectionMs;
    for (const { name, runId, boots } of world.servers) {
      this.#latestNumbers.set(name, runId);
      this.#latestNumbers.set(bootsOf(name), boots);
      this.#latestNumbers.set(UNMANAGED_BOOT + bootsOf(name), boots);
      if (world.mirror) this.#latestNumbers.set(volumesOf(name), world.mirror.replicas[name]!.volume);
    }
    this.#latestNumbers.set(PAGE, world.page.version);
    for (const server of world.servers) this.#server(server, world);
    this.#path = "world";
    for (const link of world.cut) this.#add(word(link));
    this.#add(1);
    for (const server of world.reach) this.#add(word(server));
    this.#add(2);
    for (const server of world.unanswered) this.#add(word(server));
    this.#add(world.idle);
    this.#add(word(world.freezes.key));
    if (world.mirror) this.#mirror(world.mirror, world);
    if (world.latest) {
      this.#count(this.#epochs, world.latest.epoch);
      this.#add(word(world.latest.server));
    }
    if (world.page.record) this.#value(WITNESS, world.page.record, undefined);
    if (world.late) {
      const { from, to, heartbeat } = world.late;
      this.#add(word(`${from}>${to}`));
      const state = world.servers.find(({ name }) => name === to)?.engine?.state();
      if (heartbeat) this.#value(PEERS, heartbeat, undefined);
      if (heartbeat && state) this.#answers(heartbeat.acks[to]?.sentMs ?? -Infinity, state, from);
    }
    this.#normalizeCounters(this.#epochs);
    this.#normalizeCounters(this.#versions);
    this.#normalizeCounters(this.#generations);
    for (const places of this.#pinned.values()) this.#normalizeCounters(places);
  }

  #mirror({ cut, connected, primary, promoting, copying, discarded, replicas }: SmallMirror, world: SmallWorld): void {
    this.#path = "mirror";
    this.#add((cut ? 1 : 0) + (connected ? 2 : 0));
    this.#add(word(`${primary} ${promoting} ${copying} ${discarded}`));
    for (const server of world.servers) {
      const { state, failed, resynced, alone, lacks, held } = replicas[server.name]!;
      this.#add(word(`${state} ${failed} ${resynced} ${alone} ${lacks}`));
      const known = server.engine?.state().copies;
      // For hold IDs, only equality matters.
      const seen = known?.seen.get(GROUP)?.held ?? null;
      this.#add((held === null ? 0 : 1) + (seen === null ? 0 : 2) + (seen === held ? 4 : 0));
      this.#add(known?.resumed.get(GROUP) === seen ? 1 : 0);
    }
  }

  #server(server: Server, world: SmallWorld): void {
    const { engine, disk } = server;
    this.#path = server.name;
    this.#add(server.active ? 1 : 0);
    this.#add(server.downAtMs === Infinity ? NEVER : server.downAtMs - this.#nowMs);
    this.#add((server.stopping === null ? 0 : 1) + (server.sweeping ? 2 : 0) + (server.stuck ? 4 : 0));
    this.#add(server.hanging === null ? 0 : server.hanging === true ? 1 : 2);
    this.#add((server.powered ? 1 : 0) + (server.guarded ? 2 : 0));
    this.#add(word(`${server.fenceFault} ${server.fenced?.stopped}`));
    if (server.slow) this.#add(word(server.slow.key(this.#nowMs)));
    if (world.spec.monitors.length > 0) this.#add(word(keyOf(server.service, this.#nowMs)));
    for (const event of server.waiting ?? []) {
      if (event.type === "heartbeat") this.#value(PEERS, event.heartbeat, undefined);
      else if (event.type === "copy") this.#value(COPIES, event.copy, undefined);
      else this.#add(word(event.type));
    }
    this.#add(server.waiting ? 1 : 0);
    if (!engine) return disk ? this.#value(DURABLE, disk, undefined) : this.#add(NEVER);
    const state = engine.state();
    // A stalled agent will check how long it was stalled.
    if (server.waiting) this.#time(state.resume.steppedMs, leaseMs + intervalMs);
    // A disk counts as slow until it is tried again.
    if (state.disk.toldSlow && state.disk.writing === null) this.#time(state.disk.endedMs, leaseMs + intervalMs);
    for (const branch in state) {
      if (BRANCHES_IGNORED.has(branch)) continue;
      // With no write pending, the rest of the state determines what is on the disk.
      if (branch === "disk" && state.disk.writing === null) continue;
      // A freeze begins with an armed switch, however the previous freeze ended.
      if (branch === "freeze" && !state.groups[0]!.frozen) continue;
      this.#value(branchOf(branch), state[branch as keyof EngineState], undefined);
    }
    // Of a peer's former incarnations, it only matters whether the latest is among them, which means that it has died.
    for (const { former, heartbeat } of state.peers.values()) {
      this.#add(former.includes(heartbeat?.incarnation ?? "") ? 1 : 0);
    }
    this.#fencing(server, state, world);
    if (world.mirror && world.spec.tieBreaker) this.#steadiness(state);
    for (const other of world.servers) if (other !== server && other.engine) this.#compare(state, other.engine.state());
  }

  /** With a fence, an agent's start time matters for longer, and so does whether a response is still awaited. */
  #fencing({ fenced }: Server, { local, peers, fencing }: Readonly<EngineState>, { spec }: SmallWorld): void {
    if (!spec.fence) return;
    if ([...peers.values()].some(({ heartbeat }) => heartbeat === null)) this.#time(local.startedMs, BOOT_GRACE_MS);
    if (fenced) this.#add(fencing.targets.get(fenced.server)?.request === fenced.request ? 1 : 0);
    for (const { stoppedMs } of fencing.targets.values()) this.#add(stoppedMs === -Infinity ? 0 : 1);
  }

  /**
   * Adds whether the tie-breaker has been reachable since two servers were last in contact, or since this one ran the
   * group.
   */
  #steadiness({ local, peers, tieBreaker, copies }: Readonly<EngineState>): void {
    this.#add(tieBreaker.steadyMs <= (copies.carriedMs.get(GROUP) ?? -Infinity) ? 1 : 0);
    for (const { heartbeat } of peers.values()) {
      this.#add(tieBreaker.steadyMs <= (heartbeat?.acks[local.me]?.sentMs ?? -Infinity) ? 1 : 0);
    }
  }

  /**
   * The order of two past moments may matter even when their ages don't: the last heartbeat that one server received,
   * and what the other did since.
   */
  #compare(mine: Readonly<EngineState>, theirs: Readonly<EngineState>): void {
    const heard = theirs.peers.get(mine.local.me);
    const sentMs = Math.max(heard?.heartbeat?.sentMs ?? -Infinity, heard?.candidate?.sentMs ?? -Infinity);
    this.#answers(sentMs, mine, theirs.local.me);
  }

  /** Adds whether `sentMs` is later than the latest state received from `from`. */
  #answers(sentMs: number, { peers, voter, local }: Readonly<EngineState>, from: string): void {
    this.#add(sentMs > (peers.get(from)?.takenMs ?? -Infinity) ? 1 : 0);
    this.#add(sentMs > (voter.sinceMs.get(GROUP) ?? local.startedMs) ? 1 : 0);
  }

  #add(token: number): void {
    this.paths?.push(this.#path);
    this.#tokens[this.#length++] = token;
  }

  #count(list: number[], count: number): void {
    list.push(this.#length);
    this.#add(count);
  }

  /** Rewrites counters as their distance from the largest. With a fence, gaps are capped at `MAX_GAP`. */
  #normalizeCounters(places: number[]): void {
    const tokens = this.#tokens;
    let latest = 0;
    let first = Infinity;
    // 0 and negative values have special meanings.
    const counts = places.filter((place) => tokens[place]! > 0);
    for (const place of counts) {
      latest = Math.max(latest, tokens[place]!);
      first = Math.min(first, tokens[place]!);
    }
    if (!this.#isFenced || latest - first <= MAX_GAP) {
      for (const place of counts) tokens[place] = tokens[place]! - latest + 1_000_000;
      return;
    }
    const closer = new Map<number, number>();
    let [before, now] = [latest, 1_000_000];
    for (const count of [...new Set(counts.map((place) => tokens[place]!))].sort((a, b) => b - a)) {
      now -= Math.min(MAX_GAP, before - count);
      closer.set(count, now);
      before = count;
    }
    for (const place of counts) tokens[place] = closer.get(tokens[place]!)!;
  }

  #value(branch: Branch, value: unknown, rule: Rule | undefined): void {
    if (typeof value === "number") {
      if (rule?.kind === "time") return this.#time(value, rule.overMs);
      if (rule?.kind === "epoch") return this.#count(this.#epochs, value);
      if (rule?.kind === "version") return this.#count(this.#versions, value);
      if (rule?.kind === "generation") return this.#count(this.#generations, value);
      if (rule?.kind === "few") return this.#add(Math.min(rule.few, value));
      this.#add(Number.isFinite(value) ? Math.round(value) : ALWAYS);
    } else if (typeof value === "boolean") this.#add(value ? 11 : 12);
    else if (value === null) this.#add(13);
    else if (typeof value === "string") this.#string(value);
    else if (Array.isArray(value)) {
      for (const item of value) this.#value(branch, item, rule);
      this.#add(14);
    } else if (value instanceof Set) {
      let sum = 0;
      for (const item of value) sum += word(item);
      this.#add(sum | 0);
    } else if (value instanceof Map) {
      const names = [...value.keys()];
      if (names.length > 1) names.sort();
      for (const name of names) {
        this.#add(word(name));
        this.#value(branch, value.get(name), rule);
      }
      this.#add(15);
    } else if (typeof value === "object") this.#fields(branch, value as Record<string, unknown>, rule);
  }

  #fields(branch: Branch, fields: Record<string, unknown>, outer: Rule | undefined): void {
    const path = this.#path;
    for (const name of Object.keys(fields)) {
      const rule = ruleOf(branch, name);
      // The next claim has another epoch.
      const over = name === "epoch" && fields["phase"] === "offline";
      if (fields[name] !== undefined && rule.kind !== "ignored" && !over) {
        if (this.paths) this.#path = `${path}.${branch.name}.${name}`;
        this.#add(rule.name);
        if (rule.kind === "pins") this.#pins(fields[name] as GroupPins | Record<string, GroupPins>);
        else if (rule.kind === "copies") this.#copies(fields[name] as Readonly<Record<string, string>>);
        else if (rule.kind === "said") this.#add(fields[name] === null ? 13 : 17);
        else this.#value(branch, fields[name], rule.kind === "plain" ? outer : rule);
      }
    }
    this.#path = path;
    this.#add(16);
  }

  /** Each server's pin numbers are normalized separately. Odd and even numbers have different meanings. */
  #pins(of: GroupPins | Record<string, GroupPins>): void {
    const pins = (of[GROUP] ?? of) as GroupPins;
    for (const [server, { number, boot }] of Object.entries(pins)) {
      this.#add(word(server));
      this.#add(number % 2);
      if (boot !== undefined) this.#string(boot);
      let places = this.#pinned.get(server);
      if (!places) this.#pinned.set(server, places = []);
      this.#count(places, number);
    }
    this.#add(18);
  }

  /** Adds the volumes that a data record names, regardless of their order. */
  #copies(volumes: Readonly<Record<string, string>>): void {
    for (const server of Object.keys(volumes).sort()) {
      this.#add(word(server));
      this.#string(volumes[server]!);
    }
    this.#add(19);
  }

  #time(ms: number, overMs: number): void {
    if (ms === Infinity) return this.#add(NEVER);
    const agoMs = Math.round(this.#nowMs - ms);
    this.#add(agoMs >= overMs + (overMs >= leaseMs ? this.#longerMs : 0) ? OLD : agoMs);
  }

  /** Adds a string. A numbered name, such as an incarnation, is written relative to the latest one. */
  #string(text: string): void {
    const at = text.lastIndexOf("-");
    const life = at > 0 ? this.#latestNumbers.get(text.slice(0, at)) : undefined;
    if (life === undefined) return this.#add(word(text));
    this.#add(word(text.slice(0, at)));
    this.#add(Math.min(MAX_RUN_DISTANCE, life - Number(text.slice(at + 1))));
  }
}
