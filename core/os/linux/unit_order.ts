/**
 * Orders a managed unit relative to the agent at shutdown, and finds what starts it at boot.
 *
 * At a shutdown, systemd stops unordered units in parallel. So each service gets a *hold*: an empty transient unit that
 * stops after the agent and before the service. Unlike an ordering dependency in the agent's own unit, it needs no
 * reload, follows `cluster.yaml`, and has no effect when only the agent is stopped. While the hold waits for the agent,
 * so does every stop of the service; a stop by the agent itself must then ignore the ordering.
 *
 * @module
 */
import type { CommandLine } from "../exec.ts";
import { reachableUnits, type ShowUnits, type Unit } from "./unit_family.ts";

/** The unit that has a job while the machine shuts down. */
export const SHUTDOWN = "shutdown.target";

/** Returns the name of the hold of a service. It does not match `systemctl stop 'baton*'`. */
export function holdOf(service: string): string {
  return `held-for-baton-${service.replace(/[^\w.-]/g, "_").slice(0, 200)}.service`;
}

/**
 * Returns the command that creates the hold for a service's units; undefined if none can stop after the unit `agent`.
 */
export async function holdCommand(
  service: string,
  family: readonly Unit[],
  agent: string,
  show: ShowUnits,
): Promise<CommandLine | undefined> {
  // For a unit that starts after the agent, the hold would close a cycle, and systemd would drop one of the stops.
  const later = new Set((await reachableUnits(await show([agent]), ({ Before }) => Before, show)).map(({ Id }) => Id));
  const held = family.filter(({ Id, LoadState }) => LoadState === "loaded" && !later.has(Id));
  if (held.length === 0) return undefined;
  const after = held.map(({ Id }) => `After=${Id.replaceAll("\\", "\\\\")}`);
  const properties = ["Type=oneshot", "RemainAfterExit=yes", `Before=${agent}`, ...after];
  return [
    "systemd-run",
    ...["--quiet", "--no-block", "--no-ask-password", "--collect", `--unit=${holdOf(service)}`],
    `--description=Keeps ${service} from stopping before Baton`,
    ...properties.map((property) => `--property=${property}`),
    "true",
  ];
}

/** Returns the units that start at boot and that are, or pull in, one of the units in `family`. */
export async function bootStarters(family: readonly Unit[], show: ShowUnits): Promise<string[]> {
  const parentsOf = (unit: Unit) => [...unit.WantedBy, ...unit.RequiredBy, ...unit.BoundBy, ...unit.UpheldBy];
  const above = (unit: Unit) => [...parentsOf(unit), ...unit.TriggeredBy];
  const all = await reachableUnits(family, above, show);
  const booted = new Set((await show(["default.target"])).map(({ Id }) => Id));
  for (const name of booted) for (const unit of all) if (above(unit).includes(name)) booted.add(unit.Id);
  const isOwn = (name: string) => family.some(({ Id }) => Id === name);
  const isStage = (name: string) => name.endsWith(".target") && !isOwn(name);
  return all.filter((unit) => !isStage(unit.Id) && parentsOf(unit).some((name) => isStage(name) && booted.has(name)))
    .map(({ Id }) => Id);
}
