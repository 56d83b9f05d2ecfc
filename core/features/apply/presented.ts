/**
 * An edited file with which an agent has started. Its shared settings take effect only when every server presents the
 * same ones, and then by an ordinary apply. Until then the committed votes and groups hold.
 *
 * A running agent presents nothing, because an edit that waits for tonight's maintenance must not take effect when a
 * standby happens to reboot.
 *
 * @module
 */
import type { View } from "../../cluster/view.ts";
import type { ClusterConfig } from "../../config/config.ts";
import type { FileNewsBoard } from "./file_news.ts";

/** An edited file that changes shared settings. */
export interface Presented {
  text: string;
  /** Its drop-ins can't be called. */
  config: ClusterConfig;
  /** The digest of its shared settings. */
  shared: string;
}

/** How far the servers are with a presented file. */
export interface Agreement {
  /** The servers that stay in the cluster and don't present it. */
  missing: string[];
  /** True if one of them is heard. */
  isDeclined: boolean;
  /** The servers that the file removes and that are down. */
  without: string[];
  /** True if this server is the one to apply it. */
  leads: boolean;
}

/** Compares what the servers present. One that runs the file counts too, as earlier releases do after a restart. */
export function agreementOn(
  { config, shared }: Presented,
  { me, servers }: Pick<View, "me" | "servers">,
  board: Pick<FileNewsBoard, "of">,
): Agreement {
  const stays = ({ name }: { name: string }) => config.servers.some((server) => server.name === name);
  const others = servers.filter(({ name }) => name !== me);
  const missing = others.filter(stays).filter(({ name, status }) => {
    const news = board.of(name);
    return status !== "online" || (news?.presents !== shared && news?.running !== config.digest);
  });
  return {
    missing: missing.map(({ name }) => name),
    isDeclined: missing.some(({ name, status }) => status === "online" && board.of(name) !== undefined),
    without: others.filter((one) => !stays(one) && one.status !== "online").map(({ name }) => name),
    leads: !others.filter(stays).some(({ name }) => name < me && board.of(name)?.presents === shared),
  };
}
