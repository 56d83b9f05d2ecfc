/**
 * Shuts down or reboots this machine (a *power action*) when the engine orders it. It first records the reason on disk,
 * and also the action itself if that counts towards the limit `maxPowerActions`.
 *
 * @module
 */
import { join } from "node:path";
import * as z from "zod/mini";
import { atMost, elapsed } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { replaceSynced } from "../../base/synced_files.ts";
import type { Command } from "../../cluster/events.ts";
import { clause } from "../../messages/why.ts";
import type { AgentParts } from "../extension.ts";
import type { PowerReasons } from "./power_reasons.ts";

/** The total time for all methods of shutting down or rebooting, if no group is up. */
export const MAX_POWER_MS = 15_000;
/** The longest wait for recording a shutdown or reboot. */
const RECORD_TIMEOUT_MS = 500;
/** The same if only the reason is recorded. The write continues alongside the action. */
const REASON_TIMEOUT_MS = 50;

/** Executes the engine's `power` commands. */
export class PowerActions {
  constructor(
    private readonly machine: { os: Pick<AgentParts["os"], "power">; noPower?: boolean },
    private readonly log: PowerLog,
    /** Returns, for each group that is up, the time that remains for the action, in milliseconds. */
    private readonly withinMs: () => readonly number[],
    private readonly reasons?: Pick<PowerReasons, "save">,
  ) {}

  /**
   * Shuts down or reboots the machine. If a group is up, this must finish within the rest of its lease and its stop
   * time.
   */
  async execute({ action, reason: why, counts }: Extract<Command, { do: "power" }>): Promise<void> {
    const reason = clause(why);
    // The engine does not order a power action in this mode; this is a second safeguard.
    if (this.machine.noPower) {
      const message = `${action} skipped because of --no-power: ${reason}`;
      throw new Fault(FAULT_CODES.internal, message, { symptom: "no-power" });
    }
    const withinMs = Math.min(MAX_POWER_MS, ...this.withinMs());
    const startedMs = performance.now();
    // A hung disk does not delay the completion, because this wait is deducted from the action's time.
    const noted = Promise.allSettled([this.reasons?.save(action, why), counts && this.log.recordAction(action)]);
    await atMost(Math.min(counts ? RECORD_TIMEOUT_MS : REASON_TIMEOUT_MS, withinMs / 4), noted);
    await this.machine.os.power(action, reason, Math.max(0, withinMs - (performance.now() - startedMs)));
  }
}

// The power log records when final actions shut down or rebooted this machine, and must survive those very restarts. It
// uses the wall clock, and has its own file, because it is written when the main state may no longer be. An entry that
// can't be read or written only goes uncounted, so the limit is reached later; the agent does not fail.

/** The time for which a shutdown or reboot counts. */
export const POWER_WINDOW_MS = 3_600_000;
/** The number of entries that are kept. It is higher than any `maxPowerActions`. */
const MAX_ENTRIES = 128;

const schema = z.array(z.object({ time: z.iso.datetime(), action: z.enum(["shutdown", "reboot"]) }));

/** The shutdowns and reboots by final actions of one machine. */
export class PowerLog {
  #entries: { atMs: number; action: "shutdown" | "reboot" }[] = [];

  private constructor(private readonly path: string, private readonly wallMs: () => number) {}

  /** Reads the log. `wallMs` returns the time of the wall clock. */
  static async open(dir: string, wallMs: () => number = Date.now): Promise<PowerLog> {
    const log = new PowerLog(join(dir, "power.json"), wallMs);
    try {
      const read = schema.safeParse(JSON.parse(await Deno.readTextFile(log.path)));
      const nowMs = wallMs();
      // The clock may have been set back meanwhile. An entry in the future counts as one of just now.
      log.#entries = (read.success ? read.data : []).map(({ time, action }) => ({
        atMs: Math.min(nowMs, Date.parse(time)),
        action,
      }));
    } catch {
      // The file is missing or torn.
    }
    return log;
  }

  /** Returns the number of entries within the last hour. */
  count(): number {
    const sinceMs = this.wallMs() - POWER_WINDOW_MS;
    this.#entries = this.#entries.filter(({ atMs }) => atMs > sinceMs).slice(-MAX_ENTRIES);
    return this.#entries.length;
  }

  /** Notes a shutdown or reboot that is about to happen. Resolves once the entry would survive it. */
  async recordAction(action: "shutdown" | "reboot"): Promise<void> {
    this.#entries.push({ atMs: this.wallMs(), action });
    const entries = this.#entries.map(({ atMs, action }) => ({ time: new Date(atMs).toISOString(), action }));
    await replaceSynced(this.path, JSON.stringify(entries));
  }

  /** Calls `onFewer` each time the count falls, until it is 0 or `signal` aborts. */
  async watch(onFewer: (count: number) => void, signal: AbortSignal): Promise<void> {
    for (let count = this.count(); count > 0 && !signal.aborted;) {
      const oldestMs = Math.min(...this.#entries.map(({ atMs }) => atMs));
      if (!await elapsed(Math.max(1_000, oldestMs + POWER_WINDOW_MS - this.wallMs() + 1), signal)) return;
      const now = this.count();
      if (now < count) onFewer(now);
      count = now;
    }
  }
}
