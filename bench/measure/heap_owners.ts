/**
 * Attributes the memory in a V8 heap snapshot to the components that own it.
 *
 * @module
 */

/** The parts of a snapshot that are read here. Nodes and edges are flat lists with one number for each field. */
export interface HeapSnapshot {
  snapshot: { meta: { node_fields: string[]; node_types: [string[]]; edge_fields: string[]; edge_types: [string[]] } };
  nodes: number[];
  edges: number[];
  strings: string[];
}

/** Objects of these classes own what is nearer to them than to another owner. The bundler may add `_` or a number. */
const OWNERS: readonly [owner: string, classes: RegExp][] = [
  ["engine", /^_?(?:Engine|GroupRun|LocalContext)\d*$/],
  ["interconnect", /^_?(?:Interconnect|StateReader|PacketFilter)\d*$/],
  ["groups and monitors", /^_?(?:GroupOrders|MonitorRunner)\d*$/],
  ["journal, history, preflight", /^_?(?:Journal|AgentHistory|Recorder|PreflightRunner)\d*$/],
  ["client of AWS", /^_?(?:EC2Client|Ec2Sdk)\d*$/],
  ["schemas of zod", /^\$?Zod/],
];
const [SOURCE, CODE, REST] = ["text of the program", "compiled code", "runtime, modules, configuration"];
/** The size in bytes above which a string can only be the source of a module. */
const SOURCE_BYTES = 20_000;

/** Returns the bytes of each owner. An object belongs to the last owner on its shortest path from the roots. */
export function bytesByOwner({ snapshot: { meta }, nodes, edges, strings }: HeapSnapshot): Map<string, number> {
  const width = meta.node_fields.length;
  const field = (node: number, name: string) => nodes[node + meta.node_fields.indexOf(name)]!;
  const firstEdge = [0];
  for (let node = 0; node < nodes.length; node += width) {
    firstEdge.push(firstEdge.at(-1)! + field(node, "edge_count") * meta.edge_fields.length);
  }
  const [weak, toNode] = [meta.edge_types[0].indexOf("weak"), meta.edge_fields.indexOf("to_node")];
  const bytes = new Map([SOURCE, CODE, REST, ...OWNERS.map(([owner]) => owner)].map((owner) => [owner, 0]));
  // Iterating over a map includes entries added meanwhile, so it serves as the queue of the search.
  const reached = new Map([[0, REST]]);
  for (const [node, above] of reached) {
    const [type, size] = [meta.node_types[0][field(node, "type")], field(node, "self_size")];
    const own = type === "object" && OWNERS.find(([, classes]) => classes.test(strings[field(node, "name")]!));
    const owner = own ? own[0] : above;
    const counted = type === "code" ? CODE : type === "string" && size > SOURCE_BYTES ? SOURCE : owner;
    bytes.set(counted, bytes.get(counted)! + size);
    for (let edge = firstEdge[node / width]!; edge < firstEdge[node / width + 1]!; edge += meta.edge_fields.length) {
      if (edges[edge] !== weak && !reached.has(edges[edge + toNode]!)) reached.set(edges[edge + toNode]!, owner);
    }
  }
  return bytes;
}
