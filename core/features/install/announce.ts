/**
 * The messages with which `baton install` and `baton uninstall` explain what will happen to the services on this
 * server.
 *
 * @module
 */
import type { RunningServices } from "../../agent/groups/preexisting.ts";
import type { View } from "../../cluster/view.ts";
import type { GroupConfig } from "../../config/config.ts";
import { type ForeignService, SERVICE_NAME } from "../../os/service_manager.ts";
import { list } from "../../messages/format.ts";

/** For a first installation, returns a message for each group that has, or may have, something running here. */
export function adoptionNotes(found: readonly RunningServices[]): string[] {
  return found.flatMap(({ group: { name, servers, resources }, services, isAdoptable }) => {
    const running = `${list(services)} ${services.length === 1 ? "is" : "are"} running here.`;
    if (isAdoptable) {
      return `${running} Baton leaves the service running until all servers have joined. Baton then takes ` +
        "control of the service without restarting it. If the service is running on several servers, Baton " +
        `keeps it on only one (order of preference: ${servers.join(", ")}) and stops it on the others.`;
    }
    const restart =
      `When all servers have joined, Baton stops group ${name} on every server, and then starts it on one.`;
    if (services.length > 0) {
      return `${running} Baton will restart ${list(services)} along with the rest of group ${name}. Baton can't ` +
        "take control of the service without a restart, because the group also has resources such as storage or " +
        "scripts. " +
        restart;
    }
    const mayRunUndetected = resources.some(({ address, plugin }) => !address && plugin.check === undefined);
    return mayRunUndetected
      ? `If the application of group ${name} is already running here, it keeps running for now. ${restart}`
      : [];
  });
}

/** Returns the messages for a server that joins a running cluster. */
export function joiningNotes(found: readonly RunningServices[]): string[] {
  const services = found.flatMap((one) => one.services);
  return [
    "The cluster is running, so this server is joining as a standby.",
    ...services.length > 0 ? [`Baton stops ${list(services)} here, unless the cluster makes this server active.`] : [],
  ];
}

/** For a reinstallation, returns a message for each group whose running services the agent will stop when it starts. */
export function reinstallationNotes(found: readonly RunningServices[]): string[] {
  return found.filter(({ services }) => services.length > 0).map(({ group, services }) =>
    `Baton was installed on this server before, so the agent starts by stopping group ${group.name} here. ` +
    `This stops ${list(services)}. The cluster then decides which server runs the group.`
  );
}

/** Returns a message for each group that is running on this server when its agent is removed. */
export function removalNotes({ me, groups }: View, configured: readonly GroupConfig[] = []): string[] {
  return groups.filter(({ carrier: activeServer }) => activeServer === me).map(({ name, servers, frozen }) => {
    if (frozen !== undefined) {
      const warning = mirrorWarning(configured.find((group) => group.name === name), me);
      return `${name} is frozen (maintenance mode), and keeps running here without Baton.${warning}`;
    }
    const standbys = servers.filter((server) => server.name !== me && server.ready).map((server) => server.name);
    return standbys.length > 0
      ? `Stopping ${name} here; ${list(standbys)} can take it over.`
      : `Stopping ${name} here. No standby is eligible to take it over, so its service will be down.`;
  });
}

/**
 * Warns about a synchronous mirror. DRBD blocks all writes after the loss of the other replica, and only the active
 * server's agent unblocks them.
 */
function mirrorWarning(group: GroupConfig | undefined, me: string): string {
  const mirror = group?.resources.find(({ type, options }) =>
    type === "mirror-disk" && options.get(me)?.mode === "sync"
  );
  return mirror === undefined ? "" : ` Warning: without an agent on this server, all writes to the synchronous ` +
    `mirror disk "${mirror.name}" will block as soon as the standby disconnects. Uninstalling Baton on the standby ` +
    "also disconnects the standby. Install and start Baton here again. Then move the data off the mirror disk " +
    "before you uninstall Baton.";
}

/** Returns the result of `baton uninstall`. */
export function removalText(wasRemoved: boolean, foreign: ForeignService | undefined): string {
  if (wasRemoved) {
    return `the service "${SERVICE_NAME}" was stopped and removed; the configuration, key, state and data are kept`;
  }
  if (foreign === undefined) return `there is no service named "${SERVICE_NAME}" to remove`;
  return `the service "${SERVICE_NAME}" was not removed${foreign.isRunning ? " and is still running" : ""}, because ` +
    `baton install did not create its unit ${foreign.path}. If you installed a .deb or .rpm package, remove the ` +
    "package: apt remove baton, or dnf remove baton";
}
