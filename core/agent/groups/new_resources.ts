/**
 * Tracks which resources are *new*, that is, have never been online on any server. If such a resource fails to stop,
 * Baton blocks its group instead of shutting down or rebooting the machine (`core/cluster/groups/blocks.ts`). Both
 * outcomes keep the group from running twice, so a lost write or a wrong guess costs only availability.
 *
 * The list has its own file, which earlier releases ignore. Without that file, as after an upgrade, the resources of
 * every group that some server has ever acquired count as having been online.
 *
 * @module
 */
import { join } from "node:path";
import * as z from "zod/mini";
import { atMost } from "../../base/deadline.ts";
import { replaceSynced } from "../../base/synced_files.ts";
import type { Heartbeat } from "../../cluster/protocol/message.ts";
import type { EngineState } from "../../cluster/state.ts";
import type { VoteRecord } from "../../cluster/votes/vote_record.ts";
import type { ClusterConfig, ResourceConfig } from "../../config/config.ts";

/** The longest wait for a disk that hangs. */
const DISK_TIMEOUT_MS = 2_000;

const schema = z.object({ format: z.literal(1), online: z.array(z.string()) });

type Config = Pick<ClusterConfig, "stateDir" | "groups" | "digest">;
type ObservedState = Pick<EngineState, "groups" | "peers">;

/** A resource that gets another type is a new one. */
const keyOf = ({ name, type }: ResourceConfig): string => `${type} ${name}`;
const pathOf = ({ stateDir }: Config): string => join(stateDir, "resources.json");

/** The new resources, as one agent knows them. */
export class NewResources {
  #new: ResourceConfig[] = [];
  /** Resources that may be new only because this server has lost its state. */
  #doubtful = new Set<string>();
  #stored: string | undefined;
  #saving: Promise<void> = Promise.resolve();

  private constructor(private config: Config, private online: Set<string>) {}

  /** Reads the list. Never rejects. */
  static async open(config: Config, voteRecords: Readonly<Record<string, VoteRecord>>): Promise<NewResources> {
    const stored = await Deno.readTextFile(pathOf(config)).then((text) => schema.parse(JSON.parse(text)))
      .catch(() => undefined);
    const won = config.groups.filter(({ name }) => voteRecords[name]?.won || (voteRecords[name]?.epoch ?? 0) > 1);
    const list = new NewResources(config, new Set(stored?.online ?? won.flatMap((one) => one.resources.map(keyOf))));
    list.#stored = JSON.stringify(stored);
    list.change(config);
    if (stored === undefined) list.#doubtful = new Set(list.#new.map(keyOf));
    return list;
  }

  /** The names of the new resources whose failed stop causes no power action: those with the default final action. */
  get exemptFromPowerAction(): string[] {
    return this.#new.filter(({ explicitFinalAction }) => !explicitFinalAction).map(({ name }) => name);
  }

  /** Applies a new configuration, and forgets the resources that it lacks. */
  change(config: Config): void {
    this.config = config;
    const all = config.groups.flatMap(({ resources }) => resources);
    this.online = new Set(all.map(keyOf).filter((key) => this.online.has(key)));
    this.#new = all.filter((resource) => !this.online.has(keyOf(resource)));
    const text = JSON.stringify({ format: 1, online: [...this.online] });
    if (text === this.#stored) return;
    this.#stored = text;
    this.#saving = this.#saving.then(() => text === this.#stored ? replaceSynced(pathOf(config), text) : undefined)
      .catch(() => {});
  }

  /** Notes the resources that are online now. Returns whether one of them was new. */
  observe(seen: ObservedState): boolean {
    if (this.#new.length === 0) return false;
    const groups = new Map(seen.groups.map((group) => [group.name, group]));
    const heartbeats = [...seen.peers.values()].flatMap(({ heartbeat }) => heartbeat ?? []);
    const online = this.#new.filter((resource) => this.#isOnline(resource, groups.get(resource.group), heartbeats));
    for (const resource of online) this.online.add(keyOf(resource));
    if (online.length > 0) this.change(this.config);
    return online.length > 0;
  }

  /** Resolves when the list is written, or after a timeout. */
  async saved(): Promise<void> {
    await atMost(DISK_TIMEOUT_MS, this.#saving);
  }

  #isOnline(
    resource: ResourceConfig,
    here: ObservedState["groups"][number] | undefined,
    heartbeats: readonly Heartbeat[],
  ): boolean {
    const { group, name } = resource;
    if (here?.phase === "online") {
      const index = this.config.groups.find((one) => one.name === group)!.resources.indexOf(resource);
      return here.awaited === null && index < here.raised && !here.failures.starts.has(name);
    }
    const isDoubtful = this.#doubtful.has(keyOf(resource));
    // If a resource that was just added runs here, Baton did not start it, whatever another server has started since.
    if (here?.phase === "sweeping" && !isDoubtful) return false;
    return heartbeats.some((heartbeat) =>
      heartbeat.groups[group]?.status === "online" &&
      // With another configuration the group may be online without this resource.
      (isDoubtful || heartbeat.file?.running === this.config.digest) &&
      !heartbeat.troubles?.some((trouble) => trouble.kind === "resource-down" && trouble.name === name)
    );
  }
}
