/**
 * Controls the power of the guests: restarts one that has rebooted, and counts the shutdowns that no event has ordered.
 */
import { happensWithin, sleep } from "../../kit/wait.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import type { Guests } from "../../kit/guests/guests.ts";
import { overdueAction } from "./sysrq.ts";

const WAIT_MS = 240_000;

/** The power switches of a site. */
export class Power implements AsyncDisposable {
  /** The machines that their manager turned off or rebooted, once for each time. */
  readonly actions: Guest[] = [];
  readonly #ordered = new Map<Guest, "off" | "reboot">();
  readonly #off = new Set<Guest>();
  readonly #running: Promise<unknown>;
  #ended = false;

  /** `overdue` finds the power actions that a guest can't take by itself. */
  constructor(private readonly guests: Guests, private readonly overdue: typeof overdueAction = overdueAction) {
    this.#running = Promise.all(guests.all.map((guest) => this.#watch(guest)));
  }

  /** Pulls the power, until {@linkcode restore}. */
  async pull(guest: Guest): Promise<void> {
    if (guest.isOn) this.#ordered.set(guest, "off");
    this.#off.add(guest);
    await guest.pullPower();
  }

  /** Reboots gracefully. Returns when the guest has shut down, or with `untilUp` when its shell answers again. */
  async reboot(guest: Guest, untilUp: boolean): Promise<void> {
    this.#ordered.set(guest, "reboot");
    // The shutdown may end the shell before it answers.
    await guest.run("systemctl reboot --no-block", 20_000).catch(() => {});
    if (!await happensWithin(WAIT_MS, () => !this.#ordered.has(guest))) {
      throw new Error(`${guest.name} does not shut down`);
    }
    if (untilUp) await guest.up("true", WAIT_MS);
  }

  /** Switches on this guest, or all that are off. */
  restore(guest?: Guest): void {
    if (guest) this.#off.delete(guest);
    else this.#off.clear();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended = true;
    await this.#running;
  }

  async #watch(guest: Guest): Promise<void> {
    for (let onSinceMs = 0; !this.#ended; await sleep(100)) {
      const ending = guest.isOn ? await this.overdue(guest, onSinceMs) : await guest.ending();
      if (ending === undefined) continue;
      const [ordered, { reboots, forced }] = [this.#ordered.get(guest), ending];
      // A hard reset during an ordered reboot is the manager's doing too.
      if (ordered === undefined || ordered === "reboot" && forced) this.actions.push(guest);
      if (ordered !== "off" && !reboots) this.#off.add(guest);
      await guest.pullPower();
      this.#ordered.delete(guest);
      const lastOutput = await guest.console(200);
      await Deno.writeTextFile(`${this.guests.directory}/${guest.name}.consoles`, `${lastOutput}\n`, { append: true });
      // The helpers of a kernel hold its disks and network cards for a moment.
      do await sleep(1_000); while (this.#off.has(guest) && !this.#ended);
      if (this.#ended) return;
      onSinceMs = Date.now();
      await guest.switchOn();
      // Its power was pulled while it was being switched on.
      if (this.#off.has(guest)) await this.pull(guest);
    }
  }
}
