/**
 * Checks whether security groups and network ACLs let the copies of mirrored data reach each other. Pure.
 *
 * @module
 */
import type { GroupConfig } from "../../config/config.ts";
import type { Finding } from "../../plugin/finding.ts";
import { type Filters, type PathEnd, pathFindings } from "../../plugin/packet_filters.ts";

/** Returns the findings for the mirrors of `server`. `ends` are those of all paths of the interconnect. */
export function mirrorPathFindings(
  groups: readonly GroupConfig[],
  server: string,
  ends: readonly (PathEnd & { path: number })[],
  filters: Filters,
): Finding[] {
  return groups.filter(({ servers }) => servers.includes(server)).flatMap(({ servers, resources }) =>
    resources.flatMap(({ name, plugin: { mirrored }, options }) => {
      if (mirrored === undefined) return [];
      const copies = servers.flatMap((each) => {
        const { path, port } = mirrored.listensAt(options.get(each)!);
        return ends.filter((end) => end.server === each && end.path === path).map((end) => ({ ...end, port }));
      });
      // Each copy connects to the other one.
      return copies.flatMap((from) =>
        copies.filter((to) => to !== from).flatMap((to) => pathFindings(from, to, filters, ["TCP"]))
      ).map((found) => ({ ...found, subject: `${name} ${found.subject}` }));
    })
  );
}
