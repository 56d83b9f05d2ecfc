/**
 * Controls the power of the guests: restarts one that has rebooted, and counts the shutdowns that no event has ordered.
 */
import { Loops } from "../../kit/loops.ts";
import { sleep, until } from "../../kit/wait.ts";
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
  readonly #loops = new Loops();

  /** `overdue` finds the power actions that a guest can't take by itself. */
  constructor(private readonly guests: Guests, private readonly overdue: typeof overdueAction = overdueAction) {
    for (const guest of guests.all) this.#loops.start(() => this.#watch(guest));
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
    await until(`${guest.name} shuts down`, () => !this.#ordered.has(guest), { withinMs: WAIT_MS, everyMs: 20 });
    if (untilUp) await guest.up("true", WAIT_MS);
  }

  /** Switches on this guest, or all that are off. */
  restore(guest?: Guest): void {
    if (guest) this.#off.delete(guest);
    else this.#off.clear();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loops[Symbol.asyncDispose]();
  }

  async #watch(guest: Guest): Promise<void> {
    const { signal } = this.#loops;
    for (let onSinceMs = 0; !signal.aborted; await sleep(100)) {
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
      do await sleep(1_000); while (this.#off.has(guest) && !signal.aborted);
      if (signal.aborted) return;
      onSinceMs = Date.now();
      await guest.switchOn();
      // Its power was pulled while it was being switched on.
      if (this.#off.has(guest)) await this.pull(guest);
    }
  }
}
