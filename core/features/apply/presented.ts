/**
 * An agent that starts with an edited `cluster.yaml` *presents* it: it advertises the digest of the edit's shared
 * (cluster-wide) settings in its heartbeats. These settings take effect only when every server presents the same ones,
 * and then through an ordinary apply (`startup_edit.ts`). Until then the committed votes and groups remain in force.
 *
 * An edit made while the agent runs is not presented, because an edit that waits for tonight's maintenance must not
 * take effect when a standby happens to reboot.
 *
 * @module
 */
import type { View } from "../../cluster/view.ts";
import type { ClusterConfig } from "../../config/config.ts";
import type { PeerConfigs } from "./peer_configs.ts";

/** An edited `cluster.yaml` that changes shared settings. */
export interface PresentedEdit {
  text: string;
  /** Loaded for inspection only: its drop-in plugins can't be called. */
  config: ClusterConfig;
  /** The digest of its shared settings. */
  shared: string;
}

/** How far the servers agree on a presented configuration. */
export interface Agreement {
  /** The servers that stay in the cluster and don't present it. */
  missing: string[];
  /** True if one of the missing servers is reachable. */
  isDeclined: boolean;
  /** The servers that the configuration removes and that are down. */
  without: string[];
  /** True if this server is the one to apply it. */
  leads: boolean;
}

/**
 * Compares what the servers present. A server that already runs the configuration counts as agreeing, because an
 * earlier Baton version simply runs the edited file after a restart.
 */
export function agreementOn(
  { config, shared }: PresentedEdit,
  { me, servers }: Pick<View, "me" | "servers">,
  peerConfigs: Pick<PeerConfigs, "of">,
): Agreement {
  const stays = ({ name }: { name: string }) => config.servers.some((server) => server.name === name);
  const others = servers.filter(({ name }) => name !== me);
  const missing = others.filter(stays).filter(({ name, status }) => {
    const peerConfig = peerConfigs.of(name);
    return status !== "online" || (peerConfig?.presents !== shared && peerConfig?.running !== config.digest);
  });
  return {
    missing: missing.map(({ name }) => name),
    isDeclined: missing.some(({ name, status }) => status === "online" && peerConfigs.of(name) !== undefined),
    without: others.filter((one) => !stays(one) && one.status !== "online").map(({ name }) => name),
    leads: !others.filter(stays).some(({ name }) => name < me && peerConfigs.of(name)?.presents === shared),
  };
}
