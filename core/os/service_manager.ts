/** The program that has started the agent and keeps it running: systemd, or the service manager of Windows. */
export interface ServiceManager {
  /** Reports that the agent is up and responsive. */
  ready(): void;
  /**
   * Resolves with whether the stop that has begun is part of a restart, or with undefined if the query fails. Absent
   * if the service manager can't tell. Never rejects.
   */
  isRestarting?: (() => Promise<boolean | undefined>) | undefined;
  /** Resolves with true if the agent can't find the unit in which it runs. Never rejects. */
  isUnitUnknown?: (() => Promise<boolean>) | undefined;
  /** Reports the exit status, just before the process ends. */
  ended(status: number): Promise<void>;
}

/** The name of the service. */
export const SERVICE_NAME = "baton";
/** The time within which the agent must stop its groups and exit. */
export const SERVICE_STOP_MS = 600_000;
/** The delay before a failed agent is restarted. */
export const SERVICE_RESTART_MS = 2_000;

/** A service of the agent that `baton install` did not create, such as that of a package. */
export interface ForeignService {
  /** The file that defines it. */
  path: string;
  isRunning: boolean;
}

/** Makes the agent a service of this machine. Failures are `Fault`s. */
export interface ServiceInstaller {
  /** The command with which an operator starts the service. */
  startCommand: string;
  /** Lets `command` run at each boot. Replaces what an earlier call has set up, and starts nothing. */
  install(command: readonly [string, ...string[]], signal: AbortSignal): Promise<void>;
  /** Stops the service gracefully, and removes it. Returns false if there is none. */
  uninstall(signal: AbortSignal): Promise<boolean>;
  /** Returns the service if `uninstall` would leave it alone. Absent: there can be no such service. Never rejects. */
  foreign?(signal: AbortSignal): Promise<ForeignService | undefined>;
}
