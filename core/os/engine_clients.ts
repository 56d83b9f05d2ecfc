/**
 * Programs that only ask another manager to run a service. Their end says nothing about the service, and neither does
 * their kill end it.
 *
 * @module
 */

/** The clients of engines for containers and virtual machines, as the kernel names their processes. */
export const ENGINE_CLIENTS: readonly string[] = [
  ...["docker", "docker-compose", "podman", "podman-remote", "conmon", "nerdctl", "ctr", "runc", "crun"],
  ...["kubectl", "lxc", "incus", "virsh"],
];

/** A script that leaves one of these runs its service elsewhere. A unit may run them for a while as helpers. */
export const REMOTE_SHELLS: readonly string[] = ["ssh", "wsl"];

/** Returns those of `processes`, each by name and number, that run one of `programs`. */
export function running(programs: readonly string[], processes: readonly string[]): string[] {
  return processes.filter((process) => programs.includes(process.replace(/(?:\.exe)? \(process \d+\)$/, "")));
}
