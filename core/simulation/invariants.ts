/**
 * The simulator's safety invariants, which must hold at every moment. They are checked from outside the engines, with a
 * view of the whole simulated cluster. Most methods are hooks that the simulated machines call. A *history* is one
 * simulated run with its faults.
 *
 * A *pin* is the voters' record that a group is frozen (in maintenance mode) on a server (`pins.ts`). A *block* pins a
 * group whose new resource fails to stop (`blocked_groups.ts`).
 *
 * @module
 */
import type { Cause, Output } from "../cluster/events.ts";
import { BLOCK_CONFIRMED_BOOT, isFreeze, NO_PIN } from "../cluster/freeze/pin.ts";
import type { Queries } from "../cluster/queries.ts";
import type { Reason } from "../cluster/reasons.ts";
import { FIRST_VERSION, versionOf } from "../cluster/votes/durable.ts";
import { Violation } from "./trace.ts";
import type { Server, WorldView } from "./world_view.ts";

/** The maximum number of groups that may be starting on one server, independent of the engine's own limit. */
const MAX_CONCURRENT_STARTS = 4;
/** A violated invariant. */
export interface ViolationRecord {
  /** `two-carriers`: a group was active on two servers. `bound`: any other invariant. */
  kind: "two-carriers" | "bound";
  text: string;
}

/** The maximum number of tolerated violations that are recorded. */
const MAX_TOLERATED = 100;

/** Checks the invariants. */
export class Invariants {
  /**
   * If set, violations are recorded here instead of thrown. This is for histories with a split brain that a weak vote
   * can't prevent.
   */
  tolerated: ViolationRecord[] | null = null;
  /** True to also check each resource by name, because configurations may assign it to different groups. */
  byResource = false;
  /** The server whose disk was lost; null if there is none. It may have forgotten an epoch, or a freeze. */
  #serverWithLostDisk: string | null = null;
  readonly #epochs = new Map<string, { epoch: number; server: string }>();
  /** Server -> group -> when the start of its first resource was last commanded, on the server's clock. */
  readonly #startTimes = new Map<string, Map<string, number>>();
  /** Group -> the server that won it last, and the one on which it was online last. */
  readonly #lastWonBy = new Map<string, string>();
  readonly #lastOnlineOn = new Map<string, string>();
  /** Drained server -> the groups that it has seen online elsewhere since it last ran them itself. */
  readonly #seenOnlineElsewhere = new Map<string, Set<string>>();
  /** Group -> the server on which it is frozen. Until somebody thaws it, no server may start it. */
  readonly #frozenOn = new Map<string, string>();
  /** Groups whose freeze only the witness still remembers. The witness has the pin, but not the operator's request. */
  readonly #freezesOnlyInWitness = new Set<string>();
  /** "server group" for each frozen group that an operator may have started by hand since its last cleanup. */
  readonly #startedByHand = new Set<string>();
  /** Group -> the machine that last activated one of its resources. */
  readonly #lastActivatedOn = new Map<string, Server>();
  /** Address -> the machine that last activated it. */
  readonly #addressHolders = new Map<string, Server>();
  /** The machines and groups whose latest start job has not succeeded. */
  readonly #unfinishedStarts = new Set<string>();
  #isViolated = false;
  /** Server -> the newest cluster version that any of its agents has supported. */
  readonly #supportedVersions = new Map<string, number>();
  /**
   * The servers whose disk shows that they have run at the first cluster version, so that an operator could still
   * downgrade them. Tracked until the cluster version rises.
   */
  readonly #firstVersionServers = new Set<string>();
  /** The writes that add a server to `#firstVersionServers`, unless a power loss keeps them from reaching its disk. */
  readonly #firstVersionWrites = new WeakSet<object>();
  #hasVersionRisen = false;
  #isUpgradeRequested = false;
  /**
   * The servers whose removal an operator has begun. A removal notes its configuration in the witness's records, which
   * raises the cluster version even if the removal then fails.
   */
  readonly #beingRemoved = new Set<string>();

  constructor(private readonly world: WorldView) {}

  /** Records that `server` loses its disk. Returns false if a disk was lost before: a history may lose only one. */
  loseDisk(server: string): boolean {
    if (this.#serverWithLostDisk !== null) return false;
    this.#serverWithLostDisk = server;
    for (const [group, holder] of this.#frozenOn) {
      const others = this.world.machines.filter(({ name }) =>
        name !== holder && this.world.spec.servers.includes(name)
      );
      const known = others.some(({ disk }) => isFreeze(disk?.pins[group]?.[holder] ?? NO_PIN));
      // With a witness, a freeze that no other server knows is now known only there. Without one, such a freeze must
      // never have been confirmed, so it is not excused.
      if (holder === server && !known && this.world.spec.witness) this.#freezesOnlyInWitness.add(group);
    }
    this.forgetEpochs();
    return true;
  }

  /** Allows epochs to repeat, because the only disk that may have recorded them is gone. */
  forgetEpochs(): void {
    this.#epochs.clear();
  }

  /**
   * Checks that epochs only grow: no two servers activate under the same one, and none under an earlier one. A weak
   * vote remembers no epoch, so with it this only holds per server.
   */
  checkEpoch(machine: Server, group: string, epoch: number): void {
    this.#lastActivatedOn.set(group, machine);
    const key = machine.spec.tieBreaker || this.#serverWithLostDisk ? `${group} on ${machine.name}` : group;
    const latest = this.#epochs.get(key);
    if (latest && (epoch < latest.epoch || (epoch === latest.epoch && latest.server !== machine.name))) {
      this.#violate(
        `${machine.name} activates ${group} under epoch ${epoch} after ${latest.server} did under ${latest.epoch}`,
      );
    }
    this.#epochs.set(key, { epoch, server: machine.name });
    const untilMs = machine.engine?.leaseUntilMs(group) ?? -Infinity;
    if (untilMs <= machine.clockMs) this.#violate(`${machine.name} activates ${group} without a lease`);
  }

  /**
   * Checks that an address skips its probe and its route change (`isKept`) only on the machine that activated it last.
   */
  checkAddressActivation(machine: Server, address: string, isKept: boolean): void {
    if (isKept && this.#addressHolders.get(address) !== machine && !machine.spec.tieBreaker) {
      this.#violate(`${machine.name} takes ${address} for its own, but has not had it last`);
    }
    this.#addressHolders.set(address, machine);
  }

  /** Checks that a server lets its successor probe for an address only after it has removed that address. */
  checkHandover(machine: Server, { heartbeat }: Output): void {
    for (const { name: group, resources } of machine.spec.groups) {
      if (!heartbeat?.groups[group]?.handsOver) continue;
      const left = resources.find(({ name, preactivatedFrom }) =>
        preactivatedFrom === 0 && machine.isResourceUp(group, name)
      );
      if (left) this.#violate(`${machine.name} hands ${group} over, but still has ${left.name}`);
    }
  }

  /** Records whether a start job has yet to succeed before the group may be reported online. */
  setStartUnfinished(machine: Server, group: string, isUnfinished: boolean): void {
    this.#unfinishedStarts[isUnfinished ? "add" : "delete"](`${machine.name} ${group}`);
  }

  /** Checks that paused processes run again only if no other server has run their group meanwhile. */
  checkResume(machine: Server, group: string): void {
    const latest = this.#lastActivatedOn.get(group) ?? machine;
    if (latest !== machine) this.#violate(`${group} runs again on ${machine.name} after ${latest.name} has had it`);
    this.check();
  }

  /** Checks the executor's report that a group is fenced. */
  checkFenced(machine: Server, group: string, isTrue: boolean): void {
    if (!isTrue) this.#violate(`${machine.name} calls ${group} fenced while it can act`);
  }

  /**
   * Checks that a server starts no frozen group, and only a few groups at a time. A group that does not come up counts
   * only for the detection time, so that it can't block the others for ever.
   */
  checkStart(machine: Server, group: string, cause: Cause): void {
    const holder = this.#frozenOn.get(group);
    if (this.#freezesOnlyInWitness.has(group)) this.#frozenOn.delete(group);
    else if (holder !== undefined) this.#violate(`${machine.name} starts ${group}, which is frozen on ${holder}`);
    const times = this.#startTimes.get(machine.name) ?? new Map<string, number>();
    this.#startTimes.set(machine.name, times);
    // A group that is recovered on its server brings no new load.
    if (cause === "recover") return void times.delete(group);
    times.set(group, machine.clockMs);
    // A group that only waits for its monitors starts nothing more.
    const statusOf = (name: string) =>
      machine.engine?.queries.inGrace(name) ? "online" : machine.engine?.queries.status(name) ?? "offline";
    const starting = [...times].filter(([name, ms]) =>
      statusOf(name) === "online-pending" && machine.clockMs - ms < machine.spec.timing.detectionMs
    );
    // Each group that has come up allows one more to start.
    const up = machine.spec.groups.filter(({ name }) => !["offline", "online-pending"].includes(statusOf(name)));
    if (starting.length > MAX_CONCURRENT_STARTS + up.length) {
      this.#violate(`${starting.length} groups are on their way up on ${machine.name} at once`);
    }
  }

  /**
   * Checks that a drained server takes no group from another server, and that a suspended monitor recovers nothing. A
   * drained server may start a group that, as far as it knows, it ran last.
   */
  checkReasons(machine: Server, reasons: readonly Reason[]): void {
    if (machine.engine?.queries.drained(machine.as)) this.#trackOnlineGroups(machine, machine.engine.queries);
    for (const reason of reasons) {
      if (reason.kind === "online" && this.#unfinishedStarts.has(`${machine.name} ${reason.group}`)) {
        this.#violate(`${reason.group} is called online on ${machine.name} before its start job has succeeded`);
      }
      if (reason.kind === "won") this.#lastWonBy.set(reason.group, machine.name);
      else if (reason.kind === "version-raised") this.#isUpgradeRequested = true;
      else if (reason.kind === "online") this.#lastOnlineOn.set(reason.group, machine.name);
      else if (reason.kind === "recovery" && machine.engine?.queries.suspended(reason.monitor)) {
        this.#violate(`${reason.monitor} is suspended, and recovers on ${machine.name}`);
      } else if (reason.kind === "claim" && machine.engine?.queries.drained(machine.as)) {
        const last = [this.#lastWonBy.get(reason.group), this.#lastOnlineOn.get(reason.group)];
        if (last.includes(undefined) || last.includes(machine.name)) continue;
        if (!this.#seenOnlineElsewhere.get(machine.name)?.has(reason.group)) continue;
        this.#violate(`${machine.name} is drained, and claims ${reason.group}, which ${last.join(" and ")} had last`);
      }
    }
  }

  /** Records that the plan of an apply has announced a higher cluster version, and which servers it removes. */
  recordVersionAnnouncement(removed: readonly string[]): void {
    this.#isUpgradeRequested = true;
    for (const server of removed) this.#beingRemoved.add(server);
  }

  /**
   * Checks that the cluster version rises, which rules out a downgrade, only after an operator has allowed that and all
   * servers have run a version of Baton that supports it.
   */
  checkVersions(machine: Server, { persist }: Pick<Output, "persist">): void {
    const { name, supportedVersion, spec: { servers } } = machine;
    if (this.#hasVersionRisen) return;
    if (supportedVersion > (this.#supportedVersions.get(name) ?? 0)) {
      this.#supportedVersions.set(name, supportedVersion);
    }
    if (machine.disk && this.#firstVersionWrites.has(machine.disk)) this.#firstVersionServers.add(name);
    if (persist === undefined) return;
    const version = versionOf(persist.state);
    if (version === FIRST_VERSION) {
      if (supportedVersion === FIRST_VERSION && persist.state.voteTransfer.closed[name] !== undefined) {
        this.#firstVersionWrites.add(persist.state);
      }
      return;
    }
    this.#hasVersionRisen = true;
    // A server that the committed configuration removes holds nothing back.
    const staying = servers.filter((server) =>
      machine.file.servers.includes(server) && !this.#beingRemoved.has(server)
    );
    const behind = staying.find((server) => (this.#supportedVersions.get(server) ?? version) < version);
    if (behind !== undefined) this.#violate(`${name} uses version ${version}, which ${behind} has never spoken`);
    const isNeeded = machine.spec.groups.some(({ stopTimeMs }) => stopTimeMs !== undefined);
    if (
      !this.#isUpgradeRequested && !isNeeded && !this.#serverWithLostDisk &&
      servers.some((server) => this.#firstVersionServers.has(server))
    ) {
      this.#violate(`${name} closes the way back by itself`);
    }
  }

  /**
   * Records that the group is frozen: it needs neither a lease nor an agent, because the voters remember where it is.
   */
  recordFreeze(machine: Server, group: string): void {
    this.#frozenOn.set(group, machine.name);
    this.#freezesOnlyInWitness.delete(group);
  }

  /** Checks that nothing stops a frozen group. Not checked after a disk loss, which may have erased the freeze. */
  checkStop(machine: Server, group: string): void {
    if (this.#serverWithLostDisk || this.#frozenOn.get(group) !== machine.name || !machine.active(group)) return;
    this.#violate(`${machine.name} stops ${group}, which is frozen there`);
  }

  /** Tracks and checks what an engine reports about freezes and blocks. */
  checkFreezeReasons(machine: Server, { reasons }: Pick<Output, "reasons">): void {
    for (const reason of reasons) {
      if (reason.kind === "final-action" && reason.why.kind === "sweep-failed") {
        this.#checkFinalAction(machine, reason.why.group);
      }
      if (reason.kind === "swept") this.#startedByHand.delete(`${machine.name} ${reason.group}`);
      if (reason.kind === "thawed") this.#checkThaw(machine, reason.group);
      if (reason.kind === "operator-thaws" || reason.kind === "thawed" || reason.kind === "pin-ended") {
        this.#frozenOn.delete(reason.group);
      }
    }
    for (const { name, isUnmanaged } of machine.engine?.state().groups ?? []) {
      const key = `${machine.name} ${name}`;
      if (!isUnmanaged || this.#startedByHand.has(key)) continue;
      this.#startedByHand.add(key);
      const other = this.world.machines.find((one) => one !== machine && one.canAct(name));
      if (other) this.#violate(`${machine.name} lets an operator start ${name}, which runs on ${other.name}`);
    }
  }

  /** Records which groups are online on other servers, as far as the drained `machine` knows. */
  #trackOnlineGroups({ name, as: agentName, spec: { groups } }: Server, queries: Queries): void {
    const seen = this.#seenOnlineElsewhere.get(name) ?? new Set();
    this.#seenOnlineElsewhere.set(name, seen);
    for (const group of groups) {
      const on = queries.online(group.name);
      if (on === agentName) seen.delete(group.name);
      else if (on !== undefined) seen.add(group.name);
    }
  }

  /**
   * Checks that a failed startup cleanup triggers no final action on a machine where the group has a confirmed block.
   */
  #checkFinalAction({ engine, name, as: agentName }: Server, group: string): void {
    const { disk, durable } = engine!.state();
    if ([disk.written, durable].every(({ pins }) => pins[group]?.[agentName]?.boot === BLOCK_CONFIRMED_BOOT)) {
      this.#violate(`${name} ends for ${group}, which is blocked there`);
    }
  }

  #checkThaw(machine: Server, group: string): void {
    const { engine, name } = machine;
    if (machine.active(group) && !machine.guarded(group)) this.#violate(`${name} thaws ${group} without its switch`);
    if (this.#startedByHand.has(`${name} ${group}`)) this.#violate(`${name} thaws ${group}, which may run by hand`);
    const wanted = engine?.queries.intent(group)?.frozen !== undefined;
    if (wanted && !this.#serverWithLostDisk && this.#frozenOn.get(group) === name) {
      this.#violate(`${name} thaws ${group} by itself`);
    }
  }

  /** Forgets the freezes on a server that was removed from the cluster. */
  recordRemoval(server: string): void {
    for (const [group, holder] of this.#frozenOn) if (holder === server) this.#frozenOn.delete(group);
  }

  /**
   * Checks that each group and each resource can act on at most one server. Only an activation or the end of a pause
   * can violate this, so the check runs then.
   */
  check(): void {
    this.#isViolated = false;
    for (const { name } of this.world.spec.groups) {
      let activeServer: Server | null = null;
      for (const machine of this.world.machines) {
        if (!machine.canAct(name)) continue;
        if (activeServer) {
          this.#isViolated = true;
          return this.#violate(`${name} is active on ${activeServer.name} and ${machine.name} at once`, "two-carriers");
        }
        activeServer = machine;
      }
    }
    if (!this.byResource) return;
    const places = new Map<string, string>();
    for (const machine of this.world.machines) {
      for (const [resource, group] of machine.resources()) {
        const [here, there] = [`${machine.name} in ${group}`, places.get(resource)];
        this.#isViolated = there !== undefined;
        if (this.#isViolated) {
          return this.#violate(`${resource} is active on ${there} and on ${here} at once`, "two-carriers");
        }
        places.set(resource, here);
      }
    }
  }

  /** Repeats the check while a tolerated violation lasts, to record its duration. */
  recheck(): void {
    if (this.#isViolated) this.check();
  }

  #violate(what: string, kind: ViolationRecord["kind"] = "bound"): void {
    const text = `${what}, at ${this.world.nowMs.toFixed(1)} ms`;
    if (this.tolerated === null) throw new Violation(text);
    if (this.tolerated.length < MAX_TOLERATED) this.tolerated.push({ kind, text });
  }
}
