/**
 * Simulates the early release by a dead man's switch: once it has stopped the group of a dead agent, it notifies the
 * other servers, so that they need not wait for the detection time. As in the real agent, a switch may send a release
 * only while its group is up, with no command in flight and no unconfirmed change in the cloud.
 *
 * @module
 */
import type { SwitchRelease } from "../cluster/protocol/message.ts";
import type { Network } from "./network.ts";
import type { Server, WorldView } from "./world_view.ts";

/** The shares of releases that are not sent, that are sent late, and that an attacker records and replays. */
export interface ReleaseFaults {
  fails: number;
  late: number;
  recorded: number;
  /** The share of switches that fire although their agent is running. Default: none. */
  fires?: number;
}

/** The world as a switch sees it. */
export interface ReleaseWorld extends WorldView {
  readonly network: Network;
  /** Null: no switch releases its group. */
  readonly releases: ReleaseFaults | null;
}

/**
 * A late release is delayed by up to `MAX_DELAY_DETECTIONS` detection times. A recorded one is replayed `REPLAYS` times
 * within `WINDOW_DETECTIONS` detection times.
 */
const MAX_DELAY_DETECTIONS = 2;
const WINDOW_DETECTIONS = 10;
const REPLAYS = 20;

/** The releases on one machine. */
export class SwitchReleases {
  readonly #settled = new Map<string, SwitchRelease>();
  /** Group -> the true times at which its cloud changes were sent that have not succeeded yet. */
  readonly #unconfirmedChanges = new Map<string, Set<{ sentMs: number }>>();

  /** `takeDown` runs the commands of a group's switch. */
  constructor(
    private readonly machine: Server,
    private readonly world: ReleaseWorld,
    private readonly takeDown: (group: string) => void,
  ) {}

  /** Records that all resources of the group are up, so that its switch may send a release. */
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

  /** Fires a delayed switch although its agent is running. It sends no release, and notifies the agent. */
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

  /** Withdraws the release, because a command for the group begins or its switch is gone. */
  unsettle(group: string): void {
    this.#settled.delete(group);
  }

  /** Records that the machine is off. */
  clear(): void {
    this.#settled.clear();
  }

  /** Records that a change is sent to the cloud. Returns the function to call when it has succeeded. */
  sent(group: string): () => void {
    const [call, open] = [
      { sentMs: this.world.nowMs },
      this.#unconfirmedChanges.get(group) ?? new Set<{ sentMs: number }>(),
    ];
    this.#unconfirmedChanges.set(group, open.add(call));
    return () => void open.delete(call);
  }

  /** Records that the agent has died. Returns the function that the switch calls when the group is down. */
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
