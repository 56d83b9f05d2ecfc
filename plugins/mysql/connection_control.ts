/**
 * Lets the `mysql` monitor cope with MySQL's connection control. After a few failed logins of an account, the server
 * delays every response to that account, by one more second each time. The server's thread keeps its connection slot
 * for the whole delay, even if the client has left, so a check that kept trying would in time lock the real clients
 * out.
 *
 * A monitor therefore keeps a delayed connection open, and makes no other for that account until it has ended. A
 * restart of the server ends it at once.
 *
 * @module
 */
import { atMost, until } from "../../core/base/deadline.ts";
import { LoginDelayed } from "../lib/database_session.ts";

/** A slower response counts as delayed. Connection control can't be set to a delay below 1 s. */
const DELAY_THRESHOLD_MS = 700;
/** A connection is held for twice as long as the previous one, plus this. A hang is noticed only afterwards. */
const HOLD_MARGIN_MS = 2_000;

/** The attempts of one monitor with one user name. */
export class Account {
  /** True from a rejected login until an accepted one. */
  wasRejected = false;
  /** Resolves when the delayed connection has ended. Undefined while there is none. */
  #held: Promise<void> | undefined;
  #lastHeldMs = 0;

  /** `isLogin`: false for the handshake, which is always rejected. */
  constructor(private readonly isLogin: boolean) {}

  get isHeld(): boolean {
    return this.#held !== undefined;
  }

  /** Waits briefly for the response after the greeting. A slow login that was never rejected is a hang, not a delay. */
  async isDelaying(answered: Promise<void>): Promise<boolean> {
    if (this.isLogin && !this.wasRejected) return false;
    if (!await atMost(DELAY_THRESHOLD_MS, answered)) return true;
    this.#lastHeldMs = 0;
    return false;
  }

  /** Keeps a connection open until the server has answered. */
  hold(answered: Promise<void>, connection: Disposable): void {
    const beganMs = performance.now();
    const release = (): void => {
      this.#held = undefined;
      this.#lastHeldMs = performance.now() - beganMs;
      connection[Symbol.dispose]();
    };
    const limit = AbortSignal.timeout(Math.ceil(2 * this.#lastHeldMs) + HOLD_MARGIN_MS);
    this.#held = until(answered, limit).then(release, release);
  }

  throwIfDelayed(): void {
    if (!this.isHeld) return;
    throw new LoginDelayed(
      "delays its answers after rejected logins (connection control), so a hang would be noticed late; " +
        (this.isLogin ? "correct the check's `user` and `password`" : "give the check a `user` to log in with"),
    );
  }
}

const ACCOUNTS = new WeakMap<object, { login: Account; handshake: Account }>();

/** Returns the account of a monitor's login, or of its handshake. */
export function accountOf(monitor: object, isLogin: boolean): Account {
  const accounts = ACCOUNTS.get(monitor) ?? { login: new Account(true), handshake: new Account(false) };
  ACCOUNTS.set(monitor, accounts);
  return isLogin ? accounts.login : accounts.handshake;
}
