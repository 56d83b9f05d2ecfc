/**
 * Self-fencing on a simulated machine, whose services and addresses are files.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { delay } from "../../base/deadline.ts";
import type { DroppedAddress, ServiceFence } from "../fencing.ts";

/** The content of a paused service's state file. */
export const PAUSED = "paused";
const CHECK_EVERY_MS = 100;

export class SimulatedFence implements ServiceFence {
  readonly file = undefined;
  readonly unpausable = undefined;

  constructor(private readonly stateFile: string) {}

  refresh(): Promise<void> {
    return Promise.resolve();
  }

  freeze(): void {
    if (this.#state !== PAUSED) this.#change("running", PAUSED);
  }

  confirm(): Promise<void> {
    return Promise.resolve();
  }

  async hold(signal: AbortSignal): Promise<string> {
    while (this.#state === PAUSED) await delay(CHECK_EVERY_MS, signal);
    return "another program resumed or stopped the paused service";
  }

  thaw(): void {
    this.#change(PAUSED, "running");
  }

  kill(): boolean {
    if (this.#state !== "missing") Deno.writeTextFileSync(this.stateFile, "stopped");
    return true;
  }

  get #state(): string {
    return existsSync(this.stateFile) ? Deno.readTextFileSync(this.stateFile).trim() : "missing";
  }

  #change(from: string, to: string): void {
    if (this.#state !== from) throw new Error(`the service is ${this.#state}`);
    Deno.writeTextFileSync(this.stateFile, to);
  }
}

/** Removes an address from the interfaces in `directory`. */
export function dropAddress(directory: string, ip: string): DroppedAddress {
  const fileOn = (nic: string) => join(directory, nic, "addresses", ip);
  const nics = [...Deno.readDirSync(directory)].map(({ name }) => name).filter((nic) => existsSync(fileOn(nic)));
  for (const nic of nics) Deno.removeSync(fileOn(nic));
  return { nics, restore: () => nics.forEach((nic) => Deno.writeTextFileSync(fileOn(nic), "")) };
}
