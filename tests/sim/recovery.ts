/**
 * Short scripted histories ("stories") about the recovery policy. In addition to the safety invariants, each one checks
 * that:
 *
 * - a broken service with a healthy standby fails over within the bound that `baton check` prints;
 * - a healthy service with a broken check ends up served, and then stays where it is;
 * - a busy service keeps its clients, raises an alarm if it does no work, and leaves storage that hangs.
 *
 * They come in random order, together with one fault for which Baton must not give the service up. At the end, the
 * active server's disk hangs.
 */
import { GRACE_CHECK_DELAY } from "../../core/cluster/recovery/grace.ts";
import { minHangMs } from "../../core/cluster/recovery/hung_disk.ts";
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import { TIMING_PRESETS } from "../../core/cluster/timing.ts";
import { recoveryBound } from "../../core/config/recovery_times.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import type { Plan } from "./plan.ts";
import { Random } from "../../core/simulation/random.ts";
import { Violation } from "../../core/simulation/trace.ts";
import type { World } from "../../core/simulation/world.ts";
import { APP, CheckedService, type CheckFault, GROUP, HANGS, REFUSED, type TimedMonitor } from "./checked_service.ts";
import type { Kind } from "./kinds.ts";

const GRACE_MS = 25_000;
/** The guaranteed time until the service is served, if its check also fails after the failover. */
const SERVED_MS = 15_000;
/**
 * The time for the stop and start commands, the votes of a move, and the steps that notice the end of a grace period.
 */
const COMMANDS_MS = 2_500;
/** The limit for what only has to happen eventually. */
const EVENTUALLY_MS = 900_000;
const POLL_INTERVAL_MS = 250;
const WRONG: CheckFault = { symptom: "program-failed" };
const RESET: CheckFault = { symptom: "connection-reset" };

/** Returns the plan of a seed. It has no actions, because each story waits for the outcome of the one before. */
export function recoveryPlanOf(seed: number, only?: Kind, mirrored = false): Plan {
  const random = new Random(seed ^ 0x3c6ef372);
  const kind = random.pick<Kind>(["two-and-witness", "two-and-witness", "two-and-tie-breaker", "three"]);
  const head = { seed, kind: only ?? kind, groups: 1, cloud: false, recovery: true };
  return { ...head, mirrored: mirrored || (kind === "two-and-witness" && random.chance(0.2)), quietMs: 0, actions: [] };
}

/** Returns the cluster with the address last, and one monitor with random settings. */
export function withRecovery(spec: ClusterSpec, seed: number): ClusterSpec {
  const groups = spec.groups.map((group) => ({
    ...group,
    failback: seed % 4 === 0 ? "auto" as const : group.failback,
    resources: group.resources.toSorted((a, b) => Number(a.address) - Number(b.address)),
  }));
  return { ...spec, timing: TIMING_PRESETS.standard, groups, monitors: [monitorOf(seed)] };
}

function monitorOf(seed: number): TimedMonitor {
  const random = new Random(seed ^ 0x1b873593);
  const app = { group: GROUP, resource: APP };
  const oneRestart = random.chance(0.85);
  return {
    name: "answers1",
    timing: "active",
    intervalMs: random.pick([1_000, 2_000, 5_000]),
    timeoutMs: random.pick([1_000, 3_000]),
    retries: random.pick([0, 1, 1, 2]),
    successes: random.pick([1, 1, 2]),
    graceMs: GRACE_MS,
    ...seed % 5 > 1 && { hasDefaultOnTimeout: true },
    service: { group: GROUP, ...seed % 3 === 0 && { isShallow: true } },
    ...random.chance(0.5) && { checks: app },
    adaptive: { shortRestart: random.chance(0.9), oneRestart, keepsService: true },
    recovery: {
      target: random.chance(0.7) ? { kind: "resource", ...app } : { kind: "group", group: GROUP },
      maxReactivations: oneRestart ? 3 : random.pick([0, 1, 2]),
      maxFailovers: 1,
      finalAction: "none",
      onUnknown: "warn",
      onTimeout: "recover",
    },
  };
}

/** The stories of one history. */
export class RecoveryStories {
  readonly #random: Random;
  readonly #service: CheckedService;

  constructor(private readonly world: World, seed: number) {
    this.#random = world.streams("recovery");
    const usualMs = this.#random.between(0, this.#random.chance(0.8) ? 1_000 : 6_000);
    world.services = this.#service = new CheckedService(world, monitorOf(seed), usualMs);
  }

  /** Throws a `Violation` if a guarantee is broken. */
  play(): void {
    const random = this.#random;
    if (random.chance(0.1)) random.pick(this.world.machines).hasPrevious = true;
    this.world.markAllMet();
    this.world.startAll();
    const stories = [() => this.#brokenService(), () => this.#falseAlarm()];
    if (random.chance(0.15)) this.#brokenCheck(undefined);
    else stories.push(() => this.#brokenCheck(this.#settle()));
    while (stories.length > 0) stories.splice(Math.floor(random.next() * stories.length), 1)[0]!();
    this.#busyService();
    if (!this.#isMixed) this.#hungDisk();
  }

  #busyService(): void {
    const service = this.#service, { world } = this, random = world.streams("busy");
    if (world.spec.groups[0]!.failback === "auto") return;
    const active = this.#settle();
    if (active.isPrevious) return;
    const { intervalMs, timeoutMs, retries } = service.monitor, { length } = service.starts;
    const errorMs = (intervalMs + timeoutMs) * (retries + 1);
    const stays = (condition: string, fault: CheckFault, forMs: number): void => {
      const what = `a service that is ${condition}`;
      service.checkFault = fault;
      this.#expectUntouched(what, () => world.run(forMs));
      const found = active.engine!.view().monitors[0]!.condition, troubles = active.engine!.queries.troubles();
      if (found !== condition) throw new Violation(`${what} is called ${found}`);
      if (troubles.some(({ unserved }) => unserved)) throw new Violation(`${what} is taken from its load balancer`);
      if (troubles.some(({ kind }) => kind === "stalled") !== (condition === "stalled")) {
        throw new Violation(`${what} has the wrong alarm`);
      }
    };
    const isRecovered = (what: string, fault: CheckFault, afterMs: number): void => {
      service.checkFault = undefined;
      service.broken.set(active.name, fault);
      this.#expect(afterMs + errorMs + COMMANDS_MS, `${what} is not recovered`, () => service.starts.length > length);
      service.broken.clear();
    };
    const story = random.pick(["busy", "busy", "serves", "late", "wrong"]);
    if (story === "busy") {
      const busy = { symptom: random.pick(["overloaded", "lock-wait"]) };
      stays("busy", { ...busy, activity: random.pick(["busy", "serving"] as const) }, GRACE_MS + errorMs);
      stays("busy", { ...busy, isStorageHung: true }, GRACE_MS - 2 * intervalMs);
      stays("stalled", { ...busy, ...random.chance(0.5) && { activity: "starved" } }, 3 * intervalMs + errorMs);
      isRecovered("a stalled service whose storage hangs", { ...busy, isStorageHung: true }, 0);
    } else if (story === "late") {
      const late: CheckFault = { ...HANGS, answeredLate: true }, works: CheckFault = { ...late, activity: "busy" };
      if (!service.monitor.hasDefaultOnTimeout) {
        return isRecovered("a service that must not be late", works, GRACE_MS + intervalMs + timeoutMs);
      }
      stays("busy", works, GRACE_MS + 2 * errorMs);
      isRecovered("a service that is late without work", late, timeoutMs);
    } else if (story === "serves") {
      const full: CheckFault = { ...random.pick([RESET, HANGS]), activity: "serving" };
      stays("working", full, errorMs);
      isRecovered("a service that never answers again", full, GRACE_MS);
    } else {
      const symptom = random.pick(["answer-wrong", "program-failed"]);
      isRecovered("a service that delivers wrong answers", { symptom, activity: "serving" }, 0);
    }
  }

  #hungDisk(): void {
    const service = this.#service, random = this.#random, { world } = this;
    this.#settle();
    // Lets a pending failback happen first.
    world.run(2 * world.spec.timing.detectionMs);
    const active = this.#settle(), { conditions } = active;
    const { servers, witness, tieBreaker, fence, timing } = world.spec;
    const { intervalMs, timeoutMs, retries } = service.monitor;
    const story = random.pick(["serves", "serves", "fails", "fails", "no standby"]);
    const stays = (what: string, forMs: number): void => {
      this.#expectUntouched(what, () => world.run(forMs));
      if (service.servedBy() !== active) throw new Violation(`${what} is given up`);
    };
    const leaves = (withinMs: number): void => {
      // Killed processes may be unable to exit.
      const isStuck = random.chance(0.7);
      if (isStuck) active.injectedFailures.cleanup.set(GROUP, Infinity);
      // If even the self-fencing hangs, the machine has to go down.
      const stalls = random.chance(0.3);
      active.conditions = { ...conditions, stalls, ...isStuck && { deactivateMs: [100_000, 100_000] } };
      const takeoverMs = (stalls ? 2 : 1) * timing.stopMs + (fence ? 4 : 1) * timing.detectionMs + 2 * COMMANDS_MS;
      this.#expect(withinMs + takeoverMs, "a group stays on a hung disk", () => this.#hasLeft(active));
      this.#expect(EVENTUALLY_MS, "a group that has left a hung disk is not served", () => service.servedBy());
      this.#expectUntouched("a group that has left a hung disk", () => world.run(40_000));
      if (!fence && !stalls && !active.powered) throw new Violation("a hung disk ends its machine");
    };
    active.hangDisk();
    if (story === "no standby" || (servers.length === 2 && !witness && !tieBreaker && !fence)) {
      // Of three servers, one healthy standby is no majority.
      for (const machine of servers.length > 3 ? this.#standbys(active) : [random.pick(this.#standbys(active))]) {
        if (story === "no standby") machine.hangDisk();
      }
      stays("a group that no standby can take from a hung disk", 80_000);
    } else if (story === "fails") {
      world.log("story: the service hangs with its disk");
      service.broken.set(active.name, HANGS);
      leaves((intervalMs + timeoutMs) * (retries + 1) + minHangMs(timing));
    } else if (service.monitor.service?.isShallow) {
      stays("a group on a disk that is frozen for a backup", 50_000);
      leaves(10_000);
    } else stays("a service that answers without its disk", 80_000);
    service.broken.clear();
    active.conditions = conditions;
    active.injectedFailures.cleanup.clear();
    for (const machine of world.machines) machine.healDisk();
    world.startAll();
    this.#settle();
  }

  #brokenService(): void {
    const active = this.#settle(), service = this.#service, random = this.#random;
    const standbys = this.#standbys(active);
    const fault = random.pick([REFUSED, WRONG, HANGS, { symptom: "service-down" }]);
    const broken = standbys.length > 1 && !this.#isMixed && random.chance(0.3) ? [active, standbys[0]!] : [active];
    this.world.log(`story: the service breaks on ${broken.map(({ name }) => name).join(" and ")}`);
    for (const { name } of broken) service.broken.set(name, fault);
    if (!active.isPrevious) {
      const isMeasured = active.engine!.state().monitors[0]!.startTookMs !== null;
      const monitor = fault.timedOut ? service.monitor : { ...service.monitor, timeoutMs: 0 };
      // The first pass comes up to one check interval late, and a mirror is promoted before the service starts.
      const usualMs = service.usualMs + GRACE_CHECK_DELAY.mostMs + (this.world.mirrors.size > 0 ? 500 : 0);
      const { totalMs } = recoveryBound(monitor, isMeasured ? usualMs : Infinity);
      // A standby of 0.2.0 may fail back at once.
      const { length } = service.starts;
      const hasLeft = () =>
        this.#isMixed
          ? service.starts.slice(length).some(({ server }) => server !== active.name)
          : this.#hasLeft(active);
      this.#expect(totalMs + COMMANDS_MS, "a broken service does not fail over in time", hasLeft);
      this.#expect(EVENTUALLY_MS, "a broken service does not reach the healthy server", () => service.servedBy());
    }
    service.broken.clear();
  }

  /** `active`: undefined if the check is broken from the first start on. */
  #brokenCheck(active: Machine | undefined): void {
    const service = this.#service, random = this.#random, { world } = this;
    world.log("story: the check breaks on every server");
    service.checkFault = random.pick([REFUSED, WRONG, HANGS]);
    if (active && random.chance(0.3)) {
      world.run(random.between(0, 20_000));
      this.#interrupt(random.pick(world.machines), random.between(1_000, 50_000));
    } else if (active && !this.#isMixed) {
      this.#expect(EVENTUALLY_MS, "a failing check causes no failover", () => this.#hasLeft(active));
      this.#expect(SERVED_MS, "a broken check holds the service back after the failover", () => service.servedBy());
    }
    let sinceMs = world.nowMs;
    this.#expect(EVENTUALLY_MS, "a healthy service with a broken check does not stay served", () => {
      if (!service.servedBy()) sinceMs = world.nowMs;
      return world.nowMs - Math.max(sinceMs, service.starts.at(-1)?.atMs ?? 0) > GRACE_MS + 7_000;
    });
    const holder = world.machine(service.servedBy()!.name);
    const standbys = this.#standbys(holder);
    const isEverywhere = !this.#isMixed &&
      holder.engine!.state().monitors[0]!.incident.failedOn.length > standbys.length;
    // A refused connection earns the first server one more start.
    if (isEverywhere && service.checkFault !== REFUSED && random.chance(0.25)) {
      this.#expectUntouched("a service whose check fails everywhere", () => {
        this.#interrupt(random.pick(standbys), 1_000);
        world.run(70_000);
      });
    }
    service.checkFault = undefined;
  }

  #falseAlarm(): void {
    const active = this.#settle(), service = this.#service, random = this.#random, { world } = this;
    if (active.isPrevious || world.spec.groups[0]!.failback === "auto") return;
    const { intervalMs, timeoutMs, retries, recovery: { maxReactivations } } = service.monitor;
    const fails = (what: string, fault: CheckFault, forMs: number): void =>
      this.#expectUntouched(what, () => {
        service.checkFault = fault;
        world.run(forMs);
        service.checkFault = undefined;
        world.run(timeoutMs);
      });
    const errorMs = Math.max(intervalMs, timeoutMs) * (retries + 2);
    if (world.mirrors.size > 0) {
      return fails("a service that waits for its mirror", { ...HANGS, activity: "blocked" }, errorMs);
    }
    if (random.chance(0.3)) return fails("a service that refuses its check", { symptom: "login-refused" }, errorMs);
    if (random.chance(0.3) || maxReactivations === 0) {
      fails("a service that is starting", { symptom: "starting" }, errorMs);
      this.#settle();
      fails("a service that recovers by itself", { ...WRONG, activity: "busy" }, errorMs);
      this.#settle();
      return fails("a service that is overloaded", { ...HANGS, activity: "busy" }, errorMs);
    }
    const isMeasured = active.engine!.state().monitors[0]!.startTookMs !== null;
    const shows = random.pick<CheckFault>([REFUSED, { symptom: "starting" }, { ...REFUSED, activity: "busy" }]);
    world.log("story: the service crashes, and a restart cures it");
    const takesMs = shows === REFUSED || !isMeasured ? service.usualMs : random.between(5_000, GRACE_MS - 2_000);
    service.recovery = { takesMs, shows };
    this.#expect(EVENTUALLY_MS, "a crashed service is not restarted", () => !service.recovery);
    this.#expectUntouched("a restart that is on its way", () => this.#settle());
  }

  /** Waits until the check passes and all servers are ready. Returns the active server. */
  #settle(): Machine {
    const { world } = this;
    let sinceMs = world.nowMs;
    // A failback may be about to begin.
    const calmMs = world.spec.groups[0]!.failback === "auto" ? world.spec.timing.detectionMs + 3_000 : 1_000;
    this.#expect(EVENTUALLY_MS, "the cluster does not become healthy", () => {
      const { status, failures, wait } = this.#service.servedBy()?.engine?.state().monitors[0] ?? {};
      // A wait for the mirror leaves the status normal, although no check has passed.
      if (status !== "normal" || failures !== 0 || wait) sinceMs = world.nowMs;
      if (world.nowMs - sinceMs < calmMs) return false;
      if (this.#service.servedBy()!.engine!.view().groups[0]!.servers.every(({ ready }) => ready)) return true;
      sinceMs = world.nowMs;
      return false;
    });
    return world.machine(this.#service.servedBy()!.name);
  }

  #interrupt(machine: Machine, forMs: number): void {
    this.world.log(`story: ${machine.name} is away`);
    if (this.#random.chance(0.5)) machine.crash();
    else machine.kill();
    this.world.run(forMs);
    machine.start();
  }

  get #isMixed(): boolean {
    return this.world.machines.some(({ isPrevious }) => isPrevious);
  }

  #standbys(active: Machine): Machine[] {
    return this.world.spec.groups[0]!.servers.filter((name) => name !== active.name).map((name) =>
      this.world.machine(name)
    );
  }

  #hasLeft({ name }: Machine): boolean {
    return this.#service.starts.at(-1)?.server !== name;
  }

  #expectUntouched(what: string, meanwhile: () => void): void {
    const { length } = this.#service.starts;
    this.world.log(`story: ${what}`);
    meanwhile();
    if (this.#service.starts.length > length) throw new Violation(`${what} is restarted or moved`);
  }

  #expect(withinMs: number, otherwise: string, isMet: () => unknown): void {
    for (
      const untilMs = this.world.nowMs + withinMs;
      !isMet();
      this.world.run(Math.min(POLL_INTERVAL_MS, untilMs - this.world.nowMs))
    ) {
      if (this.world.nowMs >= untilMs) throw new Violation(`${otherwise}: it had ${Math.round(withinMs)} ms`);
    }
  }
}
