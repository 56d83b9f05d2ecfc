/**
 * Gives a dead man's switch the release that it sends when the agent has died and the group is down.
 * `core/cluster/votes/switch_release.ts` explains why the others may believe it.
 *
 * @module
 */
import { given } from "../../base/defined.ts";
import { ownCommand, RELEASE_COMMAND } from "../../base/own_command.ts";
import type { GroupConfig } from "../../config/config.ts";
import type { SwitchPlan } from "../../os/os.ts";
import type { ReleaseOrder, ReleasePacket } from "../../os/send_release.ts";

type Release = NonNullable<SwitchPlan["release"]>;

/** The agent's side of releases. */
export interface ReleaseParts {
  /** Returns the release of a group under its present epoch; none if the others would ignore it. */
  seal(group: string): ReleasePacket[];
  /** Returns a text that changes when a release has to be sealed anew: with the epoch, or with a key. */
  edition(group: string): string;
  isDropIn(type: string): boolean;
}

/** Returns the release of a group; undefined if the others would ignore it. */
export function releaseOf(
  { name, resources }: GroupConfig,
  { server, mark }: { server: string; mark: string },
  { seal }: ReleaseParts,
): Release | undefined {
  const packets = seal(name);
  if (packets.length === 0) return undefined;
  const addresses = resources.map(({ options }) => options.get(server)?.["ip"]).filter((ip) => typeof ip === "string");
  return {
    command: ownCommand([RELEASE_COMMAND]),
    env: given({ DENO_DIR: Deno.env.get("DENO_DIR") }),
    input: JSON.stringify({ addresses, mark, packets } satisfies ReleaseOrder),
  };
}

/** Returns a release that is sent only if these commands succeed. They are no part of what is sealed anew. */
export function withChecks(release: Release, checks: readonly (readonly string[])[]): Release {
  return checks.length === 0 ? release : { ...release, command: [...release.command, JSON.stringify(checks)] };
}
