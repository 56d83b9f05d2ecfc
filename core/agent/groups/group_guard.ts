/**
 * Arms, renews and disarms what stops a group if its agent dies or hangs: the dead man's switch
 * (`dead_mans_switch.ts`) and the watchdog. A frozen group has neither.
 *
 * @module
 */
import { atMost, bounded } from "../../base/deadline.ts";
import type { Failure } from "../../cluster/events.ts";
import { failureOf, rawMessageOf } from "../fault_text.ts";
import type { LocalGroup } from "./local_group.ts";
import type { StartTracking } from "./start_tracking.ts";

/** The timeout for arming or disarming the dead man's switch of a group that is up. */
export const SWITCH_TIMEOUT_MS = 10_000;

/** The dead man's switch and the watchdog of one group. */
export class GroupGuard {
  constructor(private readonly group: LocalGroup, private readonly tracking: StartTracking) {}

  /** Arms both for a frozen group that is being thawed. Returns the failure, if any. */
  async arm(signal: AbortSignal): Promise<Failure | undefined> {
    try {
      await bounded(signal, SWITCH_TIMEOUT_MS, async (within) => {
        await this.group.switch.arm(within);
        await this.group.extras.watchdog?.hold(this.group.name, within);
        await this.tracking.watchRunning(within);
      });
      return undefined;
    } catch (error) {
      // The group stays frozen, so disarm: a switch that was armed too late, or without the watchdog, would stop it.
      if (!signal.aborted) await atMost(SWITCH_TIMEOUT_MS, this.disarm());
      return failureOf(error);
    }
  }

  /** Disarms both for a group that has just been frozen, and records its definition for the next agent. */
  async freeze(): Promise<void> {
    // The disarming must not wait for the disk: a thaw may come meanwhile, and it arms the switch after that.
    await Promise.all([this.disarm(), this.#noteFrozen()]);
  }

  async #noteFrozen(): Promise<void> {
    try {
      await this.group.extras.frozen?.save(this.group.config);
    } catch (error) {
      this.group.extras.report?.({ kind: "freeze-not-noted", group: this.group.name, message: rawMessageOf(error) });
    }
  }

  /** Disarms the dead man's switch, and the watchdog, of a group that is down or frozen. */
  disarm(): Promise<void> {
    this.group.extras.watchdog?.release(this.group.name);
    return this.group.switch.disarm();
  }

  /** Replaces the dead man's switch by one with the current timing and servers. Returns the failure, if any. */
  async renew(signal: AbortSignal): Promise<Failure | undefined> {
    try {
      await bounded(signal, SWITCH_TIMEOUT_MS, (within) => this.group.switch.renew(within));
      return undefined;
    } catch (error) {
      return failureOf(error);
    }
  }

  /**
   * Makes the switch follow the lease again. If that fails, the stop continues without a switch, because it only takes
   * things down.
   */
  async followLeaseAgain(signal: AbortSignal): Promise<void> {
    try {
      await bounded(signal, SWITCH_TIMEOUT_MS, (within) => this.group.switch.followLeaseAgain(within));
    } catch (error) {
      if (!signal.aborted) {
        this.group.extras.report?.({ kind: "switch-lost", group: this.group.name, message: rawMessageOf(error) });
      }
    }
  }
}
