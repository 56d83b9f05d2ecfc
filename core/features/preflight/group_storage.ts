/**
 * Downgrades the preflight findings about files that are missing only because their group's storage is mounted on
 * another server.
 *
 * Baton knows the mount points of its own storage types. A script, an OCF agent or a drop-in may mount anything, so if
 * one of them starts earlier in the group, the result is unknown rather than an error.
 *
 * @module
 */
import { dirname, isAbsolute, relative, resolve, sep } from "node:path";
import type { MonitorConfig, ResourceConfig } from "../../config/config.ts";
import { type Finding, okFinding } from "../../plugin/finding.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";
import type { PreflightParts } from "./parts.ts";

/** The largest number of symbolic links that are followed. */
const MAX_LINKS = 8;

type Parts = Pick<PreflightParts, "config" | "server" | "isOnline">;

/**
 * Runs the preflight of a resource or monitor, and downgrades findings about missing files on storage that is not
 * mounted here.
 */
export async function withGroupStorage(
  parts: Parts,
  subject: ResourceConfig | MonitorConfig,
  preflight: () => Promise<Finding[]>,
): Promise<Finding[]> {
  const earlier = startedBefore(parts, subject);
  const isOnline = (): boolean => earlier.every(({ group }) => parts.isOnline?.(group));
  const wasOnline = isOnline();
  const findings = await preflight();
  // The caller reports a drop-in that returns something other than a list.
  if (!Array.isArray(findings)) return findings;
  const absent = wasOnline && isOnline() ? [] : earlier;
  const values = Object.values(subject.options.get(parts.server) ?? {}).flat();
  return await Promise.all(findings.map(async (found) => {
    if (!found?.missing) return found;
    const { missing, ...finding } = found;
    const path = typeof missing === "string" ? await resolveLinks(missing) : undefined;
    return await downgradeIfUnmounted(finding, path, values, absent, parts.server);
  }));
}

/** Returns the resources that are online whenever the subject runs. */
function startedBefore({ config: { groups } }: Parts, subject: ResourceConfig | MonitorConfig): ResourceConfig[] {
  const of = (group: string): ResourceConfig[] => [...groups.find(({ name }) => name === group)?.resources ?? []];
  if (!("recovery" in subject)) return of(subject.group).slice(0, of(subject.group).indexOf(subject));
  const { target } = subject.recovery;
  return subject.timing === "active" && "group" in target ? of(target.group) : [];
}

/**
 * Returns the finding, downgraded if one of the `absent` (offline) resources may provide the missing file. `path` is
 * that file. If it is not known, it may be any path among the option `values`.
 */
async function downgradeIfUnmounted(
  finding: Finding,
  path: string | undefined,
  values: readonly unknown[],
  absent: readonly ResourceConfig[],
  server: string,
): Promise<Finding> {
  let suspect: string | undefined;
  for (const resource of absent) {
    const { occupies, programs } = traitsOf(resource, server);
    const { mountPoint } = resource.options.get(server) ?? {};
    const mounts = occupies?.kind === "mount" ? [mountPoint ?? occupies.name].flat().map(String) : [];
    const file = (path === undefined ? values : [path]).find((one) => mounts.some((mount) => isWithin(one, mount)));
    if (file !== undefined) {
      return okFinding(
        finding.subject,
        `${file} is on the volume of resource "${resource.name}", so it is checked only on the server where that ` +
          "volume is mounted",
      );
    }
    const mayMount = programs || (occupies?.kind === "service" && occupies.name.endsWith(".mount"));
    if (mayMount || (path === undefined && mounts.length > 0)) suspect ??= resource.name;
  }
  if (suspect === undefined || (path !== undefined && !await mayBeUnmounted(path))) return finding;
  return {
    ...finding,
    status: "unknown",
    message: `${finding.message}. This is expected if the files exist only while the resource "${suspect}" is online`,
    remedy: `otherwise, ${finding.remedy}`,
  };
}

function isWithin(path: unknown, mount: string): boolean {
  if (typeof path !== "string" || !isAbsolute(path)) return false;
  // Windows names a drive with or without its colon.
  const rest = relative(mount.replace(/^([a-z]):?$/i, "$1:") + sep, path);
  return rest.split(sep)[0] !== ".." && !isAbsolute(rest);
}

/** Returns whether the directory of a file is missing or empty, as it is at and below an unused mount point. */
async function mayBeUnmounted(path: string): Promise<boolean> {
  if (!isAbsolute(path)) return false;
  try {
    for await (const _ of Deno.readDir(dirname(path))) return false;
    return true;
  } catch (thrown) {
    return thrown instanceof Deno.errors.NotFound;
  }
}

/** Follows the symbolic links in a path that does not exist, which `realPath` can't. */
async function resolveLinks(path: string, links: number = MAX_LINKS): Promise<string> {
  for (let part = path; links > 0 && isAbsolute(part) && part !== dirname(part); part = dirname(part)) {
    const target = await Deno.readLink(part).catch(() => undefined);
    if (target !== undefined) {
      return await resolveLinks(resolve(dirname(part), target, relative(part, path)), links - 1);
    }
  }
  return path;
}
