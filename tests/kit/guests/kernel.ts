/**
 * A guest with a real Linux kernel, which runs as a process of this machine (user-mode Linux). Its disks are files.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { builtOnce } from "../cache.ts";
import { run, signalTo } from "../commands.ts";
import type { Tools } from "../tools.ts";
import { type Ending, Guest } from "./guest.ts";
import { GUEST_TOOLS, Guests } from "./guests.ts";
import type { Recipe } from "./image.ts";
import { kernelImage } from "./kernel_image.ts";
import { hardwareAddress, port } from "./network.ts";

/** The programs that kernels need on this machine. */
export const KERNEL_TOOLS: Tools = {
  ...GUEST_TOOLS,
  "linux.uml": "user-mode-linux",
  "mkfs.ext4": "e2fsprogs",
  "cc": "gcc",
};

/**
 * The program that starts as process 1. `script` is up in 4 s and has only a shell and DRBD; `systemd` takes 15 s and
 * is what a server has, with systemd-networkd on the network cards.
 */
export type Init = "script" | "systemd";

/** The variable with the number of a lab among those that run at once. Their guests get different processors. */
export const JOB = "BATON_LAB_JOB";

/** The variable that names another user-mode Linux than Debian's. */
const KERNEL = "BATON_LAB_KERNEL";

/** The options for starting guests. */
export interface Wanted {
  /** How many; default 1. */
  guests?: number;
  /** Default `script`. */
  init?: Init;
  /** Default 512: the executable of Baton needs 100. */
  memoryMb?: number;
  /** The sizes of the empty disks of each, `/dev/ubdb` and on, in megabytes; default none. */
  disksMb?: readonly number[];
  /** Default: that of the small image. */
  recipe?: Recipe;
}

interface Hardware extends Required<Pick<Wanted, "guests" | "init" | "memoryMb" | "disksMb">> {
  /** The root file system, which stays as it is: each guest keeps its changes in a file of its own. */
  image: string;
  /** A library for the kernel's process; empty if it needs none. */
  preload: string;
}

/** Returns the library that the kernel needs on a processor with AMX, and builds it once. */
async function preloaded(): Promise<string> {
  if (!Deno.readTextFileSync("/proc/cpuinfo").includes("amx_tile")) return "";
  const source = await Deno.readTextFile(new URL("./large_xstate.c", import.meta.url));
  return await builtOnce(
    `xstate-${createHash("sha256").update(source).digest("hex").slice(0, 16)}.so`,
    async (directory) => {
      const library = join(directory, "library");
      await run(["cc", "-std=gnu23", "-O2", "-shared", "-fPIC", "-o", library, "-x", "c", "-"], source);
      return library;
    },
  );
}

/** Starts guests with kernels of their own, and waits until they are up. */
export async function startKernels(wanted: Wanted): Promise<Guests<Kernel>> {
  const { guests = 1, init = "script", memoryMb = 512, disksMb = [], recipe } = wanted;
  const hardware = { guests, init, memoryMb, disksMb, image: await kernelImage(recipe), preload: await preloaded() };
  return await Guests.start(guests, "taps", (number, directory) => new Kernel(number, directory, hardware));
}

/** One such guest. */
export class Kernel extends Guest {
  constructor(number: number, directory: string, private readonly hardware: Hardware) {
    super(number, directory);
    if (hardware.init === "script") this.booted = "true";
  }

  protected async boot(console: string): Promise<Deno.ChildProcess> {
    // The kernel leads a process group with everything that runs in it.
    return new Deno.Command("sh", {
      args: [
        "-c",
        'ulimit -c 0; exec "$@" >"$0" 2>&1',
        console,
        ...this.#pinned(),
        ...["env", `LD_PRELOAD=${this.hardware.preload}`, Deno.env.get(KERNEL) || "linux.uml"],
        ...await this.#kernelLine(),
      ],
      // Where the kernel puts the memory of the guest: on a disk it would be slow.
      env: { TMPDIR: "/dev/shm" },
      stdin: "null",
      stdout: "null",
      stderr: "null",
      detached: true,
    }).spawn();
  }

  protected kill({ pid }: Deno.ChildProcess): Promise<void> {
    signalTo(-pid, "SIGKILL");
    return Promise.resolve();
  }

  async ending(): Promise<Ending> {
    const lastOutput = await this.console(200);
    return { reboots: /Restarting system|sysrq: Resetting/.test(lastOutput), forced: lastOutput.includes("sysrq: ") };
  }

  async sync(): Promise<void> {
    await this.run("sync");
  }

  /** Crashes the kernel. Nothing is written any more, and the guest is off. */
  async panic(): Promise<void> {
    await this.run("echo 1 >/proc/sys/kernel/sysrq; (sleep 0.2; echo c >/proc/sysrq-trigger) >/dev/null 2>&1 &");
    await this.off(10_000);
  }

  /** Pauses the guest as a hypervisor does: its clocks stop too. */
  freeze(): void {
    signalTo(this.pid, "SIGSTOP");
  }

  /** Resumes the guest. */
  thaw(): void {
    signalTo(this.pid, "SIGCONT");
  }

  /** The file of this machine that is disk `index` of the guest; 0 is `/dev/ubdb`. */
  diskFile(index: number): string {
    return join(this.directory, `${this.name}.disk${index}`);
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
    // Kernels share a processor only if there are too few. Each round is shifted, because the first guest is the busiest.
    const earlier = Number(Deno.env.get(JOB) ?? 0) * this.hardware.guests;
    const turn = this.number + earlier + Math.floor(earlier / processors.length);
    return ["taskset", "--cpu-list", String(processors[turn % processors.length])];
  }

  async #kernelLine(): Promise<string[]> {
    const { number, directory, hardware: { init, memoryMb, image, disksMb } } = this;
    const disks: string[] = [];
    for (const [index, sizeMb] of disksMb.entries()) {
      const path = this.diskFile(index);
      using file = await Deno.open(path, { create: true, write: true });
      if ((await file.stat()).size === 0) await file.truncate(sizeMb * 2 ** 20);
      disks.push(`ubd${index + 1}=${path}`);
    }
    // Without `gro=1` the kernel drops large segments, and a copy runs at 0.04 MB/s.
    const card = (index: number, link: "interconnect" | "mirror" | "shell") =>
      `vec${index}:transport=tap,ifname=${port(link, number)},depth=128,gro=1,mac=${hardwareAddress(link, number)}`;
    return [
      `mem=${memoryMb}M`,
      `umid=${this.name}`,
      `uml_dir=${directory}/`,
      `ubd0=${join(directory, `${this.name}.root`)},${image}`,
      ...disks,
      ...["root=/dev/ubda", "rw", "quiet", "noreboot"],
      ...[card(0, "interconnect"), card(1, "mirror"), card(2, "shell")],
      ...["con=null", "con0=null,fd:1", "con1=null"],
      ...[`lab.name=${this.name}`, `lab.number=${number}`, `lab.folder=${directory}`],
      ...(init === "script" ? ["init=/opt/lab/init"] : ["systemd.show_status=0", "systemd.firstboot=no"]),
    ];
  }
}
