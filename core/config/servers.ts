/**
 * Parses and validates the `servers` section of `cluster.yaml`: the machines of the cluster and their interconnect
 * addresses.
 *
 * @module
 */
import { isIP } from "node:net";
import { defined } from "../base/defined.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { canonicalIp } from "../base/ip_address.ts";
import type { Endpoint } from "../plugin/options.ts";
import type { ClusterConfig, ServerConfig } from "./config.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import type { Place } from "./problem.ts";
import { type ReadContext, readSection, readTable } from "./shape/read.ts";
import type { SectionShape, ShapeKeys, TableShape } from "./shape/shape.ts";
import { unknownName } from "./names.ts";

/** The default UDP and TCP port of the interconnect. */
const DEFAULT_INTERCONNECT_PORT = 7710;

/**
 * The maximum number of servers in a cluster. It is limited because each server sends heartbeats to every other one.
 */
export const MAX_SERVERS = 32;

const KEYS = {
  interconnect: {
    type: "strings",
    single: true,
    required: true,
    description: "the server's IP addresses for heartbeats, in order of preference; append :PORT to use a port other " +
      `than ${DEFAULT_INTERCONNECT_PORT}`,
  },
  hostname: {
    type: "string",
    description: "the server's operating system host name, if it differs from its name in cluster.yaml",
  },
} as const satisfies ShapeKeys;

const SERVER: SectionShape<typeof KEYS> = {
  form: "section",
  description: "a server of the cluster",
  keys: KEYS,
  short: "interconnect",
};

export const SERVERS_SHAPE = {
  form: "table",
  description: `the 1 to ${MAX_SERVERS} servers of the cluster, by name; \`a: 10.0.1.10\` is short for ` +
    "`a: { interconnect: 10.0.1.10 }`",
  required: true,
  of: SERVER,
} as const satisfies TableShape;

/** Reads `servers`. */
export function readServers(at: Cursor | undefined, context: ReadContext): ServerConfig[] {
  if (at === undefined) return [];
  const entries = readTable(at, SERVERS_SHAPE, context);
  if (at.form === "map" && entries.length === 0) {
    context.problems.add(at.place, `is empty; define 1 to ${MAX_SERVERS} servers`);
  }
  if (entries.length > MAX_SERVERS) {
    context.problems.add(at.keyPlace, `has ${entries.length} servers, but the limit is ${MAX_SERVERS}`);
  }
  const used = new Map<string, string>();
  return entries.map(({ key: name, value }) => {
    const { values, written } = readSection(value, SERVER, context);
    const interconnect: Endpoint[] = [];
    const list = written.get("interconnect");
    const items = list?.form === "list" ? list.items() : [];
    for (const [index, text] of (values.interconnect ?? []).entries()) {
      const place = (items[index] ?? list ?? value).place;
      const endpoint = parseInterconnect(text, place, context);
      if (endpoint === undefined) continue;
      const shown = endpointText(endpoint);
      const other = used.get(shown);
      if (other !== undefined) {
        context.problems.add(
          place,
          `${shown} is already an address of ${other}; each server needs its own address`,
          FAULT_CODES.fileName,
        );
      }
      used.set(shown, name);
      interconnect.push(endpoint);
    }
    return { name, interconnect, ...defined({ hostname: values.hostname }) };
  });
}

/** Returns an endpoint as it is written in the file. */
export function endpointText({ host, port }: Endpoint): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

function parseInterconnect(text: string, place: Place, context: ReadContext): Endpoint | undefined {
  const example = "use an address such as 10.0.110.10, or with a port, 10.0.110.10:7710 or [fd00::1]:7710";
  const match = isIP(text) ? [text, text, undefined] : /^(?:\[(?=.*:)([^\]]+)\]|([^:[\]]+))(?::(\d{1,5}))?$/.exec(text);
  const host = canonicalIp(match?.[1] ?? match?.[2] ?? "");
  const port = match?.[3] === undefined ? DEFAULT_INTERCONNECT_PORT : Number(match[3]);
  if (host === undefined) {
    // A name would make every heartbeat depend on DNS, which is among the first things to fail in a partition.
    context.problems.add(place, `${JSON.stringify(text)} is not an IP address; ${example}`);
  } else if (port < 1 || port > 65_535) {
    context.problems.add(place, `${port} is not a valid port; use 1 to 65535`);
  } else if (host === "0.0.0.0" || host === "::") {
    context.problems.add(place, `other servers can't send heartbeats to ${host}; ${example}`);
  } else {
    return { host, port };
  }
  return undefined;
}

/** Reads a list of server names. Returns undefined when it is not written or has no valid name. */
export function readServerNames(at: Cursor | undefined, context: FileContext): string[] | undefined {
  if (at === undefined || (at.form !== "list" && at.form !== "scalar")) return undefined;
  const names: string[] = [];
  for (const item of at.form === "list" ? at.items() : [at]) {
    const name = item.form === "scalar" ? String(item.typed) : undefined;
    if (name === undefined) continue;
    if (!context.servers.includes(name)) {
      context.problems.add(item.place, unknownName("server", name, context.servers), FAULT_CODES.fileName);
    } else if (names.includes(name)) {
      context.problems.add(item.place, `${name} is listed twice; remove the duplicate`, FAULT_CODES.fileName);
    } else names.push(name);
  }
  return names.length === 0 ? undefined : names;
}

/** Returns the servers of each availability zone. For a server, its first `aws-az` monitor counts. */
export function zonesOf({ monitors, servers }: ClusterConfig): Map<string, string[]> {
  const zones = new Map<string, string[]>();
  for (const { name } of servers) {
    const zone = monitors.filter(({ type }) => type === "aws-az")
      .map(({ options }) => options.get(name)?.["zone"]).find((value) => typeof value === "string");
    if (typeof zone === "string") zones.set(zone, [...zones.get(zone) ?? [], name]);
  }
  return zones;
}

/** Returns `servers`, each with any additional addresses that it has in `others` appended to its own. */
export function withAddressesOf(servers: readonly ServerConfig[], others: readonly ServerConfig[]): ServerConfig[] {
  return servers.map((server) => {
    const known = server.interconnect.map(endpointText);
    const more = others.find(({ name }) => name === server.name)?.interconnect ?? [];
    return {
      ...server,
      interconnect: [...server.interconnect, ...more.filter((at) => !known.includes(endpointText(at)))],
    };
  });
}
