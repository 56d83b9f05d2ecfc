/**
 * A guest: a real Linux kernel as a process of this machine (user-mode Linux), with disks that are files.
 *
 * @module
 */
import { join } from "node:path";
import { run, signalTo, sleep, until } from "../../lab/commands.ts";
import { addressOf, port } from "./network.ts";
import { type Answer, runIn } from "./shell.ts";

/**
 * The program that starts as process 1. `script` is up in 4 s and has only a shell and DRBD; `systemd` takes 15 s and
 * is what a server has, with systemd-networkd on the network cards.
 */
export type Init = "script" | "systemd";

/** The parts of a guest. */
export interface GuestParts {
  /** 1 to 9. Its name is `n1`, its address 10.77.0.1. */
  number: number;
  init: Init;
  memoryMb: number;
  /** The folder of the lab. Guests see it at `/host`. */
  folder: string;
  /** The root file system, which stays as it is: each guest keeps its changes in a file of its own. */
  image: string;
  /** The sizes of its empty disks, `/dev/ubdb` and on, in megabytes. They keep their content until the lab ends. */
  disksMb: readonly number[];
}

/** The variable with the number of a lab among those that run at once. Their guests get different processors. */
export const JOB = "BATON_LAB_JOB";

/** The kernel and its init are up within this, also on a very busy machine. In milliseconds. */
const BOOT_MS = 300_000;
/** The time for a condition, unless its caller says otherwise. In milliseconds. */
const UP_MS = 120_000;
/** The time for a command, unless its caller says otherwise. In milliseconds. */
const COMMAND_MS = 60_000;

/** Returns a command of bash that waits without starting a program each time, which is slow in a guest. */
export function pauseIn(seconds: number): string {
  return `[ -p /run/lab.idle ] || mkfifo /run/lab.idle; read -t ${seconds} <>/run/lab.idle || :`;
}

/** One guest. */
export class Guest {
  readonly name: string;
  /** Its address on the interconnect. */
  readonly ip: string;
  #process: Deno.ChildProcess | null = null;
  #ended = false;

  constructor(private readonly parts: GuestParts) {
    this.name = `n${parts.number}`;
    this.ip = addressOf(parts.number);
  }

  get number(): number {
    return this.parts.number;
  }

  /** The process of its kernel. Throws while it is off. */
  get pid(): number {
    if (this.#process === null) throw new Error(`${this.name} is off`);
    return this.#process.pid;
  }

  /** False when its kernel has ended, for whatever reason. */
  get isOn(): boolean {
    return this.#process !== null && !this.#ended;
  }

  /** Switches it on, with the disks as they are. Resolves when its shell answers and its init is done. */
  async start(): Promise<void> {
    await this.switchOn();
    const isUp = "systemctl is-system-running --wait | grep -qE '^(running|degraded)'";
    await this.up(this.parts.init === "systemd" ? isUp : "true", BOOT_MS);
  }

  /** Switches it on, and does not wait for the boot. */
  async switchOn(): Promise<void> {
    if (this.#process) throw new Error(`${this.name} is on already`);
    const console = join(this.parts.folder, `${this.name}.console`);
    // The kernel leads a process group with everything that runs in it.
    this.#process = new Deno.Command("sh", {
      args: [
        "-c",
        'ulimit -c 0; exec "$@" >"$0" 2>&1',
        console,
        ...this.#pinned(),
        "linux.uml",
        ...await this.#kernelLine(),
      ],
      // Where the kernel puts the memory of the guest: on a disk it would be slow.
      env: { TMPDIR: "/dev/shm" },
      stdin: "null",
      stdout: "null",
      stderr: "null",
      detached: true,
    }).spawn();
    this.#ended = false;
    void this.#process.status.finally(() => this.#ended = true);
  }

  /** Waits until `condition`, a command of bash, succeeds in the guest. Throws when it takes longer than `withinMs`. */
  async up(condition: string, withinMs = UP_MS): Promise<void> {
    const endsAt = performance.now() + withinMs;
    let last = "no answer";
    // The guest itself looks again and again: a command from here costs more than most conditions.
    const looking = `until { ${condition}; } >/run/lab.seen 2>&1; do ${pauseIn(0.5)}; done`;
    while (performance.now() < endsAt) {
      try {
        if ((await this.try(looking, endsAt - performance.now())).status === 0) return;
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

  /** Runs a command that may fail. Status 124 says that it was ended at its deadline. */
  try(command: string, withinMs = COMMAND_MS): Promise<Answer> {
    return runIn(addressOf(this.parts.number, "shell"), command, withinMs);
  }

  /** Writes a file of the guest, and the folders above it. */
  async write(path: string, text: string, mode = "644"): Promise<void> {
    const coded = new TextEncoder().encode(text).toBase64();
    await this.run(`mkdir -p "$(dirname ${path})" && echo ${coded} | base64 -d >${path} && chmod ${mode} ${path}`);
  }

  /** Starts units, now and at each boot. It does not wait for them, and does without the slow reloads of `enable`. */
  async enable(units: string): Promise<void> {
    await this.run(
      `systemctl -q --no-reload add-wants multi-user.target ${units} && systemctl start --no-block ${units} && sync`,
    );
  }

  /** Changes with each boot. */
  async bootId(): Promise<string> {
    return (await this.run("cat /proc/sys/kernel/random/boot_id")).trim();
  }

  /** Pulls its power: nothing in it gets to do anything more. */
  async pullPower(): Promise<void> {
    if (this.#process === null) return;
    signalTo(-this.#process.pid, "SIGKILL");
    await this.#process.status;
    this.#process = null;
  }

  /** Crashes the kernel. Nothing is written any more, and the guest is off. */
  async panic(): Promise<void> {
    await this.run("echo 1 >/proc/sys/kernel/sysrq; (sleep 0.2; echo c >/proc/sysrq-trigger) >/dev/null 2>&1 &");
    await this.off(10_000);
  }

  /** Stops it as a hypervisor does: its clocks stand still too. */
  freeze(): void {
    signalTo(this.pid, "SIGSTOP");
  }

  /** Lets it go on. */
  thaw(): void {
    signalTo(this.pid, "SIGCONT");
  }

  /** Waits until it has switched itself off. Throws when it has not within `withinMs`. */
  async off(withinMs: number): Promise<void> {
    const process = this.#process;
    if (process === null) return;
    if (!await until(withinMs, () => this.#ended)) {
      throw new Error(`${this.name} is still on after ${withinMs} ms\n${await this.console(30)}`);
    }
    // What its kernel has left of its processes.
    signalTo(-process.pid, "SIGKILL");
    this.#process = null;
  }

  /**
   * Waits until it has begun to start itself again, and until it is up. Throws when it stays on, or off. The program
   * that is its kernel can't do the second half of that with its network cards open, so it ends, and this starts it.
   */
  async reboots(withinMs: number): Promise<void> {
    await this.off(withinMs);
    const last = await this.console(3);
    if (!/Restarting system|sysrq: Resetting/.test(last)) throw new Error(`${this.name} is off: ${last}`);
    await this.start();
  }

  /** The last lines of its console since it was switched on. */
  async console(lines: number): Promise<string> {
    const text = await Deno.readTextFile(join(this.parts.folder, `${this.name}.console`)).catch(() => "no console");
    return text.trim().split("\n").slice(-lines).join("\n");
  }

  /** The file of this machine that is disk `index` of the guest; 0 is `/dev/ubdb`. */
  diskFile(index: number): string {
    return join(this.parts.folder, `${this.name}.disk${index}`);
  }

  /** Gives disk `index` one partition, or gives that another size. It keeps its id and its content. */
  async partition(index: number, sizeMb: number): Promise<void> {
    const file = this.diskFile(index);
    const disk = `/dev/ubd${String.fromCharCode("b".charCodeAt(0) + index)}`;
    const exists = (await this.try(`test -b ${disk}1`)).status === 0;
    await run(
      ["sfdisk", "--quiet", "--no-reread", "--no-tell-kernel", ...exists ? ["-N1"] : [], file],
      `,${sizeMb}M\n`,
    );
    await this.run(`blockdev --flushbufs ${disk} && partx --update ${disk} && udevadm settle`);
  }

  /** Each system call of a guest is a switch between two processes here, which is much cheaper on one processor. */
  #pinned(): string[] {
    const allowed = /^Cpus_allowed_list:\s*(.*)$/m.exec(Deno.readTextFileSync("/proc/self/status"))![1]!;
    const processors = allowed.split(",").flatMap((range) => {
      const [first = 0, last = first] = range.split("-").map(Number);
      return Array.from({ length: last - first + 1 }, (_, index) => first + index);
    });
    const turn = this.number + Number(Deno.env.get(JOB) ?? 0);
    return ["taskset", "--cpu-list", String(processors[turn % processors.length])];
  }

  async #kernelLine(): Promise<string[]> {
    const { number, init, memoryMb, folder, image, disksMb } = this.parts;
    const disks: string[] = [];
    for (const [index, sizeMb] of disksMb.entries()) {
      const path = this.diskFile(index);
      using file = await Deno.open(path, { create: true, write: true });
      if ((await file.stat()).size === 0) await file.truncate(sizeMb * 2 ** 20);
      disks.push(`ubd${index + 1}=${path}`);
    }
    // Without `gro=1` the kernel drops large segments, and a copy runs at 0.04 MB/s.
    const card = (index: number, link: "interconnect" | "mirror" | "shell") =>
      `vec${index}:transport=tap,ifname=${port(link, number)},depth=128,gro=1,mac=52:54:00:7${7 + index}:00:0${number}`;
    return [
      `mem=${memoryMb}M`,
      `umid=${this.name}`,
      `uml_dir=${folder}/`,
      `ubd0=${join(folder, `${this.name}.root`)},${image}`,
      ...disks,
      ...["root=/dev/ubda", "rw", "quiet", "noreboot"],
      ...[card(0, "interconnect"), card(1, "mirror"), card(2, "shell")],
      ...["con=null", "con0=null,fd:1", "con1=null"],
      ...[`lab.name=${this.name}`, `lab.number=${number}`, `lab.folder=${folder}`],
      ...(init === "script" ? ["init=/opt/lab/init"] : ["systemd.show_status=0", "systemd.firstboot=no"]),
    ];
  }
}
