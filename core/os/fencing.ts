/**
 * The operating system's part of self-fencing. The synchronous methods run when the lease expires: they start no
 * program and don't scan the machine's processes.
 *
 * @module
 */

/** An address that self-fencing has removed. */
export interface DroppedAddress {
  /** The interfaces that had it. */
  readonly nics: readonly string[];
  /** Puts it back as it was, without announcing it. Throws if that fails. */
  restore(): void;
}

/**
 * Pauses, resumes or kills the processes of one service. The *bar* is a flag that keeps the service manager from
 * starting the service meanwhile.
 */
export interface ServiceFence {
  /**
   * The path of an in-memory file that describes how the dead man's switch can fence the service. It has lines `bar
   * PATH` (create that file), and then lines `cgroup PATH` (write 1 to PATH/cgroup.kill, then 0 to PATH/cgroup.freeze;
   * the directory may be missing). The file exists only while these steps are enough to fence the service, and is empty
   * once the service is stopped.
   */
  readonly file: string | undefined;
  /** The reason why the service can't be paused safely; undefined if it can. */
  readonly unpausable: string | undefined;
  /** On a system that can only kill: the reason why a kill would not fence the service; undefined if it would. */
  readonly unkillable?: string | undefined;
  /** True if the service needs no process, because a socket, timer or path starts it on demand. */
  readonly startsOnDemand?: boolean;
  /** False while a start, stop or restart may make the service look unpausable for a moment. */
  readonly isSteady?: boolean;
  /** After a stop for a restart: true if related units may still run, so that only another stop ends the service. */
  readonly awaitsStart?: boolean;
  /** Disables this fence until the next start, because the service may be more than its known processes. */
  disable?(why: string): void;
  /** Resolves the cgroups and prepares the bar: before a start ("starting"), and after a start or an adoption. */
  refresh(stage: "starting" | "running", signal: AbortSignal): Promise<void>;
  /** Sets the bar and starts to pause the processes. Idempotent. Throws if that fails. */
  freeze(): void;
  /** Checks that no process of the service can run its program. If this rejects or is late, the caller must kill. */
  confirm(signal: AbortSignal): Promise<void>;
  /**
   * Protects the pause from the service manager, and monitors it. Resolves with the reason why it must end, and rejects
   * when aborted.
   */
  hold(signal: AbortSignal): Promise<string>;
  /** Resumes the service and lifts the bar. May directly follow the abort of `hold`. Throws if that fails. */
  thaw(): void;
  /**
   * Sets the bar and kills the processes, without resuming them. Returns true if that fences the service. A stop must
   * follow. With `cleansUp`, the service's own clean-up commands may run meanwhile.
   */
  kill(options?: { cleansUp?: boolean }): boolean;
}

/** `skip`: the service manager must not start the service here. `allow`: its group runs here; this overrides `skip`. */
export type StartPolicy = "skip" | "allow";

/** The fast ways to fence. Where one is absent, only a confirmed stop fences. */
export interface Fencing {
  /** Does the slow part of `ServiceFence.refresh` in advance, so that no failover waits for it. */
  prepareFence?(service: string, signal: AbortSignal): Promise<void>;
  /**
   * Returns the fence of a service. `mark` identifies the processes of its resource. Cheap, and cached by its
   * arguments.
   */
  serviceFence?(service: string, mark: string): ServiceFence;
  /** Like `serviceFence`, for a resource that consists only of the processes of its programs. */
  programFence?(mark: string): ServiceFence;
  /**
   * Returns why a service, or without one the programs of a resource, will probably not be pausable on this machine.
   * Undefined if there is no known reason.
   */
  whyUnpausable?(service: string | undefined, signal: AbortSignal): Promise<string | undefined>;
  /** Sets or clears the policy of a service, for as long as this process runs. It never throws. */
  setStartPolicy?(service: string, policy: StartPolicy | undefined): void;
  /** Lifts the agent's `skip` for an administrator, or restores it. Returns the units that it applies to. */
  liftStartPolicy?(service: string, isLifted: boolean, signal: AbortSignal): Promise<string[]>;
  /** Removes a host address (/32, /128) from all interfaces. Succeeds if none has it, and throws if it stays. */
  dropAddress?(ip: string): DroppedAddress;
}
