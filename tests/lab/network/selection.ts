/** Selects the listed faults of the network lab by their names. */
import { FAULTS, type LabFault } from "./faults.ts";
import { type Kind, KINDS, LABELS } from "./kinds.ts";

const KILLS = "kills";

/** The listed faults of each cluster by their names, and whether the kills at random moments run. */
export interface Selection {
  faults: { cluster: Kind; names: string[] }[];
  hasKills: boolean;
}

/** Returns what the value of `--only` selects: a cluster by its label, or faults by a part of their name. */
export function select(only: string | undefined): Selection {
  const matches = (name: string) => only === undefined || (only !== "" && name.includes(only));
  const faults = KINDS.map((cluster) => ({
    cluster,
    names: FAULTS.filter(({ name, clusters }) =>
      clusters.includes(cluster) && (only === LABELS[cluster] || matches(name))
    ).map(({ name }) => name),
  })).filter(({ names }) => names.length > 0);
  if (faults.length > 0 || matches(KILLS)) return { faults, hasKills: matches(KILLS) };
  const all = [...Object.values(LABELS), KILLS, ...FAULTS.map(({ name }) => name)];
  throw new Error(`there is no fault "${only}"; these exist:\n  ${all.join("\n  ")}`);
}

/** Returns the fault of this name. Throws unless the cluster has it. */
export function faultOf(cluster: Kind, name: string): LabFault {
  const fault = FAULTS.find((one) => one.name === name && one.clusters.includes(cluster));
  if (fault === undefined) throw new Error(`the cluster "${cluster}" has no fault "${name}"`);
  return fault;
}
