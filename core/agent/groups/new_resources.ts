/**
 * Tracks which resources are *new*, that is, have never been online on any server.
 *
 * Normally a server that fails to stop a resource shuts down or reboots its machine (a *power action*). If the resource
 * is new, the cause is most likely a mistake in the configuration. So Baton *blocks* the group instead: the machine
 * stays up, and no other server may start the group (`core/cluster/groups/blocked_groups.ts`). Both outcomes keep the group
 * from running twice, so a lost write or a wrong guess here costs only availability.
 *
 * The resources that have been online are listed in `resources.json`, which earlier Baton versions ignore. Without that
 * file, as after an upgrade, the resources of every group that some server has ever acquired count as having been
 * online.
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

/** Identifies a resource in the file. The key includes the type, so a resource whose type changes counts as new. */
const keyOf = ({ name, type }: ResourceConfig): string => `${type} ${name}`;
const pathOf = ({ stateDir }: Config): string => join(stateDir, "resources.json");

/** The new resources, as one agent knows them. */
export class NewResources {
  #newResources: ResourceConfig[] = [];
  /**
   * The keys of the resources that count as new only because the file was missing at startup. They may have been online
   * before this server lost its state.
   */
  #unknownHistory = new Set<string>();
  #storedJson: string | undefined;
  #saving: Promise<void> = Promise.resolve();

  private constructor(private config: Config, private everOnline: Set<string>) {}

  /** Reads the list. Never rejects. */
  static async open(config: Config, voteRecords: Readonly<Record<string, VoteRecord>>): Promise<NewResources> {
    const stored = await Deno.readTextFile(pathOf(config)).then((text) => schema.parse(JSON.parse(text)))
      .catch(() => undefined);
    // The groups that some server has acquired, according to this server's persisted votes.
    const acquiredGroups = config.groups.filter(({ name }) =>
      voteRecords[name]?.won || (voteRecords[name]?.epoch ?? 0) > 1
    );
    const list = new NewResources(
      config,
      new Set(stored?.online ?? acquiredGroups.flatMap((one) => one.resources.map(keyOf))),
    );
    list.#storedJson = JSON.stringify(stored);
    list.change(config);
    if (stored === undefined) list.#unknownHistory = new Set(list.#newResources.map(keyOf));
    return list;
  }

  /**
   * The names of the new resources whose failed stop causes no power action. A resource with an explicitly configured
   * final action is not exempt.
   */
  get exemptFromPowerAction(): string[] {
    return this.#newResources.filter(({ explicitFinalAction }) => !explicitFinalAction).map(({ name }) => name);
  }

  /** Applies a new configuration, and forgets the resources that it lacks. */
  change(config: Config): void {
    this.config = config;
    const all = config.groups.flatMap(({ resources }) => resources);
    this.everOnline = new Set(all.map(keyOf).filter((key) => this.everOnline.has(key)));
    this.#newResources = all.filter((resource) => !this.everOnline.has(keyOf(resource)));
    const text = JSON.stringify({ format: 1, online: [...this.everOnline] });
    if (text === this.#storedJson) return;
    this.#storedJson = text;
    this.#saving = this.#saving.then(() => text === this.#storedJson ? replaceSynced(pathOf(config), text) : undefined)
      .catch(() => {});
  }

  /** Notes the resources that are online now. Returns whether one of them was new. */
  observe(state: ObservedState): boolean {
    if (this.#newResources.length === 0) return false;
    const groups = new Map(state.groups.map((group) => [group.name, group]));
    const heartbeats = [...state.peers.values()].flatMap(({ heartbeat }) => heartbeat ?? []);
    const online = this.#newResources.filter((resource) =>
      this.#isOnline(resource, groups.get(resource.group), heartbeats)
    );
    for (const resource of online) this.everOnline.add(keyOf(resource));
    if (online.length > 0) this.change(this.config);
    return online.length > 0;
  }

  /** Resolves when the list is written, or after a timeout. */
  async saved(): Promise<void> {
    await atMost(DISK_TIMEOUT_MS, this.#saving);
  }

  /** Returns whether a resource is online on this server, or on another one according to its heartbeat. */
  #isOnline(
    resource: ResourceConfig,
    localGroup: ObservedState["groups"][number] | undefined,
    heartbeats: readonly Heartbeat[],
  ): boolean {
    const { group, name } = resource;
    if (localGroup?.phase === "online") {
      const index = this.config.groups.find((one) => one.name === group)!.resources.indexOf(resource);
      // No check is pending (`awaited`), the resource is among those started (`raised` is their number), and its start
      // has not failed.
      return localGroup.awaited === null && index < localGroup.raised && !localGroup.failures.starts.has(name);
    }
    const hasUnknownHistory = this.#unknownHistory.has(keyOf(resource));
    // This server is still in its startup cleanup (`sweeping`). If it finds a resource running that was just added,
    // Baton did not start it. So the resource stays new here for now, even if another server has started it since.
    if (localGroup?.phase === "sweeping" && !hasUnknownHistory) return false;
    return heartbeats.some((heartbeat) =>
      heartbeat.groups[group]?.status === "online" &&
      // The peer must run the same configuration, because with another one the group may be online without this
      // resource.
      (hasUnknownHistory || heartbeat.file?.running === this.config.digest) &&
      !heartbeat.troubles?.some((trouble) => trouble.kind === "resource-down" && trouble.name === name)
    );
  }
}
