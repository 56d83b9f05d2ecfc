/**
 * Generates the random faults of a history in advance. Everything here stays within what the engine guarantees to
 * survive: stalls up to `pauseMs`, clock rates within the drift, and with only a tie-breaker never two servers that
 * reach it and don't hear each other in either direction. This holds for each action by itself, so removing one from
 * the plan does not affect the others.
 */
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import { CLOCK_DRIFT, MIN_DETECTION_MS, type Timing } from "../../core/cluster/timing.ts";
import type { Plan } from "./plan.ts";
import { Random } from "../../core/simulation/random.ts";
import { drawAgentRestarts } from "./agent_restarts.ts";
import { awsPlanOf } from "./aws_outages.ts";
import { CAMPAIGN_MS, Campaigns, FIRST_CAMPAIGN_MS } from "./campaigns.ts";
import { drawChanges, drawHandEdits, drawWatchedChanges } from "./changes.ts";
import { Draft } from "./draft.ts";
import { clusterOf, DRAWN_KINDS, type Kind, serversOf } from "./kinds.ts";
import { drawMaintenance } from "./maintenance_requests.ts";
import { hasMistakes, withMistakes } from "./mistakes.ts";
import { drawUnusablePackets } from "./unusable_packets.ts";
import { NetworkFaults } from "./network_faults.ts";
import { drawFreezes } from "./freezes.ts";
import { drawMirrorFaults, isMirrored } from "./mirror_faults.ts";
import { failedStopPlanOf } from "./failed_stops.ts";
import { administrationPlanOf } from "./administration.ts";
import { drawNewGroup } from "./new_groups.ts";
import { Overload } from "./overload.ts";
import { drawPauses } from "./pause_faults.ts";
import { recoveryPlanOf } from "./recovery.ts";
import { drawReleases } from "./releases.ts";
import { drawSlowStops } from "./slow_stops.ts";
import { ServiceFaults } from "./service_faults.ts";
import { SlowFaults } from "./slow_faults.ts";
import { drawSlowServices } from "./slow_services.ts";
import { rejectUnknown } from "../../core/simulation/options.ts";

/** Share of the histories that consist of targeted fault sequences (`campaigns.ts`). */
const CAMPAIGNS: Readonly<Partial<Record<Kind, number>>> = { three: 0.5, five: 0.2 };
/** Share of the histories in which routes are simulated, and in which servers come and go. */
const WITH_CLOUD = 0.3;
const ROLLING = 0.12;
/** Share of the histories in which whole machines sleep, including their clocks. */
const WITH_SUSPENSIONS = 0.15;
/** Share of the histories in which the servers' configurations come to differ in their timing. */
const WITH_OTHER_TIMES = 0.12;
/** The range of the detection times in those configurations, in milliseconds. */
const OTHER_TIMES: readonly [number, number] = [MIN_DETECTION_MS, 12_000];
/** The largest step of a clock, in milliseconds. */
const LONGEST_STEP_MS = 3_600_000;
/** The longest hang of an agent whose machine keeps running. */
const LONGEST_HANG_MS = 15_000;

/** Share of the histories that begin with servers that have been in contact before. */
const ACQUAINTED = 0.5;

/** Share of the histories at whose end a minority is slow. */
const GREY = 0.3;

/** Shares of the combined histories with mirrors, and with freezes. */
const [COMBINED_MIRRORS, COMBINED_FREEZES] = [0.3, 0.5];

/** Restricts the histories that are generated. Default: any. */
export interface HistoryFilter {
  kind?: Kind | undefined;
  /** Only histories with mirrored data. */
  mirrored?: boolean | undefined;
  /** Only histories whose services are slow to start and to stop. */
  services?: boolean | undefined;
  /** Only histories in which the configuration changes. Their services are slow too. */
  changes?: boolean | undefined;
  /** Only such histories, which also have freezes, mirrors, mixed releases and manual edits. */
  combined?: boolean | undefined;
  /** Only histories whose groups pause. */
  pauses?: boolean | undefined;
  /** Only stories about the recovery policy. */
  recovery?: boolean | undefined;
  /** Only histories with slow services and routes, whose starts overlap. */
  overlap?: boolean | undefined;
  /** Only an administrator's work on the service. */
  admin?: boolean | undefined;
  /** Only a resource that does not stop. */
  stops?: boolean | undefined;
  /** Only outages of the AWS API. */
  aws?: boolean | undefined;
}

const FILTERS: readonly (keyof HistoryFilter)[] = [
  "kind",
  "mirrored",
  "services",
  "changes",
  "combined",
  "pauses",
  "recovery",
  "overlap",
  "admin",
  "stops",
  "aws",
];

/** Generates the plan of a seed. */
export function planOf(seed: number, filter: HistoryFilter = {}): Plan {
  rejectUnknown("the filter of histories", Object.keys(filter), FILTERS);
  if (filter.aws) return awsPlanOf(seed, filter.kind);
  if (filter.stops) return failedStopPlanOf(seed, filter.kind);
  if (filter.admin) return administrationPlanOf(seed, filter.kind);
  if (filter.recovery) return recoveryPlanOf(seed, filter.kind, filter.mirrored);
  const plan = filter.overlap
    ? { ...faultsOf(seed, { ...filter, services: true }), overlap: true }
    : faultsOf(seed, filter);
  return { ...hasMistakes(plan) ? withMistakes(plan) : plan, blackout: true };
}

function faultsOf(
  seed: number,
  { kind: only, mirrored, services: requested = false, combined = false, changes: wishesChanges, pauses, overlap }:
    HistoryFilter,
): Plan {
  const changes = wishesChanges || combined;
  const random = new Random(seed ^ 0x9e3779b9);
  const drawn = random.pick(DRAWN_KINDS);
  const kind = only ?? (combined ? mostlySmall(seed, drawn) : drawn);
  const overload = new Overload(seed);
  const few = 1 + Math.floor(random.next() * 2);
  const groups = changes ? 2 : overload.groups ?? few;
  const cloud = random.chance(WITH_CLOUD) || overlap === true;
  const draft = new Draft(random);
  const faults = new Faults(kind, groups, random, draft);
  faults.draw(cloud, changes);
  const spec = clusterOf(kind, groups);
  const paused = drawPauses(seed, spec, draft, { steady: faults.steady, requested: pauses, changes: changes ?? false });
  if (!faults.steady) drawAgentRestarts(seed, spec, draft);
  if (combined) return combine({ seed, kind, groups, cloud, ...paused }, spec, faults.steady, draft, mirrored);
  if (changes) return withChanges({ seed, kind, groups, cloud, ...paused }, spec, faults.steady, draft);
  drawUnusablePackets(spec, faults.steady, new Random(seed ^ 0x2545f491), draft);
  // A stalled agent can't apply a configuration while it runs, and is restarted.
  if (!faults.steady) drawNewGroup(seed, spec.servers, groups, draft);
  drawFreezes(seed, spec, faults.steady, draft);
  drawReleases(seed, spec.servers, faults.steady, draft);
  // A server without stored state stays silent until it has heard the others, whatever else happens to it.
  if (new Random(seed ^ 0x7f4a7c15).chance(ACQUAINTED)) draft.act("acquaint", {}, -draft.nowMs);
  overload.draw(spec.servers, spec.timing, new NetworkFaults(spec, new Random(seed), draft), draft);
  const maintained = drawMaintenance(seed, spec, draft) ? { maintained: true } : {};
  const slow = new Random(seed ^ 0x51f15e5d);
  new SlowFaults(spec, slow, draft.withRandom(slow)).overlay(faults.steady);
  const services = drawSlowServices(seed, spec, draft, requested);
  const timed = drawSlowStops(seed, spec.servers, draft, services.services ?? false) ? { timed: true } : {};
  const head = {
    seed,
    kind,
    groups,
    cloud,
    ...timed,
    ...services,
    ...paused,
    ...faults.steady ? {} : { surprises: true },
  };
  const plan = draft.plan({ ...head, ...(slow.chance(GREY) ? { grey: true } : {}), ...maintained });
  if (!isMirrored(mirrored ? null : seed, plan.actions)) return plan;
  drawMirrorFaults(seed, draft);
  // With two replicas, one slow server can already be one too many.
  return draft.plan({ ...head, ...maintained, mirrored: true });
}

/** Most clusters have two or three servers, and five cost as much time as seven pairs. */
function mostlySmall(seed: number, kind: Kind): Kind {
  const random = new Random(seed ^ 0x71374491);
  return serversOf(kind).length > 3 && random.chance(0.75)
    ? random.pick(["two-and-witness", "two-and-witness", "three"])
    : kind;
}

type Head = Omit<Plan, "quietMs" | "actions">;

/** Returns the plan of a history in which changes meet freezes, mirrors, mixed releases and manual edits. */
function combine(head: Head, spec: ClusterSpec, steady: boolean, draft: Draft, forceMirrors = false): Plan {
  const { seed } = head;
  const mirrored = new Random(seed ^ 0x428a2f98).chance(COMBINED_MIRRORS) || forceMirrors;
  drawFreezes(seed, spec, steady, draft, COMBINED_FREEZES);
  drawReleases(seed, spec.servers, steady, draft);
  if (mirrored) drawMirrorFaults(seed, draft);
  const { quietMs: _, actions: _actions, ...changed } = withChanges(
    { ...head, ...mirrored && { mirrored } },
    spec,
    steady,
    draft,
  );
  if (!steady) drawHandEdits(seed, spec, draft, mirrored);
  drawWatchedChanges(seed, spec, draft);
  return draft.plan(changed);
}

/** Returns the plan of a history with changes. The trials at the end of other histories know their groups by name. */
function withChanges(head: Head, spec: ClusterSpec, steady: boolean, draft: Draft): Plan {
  const { seed } = head;
  draft.act("acquaint", {}, -draft.nowMs);
  drawChanges(seed, spec, steady, draft, head.mirrored);
  const slow = new Random(seed ^ 0x51f15e5d);
  new SlowFaults(spec, slow, draft.withRandom(slow)).overlay(steady);
  drawSlowServices(seed, spec, draft, true);
  const timed = drawSlowStops(seed, spec.servers, draft, true);
  return draft.plan({ ...head, timed, services: true, changes: true });
}

/** The faults of one history. The set of fault kinds is chosen first, so that histories differ in character. */
class Faults {
  readonly #servers: readonly string[];
  readonly #groups: readonly string[];
  readonly #timing: Timing;
  readonly #tieBreaker: boolean;
  readonly #network: NetworkFaults;
  /** True if no agent restarts once the agents have been in contact. */
  steady = false;
  #diskLost = false;
  /** True if whole machines sleep where, in other histories, processes stall. */
  #suspends = false;
  #asleepUntilMs = -Infinity;

  constructor(
    private readonly kind: Kind,
    groups: number,
    private readonly random: Random,
    private readonly draft: Draft,
  ) {
    const spec = clusterOf(kind, groups);
    this.#servers = spec.servers;
    this.#groups = spec.groups.map(({ name }) => name);
    this.#timing = spec.timing;
    this.#tieBreaker = spec.tieBreaker;
    this.#network = new NetworkFaults(spec, random, draft);
  }

  draw(cloud: boolean, applies = false): void {
    const { random, draft, kind } = this;
    // If agents have been in contact and don't restart, even a link that is cut in one direction, while both of its
    // ends reach the tie-breaker, must not lead to split brain.
    const steady = this.steady = this.#tieBreaker && random.chance(0.3);
    this.#suspends = random.chance(WITH_SUSPENSIONS);
    const planned = random.chance(CAMPAIGNS[kind] ?? 0);
    const retimed = !planned && !this.#tieBreaker && random.chance(WITH_OTHER_TIMES) && !applies;
    const rolling = !steady && !planned && !this.#tieBreaker && random.chance(ROLLING) && !applies;
    this.#prepare(steady, planned);
    for (const server of this.#servers) draft.act("start", { server }, draft.between(0, 2_000));
    const kinds = this.#kinds(steady, rolling);
    if (cloud || kind.includes("witness") || kind.includes("fence")) {
      const services = new ServiceFaults(kind, cloud, this.#servers, this.#groups, random, draft).all;
      kinds.push(...services, ...services);
    }
    const chosen = planned
      ? new Campaigns(this.#timing, random, draft, this.#servers.length).all
      : kinds.filter(() => random.chance(0.6));
    if (rolling) chosen.push(() => this.#roll());
    if (retimed) chosen.push(() => this.#retime());
    if (chosen.length === 0) chosen.push(kinds[0]!);
    // A campaign is long, and in a large cluster much happens in any second.
    const few = kind === "five" ? 2 : 4;
    const rounds = planned ? few + Math.floor(random.next() * few) : 6 + Math.floor(random.next() * 8);
    for (let round = 0; round < rounds; round++) {
      // Some faults come together: that is where histories get interesting.
      if (planned) draft.wait(round === 0 ? FIRST_CAMPAIGN_MS : CAMPAIGN_MS);
      else draft.wait(random.chance(0.3) ? random.between(0, 1_300) : random.between(100, 5_000));
      random.pick(chosen)();
    }
    if (planned) draft.wait(CAMPAIGN_MS);
    draft.wait(random.between(0, 2_000));
  }

  #prepare(steady: boolean, planned: boolean): void {
    const { random, draft } = this;
    if (!planned) draft.act("down", { for: [50, 4_000] });
    if (!steady && !planned && random.chance(0.3)) draft.act("tearing", { share: random.pick([0.02, 0.1]) });
    const slowToStop = random.chance(0.5);
    for (const server of this.#servers) {
      const rate = 1 +
        (random.chance(0.5) ? random.pick([-CLOCK_DRIFT, CLOCK_DRIFT]) : random.between(-CLOCK_DRIFT, CLOCK_DRIFT));
      draft.act("clock", { server, rate, offset: Math.round(random.between(0, 1e6)) });
      if (slowToStop) draft.act("manners", { server, "emergency-stop": [0.8, 0.99] });
    }
  }

  #kinds(steady: boolean, rolling: boolean): (() => void)[] {
    const { draft } = this;
    const network = this.#network;
    const all = [
      () => this.#pause(this.#someone()),
      () => network.oneWay(steady),
      () => network.heal(),
      () => network.degrade(),
      () => this.#operator(),
      () => this.#goesDown("crash"),
    ];
    if (steady) return all;
    all.push(
      () => this.#goesDown("kill"),
      () => this.#outage(),
      () => this.#loseDisk(rolling),
      () => this.#stallAtLeaseEnd(),
      () => network.partition(),
      () => network.partial(),
      () => this.#workConditions(),
      () => this.draft.act("leave", { server: this.#someone() }),
      () => this.#rollingLeave(),
      () => network.toggleTieBreaker(),
      () => this.#impatientOperator(),
      () => this.#failService(),
      () => draft.act("hang", { server: this.#someone(), for: draft.between(200, LONGEST_HANG_MS) }),
    );
    if (this.kind === "two-and-tie-breaker-and-fence") all.push(() => network.linkCut());
    return all;
  }

  #someone(): string {
    return this.random.pick(this.#servers);
  }

  #goesDown(what: "kill" | "crash"): void {
    const server = this.#someone();
    this.draft.act(what, { server });
    this.draft.act("start", { server }, this.draft.between(50, 4_000));
  }

  #pause(server: string, inMs = 0): void {
    const { random, draft } = this;
    const { pauseMs } = this.#timing;
    const ms = random.chance(0.3) ? pauseMs : draft.between(1, pauseMs);
    if (this.#suspends) return this.#suspend(server, Math.floor(ms), inMs);
    draft.act("pause", { server, for: Math.ceil(ms), "events-first": random.chance(0.5) || undefined }, inMs);
  }

  /**
   * A sleeping machine can't notice that a lease expires, so all its sleep during a stop counts as one stall. The next
   * sleep therefore comes long after this one.
   */
  #suspend(server: string, ms: number, inMs: number): void {
    const { draft } = this;
    if (draft.nowMs + inMs >= this.#asleepUntilMs) {
      this.#asleepUntilMs = draft.nowMs + inMs + this.#timing.detectionMs;
      draft.act("suspend", { server, for: ms }, inMs);
    } else draft.act("step", { server: this.#someone(), by: draft.between(1, LONGEST_STEP_MS) }, inMs);
  }

  /** A server is cut off and then stalls just when its lease expires. */
  #stallAtLeaseEnd(): void {
    const server = this.#someone();
    this.#network.isolate(server);
    this.#pause(server, this.#timing.leaseMs - this.draft.between(0, 400));
  }

  /** Some machines lose their power together and are soon back. */
  #outage(): void {
    const { random, draft } = this;
    const everybody = random.chance(0.3);
    for (const server of this.#servers) {
      if (!everybody && random.chance(0.5)) continue;
      draft.act("crash", { server });
      draft.act("start", { server }, draft.between(20, 800));
    }
  }

  /**
   * A machine comes back without its disk, at most once in a history. An epoch that only that disk and a now
   * unreachable server remembered is lost, so epochs may repeat from then on. Split brain must still not occur.
   */
  #loseDisk(rolling: boolean): void {
    // One of the servers that it would have to hear may be gone for good.
    if (this.#diskLost || rolling) return;
    this.#diskLost = true;
    const server = this.#someone();
    this.draft.act("lose-disk", { server });
    this.draft.act("start", { server }, this.draft.between(20, 1_500));
  }

  /** The servers leave gracefully one after the other, and return after a while. */
  #rollingLeave(): void {
    let atMs = 0;
    for (const server of this.#servers) {
      if (this.random.chance(0.3)) continue;
      this.draft.act("leave", { server }, atMs);
      atMs += this.draft.between(50, 900);
    }
  }

  /** Activations and deactivations that are slow, fail, or never end in time. */
  #workConditions(): void {
    const { random, draft } = this;
    draft.act("manners", {
      server: this.#someone(),
      activate: [1, draft.between(10, random.chance(0.1) ? 20_000 : 4_000)],
      "activate-fails": random.chance(0.5) ? undefined : draft.between(0, 0.7),
      deactivate: [1, draft.between(10, random.chance(0.1) ? 15_000 : 3_000)],
      "deactivate-fails": random.chance(0.7) ? undefined : draft.between(0, 0.5),
      "emergency-stop": random.chance(0.8) ? [0.1, 0.95] : random.pick([[1.1, 1.3], [2, 4]] as const),
    });
  }

  #operator(inMs = 0): void {
    const { random, draft } = this;
    const op = random.pick(["start", "stop", "move"] as const);
    draft.act("ask", {
      server: this.#someone(),
      op,
      group: random.pick(this.#groups),
      to: op === "move" ? this.#someone() : undefined,
    }, inMs);
  }

  /** A service that fails on one server, or wherever it runs. */
  #failService(): void {
    const { random, draft } = this;
    draft.act("ail", {
      server: random.chance(0.3) ? "all" : this.#someone(),
      group: random.pick(this.#groups),
      finds: random.chance(0.8) ? "error" : "unknown",
      times: Math.round(draft.between(2, 25)),
    });
  }

  /** An impatient operator, while something else goes wrong. */
  #impatientOperator(): void {
    const { random } = this;
    for (let asked = 0; asked < 4; asked++) this.#operator(random.between(0, 1_500));
    if (random.chance(0.5)) this.#goesDown(random.pick(["kill", "crash"]));
    else this.#pause(this.#someone(), random.between(0, 1_500));
  }

  /**
   * One server's configuration gets a different timing, and its agent restarts; in the end all have the same
   * configuration.
   */
  #retime(): void {
    const { random, draft } = this;
    const server = this.#someone();
    draft.act("retime", { server, detection: Math.round(draft.between(...OTHER_TIMES)) });
    draft.act(random.pick(["kill", "crash"]), { server });
    draft.act("start", { server }, draft.between(50, 1_000));
    if (random.chance(0.3)) draft.act("take-file", { server }, draft.between(3_000, 8_000));
  }

  /** Adds or removes a server; the others are restarted one after the other. */
  #roll(): void {
    const { random, draft } = this;
    const growing = random.chance(0.5);
    // Start all servers first, because a change of servers waits for all of them.
    draft.act("heal");
    draft.act("start", { server: "all" });
    const newcomer = `server${this.#servers.length + 1 + Math.floor(random.next() * 1_000)}`;
    draft.act(growing ? "grow" : "remove", { server: growing ? newcomer : this.#someone() }, 2_500);
    let atMs = 2_500;
    for (const server of [...this.#servers, ...(growing ? [newcomer] : [])]) {
      atMs += draft.between(20, random.chance(0.5) ? 400 : 3_000);
      draft.act("take-file", { server }, atMs);
    }
    if (random.chance(0.5)) this.#network.partition(random.between(2_500, atMs));
  }
}
