/**
 * Interfaces and services, as the operating system reports them.
 *
 * @module
 */

/** A network interface of this machine. */
export interface Nic {
  name: string;
  /** In lower case, separated by colons; empty when there is none. */
  mac: string;
  addresses: NicAddress[];
  /** True when it has a link to the network; absent when the system does not say. */
  link?: boolean;
}

/** An address on a network interface. */
export interface NicAddress {
  /** Without the prefix length. */
  ip: string;
  prefix: number;
}

/** The state of an operating system service. */
export type ServiceState = "running" | "stopped" | "starting" | "stopping" | "failed" | "missing";

/** How a service is that should run. */
export interface ServiceHealth {
  /** `idle`: it has ended by design. `changing`: its manager is starting, stopping or restarting it. */
  state: "running" | "idle" | "changing" | "down";
  /** The unit that decides the state: the service, or a part of it. */
  unit?: string;
  /** The state of that unit in a few words that follow "is". */
  detail: string;
  /** How often the manager has restarted it by itself since it was last told to start it. */
  restarts: number;
  /** A part that runs. */
  runningPart?: string;
  /** The requested job or the package run that has it in hand, as a clause. Absent: there is none, or it has crashed. */
  work?: string;
  /** Changes with each start. Absent: the manager does not tell. */
  run?: string;
  /** When its latest start ended, on the clock of `performance.now()`. Absent: the manager does not tell. */
  startedMs?: number;
}

/** Returns the health of a service whose manager tells only its state. */
export function healthByState(service: string, state: ServiceState): ServiceHealth {
  const known = { detail: state, restarts: 0 };
  if (state !== "starting" && state !== "stopping") return { state: state === "running" ? state : "down", ...known };
  return { state: "changing", ...known, work: `the service manager is ${state} ${service}` };
}

/** The occasions on which the manager starts a service by itself. */
export interface SelfStarts {
  atBoot: boolean;
  afterFailure: boolean;
  /** The services or units that are set to start at boot and bring it up; it may be one of them. */
  by?: string[];
}
