/** Problems with what all servers should have in common: `cluster.yaml`, the key and the cluster version. */
import { type Problem, problem } from "./problem.ts";
import type { Seen } from "./seen.ts";

/** Returns the problems with the file, the key and the version. */
export function fileProblems({ view, file, keys }: Seen): Problem[] {
  return [
    ...(file ? differing(view, file) : []),
    ...versionProblems(view),
    ...(keys && (keys.accepted > 1 || keys.waiting.length > 0)
      ? [problem("key-change", { kind: "cluster", name: "key" }, keys)]
      : []),
  ];
}

function versionProblems({ version, servers }: Seen["view"]): Problem[] {
  if (version === undefined) return [];
  const { uses, couldUse } = version;
  if (couldUse !== null) {
    return [problem("version-can-rise", { kind: "cluster", name: "version" }, { uses, couldUse })];
  }
  return servers.flatMap(({ name, speaks = uses }) =>
    speaks < uses ? [problem("server-too-old", { kind: "server", name }, { speaks, uses })] : []
  );
}

function differing({ me, servers }: Seen["view"], file: NonNullable<Seen["file"]>): Problem[] {
  const { digest, running, generation, waits } = file;
  const online = (server: string) => servers.some(({ name, status }) => name === server && status === "online");
  return [
    ...(running !== digest || waits !== null
      ? [problem("file-differs", { kind: "server", name: me }, { is: "before", generation, waits })]
      : []),
    // What a server said before it went down is no news.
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
