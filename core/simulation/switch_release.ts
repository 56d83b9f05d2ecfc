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
  fails: number;
  /** The probability that it is sent late. */
  late: number;
  /** The probability that an attacker records it and replays it later. */
  recorded: number;
  /** The probability that a switch fires although its agent is running. Default: 0. */
  fires?: number;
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
const WINDOW_DETECTIONS = 10;
const REPLAYS = 20;

/** The early releases of the dead man's switches on one machine. */
export class SwitchReleases {
  /** Group -> the release that its switch may send. A group without an entry may not be released early. */
  readonly #settled = new Map<string, SwitchRelease>();
  /** Group -> its cloud calls that have not succeeded yet, each with the simulation time at which it was sent. */
  readonly #unconfirmedChanges = new Map<string, Set<{ sentMs: number }>>();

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
  settle(group: string): void {
    const release = this.world.releases && this.machine.engine?.switchRelease(group);
    if (!release) return;
    this.#settled.set(group, release);
    const { machine, world } = this;
    const random = world.streams(`switch ${release.incarnation} ${group} ${release.epoch}`);
    if (!world.releases?.fires || !random.chance(world.releases.fires)) return;
    machine.after(
      random.between(0, WINDOW_DETECTIONS * machine.spec.timing.detectionMs),
      () => this.#fireSpuriously(release),
    );
  }

  /** Fires a switch although its agent is running. Such a switch sends no release, and notifies the agent. */
  #fireSpuriously(release: SwitchRelease): void {
    const { machine, world } = this;
    const { group } = release;
    const isFrozen = machine.engine?.queries.intent(group)?.frozen !== undefined || !machine.guarded(group);
    if (!world.releases?.fires || this.#settled.get(group) !== release || isFrozen) return;
    this.unsettle(group);
    world.note(machine, `The dead man's switch of ${group} fires beside its agent.`);
    this.takeDown(group);
    machine.deliver({ type: "switch-fired", group });
  }

  /** Withdraws the permission to release, because a command for the group begins or its switch is gone. */
  unsettle(group: string): void {
    this.#settled.delete(group);
  }

  /** Withdraws all permissions, because the machine is off. */
  clear(): void {
    this.#settled.clear();
  }

  /** Records that a cloud call is sent. Returns the function to call when it has succeeded. */
  sent(group: string): () => void {
    const [call, open] = [
      { sentMs: this.world.nowMs },
      this.#unconfirmedChanges.get(group) ?? new Set<{ sentMs: number }>(),
    ];
    this.#unconfirmedChanges.set(group, open.add(call));
    return () => void open.delete(call);
  }

  /**
   * Records that the agent has died. Returns the function that the switch calls when the group is down. That function
   * sends the release if it was allowed, and no cloud call from the last detection time is unconfirmed.
   */
  died(group: string): () => void {
    const release = this.#settled.get(group);
    this.unsettle(group);
    const sinceMs = this.world.nowMs - this.machine.spec.timing.detectionMs;
    const isOpen = [...this.#unconfirmedChanges.get(group) ?? []].some(({ sentMs }) => sentMs > sinceMs);
    const { key } = this.machine;
    return () => release && !isOpen ? this.#send(release, key) : undefined;
  }

  #send(release: SwitchRelease, key: number): void {
    const { machine, world } = this;
    const { fails, late, recorded } = world.releases!;
    const random = world.streams(`release ${release.incarnation} ${release.group}`);
    if (random.chance(fails)) return;
    const { detectionMs } = machine.spec.timing;
    const lateMs = random.chance(late) ? random.between(0, MAX_DELAY_DETECTIONS * detectionMs) : 0;
    const replays = random.chance(recorded) ? REPLAYS : 0;
    for (const to of world.machines) {
      if (to === machine || to.isImpostor) continue;
      const arrive = () => void (to.key === key && to.deliver({ type: "release", release }));
      world.network.send(machine.name, to.name, (delayMs) => world.after(lateMs + delayMs, arrive));
      for (let count = 0; count < replays; count++) {
        world.after(random.between(0, WINDOW_DETECTIONS * detectionMs), arrive);
      }
    }
  }
}
