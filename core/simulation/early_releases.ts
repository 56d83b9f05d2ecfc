/**
 * Simulates early releases. A dead man's switch is the process that stops a group after the agent has died. Once it has
 * done so, it sends the other servers a *release*: a message that gives the group up, so that they can take over
 * without waiting for the detection time.
 *
 * As in the real agent, the switch is allowed to send a release only if, when the agent died, the group was completely
 * up, no command for it was in flight, and no cloud call (a route change) could still take effect.
 *
 * @module
 */
import type { SwitchRelease } from "../cluster/protocol/message.ts";
import type { Network } from "./network.ts";
import type { Server, WorldView } from "./world_view.ts";

/** The probabilities of the faults that affect releases. */
export interface ReleaseFaults {
  /** The probability that a release is not sent. */
  lossRate: number;
  /** The probability that it is sent late. */
  delayRate: number;
  /** The probability that an attacker records it and replays it later. */
  replayRate: number;
  /** The probability that a switch fires although its agent is running. Default: 0. */
  spuriousFiringRate?: number;
}

/** The part of the simulated world that early releases need. */
export interface ReleaseWorld extends WorldView {
  readonly network: Network;
  /** Null if early releases are turned off. */
  readonly releases: ReleaseFaults | null;
}

/**
 * A late release is delayed by up to `MAX_DELAY_DETECTIONS` detection times. A recorded one is replayed `REPLAYS` times
 * within `FAULT_WINDOW_DETECTIONS` detection times, and a spurious firing comes within the same window.
 */
const MAX_DELAY_DETECTIONS = 2;
const FAULT_WINDOW_DETECTIONS = 10;
const REPLAYS = 20;

/** The early releases of the dead man's switches on one machine. */
export class EarlyReleases {
  /** Group -> the release that its switch may send. A group without an entry may not be released early. */
  readonly #allowedReleases = new Map<string, SwitchRelease>();
  /** Group -> its cloud calls that have not succeeded yet, each with the simulation time at which it was sent. */
  readonly #unconfirmedCloudCalls = new Map<string, Set<{ sentMs: number }>>();

  /** `takeDown` makes the dead man's switch of a group stop that group. */
  constructor(
    private readonly machine: Server,
    private readonly world: ReleaseWorld,
    private readonly takeDown: (group: string) => void,
  ) {}

  /**
   * Allows the group's switch to send a release, now that all resources are up. May also schedule a fault in which the
   * switch fires although the agent is running.
   */
  allowRelease(group: string): void {
    const release = this.world.releases && this.machine.engine?.switchRelease(group);
    if (!release) return;
    this.#allowedReleases.set(group, release);
    const { machine, world } = this;
    const random = world.streams(`switch ${release.incarnation} ${group} ${release.epoch}`);
    if (!world.releases?.spuriousFiringRate || !random.chance(world.releases.spuriousFiringRate)) return;
    machine.after(
      random.between(0, FAULT_WINDOW_DETECTIONS * machine.spec.timing.detectionMs),
      () => this.#fireSpuriously(release),
    );
  }

  /** Fires a switch although its agent is running. Such a switch sends no release, and notifies the agent. */
  #fireSpuriously(release: SwitchRelease): void {
    const { machine, world } = this;
    const { group } = release;
    const isInMaintenance = machine.engine?.queries.intent(group)?.frozen !== undefined || !machine.guarded(group);
    if (!world.releases?.spuriousFiringRate || this.#allowedReleases.get(group) !== release || isInMaintenance) return;
    this.forbidRelease(group);
    world.note(machine, `The dead man's switch of ${group} fires beside its agent.`);
    this.takeDown(group);
    machine.deliver({ type: "switch-fired", group });
  }

  /** Withdraws the permission to release, because a command for the group begins or its switch is gone. */
  forbidRelease(group: string): void {
    this.#allowedReleases.delete(group);
  }

  /** Withdraws all permissions, because the machine is off. */
  clear(): void {
    this.#allowedReleases.clear();
  }

  /** Records that a cloud call is sent. Returns the function to call when it has succeeded. */
  recordCloudCall(group: string): () => void {
    const [call, unconfirmed] = [
      { sentMs: this.world.nowMs },
      this.#unconfirmedCloudCalls.get(group) ?? new Set<{ sentMs: number }>(),
    ];
    this.#unconfirmedCloudCalls.set(group, unconfirmed.add(call));
    return () => void unconfirmed.delete(call);
  }

  /**
   * Records that the agent has died. Returns the function that the switch calls when the group is down. That function
   * sends the release if it was allowed, and no cloud call from the last detection time is unconfirmed.
   */
  onAgentDeath(group: string): () => void {
    const release = this.#allowedReleases.get(group);
    this.forbidRelease(group);
    const sinceMs = this.world.nowMs - this.machine.spec.timing.detectionMs;
    const hasUnconfirmedCall = [...this.#unconfirmedCloudCalls.get(group) ?? []].some(({ sentMs }) => sentMs > sinceMs);
    const { key: clusterKey } = this.machine;
    return () => release && !hasUnconfirmedCall ? this.#send(release, clusterKey) : undefined;
  }

  #send(release: SwitchRelease, clusterKey: number): void {
    const { machine, world } = this;
    const { lossRate, delayRate, replayRate } = world.releases!;
    const random = world.streams(`release ${release.incarnation} ${release.group}`);
    if (random.chance(lossRate)) return;
    const { detectionMs } = machine.spec.timing;
    const lateMs = random.chance(delayRate) ? random.between(0, MAX_DELAY_DETECTIONS * detectionMs) : 0;
    const replays = random.chance(replayRate) ? REPLAYS : 0;
    for (const to of world.machines) {
      if (to === machine || to.isImpostor) continue;
      const arrive = () => void (to.key === clusterKey && to.deliver({ type: "release", release }));
      world.network.send(machine.name, to.name, (delayMs) => world.after(lateMs + delayMs, arrive));
      for (let count = 0; count < replays; count++) {
        world.after(random.between(0, FAULT_WINDOW_DETECTIONS * detectionMs), arrive);
      }
    }
  }
}
