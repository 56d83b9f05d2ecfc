/** Turns the shapes of a plan into groups, with their files and their part of `cluster.yaml`. */
import type { Neighbor, Shape } from "./catalogue.ts";
import { type CloudAddress, isWindows, type Plan, serversOf, shapeIn } from "./plan.ts";

export const DAEMON = "/opt/shape/daemon";
/** The address of `aws-vip`, which must lie outside the VPC. */
export const VIP = "10.1.0.20";
const CLOUD_ADDRESSES: Readonly<Record<CloudAddress, { resource: string; address?: string }>> = {
  "aws-vip": { resource: `type: aws-vip, ip: ${VIP}`, address: VIP },
  "aws-eip": { resource: "type: aws-eip, allocation: eipalloc-1234abcd" },
};
const UNIT = "type: service, service: NAME";
const CHECK = 'type: http, url: "http://127.0.0.1:PORT/", interval: 1s, timeout: 3500ms, retries: 1';

/** A shape in a cluster. */
export interface Group {
  name: string;
  shape: Shape;
  /** The address that its active server adds. Wine can't add one, and an Elastic IP needs none. */
  address: string | undefined;
  aws?: CloudAddress;
  port: number;
  /** Its servers, the preferred one first. */
  servers: readonly string[];
  /** The group that it is a further copy of. */
  copyOf?: string;
}

/** Returns the groups of a plan. */
export function groupsOf(plan: Pick<Plan, "servers" | "shapes"> & Partial<Plan>): Group[] {
  return plan.shapes.flatMap((name, index) => {
    const [shape, servers] = [shapeIn(plan, name)!, index === 0 ? serversOf(plan) : serversOf(plan).reverse()];
    const copies = Array.from(
      { length: (shape.copies ?? 1) - 1 },
      (_, at) => ({ name: `${name}-${at + 2}`, shape, servers, copyOf: name }),
    );
    const database = shape.database ? [{ name: `${name}-db`, shape: shape.database, servers }] : [];
    return [...database, { name, shape, servers }, ...copies];
  }).map((group, at) => ({
    ...group,
    address: isWindows(plan) ? undefined : `10.77.0.${100 + at}`,
    port: 8001 + at,
    ...plan.aws && { aws: plan.aws, address: CLOUD_ADDRESSES[plan.aws].address },
  }));
}

/** Returns the neighbor that has this role in a group, if it is one. */
export function neighborOf(plan: Plan, group: string, role: string): Neighbor | undefined {
  return groupsOf(plan).find(({ name }) => name === group)?.shape.neighbors?.find((one) => one.role === role);
}

/** Fills in the placeholders of a shape's text. */
export function filled({ name, port, shape }: Group, text: string): string {
  return text.replaceAll("DAEMON", `${DAEMON} NAME app${shape.isPeriodic ? "" : " --port PORT"}`)
    .replaceAll("PROGRAM", DAEMON).replaceAll("WORKER", `${DAEMON} NAME worker`).replaceAll("NAME", name).replaceAll(
      "PORT",
      String(port),
    );
}

/** Returns the files of a group by their paths. */
export function filesOf(group: Group): Record<string, string> {
  const pathOf = (name: string): string => name.startsWith("/") ? name : `/etc/systemd/system/${name}`;
  return Object.fromEntries(
    Object.entries(group.shape.files).map(([name, text]) => [filled(group, pathOf(name)), filled(group, text)]),
  );
}

/** Returns the unit that an administrator would restart; undefined if the resource is no unit. */
export function unitOf(group: Group): string | undefined {
  return /^type: service, service: ([^\s,]+)/.exec(filled(group, group.shape.resource ?? UNIT))?.[1];
}

/** Returns the entry of a group in `cluster.yaml`, for an earlier release if one is named. */
export function entryOf(group: Group, release = ""): string {
  const { before, resource = UNIT, earlierChecks, group: keys } = group.shape;
  const check = earlierChecks?.[release] ?? group.shape.check ?? CHECK;
  const address = group.aws
    ? CLOUD_ADDRESSES[group.aws].resource
    : group.address && `type: floating-ip, ip: ${group.address}, nic: vec0`;
  const lines = [
    "  NAME:",
    `    servers: [${group.servers.join(", ")}]`,
    keys && `    ${keys}`,
    "    resources:",
    before && `      NAME-first: { ${before} }`,
    `      NAME-app: { ${resource}${check ? `, check: { ${check} }` : ""} }`,
    address && `      NAME-vip: { ${address} }`,
  ];
  return filled(group, `${lines.filter(Boolean).join("\n")}\n`);
}
