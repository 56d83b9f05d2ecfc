/**
 * A guest: a server that a lab runs on this machine, either as a container or with a kernel of its own.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { happensWithin, sleep } from "../wait.ts";
import { addressOf } from "./network.ts";
import { type Answer, runIn } from "./shell.ts";

/** How a guest was powered off. */
export interface Ending {
  /** True if it wants to start again. The lab has to do that for it. */
  reboots: boolean;
  /** True if it did not stop its services first. */
  forced: boolean;
}

/** A guest is up within this, also on a very busy machine. In milliseconds. */
const BOOT_MS = 300_000;
/** The default timeout of a wait for a condition. */
const UP_MS = 120_000;
/** The default timeout of a command. */
const COMMAND_MS = 60_000;

/** Returns a bash command that sleeps without starting a program, which is slow in user-mode Linux. */
export function sleepCommand(seconds: number): string {
  return `[ -p /run/lab.idle ] || mkfifo /run/lab.idle; read -t ${seconds} <>/run/lab.idle || :`;
}

function writing(path: string, text: string, mode: string): string {
  const coded = new TextEncoder().encode(text).toBase64();
  return `mkdir -p ${dirname(path)} && echo ${coded} | base64 -d >${path} && chmod ${mode} ${path}`;
}

/** One guest. */
export abstract class Guest {
  readonly name: string;
  /** Its address on the interconnect. */
  readonly ip: string;
  /** A command that succeeds once the boot is complete. */
  protected booted = "systemctl is-system-running --wait | grep -qE '^(running|degraded)'";
  #process: Deno.ChildProcess | null = null;
  #ended = false;
  #killing: Promise<void> | undefined;

  /**
   * @param number 1 to 9. Guest 1 has the name `n1` and the address 10.77.0.1.
   * @param directory The directory of the lab, which the guest sees at `/host`.
   */
  constructor(readonly number: number, protected readonly directory: string) {
    this.name = `n${number}`;
    this.ip = addressOf(number);
  }

  /** Starts the process that lives as long as the guest has power. Its output goes to the file `console`. */
  protected abstract boot(console: string): Promise<Deno.ChildProcess>;

  /** Kills everything in the guest at once, and frees what {@linkcode boot} allocated. */
  protected abstract kill(process: Deno.ChildProcess): Promise<void>;

  /** Returns how it ended. Call this while it is off. */
  abstract ending(): Promise<Ending>;

  /** The ID of its process on this machine, which changes with each boot. Throws while it is off. */
  get pid(): number {
    if (this.#process === null) throw new Error(`${this.name} is off`);
    return this.#process.pid;
  }

  /** False once it is off, for whatever reason. */
  get isOn(): boolean {
    return this.#process !== null && !this.#ended;
  }

  /** Switches it on, with the disks as they are. Resolves when its shell answers and its init is done. */
  async start(): Promise<void> {
    await this.switchOn();
    await this.up(this.booted, BOOT_MS);
  }

  /** Switches it on, and does not wait for the boot. */
  async switchOn(): Promise<void> {
    if (this.#process) throw new Error(`${this.name} is on already`);
    this.#process = await this.boot(join(this.directory, `${this.name}.console`));
    this.#ended = false;
    void this.#process.status.finally(() => this.#ended = true);
  }

  /** Waits until `condition`, a command of bash, succeeds in the guest. Throws when it takes longer than `withinMs`. */
  async up(condition: string, withinMs = UP_MS): Promise<void> {
    const endsAt = performance.now() + withinMs;
    let last = "no answer";
    // The guest polls by itself, because sending it a command costs more than most conditions.
    const polling = `until { ${condition}; } >/run/lab.seen 2>&1; do ${sleepCommand(0.5)}; done`;
    while (performance.now() < endsAt) {
      try {
        if ((await this.try(polling, endsAt - performance.now())).status === 0) return;
        last = await this.run("cat /run/lab.seen");
      } catch (error) {
        last = (error as Error).message;
        await sleep(100);
      }
    }
    throw new Error(
      `${this.name}: not within ${withinMs} ms: ${condition} (${last.trim()})\n${await this.console(30)}`,
    );
  }

  /** Runs a command of bash in the guest, and returns what it printed. Throws when it fails or takes longer. */
  async run(command: string, withinMs = COMMAND_MS): Promise<string> {
    const { status, out, err } = await this.try(command, withinMs);
    if (status !== 0) throw new Error(`${this.name}: "${command}" ended with ${status}: ${err.trim() || out.trim()}`);
    return out;
  }

  /** Runs a command that may fail. Status 124 means that it was killed at its deadline. */
  try(command: string, withinMs = COMMAND_MS): Promise<Answer> {
    return runIn(addressOf(this.number, "shell"), command, withinMs);
  }

  /** Writes a file in the guest, and creates its parent directories. */
  async write(path: string, text: string, mode = "644"): Promise<void> {
    await this.run(writing(path, text, mode));
  }

  /** Writes text files by their paths, in one command. Those that begin with `#!` are executable. */
  async writeAll(files: Readonly<Record<string, string>>): Promise<void> {
    const writes = Object.entries(files).map(([path, text]) =>
      writing(path, text, text.startsWith("#!") ? "755" : "644")
    );
    await this.run(writes.join(" &&\n"));
  }

  /** Starts units, now and at each boot. It does not wait for them, and does without the slow reloads of `enable`. */
  async enable(units: string): Promise<void> {
    await this.run(
      `systemctl -q --no-reload add-wants multi-user.target ${units} && systemctl start --no-block ${units}`,
    );
    await this.sync();
  }

  /** Makes all writes survive a loss of power. */
  abstract sync(): Promise<void>;

  /** Changes with each boot. */
  async bootId(): Promise<string> {
    return (await this.run("cat /proc/sys/kernel/random/boot_id")).trim();
  }

  /** Cuts its power, without any shutdown. */
  async pullPower(): Promise<void> {
    const process = this.#process;
    if (process === null) return;
    await (this.#killing ??= this.kill(process).then(() => process.status).then(() => {
      this.#process = null;
      this.#killing = undefined;
    }));
  }

  /** Waits until it has switched itself off. Throws when it has not within `withinMs`. */
  async off(withinMs: number): Promise<void> {
    if (!await happensWithin(withinMs, () => !this.isOn)) {
      throw new Error(`${this.name} is still on after ${withinMs} ms\n${await this.console(30)}`);
    }
    await this.pullPower();
  }

  /** Waits until it has rebooted itself, and until it is up. Throws when it stays on, or off. */
  async reboots(withinMs: number): Promise<void> {
    await this.off(withinMs);
    if (!(await this.ending()).reboots) throw new Error(`${this.name} is off: ${await this.console(3)}`);
    await this.start();
  }

  /** The last lines of its console since it was switched on. */
  async console(lines: number): Promise<string> {
    const text = await Deno.readTextFile(join(this.directory, `${this.name}.console`)).catch(() => "no console");
    return text.trim().split("\n").slice(-lines).join("\n");
  }
}
