/**
 * Services under systemd. A service is the whole family of its unit (`unit_family.ts`), and it is stopped only when no
 * process is left in their cgroups: with `KillMode=process` or `none`, systemd calls a unit stopped before that.
 *
 * @module
 */
import { every } from "../../base/callbacks.ts";
import { pause, remainingMs } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { checked, commandFault, type CommandLine, exec } from "../exec.ts";
import type { SelfStarts, ServiceHealth, ServiceState } from "../machine_state.ts";
import type { ServiceControl, StopOptions } from "../service_control.ts";
import type { ServiceManager } from "../service_manager.ts";
import * as commands from "./commands.ts";
import { parseServiceState } from "./ip_output.ts";
import { unitOf } from "./leave_cgroup.ts";
import {
  healthOf,
  inStopOrder,
  isDown,
  isTrigger,
  isUnchanged,
  kinOf,
  mainProcessOf,
  membersOf,
  named,
  parseUnits,
  reached,
  type ShowUnits,
  type Unit,
  UNIT_PROPERTIES,
  vitalUnits,
  workingUnits,
} from "./unit_family.ts";
import { bootStarters, holdCommand, holdOf, SHUTDOWN } from "./unit_order.ts";
import { killCommand, stopCommand } from "./unit_scripts.ts";

/** Its messages are parsed, so they must not be translated. */
const ENGLISH = { LC_ALL: "C" };
/** The pauses between two looks at the kernel, and between two questions to systemd, in milliseconds. */
const [LOOK_MS, ASK_MS] = [20, 200];
/** The longest wait for systemd to execute the program of a service that it calls started, in milliseconds. */
const EXEC_MS = 2_000;
/** A start fails when systemd has had to repeat it this often. */
const START_RESTARTS = 2;
/** Systemd is asked again after this time, even if the kernel shows no change. In milliseconds. */
const KNOWN_MS = 30_000;
/** Leftovers get SIGTERM after the first time, and SIGKILL the second time before the deadline. In milliseconds. */
const [PATIENCE_MS, KILL_MS] = [10_000, 2_000];

/** The service manager of Linux. */
export class Systemd implements ServiceControl {
  /** The services that were well when systemd was last asked. */
  readonly #well = new Map<string, { health: ServiceHealth; vital: Unit[]; untilMs: number }>();
  /** The restarts that a service had when it was started: systemd counts on if it was stopped between two of them. */
  readonly #restartsBefore = new Map<string, number>();
  /** The family of a service whose start has just ended. The next resource need not wait for another question. */
  readonly #justStarted = new Map<string, Unit[]>();

  async serviceState(service: string, signal: AbortSignal): Promise<ServiceState> {
    return parseServiceState(await checked(commands.showService(service), { env: ENGLISH, signal }));
  }

  async serviceHealth(service: string, signal: AbortSignal): Promise<ServiceHealth> {
    const known = this.#well.get(service);
    if (
      known && performance.now() < known.untilMs && !(await Promise.all(known.vital.map(isUnchanged))).includes(false)
    ) {
      return known.health;
    }
    this.#well.delete(service);
    const family = await familyOf(service, signal);
    const health = healthOf(family);
    if (health.restarts < (this.#restartsBefore.get(service) ?? 0)) this.#restartsBefore.delete(service);
    health.restarts -= this.#restartsBefore.get(service) ?? 0;
    if (health.state === "running" || health.state === "idle") {
      this.#well.set(service, { health, vital: vitalUnits(family), untilMs: performance.now() + KNOWN_MS });
    }
    return health;
  }

  async serviceMembers(service: string, signal: AbortSignal): Promise<string[]> {
    const family = this.#justStarted.get(service) ?? await familyOf(service, signal);
    this.#justStarted.delete(service);
    const own = await Promise.all(workingUnits(family).map((unit) => membersOf([unit])));
    return own.some((pids) => pids.length === 0) ? [] : await named(await membersOf(family));
  }

  async selfStarts(service: string, signal: AbortSignal): Promise<SelfStarts> {
    const by = await bootStarters(await familyOf(service, signal), shower(signal));
    // A stop that is queued ends systemd's own restarts.
    return { atBoot: by.length > 0, afterFailure: false, by };
  }

  async holdAtShutdown(service: string, signal: AbortSignal): Promise<void> {
    const agent = await unitOf();
    // The unit of a user's own manager has no order with those of the machine.
    if (agent === undefined || agent.startsWith("user@") || Deno.uid() !== 0) return;
    const show = shower(signal);
    const [[own], [former]] = await Promise.all([show([agent]), show([holdOf(service)])]);
    if (own === undefined || isDown(own)) return;
    if (former?.LoadState === "loaded") await checked(commands.stopUnits([former.Id], true), { env: ENGLISH, signal });
    const command = await holdCommand(service, await familyOf(service, signal), agent, show);
    if (command !== undefined) await checked(command, { env: ENGLISH, signal });
  }

  async startService(service: string, signal: AbortSignal): Promise<void> {
    this.#well.delete(service);
    const before = await familyOf(service, signal);
    // A stop has ended the triggers, and the service may count on the socket that the boot has opened.
    const triggers = before.filter((unit) =>
      isTrigger(unit) && isDown(unit) && unit.UnitFileState === "enabled" &&
      before.every((other) => !unit.Triggers.includes(other.Id) || isDown(other))
    );
    await checked(commands.startUnits([...triggers.map(({ Id }) => Id), service]), { env: ENGLISH, signal });
    let first: number | undefined;
    for (;; await pause(ASK_MS, signal)) {
      const family = await familyOf(service, signal);
      const { state, unit = service, detail, restarts } = healthOf(family);
      first ??= restarts;
      this.#restartsBefore.set(service, restarts);
      if (state === "down" || restarts - first >= START_RESTARTS) {
        throw new Fault(FAULT_CODES.internal, `the service ${service} did not start: ${unit} is ${detail}`, {
          symptom: "command-failed",
          remedy: `systemctl status ${unit}`,
        });
      }
      if (state === "changing" || !await haveBegun(vitalUnits(family), signal)) continue;
      this.#justStarted.set(service, family);
      return;
    }
  }

  async stopService(service: string, signal: AbortSignal, { keepsLeftovers }: StopOptions = {}): Promise<void> {
    this.#well.delete(service);
    const show = shower(signal);
    const others = [holdOf(service), SHUTDOWN];
    const first = await show([service, ...others]);
    const isShutdown = first.some(({ Id, Job }) => others.includes(Id) && Job !== "");
    const family = await reached(first.filter(({ Id }) => !others.includes(Id)), kinOf, show);
    const names = inStopOrder(family).filter((unit) => unit.LoadState !== "not-found" || !isDown(unit))
      .map(({ Id }) => Id);
    if (names.length === 0) return;
    for (const step of isShutdown ? names.map((name) => [name]) : [names]) {
      const command = commands.stopUnits(step, isShutdown);
      const result = await exec(command, { env: ENGLISH, signal });
      if (result.status !== 0 && !(await show(step)).every(isDown)) throw commandFault(command, result);
    }
    this.#well.delete(service);
    if (!keepsLeftovers) await endLeftovers(family, signal);
  }

  stopServiceCommand(service: string, { keepsLeftovers = false }: StopOptions = {}): CommandLine {
    return stopCommand(service, keepsLeftovers);
  }

  killServiceCommand(service: string): CommandLine {
    return killCommand(service);
  }
}

function shower(signal: AbortSignal): ShowUnits {
  return async (names) =>
    parseUnits(await checked(commands.showUnits(names, UNIT_PROPERTIES), { env: ENGLISH, signal }));
}

async function familyOf(service: string, signal: AbortSignal): Promise<Unit[]> {
  const show = shower(signal);
  return await reached(await show([service]), kinOf, show);
}

/** Waits until the main processes run their programs. Returns false if one has ended instead. */
async function haveBegun(units: readonly Unit[], signal: AbortSignal): Promise<boolean> {
  for (const untilMs = performance.now() + EXEC_MS;; await pause(LOOK_MS, signal)) {
    const states = await Promise.all(units.map(mainProcessOf));
    if (states.includes("ended")) return false;
    if (!states.includes("forked") || performance.now() > untilMs) return true;
  }
}

/** Waits for the processes that a stop has left, and ends them if they take too long. */
async function endLeftovers(family: readonly Unit[], signal: AbortSignal): Promise<void> {
  const [startMs, leftMs] = [performance.now(), remainingMs(signal) ?? 2 * PATIENCE_MS];
  const [termMs, killMs] = [Math.min(PATIENCE_MS, leftMs / 2), leftMs - Math.min(KILL_MS, leftMs / 4)];
  const asked = new Set<number>();
  for (let pids; (pids = await membersOf(family)).length > 0; await pause(LOOK_MS, signal)) {
    const waitedMs = performance.now() - startMs;
    for (const pid of waitedMs < termMs ? [] : pids) {
      try {
        if (waitedMs >= killMs) Deno.kill(pid, "SIGKILL");
        else if (!asked.has(pid)) Deno.kill(pid, "SIGTERM");
        asked.add(pid);
      } catch {
        // It has ended, or the next look finds it again.
      }
    }
  }
}

// Tells systemd that the agent is ready, and that its loop still turns. The protocol is that of sd_notify(3).

/** Returns systemd, or undefined if it waits for no message of this process. */
export function joinSystemd(env: Readonly<Record<string, string>> = Deno.env.toObject()): ServiceManager | undefined {
  const { NOTIFY_SOCKET: path, WATCHDOG_USEC: limit } = env;
  if (!path || Deno.build.os !== "linux") return undefined;
  // The kernel names a socket with an empty path. Without any path, Deno 2.7 leaves a file that blocks the next start.
  const socket = Deno.listenDatagram({ transport: "unixpacket", path: "" });
  let waiting = 0;
  const send = async (text: string) => {
    waiting++;
    // If systemd hears nothing, it ends the agent, and says why.
    await socket.send(new TextEncoder().encode(text), { transport: "unixpacket", path: path.replace(/^@/, "\0") })
      .catch(() => {});
    waiting--;
  };
  const timer = Number(limit) > 0
    ? every("the watchdog of systemd", Number(limit) / 4_000, () => void (waiting === 0 && send("WATCHDOG=1")))
    : undefined;
  return {
    ready: () => void send("READY=1"),
    ended() {
      clearInterval(timer);
      socket.close();
      return Promise.resolve();
    },
  };
}
