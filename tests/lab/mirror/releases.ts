/**
 * A rolling upgrade from the latest release and back, as docs/upgrading.md describes it, while the clients write.
 *
 * @module
 */
import assert from "node:assert/strict";
import manifest from "../../../deno.json" with { type: "json" };
import { executableOf, LATEST } from "../../e2e/releases/releases.ts";
import { nowMs } from "../../kit/commands.ts";
import { longestMs } from "../../kit/intervals.ts";
import { queryAgent } from "../services/agent.ts";
import type { MirrorFault } from "./faults.ts";

/** Generous for a slow kernel, but shorter than a pause that only a failover's timers would end. */
const MAX_WAIT_MS = 5_000;

/** Returns the step that gives a server the tested executable or the release. The database and DRBD must not notice. */
function replacement(role: "activeServer" | "standby", to: "tested" | "release"): MirrorFault {
  return async (scene) => {
    const { cluster, activeServer } = scene, guest = scene[role];
    const lasting = () => activeServer.run("systemctl show --value -p InvocationID db; dmesg | grep -c ' conn( '");
    const version = async () => (await queryAgent<{ version: string }>(guest, "status")).version;
    assert.notEqual(LATEST.name, manifest.version, "the two executables can't be told apart");
    const [before, from, fromMs] = [await lasting(), await version(), nowMs()];
    await cluster.replaceExecutable(guest, to === "release" ? await executableOf(LATEST) : undefined);
    await cluster.baton(guest, "restart");
    await cluster.serves(activeServer);
    await cluster.recover();
    assert.equal(await lasting(), before, "the database was started again, or the mirror was disconnected");
    const waitedMs = longestMs(cluster.client.outages(fromMs));
    assert.ok(waitedMs < MAX_WAIT_MS, `the client waited for ${Math.round(waitedMs)} ms`);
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
  "carrier-is-cut-off",
  "carrier-is-cut-off",
  "standby-is-downgraded",
  "carrier-loses-power",
];
