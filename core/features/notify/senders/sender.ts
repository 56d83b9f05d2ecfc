/**
 * The interface of the ways to a receiver.
 *
 * @module
 */
import type { Notification } from "../alert.ts";

/** The way to one receiver. */
export interface Sender {
  /** The largest number of alerts in one notification, if it is smaller than usual. */
  maxAlerts?: number;
  /** For a receiver that forgets: it gets open problems again after this time, and each attempt has its own `time`. */
  repeatMs?: number;
  /** Loads the libraries that it needs. That holds up the thread, so it must not happen during a failover. */
  prepare(): Promise<unknown>;
  /** Resolves when the receiver has accepted the notification. Rejects with an error that shows no secret. */
  send(notification: Notification, signal: AbortSignal): Promise<void>;
}
