import { join } from "node:path";
import { WatchdogDevice } from "../../../core/os/watchdog.ts";

/** A fake watchdog made of plain files. Tests can read what was written to it, and it never resets the machine. */
export class FakeWatchdog {
  private constructor(private readonly dir: string) {}

  /** The fake `wdctl` stores the timeout in whole seconds. With `sets: false` it fails instead. */
  static async make(
    dir: string,
    facts: { timeout?: string; state?: string; nowayout?: string },
    sets = true,
  ): Promise<FakeWatchdog> {
    const fake = new FakeWatchdog(dir);
    const sys = join(dir, "sys", "watchdog0");
    await Deno.mkdir(sys, { recursive: true });
    await Deno.mkdir(join(dir, "dev"), { recursive: true });
    await Deno.writeTextFile(join(dir, "dev", "watchdog"), "");
    const all = { timeout: "60", state: "inactive", nowayout: "0", identity: "Software Watchdog", ...facts };
    for (const [name, text] of Object.entries(all)) await Deno.writeTextFile(join(sys, name), `${text}\n`);
    const program = `#!/bin/sh\necho "$@" >>${dir}/wdctl.log\n` +
      (sets ? `[ "$1" = -s ] && echo "$2" >${sys}/timeout\n` : "echo 'no ioctl' >&2; exit 1\n");
    await Deno.writeTextFile(join(dir, "wdctl"), program, { mode: 0o755 });
    return fake;
  }

  device(name = "/dev/watchdog"): WatchdogDevice {
    return new WatchdogDevice(name, {
      dev: join(this.dir, "dev"),
      sys: join(this.dir, "sys"),
      wdctl: join(this.dir, "wdctl"),
    });
  }

  /** The bytes written to the device: a line feed is a keep-alive, and a V disarms it. */
  written(): Promise<string> {
    return Deno.readTextFile(join(this.dir, "dev", "watchdog"));
  }

  /** The calls of `wdctl`. */
  async wdctlCalls(): Promise<string[]> {
    return (await Deno.readTextFile(join(this.dir, "wdctl.log")).catch(() => "")).trim().split("\n").filter(Boolean);
  }

  /** Turns the device into a pipe, so that a reader sees when each write happens. */
  async pipe(): Promise<string> {
    const path = join(this.dir, "dev", "watchdog");
    await Deno.remove(path);
    const { success } = await new Deno.Command("mkfifo", { args: [path] }).output();
    if (!success) throw new Error("no pipe could be made");
    return path;
  }
}
