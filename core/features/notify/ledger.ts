/**
 * The *ledger* of one notification receiver: the alerts that were delivered to it, and the problems that this server
 * currently sees. The difference is what must be sent. Nothing is queued, so after an outage the receiver gets the
 * current state. The servers merge their ledgers before one of them sends, as Alertmanager does with its notification
 * log.
 *
 * An agent that has just started has not checked everything yet. So a problem that its predecessor left open is not
 * resolved just because this agent does not see it.
 *
 * @module
 */
import { type Alert, URGENCY } from "./alert.ts";

/** The problems that were sent to a receiver as firing, and not yet as resolved. */
export interface OpenProblems {
  open: Alert[];
  /** The keys of those that this server sees itself. */
  seen: string[];
}

/** The latest alert that was delivered under a key. */
export interface Entry {
  alert: Alert;
  /** The number of deliveries under this key. The higher one is the later one. */
  version: number;
}

/** The part of a ledger that other servers read. */
export interface SharedLedger {
  entries: Entry[];
  /** The keys of the problems that the server sees, or has seen a moment ago. */
  seen: string[];
}

/** How long a resolved problem is remembered, so that servers that were away learn of it. */
const RESOLVED_RETENTION_MS = 3_600_000;

/** The ledger of one receiver. Times are in milliseconds on a monotonic clock. */
export class Ledger {
  readonly #entries = new Map<string, Entry & { atMs: number }>();
  readonly #seen = new Map<string, { alert: Alert; firstMs: number; lastMs: number }>();
  /**
   * The open problems of the previous agent. They don't count as delivered, because other servers may have sent their
   * resolution meanwhile. `seen`: that agent saw the problem itself. `unsure`: this one can't know yet whether it is
   * over.
   */
  readonly #inherited: Map<string, { alert: Alert; seen: boolean; unsure: boolean }>;
  #nowMs = 0;

  /** @param afterMs How long a problem must last before it fires, and be gone before it is resolved. */
  constructor(public afterMs: number, { open, seen }: OpenProblems = { open: [], seen: [] }) {
    this.#inherited = new Map(
      open.map((alert) => [alert.key, { alert, seen: seen.includes(alert.key), unsure: true }]),
    );
  }

  /** The problems whose resolution has not been sent yet. */
  get open(): OpenProblems {
    const open = this.#open();
    return { open, seen: open.map(({ key }) => key).filter((key) => this.sees(key)) };
  }

  /** Notes which inherited problems this agent still can't judge. */
  updateInherited(isUnsure: (alert: Alert) => boolean): void {
    for (const [key, one] of this.#inherited) {
      one.unsure &&= !this.#seen.has(key) && isUnsure(one.alert);
      if (!one.unsure && this.#entries.has(key)) this.#inherited.delete(key);
    }
  }

  /** Records the current problems. One that returns within `afterMs` counts as never having ended. */
  observe(alerts: readonly Alert[], nowMs: number): void {
    this.#nowMs = nowMs;
    for (const alert of alerts) {
      const { firstMs = nowMs, alert: { since } = alert } = this.#seen.get(alert.key) ?? {};
      this.#seen.set(alert.key, { alert: { ...alert, since }, firstMs, lastMs: nowMs });
    }
    for (const [key, { lastMs }] of this.#seen) if (nowMs - lastMs > this.afterMs) this.#seen.delete(key);
    for (const [key, { alert, atMs }] of this.#entries) {
      if (alert.status === "resolved" && nowMs - atMs > RESOLVED_RETENTION_MS) this.#entries.delete(key);
    }
  }

  sees(key: string): boolean {
    const inherited = this.#inherited.get(key);
    return this.#seen.has(key) || (inherited !== undefined && inherited.seen && inherited.unsure);
  }

  share(): SharedLedger {
    const entries = [...this.#entries.values()].map(({ alert, version }) => ({ alert, version }));
    const keys = new Set([...this.#seen.keys(), ...this.#inherited.keys()]);
    return { entries, seen: [...keys].filter((key) => this.sees(key)) };
  }

  /** Merges what the other servers have delivered. */
  merge(others: readonly SharedLedger[]): void {
    for (const [key, entry] of latestOf(others)) {
      const own = this.#entries.get(key);
      if (own === undefined && entry.alert.status === "resolved") this.#inherited.delete(key);
      // A resolution of an unknown problem is ignored, or the servers would pass an expired entry to each other for
      // ever.
      if (own === undefined ? entry.alert.status === "firing" : isLater(entry, own)) {
        this.#entries.set(key, { ...entry, atMs: this.#nowMs });
      }
    }
  }

  /** Returns the problems that are new or worse, and those that neither this server nor one of `others` sees any more. */
  due(others: readonly Pick<SharedLedger, "seen">[] = []): Alert[] {
    const elsewhere = new Set(others.flatMap(({ seen }) => seen));
    const over = this.#open().filter(({ key }) =>
      !this.#seen.has(key) && !elsewhere.has(key) && !this.#inherited.get(key)?.unsure
    );
    return [...this.newOrWorse(this.afterMs), ...over.map((alert): Alert => ({ ...alert, status: "resolved" }))];
  }

  /** Returns the problems that are new or worse, and have lasted for `afterMs`. */
  newOrWorse(afterMs: number): Alert[] {
    return [...this.#seen.values()].filter(({ alert, firstMs, lastMs }) => {
      const lastSent = this.#entries.get(alert.key)?.alert;
      const isNewOrWorse = lastSent?.status !== "firing" || URGENCY[alert.severity] > URGENCY[lastSent.severity];
      return isNewOrWorse && lastMs === this.#nowMs && lastMs - firstMs >= afterMs;
    }).map(({ alert }) => alert);
  }

  /** Notes that the receiver has these alerts. `others`: the ledgers that were merged. */
  delivered(alerts: readonly Alert[], others: readonly SharedLedger[]): void {
    const latest = latestOf([this.share(), ...others]);
    for (const alert of alerts.filter(({ status }) => status !== "event")) {
      this.#entries.set(alert.key, { alert, version: (latest.get(alert.key)?.version ?? 0) + 1, atMs: this.#nowMs });
      this.#inherited.delete(alert.key);
    }
  }

  #open(): Alert[] {
    const inherited = [...this.#inherited.values()].filter(({ alert }) => !this.#entries.has(alert.key));
    return [...this.#entries.values(), ...inherited].map(({ alert }) => alert).filter(({ status }) =>
      status === "firing"
    );
  }
}

function latestOf(ledgers: readonly SharedLedger[]): Map<string, Entry> {
  const latest = new Map<string, Entry>();
  for (const entry of ledgers.flatMap(({ entries }) => entries)) {
    const known = latest.get(entry.alert.key);
    if (known === undefined || isLater(entry, known)) latest.set(entry.alert.key, entry);
  }
  return latest;
}

/**
 * If two servers have delivered without knowing of each other, the problem counts as open, so its resolution may be
 * sent twice.
 */
function isLater(one: Entry, other: Entry): boolean {
  return one.version > other.version || (one.version === other.version && one.alert.status === "firing");
}
