/**
 * Sends calls with deadlines and retries. Calls that change something are sent only under the caller's lease.
 *
 * @module
 */
import { abandonedFault, type AwsCall, awsFault } from "./aws_fault.ts";
import { answeredWithin } from "./aws_call.ts";
import type { Ec2Sdk, LoadedSdk } from "./ec2_sdk.ts";
import { type LeaseCheck, requireLease } from "./lease.ts";
import { type RetryPlan, withRetries } from "./retry.ts";

/** Sends one request. */
export type Send<T> = (loaded: LoadedSdk, signal: AbortSignal) => Promise<T>;
/** The same with a `leaseCheck` for `withLastLook`, which is asked once the connection is up. */
export type LeasedSend<T> = (loaded: LoadedSdk, signal: AbortSignal, leaseCheck: LeaseCheck) => Promise<T>;

/** Sends the calls of one caller over the shared client. Each failure is a `Fault`. */
export class Ec2Calls {
  constructor(
    private readonly sdk: Ec2Sdk,
    /** Returns the milliseconds until the caller's lease ends. Undefined when there is no lease to respect. */
    private readonly leaseRemainingMs: (() => number) | undefined,
    /** Is called right before a change is written. Returns what to call if nobody has answered. */
    private readonly writing?: () => () => void,
    /** Is called right before a change is written that needs the lease. Returns what to call when it has succeeded. */
    private readonly sending?: () => () => void,
  ) {}

  /** For calls that can be repeated freely: reads, and changes to an id that nobody else can have. */
  read<T>(call: AwsCall, signal: AbortSignal, send: Send<T>): Promise<T> {
    return this.#run(call, signal, { budgetMs: this.sdk.settings.callTimeoutMs, mutating: false }, send);
  }

  /** For calls that give back what only the caller has. They need no lease, and can be repeated like reads. */
  async release<T>(call: AwsCall, signal: AbortSignal, send: LeasedSend<T>): Promise<T> {
    const unanswered: (() => void)[] = [];
    const leaseCheck = { check: () => {}, writing: () => void unanswered.push(this.writing?.() ?? (() => {})) };
    try {
      const answer = await this.read(call, signal, (loaded, within) => send(loaded, within, leaseCheck));
      unanswered.pop();
      return answer;
    } finally {
      // A server that is cut off has not taken anything from clients this way.
      for (const takeBack of unanswered) takeBack();
    }
  }

  /** For calls that change something without a lease. Repeated only when the first request certainly did not arrive. */
  once<T>(call: AwsCall, signal: AbortSignal, send: Send<T>): Promise<T> {
    return this.#run(call, signal, { budgetMs: this.sdk.settings.callTimeoutMs, mutating: true }, send);
  }

  /** For calls that must not take effect after the lease has ended. */
  async mutate<T>(call: AwsCall, signal: AbortSignal, send: LeasedSend<T>): Promise<T> {
    let succeeded: (() => void) | undefined;
    const leaseCheck = {
      check: () => void requireLease(call, this.leaseRemainingMs),
      writing: () => {
        this.writing?.();
        succeeded = this.sending?.();
      },
    };
    const budgetMs = Math.min(this.sdk.settings.callTimeoutMs, requireLease(call, this.leaseRemainingMs));
    return await this.#run(call, signal, { budgetMs, mutating: true }, async (loaded, within) => {
      leaseCheck.check();
      const answer = await send(loaded, within, leaseCheck);
      succeeded?.();
      return answer;
    });
  }

  async #run<T>(call: AwsCall, signal: AbortSignal, plan: RetryPlan, send: Send<T>): Promise<T> {
    let located: AwsCall = call;
    try {
      const startedAt = performance.now();
      const loaded = await answeredWithin(signal, plan.budgetMs, () => this.sdk.load());
      located = { ...call, endpoint: `the EC2 endpoint of ${loaded.region}` };
      const leftMs = () => plan.budgetMs - (performance.now() - startedAt);
      await this.sdk.credentials(loaded.client, leftMs(), signal);
      const budgetMs = leftMs();
      return await withRetries({ ...plan, budgetMs }, signal, (within) => send(loaded, within));
    } catch (error) {
      throw signal.aborted ? abandonedFault(signal.reason, located) : awsFault(error, located);
    }
  }
}
