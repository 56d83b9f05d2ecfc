/**
 * One attempt of the `aws-stop` fence to stop another server's instance, and to prove that it is stopped.
 *
 * EC2's reads are eventually consistent, so a read alone proves nothing: a server that was started a moment ago could
 * still be shown as stopped. The response to a stop request is always current, and stopping a stopped instance does no
 * harm. So only a read after EC2 has accepted a stop counts as proof. `terminated` needs no stop request, because it is
 * final.
 *
 * @module
 */
import { measured } from "../../core/base/durations.ts";
import { classify, isForbidden } from "../../core/aws/failure.ts";
import type { Ec2, InstanceState } from "../../core/aws/ec2.ts";
import type { FenceContext } from "../../core/plugin/contract.ts";
import { delay } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { type AwsStopOptions, unknownInstance } from "./instances.ts";

/** A stop that is still in progress after this long is requested again, which completes one that is stuck. */
const REPEAT_STOP_AFTER_MS = 60_000;
/** Only bounds the loop; the deadline expires long before. */
const MAX_POLLS = 100_000;

/** One fencing attempt. */
export class AwsFence {
  readonly #instance: string;
  readonly #startedMs = performance.now();
  #polls = 0;
  /** True when EC2 has accepted a stop. */
  #isStopAccepted = false;
  /** The earliest time for the next stop request. */
  #nextRequestMs = -Infinity;
  /** True if reads are known to be stale. `stopped` counts as proof again only after a read has shown another state. */
  #stale = false;
  #cannotSkip = false;
  /** True if the instance was already stopped before the request, so that the next read needs no delay. */
  #pollAtOnce = false;
  /** The state in the latest read. */
  #lastState = "";
  /** The failure of the latest read. */
  #lastFailure: Fault | undefined;

  constructor(
    private readonly ec2: Ec2,
    private readonly context: FenceContext<AwsStopOptions>,
    private readonly repeatStopAfterMs = REPEAT_STOP_AFTER_MS,
  ) {
    this.#instance = context.targetOptions.instance;
  }

  /** Returns the evidence that the instance is off. Throws a `Fault` when there is none in time. */
  async confirmed(): Promise<string> {
    const { signal, options } = this.context;
    try {
      while (this.#polls++ < MAX_POLLS) {
        const proof = await this.#tryPoll();
        if (proof !== undefined) return proof;
        if (!this.#pollAtOnce) await delay(options.pollInterval, signal);
        this.#pollAtOnce = false;
      }
    } catch (error) {
      throw signal.aborted ? this.#timeoutFault(signal.reason) : error;
    }
    throw this.#timeoutFault(new Error(`the limit of ${MAX_POLLS} status requests to EC2 was reached`));
  }

  /** Polls once. A transient failure costs only this poll, not the whole attempt. */
  async #tryPoll(): Promise<string | undefined> {
    try {
      const proof = await this.#poll();
      this.#lastFailure = undefined;
      return proof;
    } catch (error) {
      if (this.context.signal.aborted || !(error instanceof Fault) || !isTransient(error)) throw error;
      if (this.#lastFailure?.message !== error.message) this.context.log.warn(`retrying: ${error.message}`);
      this.#lastFailure = error;
      return undefined;
    }
  }

  async #poll(): Promise<string | undefined> {
    const state = await this.#read();
    await this.#assertOwnInstanceRunning();
    if (state === null) return undefined;
    this.#lastState = state.name;
    if (state.name !== "stopped") this.#stale = false;
    if (state.name === "terminated" || (state.name === "stopped" && this.#isStopAccepted && !this.#stale)) {
      return `${this.#instance} is ${state.name}${state.reason === "" ? "" : ` (${state.reason})`}`;
    }
    if (this.#isRequestDue(state)) await this.#requestStop(state);
    return undefined;
  }

  /** Reads the target's state. Returns null if EC2 has listed the instance before, and only omits it at the moment. */
  async #read(): Promise<InstanceState | null> {
    const { signal, target } = this.context;
    const state = await this.ec2.instanceState(this.#instance, { signal });
    if (state === null && this.#lastState === "") throw unknownInstance(this.#instance, target);
    return state;
  }

  /**
   * Throws unless this server's own instance is running. In a partition, both sides may fence each other. A server that
   * is already being stopped must not fence the other, so that one of the two survives.
   */
  async #assertOwnInstanceRunning(): Promise<void> {
    const { options, server, target, signal } = this.context;
    const own = await this.ec2.instanceState(options.instance, { signal });
    if (own?.name === "running") return;
    if (own === null) throw unknownInstance(options.instance, server);
    throw new Fault(
      FAULT_CODES.requestFailed,
      `${server} will not fence ${target}, because its own instance ${options.instance} is ${own.name}: a server ` +
        "that is being stopped must not stop others",
      { symptom: "not-stoppable" },
    );
  }

  #isRequestDue({ name }: InstanceState): boolean {
    const nowMs = performance.now();
    if (name === "shutting-down") return false;
    if (name === "stopped" && !this.#isStopAccepted) return true;
    // Something else has requested the stop. Give it as much time as a request of this server.
    if (name === "stopping" && this.#nextRequestMs === -Infinity) this.#nextRequestMs = nowMs + this.repeatStopAfterMs;
    return nowMs >= this.#nextRequestMs;
  }

  async #requestStop(seen: InstanceState): Promise<void> {
    const { options, signal, log, target } = this.context;
    const skip = options.skipOsShutdown !== "never" && !this.#cannotSkip;
    const answer = await this.ec2.stopInstance(this.#instance, { force: true, skipOsShutdown: skip }, { signal });
    if (answer.kind === "skip-refused") {
      if (options.skipOsShutdown === "always") {
        throw new Fault(
          FAULT_CODES.requestFailed,
          `${this.#instance} (server ${target}) can't be stopped without shutting down its operating system: ` +
            `${answer.message}`,
          { symptom: "not-stoppable", remedy: "set skipOsShutdown to auto" },
        );
      }
      log.info(
        `${this.#instance} can't skip the operating system's shutdown, so Baton requests a stop with a shutdown: ` +
          `${answer.message}`,
      );
      this.#cannotSkip = true;
      return await this.#requestStop(seen);
    }
    if (answer.kind !== "accepted") {
      throw new Fault(
        FAULT_CODES.internal,
        `EC2 did not confirm the request to stop ${this.#instance} (server ${target}), and unexpectedly responded ` +
          "as if to a dry run. The instance may still be running; check its state in the EC2 console",
        { symptom: "answer-strange" },
      );
    }
    this.#isStopAccepted = true;
    this.#nextRequestMs = performance.now() + this.repeatStopAfterMs;
    this.#pollAtOnce = answer.previous === "stopped";
    const ran = answer.previous === "running" || answer.previous === "pending";
    if (seen.name === "stopped" && ran) this.#stale = true;
    log.info(`${this.#instance} (server ${target}) was ${answer.previous}; EC2 has been asked to stop it`);
  }

  #timeoutFault(reason: unknown): Fault {
    if (reason instanceof Fault) return reason;
    const { target, server } = this.context;
    const why = reason instanceof Error ? reason.message : String(reason);
    const took = measured(performance.now() - this.#startedMs);
    const state = this.#lastState === ""
      ? "the instance's state could not be read"
      : `the instance's last known state is ${this.#lastState}`;
    const requestStatus = this.#isStopAccepted
      ? "EC2 accepted the stop request"
      : `${server} could not send the stop request to EC2`;
    const lastError = this.#lastFailure === undefined ? "" : `; ${this.#lastFailure.message}`;
    return new Fault(
      FAULT_CODES.timeout,
      `${this.#instance} (server ${target}) is not confirmed to be off after ${took} (${why}): ${requestStatus}, and ` +
        `${state}${lastError}`,
      {
        symptom: "not-off-yet",
        uncertain: true,
        remedy: this.#lastFailure?.remedy ||
          (this.#isStopAccepted
            ? "increase the timeout of the fence if the instances take longer to stop"
            : `check that ${server} can reach the EC2 API, or increase the timeout of the fence`),
        cause: reason,
      },
    );
  }
}

/** Returns true for a failure that another poll may resolve: throttling, no response, or a race with a state change. */
function isTransient(fault: Fault): boolean {
  if (isForbidden(fault)) return false;
  return fault.uncertain || classify(fault.cause).code === "IncorrectInstanceState";
}
