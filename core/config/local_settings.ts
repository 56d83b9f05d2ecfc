/**
 * Separates the settings that affect only one server from those that all servers must share. Local settings have no
 * influence on which server may run a group, so a server can change them on its own.
 *
 * @module
 */
import { digestOf } from "../base/synced_files.ts";
import { valuesByKey } from "./change.ts";
import type { ClusterConfig } from "./config.ts";

/** The local keys of `cluster.yaml`, and the corresponding fields of `ClusterConfig`. */
const LOCAL = {
  key: "keyFile",
  state: "stateDir",
  status: "status",
  statusNames: "statusNames",
  statusNeedsToken: "statusNeedsToken",
  https: "https",
  notify: "notify",
  preflight: "preflight",
  watchdog: "watchdog",
  aws: "aws",
} as const satisfies Record<string, keyof ClusterConfig>;

/** The one shared key under `aws`: in another region, the same name can refer to a different witness. */
const REGION = "aws.region";

/** Returns a digest of the shared settings of a valid file. Comments and layout don't count. */
export function sharedDigest(text: string): Promise<string> {
  const isShared = (key: string) => key === REGION || !Object.hasOwn(LOCAL, key.split(".")[0]!);
  const shared = [...valuesByKey(text, "cluster.yaml")].filter(([key]) => isShared(key));
  return digestOf(JSON.stringify(shared.sort(([a], [b]) => a < b ? -1 : 1)));
}

/**
 * Combines the shared settings of `committed`, the cluster's agreed configuration, with the local settings of `own`.
 */
export function withLocalSettings(committed: ClusterConfig, own: ClusterConfig): ClusterConfig {
  const { region: _, ...access } = own.aws;
  const { region } = committed.aws;
  // The watchdog's timeout was validated against the timing of `own`, so it is only usable with that timing.
  const hasSameTiming = JSON.stringify(committed.timing) === JSON.stringify(own.timing);
  const fields = Object.values(LOCAL).filter((field) => field !== "watchdog" || hasSameTiming);
  return {
    ...committed,
    ...Object.fromEntries(fields.map((field) => [field, own[field]])),
    aws: { ...region !== undefined && { region }, ...access },
  };
}
