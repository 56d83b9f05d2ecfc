/**
 * Moves an address that only an AWS call can move: the one mechanism of `aws-vip`, `aws-eip`, `aws-secondary-ip` and
 * `aws-dns`. It reports each outcome to the agent, which decides what follows while AWS does not answer
 * (`core/cluster/groups/cloud_addresses.ts`).
 *
 * @module
 */
import { isPermanent } from "../../core/aws/failure.ts";
import { atMost, elapsed, remainingMs, withDeadline } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { type CloudAddress, gotNoAnswer } from "../../core/plugin/cloud_address.ts";
import type { ActivateContext, DeactivateContext, PluginContext } from "../../core/plugin/contract.ts";
import { ClientCache } from "./aws_store_options.ts";
import { backoff, stableMessage, timeoutFault } from "./retry.ts";

/** How long a start waits for a read of an address that probably leads here. The agent confirms it later. */
const READ_PATIENCE_MS = 2_000;
/** How long a start waits for that read before it sends the change as a precaution, if the hint is old. */
const PRECAUTION_AFTER_MS = 250;
/** While AWS does not answer, the addresses of an agent take turns at this interval, to stay within its rate limits. */
const TURN_INTERVAL_MS = 2_000;
/** The number of attempts before that. Most errors are over by then. */
const QUICK_ROUNDS = 3;

/** The calls that move one address. Each must be idempotent. */
export interface CloudChange {
  /** Names the change in messages. */
  what: string;
  api: "EC2" | "Route 53";
  /** A repair always sends the change, because the agent orders one only if it doubts the hint. */
  isRepair?: boolean;
  /** True if `point` begins with a read, so that it is of no use while another read hangs. */
  readsFirst?: boolean;
  /**
   * Does what must precede the change, such as adding the address locally. With `isKnown`, the address has led here
   * before, so this must need no answer from AWS.
   */
  prepare?(isKnown: boolean): Promise<void>;
  /** Sends the change, and resolves when AWS has accepted it. */
  point(signal: AbortSignal): Promise<void>;
  /** Reads whether the address leads here. */
  read(signal: AbortSignal): Promise<boolean>;
  /** Returns the fault for an accepted change that reads do not show. */
  notVisible?(): Fault;
}

type Context =
  & Pick<PluginContext, "signal" | "log" | "memory" | "cloudAddress">
  & Partial<Pick<ActivateContext, "isKept" | "preactivated">>;

/**
 * Points the address to this server, and retries until the deadline of `signal`. Throws at once for a definite refusal.
 *
 * The change is repeated while a read shows another target, because a delayed call of the former active server may have
 * undone it. If the address probably leads here and the read gets no answer, this succeeds.
 */
export async function pointHere(context: Context, change: CloudChange): Promise<void> {
  const { signal, log, cloudAddress: address } = context;
  const turns = TURNS.of(context.memory, change.api, () => new Turns());
  const progress: Progress = { isPrepared: false, isAssumed: false, isAccepted: false };
  let latest: Fault | undefined;
  for (let round = 1;; round++) {
    try {
      const leadsHere = await attempt(context, change, progress);
      if (progress.isAccepted) turns.answered();
      if (leadsHere) return;
      latest = change.notVisible?.() ?? notVisibleFault(change);
      // The first read may only have shown which changes are needed.
      if (round === 1) continue;
    } catch (error) {
      if (signal.aborted) throw timeoutFault(change.what, error, latest, signal);
      if (gotNoAnswer(error) || isPermanent(error)) address?.failed(error);
      if (isPermanent(error)) throw error;
      const fault = error as Fault;
      // If only the read has failed, clients are probably served.
      const level = progress.isAssumed || stableMessage(fault) === stableMessage(latest) ? "debug" : "warn";
      log[level](`retrying ${change.what}: ${fault.message}`);
      latest = fault;
    }
    await (gotNoAnswer(latest) && round > QUICK_ROUNDS ? turns.next(signal) : backoff(round, signal)).catch((error) => {
      throw timeoutFault(change.what, error, latest, signal);
    });
  }
}

interface Progress {
  isPrepared: boolean;
  /** True if the address probably leads here: it did before, or AWS has accepted the change. */
  isAssumed: boolean;
  /** True if AWS has accepted a change in the latest attempt. */
  isAccepted: boolean;
}

/** Resolves with whether the address leads here. */
async function attempt(context: Context, change: CloudChange, progress: Progress): Promise<boolean> {
  const { signal, cloudAddress: address } = context;
  if (!progress.isPrepared) {
    await change.prepare?.(context.isKept ?? address?.leadsHere ?? false);
    progress.isPrepared = true;
    if (context.isKept) return true;
    const isPreactivated = await context.preactivated;
    progress.isAssumed = !change.isRepair && (address?.leadsHere ?? isPreactivated ?? false);
    if (progress.isAssumed) address?.ready();
  }
  let failure: unknown;
  progress.isAccepted = false;
  if (!progress.isAssumed) {
    try {
      await change.point(signal);
      progress.isAssumed = progress.isAccepted = true;
      address?.report("accepted");
    } catch (error) {
      // An aborted change may still take effect too.
      if (gotNoAnswer(error)) address?.failed(error);
      if (signal.aborted || isPermanent(error)) throw error;
      // The change was only a precaution, and a stop should not have to wait for its retries.
      if (change.isRepair && address?.leadsHere) return true;
      // The change may have been made, although its response was lost.
      failure = error;
    }
  }
  // Without an agent, nothing would confirm the address later.
  const mayAssume = progress.isAssumed && address !== undefined;
  const read = (within: AbortSignal): Promise<boolean> =>
    mayAssume && !progress.isAccepted && address.isHintOld
      ? checkOldHint(address, change, within)
      : change.read(within);
  const leadsHere = await (mayAssume ? briefly(signal, read) : read(signal)).catch((error) => {
    throw isPermanent(error) ? error : failure ?? error;
  });
  if (leadsHere === undefined) return true;
  address?.report(leadsHere ? "confirmed" : "elsewhere");
  progress.isAssumed = leadsHere;
  if (!leadsHere && failure) throw failure;
  return leadsHere;
}

/**
 * Reads whether the address still leads here. Somebody may have moved it while the group was stopped, so the change is
 * sent too if the read takes long: AWS may accept changes although it answers no read. The change is not sent first,
 * because one that gets no answer may take effect after a later failover.
 */
async function checkOldHint(address: CloudAddress, change: CloudChange, signal: AbortSignal): Promise<boolean> {
  const reading = change.read(signal);
  const isAnswered = reading.then(() => true, isPermanent);
  const hasEnded = change.readsFirst || await atMost(PRECAUTION_AFTER_MS, isAnswered);
  if (hasEnded && await isAnswered) return await reading;
  signal.throwIfAborted();
  try {
    await change.point(signal);
  } catch (error) {
    // A refusal matters only if the read shows another target. The change is then sent again.
    if (gotNoAnswer(error)) address.failed(error);
    return await reading.catch(() => change.read(signal));
  }
  address.report("accepted");
  // Any other result may be older than the change.
  return await reading.catch(() => false) || await change.read(signal);
}

/** Runs a read that a start can do without. Resolves with undefined if AWS does not answer soon. */
export async function briefly<T>(
  signal: AbortSignal,
  read: (signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  const ms = Math.min(READ_PATIENCE_MS, (remainingMs(signal) ?? Infinity) / 2);
  return await withDeadline(signal, ms, (within) =>
    read(within).catch((error) => {
      if (signal.aborted || (!within.aborted && isPermanent(error))) throw error;
      return undefined;
    }));
}

function notVisibleFault({ api }: CloudChange): Fault {
  return new Fault(FAULT_CODES.timeout, `${api} does not show the change yet`, {
    symptom: "too-early",
    uncertain: true,
  });
}

/**
 * Returns whether a stop leaves the address as it is in AWS. The next active server takes it over in any case, and this
 * one might not get it back.
 */
export function staysInCloud({ reason, cloudAddress }: DeactivateContext<unknown>): boolean {
  if (reason === "recover") return true;
  if (reason === "emergency-stop" || cloudAddress === undefined) return false;
  return cloudAddress.leadsHere ? reason === "sweep" : cloudAddress.isSilent;
}

const TURNS = new ClientCache<Turns>();

/** Spaces out the attempts of the addresses that wait for one API. */
class Turns {
  /** The addresses that wait, the longest first. */
  readonly #queue: AbortController[] = [];

  /** Resolves when the caller may try again. */
  async next(signal: AbortSignal): Promise<void> {
    const wake = new AbortController();
    this.#queue.push(wake);
    try {
      const woken = AbortSignal.any([signal, wake.signal]);
      while (this.#queue[0] !== wake && await elapsed(TURN_INTERVAL_MS / 10, woken));
      await elapsed(TURN_INTERVAL_MS * (0.75 + Math.random() / 4), woken);
      signal.throwIfAborted();
    } finally {
      this.#queue.splice(this.#queue.indexOf(wake), 1);
    }
  }

  /** Lets all addresses try at once. */
  answered(): void {
    for (const wake of this.#queue) wake.abort();
  }
}
