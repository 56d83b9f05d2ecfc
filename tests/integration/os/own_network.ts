import { exec } from "../../../core/os/exec.ts";

/**
 * A command prefix for namespaces that end with their only process. They have their own `/run` and `/sys`, so that no
 * name is left behind.
 */
export const IN_OWN_NAMESPACES = [
  "unshare",
  "-n",
  "-m",
  "sh",
  "-c",
  'mount -t tmpfs none /run && mount -t sysfs none /sys && exec "$@"',
  "alone",
] as const;

export async function canUnshare(): Promise<boolean> {
  try {
    const build = "ip netns add x && ip -n x link add br0 type bridge && ip link add v type veth peer name w netns x";
    return (await exec([...IN_OWN_NAMESPACES, "sh", "-c", build], { signal: AbortSignal.timeout(5_000) })).status === 0;
  } catch {
    return false;
  }
}
