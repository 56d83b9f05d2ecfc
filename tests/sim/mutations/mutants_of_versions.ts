import type { Mutant } from "./mutant.ts";

const file = "protocol/cluster_version.ts";

/** Deliberate faults in the cluster version. */
export const MUTANTS_OF_VERSIONS: readonly Mutant[] = [
  { name: "the version rises beside an old server", within: 100, file, from: "behind.length > 0", to: "false" },
  {
    name: "an upgraded cluster counts as new",
    within: 100,
    file,
    from: "isNew && durable.version === undefined",
    to: "true",
  },
  {
    name: "only the server that was asked uses the new version",
    within: 200,
    file,
    from: "this.#use(Math.max(...versionsInUse.filter((version) => version <= this.state.speaks)));",
    to: "",
  },
];
