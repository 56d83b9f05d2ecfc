/**
 * The interface to the operating system: addresses, ping, services, processes, power, and the dead man's switch. Linux,
 * Windows and the simulated machine of the sandbox implement it, and one conformance suite tests all three.
 *
 * Every method that waits takes a signal and throws its reason soon after it aborts. Failures are `Fault`s with the
 * command line that failed and its output.
 *
 * @module
 */
import type { FormerSwitchPlan } from "../compat/switch_plan.ts";
import type { Cgroups } from "./linux/cgroups.ts";
import type { ExecResult } from "./exec_result.ts";
import type { Nic } from "./machine_state.ts";
import type { ServiceControl } from "./service_control.ts";
import type { SwitchPlan } from "./switch_plan.ts";
import type { Volumes } from "./volumes.ts";
import type { WatchdogDevice } from "./watchdog.ts";

export type { SwitchPlan };

/** The names of the implementations. */
export type OsName = "linux" | "windows" | "simulated";

/** Facts that distinguish machines and volumes; unknown ones are absent. */
export interface MachineFacts {
  /** The id of the EC2 instance. */
  instance?: string;
  /** A fingerprint of the id that the hypervisor gave the machine. */
  uuid?: string;
  /** A fingerprint of the id that was made when the system was installed. */
  installation?: string;
  /** Fingerprints of the serial numbers of the disks that hold a directory. */
  volumes?: string[];
}

/** The operating system. */
export interface Os extends ServiceControl {
  readonly name: OsName;
  hostname(): string;
  /** Returns the facts of this machine and of the volume that holds `dir`. Absent: nothing is known. */
  facts?(dir: string): MachineFacts | Promise<MachineFacts>;
  /** Returns an id that changes with every boot. Absent, or undefined, if the system has none. */
  boot?(): string | undefined;
  /** Returns the systemd service that this process belongs to, if any. */
  ownService?(): Promise<string | undefined>;
  nics(signal: AbortSignal): Promise<Nic[]>;
  /**
   * Returns false if an interface may have lost its link. It costs much less than `nics`. Absent if there is no cheaper
   * way.
   */
  isLinkUp?(nic: string): Promise<boolean>;
  /** Returns the routes as the system prints them, for people. Absent: there are none. */
  routes?(signal: AbortSignal): Promise<string>;
  /**
   * Puts `ip` on the NIC as a /32 (IPv6: /128). Succeeds when it is there already. With `detect`, waits for duplicate
   * address detection where the system has it (IPv6). When another machine has the address, removes it and throws a
   * fault.
   */
  addAddress(nic: string, ip: string, signal: AbortSignal, options?: { detect?: boolean }): Promise<void>;
  /**
   * Removes `ip` from the NIC that has it. Succeeds when none has it. With `copies`, Linux also removes an IPv4 copy with
   * the subnet's prefix, unless that is the NIC's primary address.
   */
  removeAddress(ip: string, signal: AbortSignal, options?: { copies?: boolean }): Promise<void>;
  /**
   * Returns the other NIC through which all replies from `ip` to other subnets would leave, if `ip` were on `nic`.
   * Absent, or undefined, if none is known.
   */
  replyDetour?(nic: string, ip: string, signal: AbortSignal): Promise<string | undefined>;
  /**
   * Resets the TCP connections of a host address that is about to be removed, and may remove it. Absent: the system
   * can't.
   */
  closeAddress?(ip: string, signal: AbortSignal): Promise<void>;
  /** Resets the inbound TCP connections of an IPv4 address that stays, except those from the CIDR blocks in `spared`. */
  resetClients?(ip: string, spared: readonly string[], signal: AbortSignal): Promise<void>;
  /** Yields the interface each time that `ip` is removed, until `signal` aborts. Absent: it has to be polled. */
  addressRemovals?(ip: string, signal: AbortSignal): AsyncIterable<string>;
  /**
   * Returns whether packets that arrive on `nic` for `ip`, which this machine does not have, are certainly neither
   * forwarded nor redirected. Absent: that is not known.
   */
  discardsTraffic?(nic: string, ip: string, signal: AbortSignal): Promise<boolean>;
  /** Returns the command line that removes `ip` from `nic` without the agent, for the dead man's switch. */
  removeAddressCommand(nic: string, ip: string): readonly [string, ...string[]];
  /**
   * Finds out on the network of `nic` which machine has `ip` (ARP, or neighbour discovery for IPv6). Returns the
   * hardware address of the machine that answered, or null when none did within `timeoutMs`. Only for addresses that
   * this machine does not have.
   */
  whoHas(nic: string, ip: string, timeoutMs: number, signal: AbortSignal): Promise<string | null>;
  /**
   * Announces to the neighbours of `nic` that `ip` is here now, because they may have cached another machine's address.
   * Returns false if the system can only announce an address automatically, when it is added with `detect`.
   */
  announceAddress(nic: string, ip: string, signal: AbortSignal): Promise<boolean>;
  /** Returns the round trip in milliseconds, or null when no answer came within `timeoutMs`. */
  ping(ip: string, timeoutMs: number, signal: AbortSignal): Promise<number | null>;
  /**
   * Kills every process that has `mark`, the string that identifies the processes of a group or resource
   * (`marked_processes.ts`), whatever its process group, session and parents. Resolves when they are gone, or soon
   * after `signal` aborts, with those that are left.
   */
  killMarked(mark: string, signal: AbortSignal): Promise<string[]>;
  /** Returns the processes that {@linkcode Os.killMarked} would kill, each as `NAME (process PID)`. */
  marked(mark: string, signal: AbortSignal): Promise<string[]>;
  /**
   * Process tracking for single resources. If absent, only whole groups are tracked, and their processes can't be
   * terminated gracefully.
   */
  readonly cgroups?: Cgroups | undefined;
  /** Runs a program without a shell. Kills it with all its children when the signal aborts. */
  exec(
    command: readonly [string, ...string[]],
    options: { env?: Record<string, string>; cwd?: string; commonOnly?: boolean; stdin?: string; signal: AbortSignal },
  ): Promise<ExecResult>;
  /** File systems and block devices. Absent in a drop-in, which runs `mount` by itself. */
  readonly volumes?: Volumes;
  /** Returns the watchdog device of that name, or null when the system has none. */
  watchdog(device: string): WatchdogDevice | null;
  /**
   * Powers off or reboots the machine immediately; the agent has no other way to do that. Escalates to a more forceful
   * method when one fails or uses up its share of `withinMs`. Throws if all have failed.
   */
  power(action: "shutdown" | "reboot", reason: string, withinMs: number): Promise<void>;
  /** Returns the commands with which a dead man's switch does the same, each more forceful than the previous one. */
  powerCommands?(action: "shutdown" | "reboot", reason: string): CommandLines;
  /** Does the slow part of starting dead man's switches in advance, if there is one. `dir` is the state directory. */
  prepareSwitches?(dir: string): Promise<void>;
  /** Starts what a switch needs, because one is likely to be armed soon. Resolves when that is no longer expected. */
  expectSwitch?(signal: AbortSignal): Promise<void>;
  /**
   * Starts a dead man's switch: a small process that stops a group according to `plan` ("fires") as soon as the agent
   * dies or fails to call `alive` in time. It first kills the programs that the agent was running.
   */
  deadMansSwitch(plan: SwitchPlan | FormerSwitchPlan): Promise<DeadMansSwitch>;
}

/** Programs with their arguments; never text for a shell. */
type CommandLines = readonly (readonly [string, ...string[]])[];

/**
 * An armed dead man's switch. If it can't fence its group by the deadline, it reboots or shuts down the machine (the
 * *last resort*). After a successful stop it may send the other servers a *release*, so that they can take over early.
 */
export interface DeadMansSwitch {
  readonly pid: number;
  /** Why it could not leave the agent's cgroup or job object. If set, whatever kills that also kills the switch. */
  readonly tied?: string | undefined;
  /** Resolves with the reason if the switch can still fence, but probably can't run the stop commands. */
  readonly weakened?: Promise<string>;
  /** Resolves when the switch has exited: disarmed, fired, or killed from outside. */
  readonly ended: Promise<void>;
  /** Resolves with true when the switch begins to fire, or with false if it exits without firing. */
  readonly fired: Promise<boolean>;
  /**
   * Reports whether the agent has nothing in flight for the group; only then may the switch send the release. Initially
   * false. Resolves once the switch would receive this even if the agent died.
   */
  settle(settled: boolean): Promise<void>;
  /** Replaces the signed release that the switch would send. `input` is ASCII without white space. */
  reseal(input: string): void;
  /** From now on the switch fires unless the agent calls again within `ms`. Before the first call it waits for ever. */
  alive(ms: number): void;
  /** Sets the deadline, by which the group has to be fenced, to `ms` from now. */
  deadline?(ms: number): void;
  /**
   * Reports whether the resource with this index in the plan is known to be down, so that a failure of its stop does
   * not cause the last resort. Resolves once the switch would receive this even if the agent died.
   */
  excuse?(resource: number, isDown?: boolean): Promise<void>;
  /**
   * Makes the last resort use the other power action (`otherWays` in the plan), because the agent has itself begun that
   * action.
   */
  yieldWays?(): Promise<void>;
  /** Reports that nothing of the group can act any more, so the switch needs no last resort. */
  fenced?(): void;
  /** Revokes {@linkcode DeadMansSwitch.hurry} and {@linkcode DeadMansSwitch.fenced}. */
  calm?(): void;
  /**
   * Reports that the agent has begun to self-fence, so the stop time is already running. If the switch fires now, it
   * removes the addresses and kills at once, and runs the stop commands afterwards in the time that is left.
   */
  hurry(): void;
  /** Lets the switch outlive the agent, and fire at this system uptime. Resolves with false if it has already fired. */
  detach?(uptimeMs: number): Promise<boolean>;
  /** Terminates the switch without running its commands. Resolves when it is gone. */
  disarm(): Promise<void>;
}
