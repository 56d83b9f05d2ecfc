/**
 * Links mock instances to the processes that simulate them. The process exits before EC2 reports the instance as
 * stopped, and starts before EC2 reports it as running.
 *
 * @module
 */
import type { Instance, InstanceState, Region } from "./model.ts";

/** Turns the process that simulates an instance on or off. EC2 shows the new state after that. */
export type Power = (instanceId: string, power: "on" | "off") => void | Promise<void>;

/** The parts of the sandbox that this module needs. */
export interface PowerParts {
  power: Power;
  now: () => number;
  /** Returns false when the sandbox closes before the time has passed. */
  wait: (ms: number) => Promise<boolean>;
}

const POWER: Partial<Record<InstanceState, "on" | "off">> = { running: "on", stopped: "off", terminated: "off" };

/** Returns a function that follows the changes of a region. Call it after every change. */
export function followInstances({ power, now, wait }: PowerParts): (region: Region) => void {
  const follow = async (instance: Instance) => {
    const transition = instance.transitions[0];
    const wanted = transition && POWER[transition.state];
    if (!transition || !wanted || transition.held !== undefined) return;
    transition.held = true;
    // Replaced meanwhile by another stop or start, which has its own follower.
    if (!await wait(Math.max(0, transition.at - now())) || instance.transitions[0] !== transition) return;
    await power(instance.id, wanted);
    transition.held = false;
  };
  return (region) => {
    for (const instance of region.instances) {
      // If the machine could not be turned off, its instance stays in transition, like one that is stuck.
      follow(instance).catch(() => {});
    }
  };
}
