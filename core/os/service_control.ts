/**
 * The interface to the service manager: systemd, that of Windows, or the files of a simulated machine.
 *
 * @module
 */
import type { ServiceState } from "./machine_state.ts";

/** The services of a machine. */
export interface ServiceControl {
  serviceState(service: string, signal: AbortSignal): Promise<ServiceState>;
  /** Returns when Windows starts a service that nobody has asked for. Absent on other systems. */
  selfStarts?(service: string, signal: AbortSignal): Promise<{ atBoot: boolean; afterFailure: boolean }>;
  /** Resolves once the service runs. */
  startService(service: string, signal: AbortSignal): Promise<void>;
  /** Resolves once the service is stopped. Succeeds when it is stopped already. */
  stopService(service: string, signal: AbortSignal): Promise<void>;
  stopServiceCommand(service: string): readonly [string, ...string[]];
  /** Returns the command line that kills the processes of a service that does not stop. */
  killServiceCommand(service: string): readonly [string, ...string[]];
}
