/**
 * Kills a systemd service and its related units (its *family*, see `unit_family.ts`) when the fast path in
 * `unit_fence.ts` is unavailable: without cgroup v2 or root, if its starts can't be blocked, or if its cgroups may not
 * hold all of its work. This goes through systemd, so it is slower.
 *
 * It fences the service only if all of its processes were sent SIGKILL, its stop is queued, and there is no sign that
 * it runs elsewhere. Systemd does not restart a unit whose stop is queued.
 *
 * @module
 */
import { delay } from "../../base/deadline.ts";
import { ENGINE_CLIENTS } from "../engine_clients.ts";
import * as commands from "./commands.ts";
import { systemctl, systemctlOutput } from "./systemctl.ts";
import { canOnlyBeKilled, killContainers, withContainers } from "./unit_containers.ts";
import { coreOf, inStopOrder, invocationLinkOf, isDown, loadedNames, type Unit } from "./unit_family.ts";
import { killFenced, tryEach } from "./unit_fence.ts";
import { delegationIn, extraCgroupsOf, onlyGroups, processesOfUnits, statusOf, targetsOf } from "./unit_reach.ts";

/** The maximum number of kill rounds. Stop commands are killed too, and may start only after a round. */
const ROUNDS = 8;
/**
 * Systemd begins a queued stop with a short delay. How long to wait for its stop commands, and the polling interval.
 */
const [STOP_COMMAND_MS, POLL_MS] = [200, 5];

/**
 * Kills a family, and throws unless that has fenced the service. With `isShutdown`, its stop waits for no other unit.
 */
export async function killFamily(family: readonly Unit[], isShutdown: boolean, signal: AbortSignal): Promise<void> {
  // Before the stop, because systemd would thaw them.
  const fenced = killFenced(family).map(({ Id }) => Id);
  const clients = await withContainers(coreOf(family));
  const extras = extraCgroupsOf(targetsOf(family));
  const killable: Unit[] = [];
  const unreached: Unit[] = [];
  for (const unit of family) {
    const reach = fenced.includes(unit.Id) || canOnlyBeKilled(unit)
      ? "all"
      : reachOf(unit, await processesOfUnits([unit], extras));
    if (reach !== "none") killable.push(unit);
    if (reach !== "all") unreached.push(unit);
  }
  const busy = family.filter((unit) => !isDown(unit) || unit.Job !== "");
  // Systemd stops such a unit by itself, along with the service.
  const queued = busy.filter((unit) => unit.RefuseManualStop !== "yes" || (unit === family[0] && !unit.isDependent));
  if (queued.length > 0) {
    await systemctlOutput(commands.queueStop(loadedNames(inStopOrder(queued)), isShutdown), signal);
  }
  const untilMs = performance.now() + STOP_COMMAND_MS;
  const withStopCommand = killable.filter((unit) => busy.includes(unit) && unit.ExecStop !== "");
  // A large service takes seconds to exit, and can't act meanwhile.
  for (let round = 0, signalled: number[] = [];;) {
    const mayBegin = performance.now() < untilMs &&
      (await Promise.all(withStopCommand.map(hasInvocation))).includes(true);
    const pids = await processesOfUnits(killable, [...extras, ...extraCgroupsOf(targetsOf(killable))]);
    if (pids.every((pid) => signalled.includes(pid))) {
      if (!mayBegin) break;
      await delay(POLL_MS, signal);
      continue;
    }
    if (++round === ROUNDS) throw new Error("the service keeps starting new processes");
    // An account that may not send signals may still be allowed to use `systemctl kill`.
    const isSent = tryEach(pids, (pid) => Deno.kill(pid, "SIGKILL")) ||
      (await systemctl(commands.killUnits(loadedNames(killable)), signal)).status === 0;
    if (isSent) signalled = pids;
  }
  const names = coreOf(unreached).map(({ Id }) => Id);
  if (names.length > 0) throw new Error(`killing processes is not enough to stop these units: ${names.join(" ")}`);
  await Promise.all(clients.map((unit) => killContainers(unit, signal)));
}

function hasInvocation(unit: Unit): Promise<boolean> {
  return Deno.lstat(invocationLinkOf(unit)).then(() => true, () => false);
}

/**
 * Returns how much of a unit's work stops if these processes are killed. With `none`, another manager runs the service:
 * a kill would hit only its client or its stop command, and systemd would report the unit as down while the service
 * still runs.
 */
export function reachOf(unit: Unit, pids: readonly number[]): "all" | "some" | "none" {
  const { Id, ActiveState, RemainAfterExit, MainPID, ControlPID, ConsistsOf } = unit;
  if (isDown(unit) || /\.(?:socket|timer|path)$/.test(Id)) return "all";
  if (!Id.endsWith(".service")) return Id.endsWith(".target") && ConsistsOf.length > 0 ? "all" : "some";
  const statuses = pids.map(statusOf).filter((status) => status !== "");
  const field = (status: string, name: string): string => new RegExp(`^${name}:\t(\\S*)`, "m").exec(status)?.[1] ?? "";
  if (statuses.some((status) => ENGINE_CLIENTS.includes(field(status, "Name")))) return "none";
  if (RemainAfterExit === "yes" && statuses.every((status) => field(status, "NSsid") === ControlPID)) {
    return onlyGroups(unit) ? "all" : "none";
  }
  const hasLeft = Number(MainPID) > 0 && !pids.includes(Number(MainPID)) && statusOf(Number(MainPID)) !== "";
  const mayDelegate = ActiveState === "activating" && RemainAfterExit === "yes";
  return hasLeft || mayDelegate || delegationIn(statuses) !== undefined ? "some" : "all";
}
