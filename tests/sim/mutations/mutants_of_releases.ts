import type { Mutant } from "./mutant.ts";

/** Deliberate faults in the release of a dead man's switch, and in the handling of terminated instances. */
export const MUTANTS_OF_RELEASES: readonly Mutant[] = [
  {
    name: "a recorded release counts for a later life",
    within: 500,
    kind: "three",
    file: "votes/switch_release.ts",
    from: "return lastHeartbeat.incarnation === incarnation && theirs.epoch === epoch;",
    to: "return (this.voter.write(group, { ...this.voter.voteRecord(group), released: true }), true);",
  },
  {
    name: "a switch releases its group before it is down",
    within: 500,
    kind: "three",
    file: "../simulation/resource_operations.ts",
    from: "    const down = () => {\n",
    to: "    then();\n    const down = () => {\n",
  },
  {
    name: "the release of one group counts for all groups of its server",
    within: 500,
    kind: "three",
    file: "engine.ts",
    from: "this.#parts.switchReleases.receive(event.release);",
    to:
      "this.#parts.groups.forEach(({ name }) => this.#parts.switchReleases.receive({ ...event.release, group: name }));",
  },
  {
    name: "a switch that fires beside its agent releases the group",
    within: 500,
    kind: "three",
    file: "../simulation/early_releases.ts",
    from: "    this.takeDown(group);\n",
    to: "    this.#send(release, machine.key);\n    this.takeDown(group);\n",
  },
  {
    name: "the termination of an instance counts for a later life of its server",
    within: 500,
    kind: "two-and-fence",
    file: "stopping/termination.ts",
    from: "if (last?.incarnation !== incarnation || this.peers.isReachable(server)) return;",
    to: "if (!last) return;",
  },
];
