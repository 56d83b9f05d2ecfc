/**
 * Finds the services that were running before Baton was installed, so that Baton can adopt them
 * (`core/cluster/groups/adoption.ts`).
 *
 * `baton install` leaves a note in a state directory that has no state yet. Without that note, an agent that has no
 * state may have run a group before, so it runs the startup cleanup at once, which stops the services.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { makePrivateDirectory, writePrivate } from "../../base/private_files.ts";
import type { Preexisting } from "../../cluster/groups/adoption.ts";
import type { VoteRecord } from "../../cluster/votes/vote_record.ts";
import type { ClusterConfig, GroupConfig } from "../../config/config.ts";
import type { Os } from "../../os/os.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";

/** The time limit for asking the service manager, in milliseconds. */
const QUERY_TIMEOUT_MS = 30_000;

const schema = z.object({ format: z.literal(1), groups: z.array(z.string()) });

type Config = Pick<ClusterConfig, "stateDir" | "groups">;

/** The services of a group that run on this server. */
export interface RunningServices {
  group: GroupConfig;
  services: string[];
  /** True if Baton can take them over as they are. Storage or a script of the group needs a fresh start. */
  isAdoptable: boolean;
}

const notePath = ({ stateDir }: Config): string => join(stateDir, "installed.json");

/** Notes a first installation. Returns false, and writes nothing, if an agent has run here before. */
export async function noteInstallation(config: Config): Promise<boolean> {
  if (existsSync(join(config.stateDir, "state.json"))) return false;
  await makePrivateDirectory(config.stateDir);
  await writePrivate(notePath(config), JSON.stringify({ format: 1, groups: config.groups.map(({ name }) => name) }));
  return true;
}

/** Returns the running services of each group of a server. */
export function runningServices(groups: readonly GroupConfig[], server: string, os: Os): Promise<RunningServices[]> {
  const signal = AbortSignal.timeout(QUERY_TIMEOUT_MS);
  return Promise.all(
    groups.filter(({ servers }) => servers.includes(server)).map(async (group) => {
      const others = group.resources.filter(({ address }) => !address).map((one) => traitsOf(one, server).occupies);
      const all = others.flatMap((occupies) => occupies?.kind === "service" ? [occupies.name] : []);
      const states = await Promise.all(all.map((name) => os.serviceState(name, signal).catch(() => undefined)));
      const services = all.filter((_, index) => states[index] === "running");
      return { group, services, isAdoptable: services.length > 0 && all.length === others.length };
    }),
  );
}

/**
 * Returns the groups whose services may predate the installation, so that their first startup cleanup waits until the
 * cluster has formed. Never rejects.
 */
export async function findPreexisting(
  config: Config,
  server: string,
  os: Os,
  voteRecords: Readonly<Record<string, VoteRecord>>,
): Promise<Record<string, Preexisting>> {
  const note = await Deno.readTextFile(notePath(config)).then((text) => schema.parse(JSON.parse(text)))
    .catch(() => undefined);
  if (note === undefined) return {};
  const groups = config.groups.filter(({ name }) => note.groups.includes(name) && !voteRecords[name]?.epoch);
  if (groups.length === 0) await Deno.remove(notePath(config)).catch(() => {});
  const found = await runningServices(groups, server, os);
  return Object.fromEntries(found.map(({ group, isAdoptable }) => [group.name, isAdoptable ? "running" : "unknown"]));
}
