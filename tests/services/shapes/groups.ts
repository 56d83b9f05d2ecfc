/** Turns the shapes of a plan into groups, with their files and their part of `cluster.yaml`. */
import type { Neighbor, Shape } from "./catalogue.ts";
import { shapeOf } from "./drawn_shapes.ts";
import { type Plan, serversOf } from "./plan.ts";

export const DAEMON = "/opt/shape/daemon";
const UNIT = "type: service, service: NAME";
const CHECK = 'type: http, url: "http://127.0.0.1:PORT/", interval: 1s, timeout: 3500ms, retries: 1';

/** A shape in a cluster. */
export interface Group {
  name: string;
  shape: Shape;
  address: string;
  port: number;
  /** Its servers, the preferred one first. */
  servers: readonly string[];
}

/** Returns the groups of a plan. */
export function groupsOf(plan: Pick<Plan, "servers" | "shapes">): Group[] {
  return plan.shapes.flatMap((name, index) => {
    const [shape, servers] = [shapeOf(name)!, index === 0 ? serversOf(plan) : serversOf(plan).reverse()];
    return [...shape.database ? [{ name: `${name}-db`, shape: shape.database, servers }] : [], {
      name,
      shape,
      servers,
    }];
  }).map((group, index) => ({ ...group, address: `10.77.0.${100 + index}`, port: 8001 + index }));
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

/** Returns the entry of a group in `cluster.yaml`. */
export function entryOf(group: Group): string {
  const { before, resource = UNIT, check = CHECK, group: keys } = group.shape;
  const lines = [
    "  NAME:",
    `    servers: [${group.servers.join(", ")}]`,
    keys && `    ${keys}`,
    "    resources:",
    before && `      NAME-first: { ${before} }`,
    `      NAME-app: { ${resource}${check ? `, check: { ${check} }` : ""} }`,
    `      NAME-vip: { type: floating-ip, ip: ${group.address}, nic: vec0 }`,
  ];
  return filled(group, `${lines.filter(Boolean).join("\n")}\n`);
}
