/**
 * The ways to turn off or reboot a Linux machine. No other file names them.
 *
 * @module
 */
import { checked, type CommandLine } from "../exec.ts";
import type { PowerStep } from "../power.ts";

/** Messages are parsed in some places, so they must not be translated. */
const ENGLISH = { LC_ALL: "C" };

/** The kernel's trigger for an immediate end, and how to tell whether it would end this machine only. */
export interface KernelDoor {
  /** Accepts `b` (reboot) and `o` (off), and acts without asking anything. */
  trigger: string;
  /** The network namespaces of this process and of the machine's first process. They differ in a container. */
  own: string;
  first: string;
}

/** The trigger of the real machine. */
export const KERNEL_DOOR: KernelDoor = {
  trigger: "/proc/sysrq-trigger",
  own: "/proc/self/ns/net",
  first: "/proc/1/ns/net",
};

/**
 * Returns the commands that turn the machine off or reboot it, each harsher than the one before. The first skips the
 * orderly stop of services, which may be what hangs, but still kills processes and unmounts file systems, and waits
 * long for processes that ignore it. The second asks the kernel at once. The third does the same where there is no
 * systemd.
 */
export function linuxPowerLines(action: "shutdown" | "reboot", reason: string): CommandLine[] {
  const verb = action === "shutdown" ? "poweroff" : "reboot";
  const message = `--message=${reason.slice(0, 200)}`;
  return [
    ["systemctl", "--force", "--no-wall", message, verb],
    ["systemctl", "--force", "--force", "--no-wall", message, verb],
    [verb, "-f"],
  ];
}

/** Returns the steps of `lines`, and then the kernel's own trigger. */
export function linuxPower(
  action: "shutdown" | "reboot",
  lines: readonly CommandLine[],
  door: KernelDoor,
): PowerStep[] {
  const programs = lines.map((line): PowerStep => ({
    name: line.filter((word) => !word.startsWith("--message=")).join(" "),
    take: async (signal) => void await checked(line, { env: ENGLISH, signal, spared: true }),
  }));
  return [...programs, { name: door.trigger, take: () => knock(action, door) }];
}

/**
 * Triggers the kernel, unless this process has a network namespace of its own: then it is in a test bed or a container,
 * and the rest of the machine must live. Nothing is synced to disk first, because a hanging disk may be the reason for
 * all this.
 */
async function knock(action: "shutdown" | "reboot", door: KernelDoor): Promise<void> {
  const [own, first] = await Promise.all([Deno.readLink(door.own), Deno.readLink(door.first)]);
  if (own !== first) {
    throw new Error(
      "refused, because this process has its own network namespace, as in a container, so SysRq " +
        "would take down the whole host",
    );
  }
  const file = await Deno.open(door.trigger, { write: true });
  try {
    await file.write(new TextEncoder().encode(action === "shutdown" ? "o" : "b"));
  } finally {
    file.close();
  }
}

/**
 * Returns the command that does what {@linkcode knock} does, for the dead man's switch. It starts no further program.
 */
export function knockCommand(action: "shutdown" | "reboot", { trigger, own, first }: KernelDoor): CommandLine {
  const script = '[ "$1" -ef "$2" ] && printf %s "$4" >"$3"';
  return ["sh", "-c", script, "knock", own, first, trigger, action === "shutdown" ? "o" : "b"];
}
