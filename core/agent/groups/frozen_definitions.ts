/**
 * Records the resource definitions of the groups that are frozen on this server (in maintenance mode, by `baton
 * freeze`), because such a group keeps running without an agent. An agent that started with a different `cluster.yaml`
 * would look for other resources, and could never stop the ones that are running. It therefore refuses to start.
 *
 * Only what the user wrote is compared: the names and types of the resources, and each option that `cluster.yaml` set
 * at the time of the freeze or sets now. So a resource type may gain options and defaults meanwhile.
 *
 * Each group has two files. Baton 0.1.0 reads and writes only `frozen.NAME.digest`; `frozen.NAME.json` lists the
 * options one by one. 0.1.0 leaves the JSON file behind when it thaws the group, so that file is valid only together
 * with the digest that it names.
 *
 * @module
 */
import * as z from "zod/mini";
import { duration } from "../../base/durations.ts";
import { join } from "node:path";
import { atMost } from "../../base/deadline.ts";
import { frozenTextOfFirstRelease } from "../../compat/frozen_digest.ts";
import type { ClusterConfig, GroupConfig } from "../../config/config.ts";
import { digestOf, replaceSynced } from "../../base/synced_files.ts";
import { StateError } from "../state/state_directory.ts";

/** The longest wait for a disk that hangs, in milliseconds. */
const DISK_TIMEOUT_MS = 2_000;

const definitionSchema = z.object({
  format: z.literal(2),
  /** The content of the other file. */
  digest: z.string(),
  resources: z.array(z.object({
    name: z.string(),
    type: z.string(),
    /** A digest of each value, because it may be a secret. Null on a server that can't run the group. */
    options: z.nullable(z.record(z.string(), z.string())),
    /** The options that the user set explicitly. */
    written: z.array(z.string()),
  })),
});

/** The resources that a server has active while a group is online there. */
type Definition = z.infer<typeof definitionSchema>;

/** The frozen groups of one server, with their files in the state directory. */
export class FrozenDefinitions {
  /** The latest file operation. The next one waits for it, so that a slow one can't undo a later one. */
  #lastOperation: Promise<unknown> = Promise.resolve();

  constructor(private readonly dir: string, private readonly server: string) {}

  /** Records the group's definition. Rejects if the write does not finish in time. */
  async save(group: GroupConfig): Promise<void> {
    const written = this.#enqueue(async () => {
      const definition = await definitionOf(group, this.server);
      // The digest comes first: it is enough by itself if the agent dies in between.
      await replaceSynced(this.#path(group, "digest"), definition.digest);
      await replaceSynced(this.#path(group, "json"), JSON.stringify(definition));
    });
    if (!await atMost(DISK_TIMEOUT_MS, written)) {
      throw new Error(`${this.#path(group, "json")} was not written within ${duration(DISK_TIMEOUT_MS)}`);
    }
    await written;
  }

  /** Removes the record of a group that is no longer frozen here. Never rejects. */
  async forget(group: Pick<GroupConfig, "name">): Promise<void> {
    const paths = [this.#path(group, "digest"), this.#path(group, "json")];
    await atMost(DISK_TIMEOUT_MS, this.#enqueue(() => Promise.allSettled(paths.map((path) => Deno.remove(path)))));
  }

  /**
   * Throws a {@linkcode StateError} if a group that may still be running was started with a definition that differs
   * from `config`.
   */
  async check({ groups }: Pick<ClusterConfig, "groups">, adopts: (group: string) => boolean): Promise<void> {
    for (const group of groups.filter(({ name }) => adopts(name))) {
      const digest = await Deno.readTextFile(this.#path(group, "digest")).catch(() => undefined);
      if (digest === undefined) continue;
      const now = await definitionOf(group, this.server);
      if (digest === now.digest) continue;
      const saved = await Deno.readTextFile(this.#path(group, "json"))
        .then((text) => definitionSchema.parse(JSON.parse(text))).catch(() => undefined);
      if (saved?.digest === digest && hasSameExplicitOptions(saved, now)) continue;
      throw new StateError(
        `${group.name} is running on this server with failover turned off by baton freeze, but its resources in ` +
          "cluster.yaml have changed since the freeze",
        `restore the previous cluster.yaml, start the agent, run \`baton thaw ${group.name}\`, then make the change`,
      );
    }
  }

  #enqueue(change: () => Promise<unknown>): Promise<unknown> {
    const done = this.#lastOperation.then(change);
    this.#lastOperation = done.catch(() => {});
    return done;
  }

  #path({ name }: Pick<GroupConfig, "name">, ending: "digest" | "json"): string {
    return join(this.dir, `frozen.${encodeURIComponent(name)}.${ending}`);
  }
}

async function definitionOf(group: GroupConfig, server: string): Promise<Definition> {
  const here = group.resources.map(({ name, type, options, written }) => ({
    name,
    type,
    options: options.get(server),
    written: written.get(server),
  }));
  const resources = await Promise.all(here.map(async ({ name, type, options, written }) => ({
    name,
    type,
    options: options === undefined ? null : await digestsOf(options),
    written: [...written?.keys() ?? []],
  })));
  return { format: 2, digest: await digestOf(frozenTextOfFirstRelease(here)), resources };
}

async function digestsOf(options: Readonly<Record<string, unknown>>): Promise<Record<string, string>> {
  const digests = Object.entries(options).map(async (option) => [option[0], await digestOf(JSON.stringify(option))]);
  return Object.fromEntries(await Promise.all(digests));
}

/** Returns whether both have the same resources, and the same value for each option that either sets explicitly. */
function hasSameExplicitOptions(before: Definition, after: Definition): boolean {
  return before.resources.length === after.resources.length && before.resources.every((oldResource, index) => {
    const newResource = after.resources[index]!;
    return oldResource.name === newResource.name && oldResource.type === newResource.type &&
      (oldResource.options === null) === (newResource.options === null) &&
      [...oldResource.written, ...newResource.written].every((option) =>
        oldResource.options?.[option] === newResource.options?.[option]
      );
  });
}
