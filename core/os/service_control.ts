/**
 * The interface to the service manager: systemd, that of Windows, or the files of a simulated machine.
 *
 * @module
 */
import type { Fencing } from "./fencing.ts";
import type { SelfStarts, ServiceHealth, ServiceState } from "./machine_state.ts";

/** How a service is stopped. */
export interface StopOptions {
  /** True: processes that outlive the stop are meant to stay. Absent: the stop lasts until they are gone. */
  keepsLeftovers?: boolean;
  /** True if a start on this server follows, so that the dependent units need not be down. A repeat ends them. */
  isRestart?: boolean;
  /** Only for a hung service. It does not wait for its dependent units, and those that must end get only this long. */
  killAfterMs?: number;
}

/** A service during its stop. */
export interface StoppingService {
  /** Its processes, with those of its stop commands and its containers. */
  pids: readonly number[];
  /** True if these processes do all the work of the stop. */
  isComplete: boolean;
  /** Those that were asked to stop, and whose kill lets the stop continue. */
  killable: readonly number[];
  /** The units for which the service manager still waits, within their own timeouts. */
  stopping: readonly string[];
  /** True if a unit asks not to be killed. */
  forbidsKill: boolean;
  /** A number that the service raises as its stop advances. Windows only. */
  checkpoint?: number;
}

/** A request to be notified as soon as a starting service listens on its port. */
export interface ListenerWatch {
  port: number;
  /** Is called at most once, when only the service's own processes listen on the TCP port, and they can be fenced. */
  notify(): void;
}

/** The services of a machine. */
export interface ServiceControl extends Fencing {
  serviceState(service: string, signal: AbortSignal): Promise<ServiceState>;
  /**
   * Returns the health of a service and its parts. Cheap while nothing changes. If absent, only `serviceState` is
   * available. With `fresh`, it also detects a job that has not stopped the main process yet.
   */
  serviceHealth?(service: string, signal: AbortSignal, options?: { fresh: boolean }): Promise<ServiceHealth>;
  /** Returns the last lines that a unit has just logged, as one short line; empty if they can't be read quickly. */
  serviceLog?(unit: string, signal: AbortSignal): Promise<string>;
  /**
   * Returns the processes of a running service, each as `NAME (process PID)`; none if the service, or a part of it, has
   * no process. Absent if Baton can always see the whole service.
   */
  serviceMembers?(service: string, signal: AbortSignal): Promise<string[]>;
  /**
   * Returns the IDs of such processes without a query to the service manager, so a part that is new since the latest one
   * is missing. Returns none if a known part has started or stopped since then.
   */
  knownServicePids?(service: string): Promise<number[]>;
  /**
   * Returns the IDs of the process that a service shares with others, and of its children. They show whether the
   * service works, but are not its own. Windows only.
   */
  sharedHostOf?(service: string, signal: AbortSignal): Promise<number[]>;
  /**
   * Returns whether an administrator has forbidden all starts of a service. It runs no program. Absent if the system
   * has no masking.
   */
  isServiceMasked?(service: string): Promise<boolean>;
  /** Returns the other units that are paused, killed and stopped with a service. Linux only. */
  relatedUnits?(service: string, signal: AbortSignal): Promise<string[]>;
  /** Returns the running units that are not a part of a service, but end when its group leaves. Linux only. */
  runningDependents?(service: string, signal: AbortSignal): Promise<string[]>;
  /** Does the part of a restart during which the service still serves. Linux only. */
  prepareRestart?(service: string, signal: AbortSignal): Promise<void>;
  /** Returns the state of a stop that is under way. Absent if its progress can't be measured. */
  inspectStop?(service: string, signal: AbortSignal): Promise<StoppingService>;
  /** Returns when the manager starts a service automatically. Absent if it never does. */
  selfStarts?(service: string, signal: AbortSignal): Promise<SelfStarts>;
  /** Returns the services that a stop of this one stops too, and that its start does not start. Windows only. */
  dependentServices?(service: string, signal: AbortSignal): Promise<string[]>;
  /** Keeps a shutdown of the machine from stopping a service before the agent. Absent: the agent is first anyway. */
  holdAtShutdown?(service: string, signal: AbortSignal): Promise<void>;
  /** Yields when a running service has crashed, until `signal` aborts. It may miss a crash. Absent: it has to be polled. */
  serviceCrashes?(service: string, signal: AbortSignal): AsyncIterable<void>;
  /** Resolves once the service runs. Only Linux supports `listening`. */
  startService(service: string, signal: AbortSignal, listening?: ListenerWatch): Promise<void>;
  /** Resolves once the service is stopped and its processes are gone. Succeeds when it is stopped already. */
  stopService(service: string, signal: AbortSignal, options?: StopOptions): Promise<void>;
  /** Returns the command line that does the same without the agent. */
  stopServiceCommand(service: string, options?: StopOptions): readonly [string, ...string[]];
  /** Returns the command line that kills the processes of a service that does not stop. Success means fenced. */
  killServiceCommand(service: string): readonly [string, ...string[]];
}
