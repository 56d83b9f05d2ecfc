/** The power of the guests: boots one again that has rebooted, and counts the shutdowns that no event has ordered. */
import { sleep, until } from "../../lab/commands.ts";
import type { Guest } from "../lab/guest.ts";
import type { Guests } from "../lab/guests.ts";

const REBOOTED = /Restarting system|sysrq: Resetting/;
const WAIT_MS = 240_000;

/** The power switches of a site. */
export class Power implements AsyncDisposable {
  /** How often a machine was turned off or rebooted by its manager. */
  actions = 0;
  readonly #ordered = new Set<Guest>();
  readonly #off = new Set<Guest>();
  readonly #running: Promise<unknown>;
  #ended = false;

  constructor(private readonly guests: Guests) {
    this.#running = Promise.all(guests.all.map((guest) => this.#watch(guest)));
  }

  /** Pulls the power, until {@linkcode restore}. */
  async pull(guest: Guest): Promise<void> {
    this.#ordered.add(guest);
    await guest.pullPower();
  }

  /** Reboots gracefully. Returns when the guest has shut down, or with `untilUp` when its shell answers again. */
  async reboot(guest: Guest, untilUp: boolean): Promise<void> {
    this.#ordered.add(guest);
    // The shutdown may end the shell before it answers.
    await guest.run("systemctl reboot --no-block", 20_000).catch(() => {});
    if (!await until(WAIT_MS, () => !this.#ordered.has(guest))) throw new Error(`${guest.name} does not shut down`);
    if (untilUp) await guest.up("true", WAIT_MS);
  }

  /** Switches on what is off. */
  restore(): void {
    this.#off.clear();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended = true;
    await this.#running;
  }

  async #watch(guest: Guest): Promise<void> {
    for (; !this.#ended; await sleep(100)) {
      if (guest.isOn) continue;
      const lastWords = await guest.console(200);
      // A hard reset during an ordered reboot is the manager's doing too.
      if (!this.#ordered.delete(guest) || lastWords.includes("sysrq: ")) this.actions++;
      if (!REBOOTED.test(lastWords)) this.#off.add(guest);
      await Deno.writeTextFile(`${this.guests.folder}/${guest.name}.consoles`, `${lastWords}\n`, { append: true });
      await guest.pullPower();
      // The helpers of the old kernel hold its disks and network cards for a moment.
      do await sleep(1_000); while (this.#off.has(guest) && !this.#ended);
      if (!this.#ended) await guest.switchOn();
    }
  }
}
