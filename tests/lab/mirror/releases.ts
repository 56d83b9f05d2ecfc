/**
 * A rolling upgrade from the latest release and back, as docs/upgrading.md describes it, while the clients write.
 *
 * @module
 */
import assert from "node:assert/strict";
import manifest from "../../../deno.json" with { type: "json" };
import { executableOf, LATEST } from "../../e2e/releases/releases.ts";
import { queryAgent } from "../services/agent.ts";
import type { MirrorFault } from "./faults.ts";

/** Returns the step that gives a server the tested executable or the release. The database and DRBD must not notice. */
function replacement(role: "activeServer" | "standby", to: "tested" | "release"): MirrorFault {
  return async (scene) => {
    const { cluster, activeServer } = scene, guest = scene[role];
    const lasting = () => activeServer.run("systemctl show --value -p InvocationID db; dmesg | grep -c ' conn( '");
    const version = async () => (await queryAgent<{ version: string }>(guest, "status")).version;
    const [before, from] = [await lasting(), await version()];
    await cluster.replaceExecutable(guest, to === "release" ? await executableOf(LATEST) : undefined);
    await cluster.baton(guest, "restart");
    await cluster.serves(activeServer);
    await cluster.recover();
    assert.equal(await lasting(), before, "the database was started again, or the mirror was disconnected");
    const versions = [LATEST.name, manifest.version];
    assert.deepEqual([from, await version()], to === "tested" ? versions : versions.toReversed());
  };
}

export const REPLACEMENTS: Readonly<Record<string, MirrorFault>> = {
  "standby-is-upgraded": replacement("standby", "tested"),
  "carrier-is-upgraded": replacement("activeServer", "tested"),
  "carrier-is-downgraded": replacement("activeServer", "release"),
  "standby-is-downgraded": replacement("standby", "release"),
};

/** The turns for a cluster that the release has created. Each version takes over from the other one on the way. */
export const UPGRADE_AND_BACK: readonly string[] = [
  "standby-is-upgraded",
  "move",
  "move",
  "carrier-is-upgraded",
  "carrier-loses-power",
  "carrier-is-downgraded",
  "carrier-loses-power",
  "carrier-loses-power",
  "standby-is-downgraded",
  "carrier-loses-power",
];
