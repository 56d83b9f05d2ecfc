/**
 * A *back end* is all that depends on the system of an episode's servers. Plans, clients and the oracle don't.
 *
 * @module
 */
import type { Ending, Guest } from "../../kit/guests/guest.ts";
import type { Guests } from "../../kit/guests/guests.ts";
import type { Group } from "./groups.ts";
import type { Step } from "./plan.ts";

/** The servers of an episode. Each runs commands of bash, among them `baton`. */
export interface Backend extends AsyncDisposable {
  readonly guests: Guests;
  /** The path of `cluster.yaml` in those commands. */
  readonly configuration: string;

  /** Installs the groups and this `cluster.yaml` on all servers, and starts their agents. */
  install(yaml: string): Promise<void>;

  /** Executes a step that acts on a process or on the service manager. Resolves when the step has ended. */
  take(step: Step): Promise<void>;

  /** Ends the lasting faults that {@linkcode take} has caused on a server. */
  heal(guest: Guest): Promise<void>;

  /** Returns the addresses at which the clients of a group look for it. */
  addressesOf(group: Group): string[];

  /** Returns the lines in which the processes have recorded their activity, those of the oldest process first. */
  acts(): Promise<string[]>;

  /** Returns how a server has to go off, if Baton has decided on a power action since `sinceMs` that it can't take. */
  overdueAction(guest: Guest, sinceMs: number): Promise<Ending | undefined>;

  /** Returns a line for each thing that a group or a fence has put on a server, where the `active` groups belong. */
  inventory(guest: Guest, active: readonly Group[]): Promise<string[]>;
}

/** Far longer than the `--wait` of the commands. */
export const COMMAND_MS = 120_000;

/** Runs a command unless the server is off. Returns whether it succeeded. */
export async function attempt(guest: Guest, command: string): Promise<boolean> {
  return guest.isOn && await guest.try(command, COMMAND_MS).then(({ status }) => status === 0, () => false);
}

/** Runs a command on all servers that are up. */
export async function everywhere({ all }: Guests, command: string): Promise<void> {
  await Promise.all(all.map((guest) => attempt(guest, command)));
}
