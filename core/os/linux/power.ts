/**
 * The commands that power off or reboot a Linux machine. No other file contains them.
 *
 * @module
 */
import { checked, type CommandLine } from "../exec.ts";
import type { PowerStep } from "../power.ts";

/** Messages are parsed in some places, so they must not be translated. */
const ENGLISH = { LC_ALL: "C" };

/** The kernel's SysRq trigger, and the paths that show whether this process is in a container. */
export interface SysRqPaths {
  /** Accepts `b` (reboot) and `o` (off), and acts immediately. */
  trigger: string;
  /** The network namespaces of this process and of the machine's first process. They differ in a container. */
  own: string;
  first: string;
}

/** The trigger of the real machine. */
export const SYSRQ_PATHS: SysRqPaths = {
  trigger: "/proc/sysrq-trigger",
  own: "/proc/self/ns/net",
  first: "/proc/1/ns/net",
};

/**
 * Returns the commands that power off or reboot the machine, each more forceful than the previous one. The first skips
 * the graceful stop of services, which may be what hangs, but still kills processes and unmounts file systems, and
 * waits a long time for processes that don't exit. The second calls the kernel immediately. The third does the same
 * where there is no systemd.
 */
export function linuxPowerCommands(action: "shutdown" | "reboot", reason: string): CommandLine[] {
  const verb = action === "shutdown" ? "poweroff" : "reboot";
  const message = `--message=${reason.slice(0, 200)}`;
  return [
    ["systemctl", "--force", "--no-wall", message, verb],
    ["systemctl", "--force", "--force", "--no-wall", message, verb],
    [verb, "-f"],
  ];
}

/** Returns a step for each of `lines`, followed by SysRq. */
export function linuxPowerSteps(
  action: "shutdown" | "reboot",
  lines: readonly CommandLine[],
  sysRq: SysRqPaths,
): PowerStep[] {
  const programs = lines.map((line): PowerStep => ({
    name: line.filter((word) => !word.startsWith("--message=")).join(" "),
    run: async (signal) => void await checked(line, { env: ENGLISH, signal, spared: true }),
  }));
  return [...programs, { name: sysRq.trigger, run: () => triggerSysRq(action, sysRq) }];
}

/**
 * Triggers SysRq, unless this process has its own network namespace: then it is in a test environment or a container,
 * and the host must keep running. Nothing is synced to disk first, because a hanging disk may be the cause of the power
 * action.
 */
async function triggerSysRq(action: "shutdown" | "reboot", sysRq: SysRqPaths): Promise<void> {
  const [own, first] = await Promise.all([Deno.readLink(sysRq.own), Deno.readLink(sysRq.first)]);
  if (own !== first) {
    throw new Error(
      "refused, because this process has its own network namespace, as in a container, so SysRq " +
        "would take down the whole host",
    );
  }
  const file = await Deno.open(sysRq.trigger, { write: true });
  try {
    await file.write(new TextEncoder().encode(action === "shutdown" ? "o" : "b"));
  } finally {
    file.close();
  }
}

/**
 * Returns the equivalent of {@linkcode triggerSysRq} as a command for the dead man's switch. It uses only shell
 * built-ins.
 */
export function sysRqCommand(action: "shutdown" | "reboot", { trigger, own, first }: SysRqPaths): CommandLine {
  const script = '[ "$1" -ef "$2" ] && printf %s "$4" >"$3"';
  return ["sh", "-c", script, "knock", own, first, trigger, action === "shutdown" ? "o" : "b"];
}
