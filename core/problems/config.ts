/**
 * Detects problems with what all servers should have in common: `cluster.yaml`, the drop-in plugins, the cluster key
 * and the cluster version. `problem.ts` describes each kind. In the status and in the names of problems, `file` means
 * the configuration. The cluster version is the protocol version that the servers use together; each server `speaks`
 * versions up to its own.
 */
import { type Problem, problem } from "./problem.ts";
import type { ObservedState } from "./observed_state.ts";

/** Returns the problems with the configuration, the key and the version. */
export function configProblems({ view, file, keys }: ObservedState): Problem[] {
  return [
    ...(file ? differingConfigs(view, file) : []),
    ...(file ? differingDropIns(view, file) : []),
    ...versionProblems(view),
    ...changeProblems(view),
    ...(keys && (keys.accepted > 1 || keys.waiting.length > 0)
      ? [problem("key-change", { kind: "cluster", name: "key" }, keys)]
      : []),
  ];
}

function versionProblems({ version, servers }: ObservedState["view"]): Problem[] {
  if (version === undefined) return [];
  const { uses, couldUse } = version;
  if (couldUse !== null) {
    return [problem("version-can-rise", { kind: "cluster", name: "version" }, { uses, couldUse })];
  }
  return servers.flatMap(({ name, speaks = uses }) =>
    speaks < uses ? [problem("server-too-old", { kind: "server", name }, { speaks, uses })] : []
  );
}

function changeProblems({ me, files, servers }: ObservedState["view"]): Problem[] {
  const waiting = servers.filter(({ replacement }) => replacement).map(({ name }) =>
    problem("replacement-waits", { kind: "server", name }, { asks: name === me ? null : me })
  );
  if (files === undefined) return waiting;
  const { removedBy: generation, later, uncleared, givers, retimes } = files;
  const here = { kind: "server", name: me } as const;
  if (generation !== null) return [problem("server-removed", here, { generation })];
  return [
    ...waiting,
    ...later ? [problem("file-missing", here, later)] : [],
    ...uncleared.map((name) => problem("not-seen-down", { kind: "group", name }, { blocks: givers.includes(name) })),
    ...retimes.length > 0 ? [problem("timing-changes", { kind: "cluster", name: "timing" }, { servers: retimes })] : [],
  ];
}

function differingConfigs({ me, servers }: ObservedState["view"], file: NonNullable<ObservedState["file"]>): Problem[] {
  const { digest, running, generation, waits } = file;
  const online = (server: string) => servers.some(({ name, status }) => name === server && status === "online");
  return [
    ...(running !== digest || waits !== null
      ? [problem("file-differs", { kind: "server", name: me }, { is: "before", generation, waits })]
      : []),
    // Ignore what an offline server last reported: it is stale.
    ...file.others.filter((other) => online(other.server) && (other.digest !== digest || other.running !== digest)).map(
      (
        other,
      ) =>
        problem("file-differs", { kind: "server", name: other.server }, {
          is: other.digest === digest ? "before" : "other",
          generation: other.generation,
          waits: null,
        }),
    ),
  ];
}

/** Compares the drop-ins of servers that have the same configuration. Earlier Baton versions don't report theirs. */
function differingDropIns(
  { servers }: ObservedState["view"],
  { digest, dropIns = {}, others }: NonNullable<ObservedState["file"]>,
): Problem[] {
  return others.flatMap(({ server, digest: theirDigest, dropIns: theirDropIns }) => {
    const isOnline = servers.some(({ name, status }) => name === server && status === "online");
    if (!isOnline || theirDigest !== digest || theirDropIns === undefined) return [];
    const files = Object.keys({ ...dropIns, ...theirDropIns }).filter((path) => dropIns[path] !== theirDropIns[path]);
    return files.length === 0 ? [] : [problem("drop-ins-differ", { kind: "server", name: server }, { files })];
  });
}
