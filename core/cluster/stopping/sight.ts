/**
 * Says whether a dead man's switch can see that a resource is down. Only then it sends its early release
 * (`votes/switch_release.ts`); otherwise the other servers wait for the detection time.
 *
 * Baton reads the state of addresses and file systems back from the system. A resource that is made of programs, or a
 * unit of systemd, only says that it has stopped. Baton vouches for it if it sees all of its processes, and so their
 * end; or if it has a check of its own that tells "does not run" from "is not well", as OCF agents have.
 *
 * @module
 */
import type { Union } from "../reasons/kinds.ts";

/** The reason why nobody vouches for a resource. */
export type Blindness = Union<{
  /** The switch has no command for it, as for what exists only in a cloud. */
  "no-command": Record<never, never>;
  /** The host of a drop-in may hold a part of it, and the switch can't see when that has ended. */
  "drop-in": Record<never, never>;
  /** The agent can't make cgroups, and a mark in the environment is easily lost. */
  "no-cgroup": Record<never, never>;
  /** Its start has left no process, so another manager runs the service. */
  "no-member": Record<never, never>;
  /** Its start has left the client of another manager, such as a container engine. */
  "client": { process: string };
  /** One of its processes runs outside its cgroup, so others may too. */
  "escaped": { process: string };
  /** A login began during its start. Only the journals of 0.3.0 and earlier have this. */
  "login": { login: string };
  /** Its processes are known, but can't be held frozen. This only costs its group the long lease. */
  "unpausable": { why: string };
}>;

/** The processes that the start of a resource has left, each by name and number. */
export interface Members {
  all: readonly string[];
  /** Those that only ask another manager to run the service. */
  clients: readonly string[];
  /** Those outside its cgroup or job object; undefined if it has none. */
  outside: readonly string[] | undefined;
}

/** The facts about a resource that decide. */
export interface Sighted {
  isDropIn: boolean;
  /** False if the switch has no command that takes it down. */
  hasCommand: boolean;
}

/** Returns why nobody vouches for a resource, whatever its start leaves; undefined if Baton may. */
export function blindnessOf({ isDropIn, hasCommand }: Sighted): Blindness | undefined {
  if (!hasCommand) return { kind: "no-command" };
  return isDropIn ? { kind: "drop-in" } : undefined;
}

/** Returns why these may not be all processes of a resource; undefined if they are. */
export function blindnessAfter({ all, clients: [client], outside }: Members): Blindness | undefined {
  if (outside === undefined) return { kind: "no-cgroup" };
  if (client !== undefined) return { kind: "client", process: client };
  if (outside[0] !== undefined) return { kind: "escaped", process: outside[0] };
  return all.length === 0 ? { kind: "no-member" } : undefined;
}
