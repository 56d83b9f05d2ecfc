/**
 * Generates DRBD's resource file (`.res`) for a mirror. It is the same on both servers, except for the host names.
 *
 * @module
 */
import type { MirrorHome, MirrorServer } from "../../core/plugin/mirrored.ts";
import { isForWindows, minorOf, type MirrorDiskOptions, type VolumeOptions, volumesIn } from "./options.ts";
import type { Installation } from "./system.ts";
import { drbdTimes } from "./times.ts";

/** The first line of every file that Baton has written, and may replace. */
export const WRITTEN_BY_BATON = "# Written by Baton. Changes are lost.";

/** The inputs for a resource file. */
export interface ResourceFileParts extends Omit<Installation, "path"> {
  name: string;
  server: string;
  home: MirrorHome;
  /** The DRBD node ID that this server's replica already has. */
  nodeId?: number | undefined;
}

/** Returns the node ID of a host in a resource file that Baton wrote for DRBD 9. */
export function nodeIdIn(text: string, hostname: string): number | undefined {
  const number = text.split(`\n  on ${hostname} {\n    node-id `)[1]?.[0];
  return number === undefined ? undefined : Number(number);
}

/** Returns whether Baton has written the text. */
export function isOurs(text: string): boolean {
  return text.startsWith(WRITTEN_BY_BATON);
}

/**
 * Returns the text of the resource file. Throws a `RangeError` if a server lacks the configured interconnect address,
 * or has an invalid host name.
 */
export function resourceFile(parts: ResourceFileParts): string {
  const { name, server, home, version, handler } = parts;
  const { mode } = optionsOf(home.servers.find((each) => each.name === server)!);
  const times = drbdTimes(home.timing);
  // In asynchronous mode no write waits for the peer, so DRBD does not allow suspending writes when the peer is lost.
  const fencing = mode === "sync" ? "fencing resource-and-stonith;" : "fencing resource-only;";
  const options = [
    ...version === 9 ? ["auto-promote no;", "quorum off;", "on-no-quorum suspend-io;"] : [],
    // `exclusive.ts` needs these two.
    `on-no-data-accessible ${mode === "sync" && !parts.cannotAbandon ? "suspend-io" : "io-error"};`,
    ...parts.canDemoteItself ? ["on-suspended-primary-outdated disconnect;"] : [],
  ];
  return [
    WRITTEN_BY_BATON,
    `resource ${name} {`,
    // Omitted settings are inherited from a "common" section in other files, so everything that Baton relies on is set.
    `  options { ${options.join(" ")} }`,
    "  net {",
    "    allow-two-primaries no;",
    `    protocol ${mode === "sync" ? "C" : "A"};`,
    `    ping-int ${times.pingIntervalS};`,
    `    ping-timeout ${times.pingTimeoutTenths};`,
    `    timeout ${times.timeoutTenths};`,
    `    ko-count ${times.koCount};`,
    `    connect-int ${times.connectIntervalS};`,
    // No automatic split brain recovery: an operator must decide, even if one replica is in use.
    "    after-sb-0pri disconnect;",
    "    after-sb-1pri disconnect;",
    "    after-sb-2pri disconnect;",
    "    rr-conflict disconnect;",
    ...parts.authenticates ? ["    cram-hmac-alg sha1;", `    shared-secret "${home.secret}";`] : [],
    "    verify-alg crc32c;",
    ...(version === 9 ? [`    ${fencing}`] : []),
    "  }",
    "  disk {",
    "    on-io-error call-local-io-error;",
    // DRBD treats this timeout like a disk error, and runs the same handler.
    `    disk-timeout ${times.diskTimeoutTenths};`,
    "    disk-flushes yes;",
    "    md-flushes yes;",
    ...(version === 8 ? [`    ${fencing}`] : []),
    "    c-max-rate 100M;",
    "    c-min-rate 10M;",
    "  }",
    "  handlers {",
    `    fence-peer "${handler} fence-peer ${times.fencePeerTimeoutS}";`,
    `    local-io-error "${handler} local-io-error";`,
    `    split-brain "${handler} split-brain";`,
    `    unfence-peer "${handler} unfence-peer";`,
    `    after-resync-target "${handler} after-resync-target";`,
    "  }",
    ...home.servers.flatMap((each, index) => hostPart(each, index, parts)),
    "}",
    "",
  ].join("\n");
}

function hostPart(each: MirrorServer, index: number, parts: ResourceFileParts): string[] {
  const { server, hostname, version, nodeId } = parts;
  const options = optionsOf(each);
  const { interconnect, port } = options;
  const address = each.addresses[interconnect - 1];
  if (address === undefined) {
    throw new RangeError(
      `the mirror's option \`interconnect\` is ${interconnect}, so each server must list at least ` +
        `${interconnect} IP addresses in cluster.yaml, but ${each.name} lists only ${each.addresses.length}`,
    );
  }
  const shown = address.includes(":") ? `ipv6 [${address}]:${port}` : `${address}:${port}`;
  const host = each.name === server ? hostname : each.hostname;
  if (!/^\w[\w.-]*$/.test(host)) {
    throw new RangeError(
      `${JSON.stringify(host)}, the host name of ${each.name}, is not valid in a DRBD configuration file`,
    );
  }
  const kept = nodeId === undefined || each.name === server ? nodeId : 1 - nodeId;
  const own = each.name === server ? parts.partitions : undefined;
  const volumes = volumesIn(options).map((one) => ({ ...one, dataPartition: own?.[one.volume] ?? one.dataPartition }));
  const lines = volumes.length === 1
    ? volumePart(volumes[0]!)
    : volumes.map((one) => `volume ${one.volume} { ${volumePart(one).join(" ")} }`);
  return [
    `  on ${host} {`,
    ...(version === 9 ? [`    node-id ${kept ?? options.nodeId ?? index};`] : []),
    ...lines.map((line) => `    ${line}`),
    `    address ${shown};`,
    "  }",
  ];
}

function volumePart(options: VolumeOptions): string[] {
  const { dataPartition, clusterPartition, device } = options;
  return [
    `device ${isForWindows(options) ? `minor ${minorOf(options)}` : device};`,
    `disk "${dataPartition}";`,
    clusterPartition === undefined ? "meta-disk internal;" : `meta-disk "${clusterPartition}";`,
  ];
}

function optionsOf({ options }: MirrorServer): MirrorDiskOptions {
  return options as unknown as MirrorDiskOptions;
}
