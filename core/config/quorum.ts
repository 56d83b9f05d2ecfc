/**
 * Parses and validates the `quorum` section of `cluster.yaml`, which adds one vote to the cluster: a weak vote from
 * tie-breakers, or a strong vote from a witness (`vote: "sound"` in the plugin). Also edits that section for `baton
 * witness`.
 *
 * @module
 */
import { isMap, isScalar, LineCounter, type Node, parseDocument } from "yaml";
import { defined } from "../base/defined.ts";
import { duration } from "../base/durations.ts";
import { FAULT_CODES } from "../base/fault.ts";
import type { Timing } from "../cluster/timing.ts";
import type { PluginOf } from "../plugin/registry.ts";
import type { ClusterConfig, QuorumConfig, WitnessConfig } from "./config.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { INDIVIDUALLY_SHAPE, readPerServer, validatorOf } from "./per_server.ts";
import type { Place } from "./problem.ts";
import { readTable } from "./shape/read.ts";
import type { SectionShape, ShapeKeys, TableShape } from "./shape/shape.ts";
import { readTyped } from "./typed_section.ts";

const KEYS = {
  type: {
    type: "string",
    required: true,
    description: "type of this external quorum vote, such as `s3` (a vote stored in S3) or `ping` (a reachability " +
      "check). Use a built-in type or the name of a drop-in plugin",
  },
  interval: {
    type: "duration",
    min: 50,
    max: 60_000,
    description:
      "time between two checks of a tie-breaker (a ping, TCP or HTTP check); default: the heartbeat interval, " +
      "or less for some types of check",
  },
  timeout: {
    type: "duration",
    min: 50,
    max: 60_000,
    description: "how long Baton waits for a response before it reports a timeout. For a tie-breaker (a ping, " +
      "TCP or HTTP check), the default is at most the heartbeat interval. For a witness (a vote stored in S3, " +
      "DynamoDB or etcd), the default is at most a quarter of `timing.lease`. If a witness responds late, its " +
      "response still counts",
  },
  individually: INDIVIDUALLY_SHAPE,
} as const satisfies ShapeKeys;

const VOTE: SectionShape<typeof KEYS> = {
  form: "section",
  description: "a tie-breaker (a ping, TCP or HTTP check) or a witness (a vote stored in S3, DynamoDB or etcd); " +
    "set its type and that type's options in this section",
  plugin: "quorum",
  keys: KEYS,
};

export const QUORUM_SHAPE = {
  form: "table",
  description: "gives the cluster one extra quorum vote in total, however many entries you list. List either " +
    "one witness (a vote stored in S3, DynamoDB or etcd), or one or more tie-breakers (ping, TCP or HTTP " +
    "checks). Give each entry a name of your choice. In a network partition, a witness votes for only one " +
    "side, but a tie-breaker counts for every side that can reach it",
  of: VOTE,
} as const satisfies TableShape;

/** The sources of the extra vote. */
export type Quorum = Pick<ClusterConfig, "quorum" | "witness">;

/** An entry whose type could be loaded. */
interface Entry {
  name: string;
  place: Place;
  type: string;
  plugin: PluginOf<"quorum">;
  options: QuorumConfig["options"];
  intervalMs: number | undefined;
  timeoutMs: number | undefined;
  /** Returns the location of a key of the entry, or undefined when it is not written. */
  placeOf(key: "interval" | "timeout"): Place | undefined;
}

/**
 * Reads `quorum`. `tieBreaker` is the value of the top-level key of that name, which is an error without tie-breakers.
 */
export async function readQuorum(
  at: Cursor | undefined,
  tieBreaker: Cursor | undefined,
  timing: Timing,
  context: FileContext,
): Promise<Quorum> {
  const written = readTable(at, QUORUM_SHAPE, context);
  const tieBreakers: QuorumConfig[] = [];
  const witnesses: WitnessConfig[] = [];
  let first: Entry | undefined;
  let mixed = false;
  for (const { key: name, place, value } of written) {
    const entry = await readEntry(name, place, value, context);
    if (entry === undefined) continue;
    const { plugin } = entry;
    if (plugin.vote === "sound") {
      const [other] = witnesses;
      if (other !== undefined) {
        context.problems.add(
          place,
          `the entries "${other.name}" and "${name}" each define a witness (a vote stored in S3, DynamoDB or ` +
            "etcd), but a cluster can have only one; remove one of them",
          FAULT_CODES.fileSense,
        );
      }
      witnesses.push(readWitness(entry, plugin, timing, context));
    } else tieBreakers.push(readTieBreaker(entry, plugin, timing, context));
    first ??= entry;
    if (mixed || first.plugin.vote === plugin.vote) continue;
    mixed = true;
    const [witness, tieBreaker] = plugin.vote === "sound" ? [name, first.name] : [first.name, name];
    context.problems.add(
      place,
      `the entry "${witness}" is a witness (a vote stored in S3, DynamoDB or etcd) and "${tieBreaker}" is a ` +
        "tie-breaker (a ping, TCP or HTTP check), but a cluster can't have both: both sides of a network partition " +
        "could pass the check, which would allow split brain; keep only one of the two kinds",
      FAULT_CODES.fileSense,
    );
  }
  if (tieBreaker !== undefined && (written.length === 0 || witnesses.length > 0)) {
    context.problems.add(
      tieBreaker.keyPlace,
      "sets how many of the ping, TCP or HTTP checks in the quorum section must succeed, but that section has no " +
        "such check; remove this key, or add checks",
      FAULT_CODES.fileSense,
    );
  }
  const [witness] = witnesses;
  return { quorum: tieBreakers, ...defined({ witness }) };
}

async function readEntry(name: string, place: Place, value: Cursor, context: FileContext): Promise<Entry | undefined> {
  const { type, plugin, values, written } = await readTyped(value, VOTE, "quorum", context);
  context.names.claim(name, plugin?.vote === "sound" ? "witness" : "tie-breaker", place);
  if (plugin === undefined) return undefined;
  const options = await readPerServer({
    at: value,
    written,
    specs: plugin.options,
    servers: context.servers,
    commonKeys: Object.keys(KEYS),
    validate: validatorOf(plugin),
  }, context);
  const placeOf = (key: string) => written.get(key)?.place;
  return { name, place, type, plugin, options, intervalMs: values.interval, timeoutMs: values.timeout, placeOf };
}

/**
 * Reads a tie-breaker. Like an acknowledged heartbeat, a successful probe is valid for one lease, counted from the
 * heartbeat before the probe. So by default it is probed as often as heartbeats are sent, or more often if its type's
 * default says so.
 */
function readTieBreaker(
  entry: Entry,
  plugin: QuorumConfig["plugin"],
  timing: Timing,
  context: FileContext,
): QuorumConfig {
  const { name, place, type, options } = entry;
  const intervalMs = entry.intervalMs ?? Math.min(plugin.defaults?.intervalMs ?? Infinity, timing.intervalMs);
  const timeoutMs = entry.timeoutMs ?? Math.min(plugin.defaults?.timeoutMs ?? Infinity, timing.intervalMs);
  if (intervalMs + timeoutMs + timing.intervalMs >= timing.leaseMs) {
    context.problems.add(
      entry.placeOf("interval") ?? entry.placeOf("timeout") ?? place,
      `the result of this check could expire before the next result arrives, so a server could lose quorum. The ` +
        `check's interval (${duration(intervalMs)}), its timeout (${duration(timeoutMs)}) and one heartbeat ` +
        `(${duration(timing.intervalMs)}) must add up to less than \`timing.lease\` (${duration(timing.leaseMs)}). ` +
        `Set both \`interval\` and \`timeout\` to ${duration(timing.intervalMs)}`,
      FAULT_CODES.fileTimes,
    );
  }
  return { name, type, plugin, options, intervalMs, timeoutMs };
}

/** Reads a witness. A read and a write renew a lease, so two timeouts have to fit into it. */
function readWitness(
  entry: Entry,
  plugin: WitnessConfig["plugin"],
  timing: Timing,
  context: FileContext,
): WitnessConfig {
  const { name, type, options } = entry;
  const intervalAt = entry.placeOf("interval");
  if (intervalAt !== undefined) {
    context.problems.add(
      intervalAt,
      "does not apply to a witness, which is contacted whenever its vote is needed; remove this key",
      FAULT_CODES.fileSense,
    );
  }
  const quarterMs = Math.floor(timing.leaseMs / 4);
  const timeoutMs = entry.timeoutMs ?? Math.min(plugin.defaults?.timeoutMs ?? Infinity, quarterMs);
  if (timeoutMs >= timing.leaseMs / 2) {
    context.problems.add(
      entry.placeOf("timeout") ?? entry.place,
      `the timeout of ${duration(timeoutMs)} is too long. A server renews its lease (permission to ` +
        "run) with two requests to this quorum store. So the timeout must be less than half of the lease of " +
        `${duration(timing.leaseMs)}. Set \`timeout\` to ${duration(quarterMs)}`,
      FAULT_CODES.fileTimes,
    );
  }
  return { name, type, plugin, options, timeoutMs };
}

/** Returns warnings if the number of votes is a poor fit for the number of servers. */
export function voteWarnings(servers: number, { quorum: tieBreakers, witness }: Quorum): string[] {
  const hasNoExtraVote = tieBreakers.length === 0 && witness === undefined;
  if (servers > 1 && servers % 2 === 0 && hasNoExtraVote) {
    const half = servers / 2;
    const after = half === 1
      ? "one server fails, the other has no quorum and can't take over"
      : `${half} servers fail, the other ${half} have no quorum and can't take over`;
    return [
      `quorum: only the ${servers} servers vote, so if ${after}; run \`baton witness\` to add a witness (a vote ` +
      "stored in S3, DynamoDB or etcd)",
    ];
  }
  if (servers % 2 === 1 && tieBreakers.length > 0) {
    return [`quorum: a tie-breaker adds no fault tolerance to an odd number of servers (${servers}); remove it`];
  }
  if (servers % 2 === 1 && witness !== undefined) {
    const votes = servers + 1;
    return [
      `quorum: a witness adds no fault tolerance to an odd number of servers: quorum requires ${votes / 2 + 1} of ` +
      `${votes} votes, so the cluster can lose ${(servers - 1) / 2} of its servers with or without the witness; ` +
      "remove the witness",
    ];
  }
  return [];
}

// Replaces the witness or tie-breakers in the text of a `cluster.yaml`. Everything else stays as it was written,
// including comments.

/** A witness, as it is written in the file. */
interface WitnessEntry {
  name: string;
  bucket: string;
  region?: string;
}

/** Keys that say how tie-breakers count; they have no meaning with a witness. */
const VOTE_KEYS = ["quorum", "tieBreaker", "survivor"];

const WITNESS_COMMENT =
  `# Network partition resolution: a witness, which stores one small object per group. Only one side of a
# partition can update that object, so a network failure never leaves a group with two active servers.
`;

/** The line range of a top-level key, including the comment directly above it. `to` is exclusive. */
interface Lines {
  from: number;
  to: number;
}

/** Returns the part of the file that adds a witness. */
export function witnessLines({ name, bucket, region }: WitnessEntry): string {
  const where = region === undefined ? "" : `, region: ${region}`;
  return `${WITNESS_COMMENT}quorum:\n  ${name}: { type: s3, bucket: ${bucket}${where} }\n`;
}

/**
 * Returns the text with the `quorum` section `vote` in place of the current one, or after `servers` if there is none.
 * Without `vote`, removes the current one. Returns undefined if the top level is not written with one key per line; the
 * user must then edit the file by hand.
 */
export function withVote(text: string, vote = ""): string | undefined {
  const lines = text.split("\n");
  const keys = topLevel(text, lines);
  const servers = keys?.get("servers");
  if (keys === undefined || servers === undefined) return undefined;
  const gone = VOTE_KEYS.flatMap((key) => keys.get(key) ?? []);
  const at = keys.get("quorum")?.from ?? servers.to;
  const kept = lines.flatMap((line, index) => {
    const put = index === at && vote !== "" ? [...keys.has("quorum") ? [] : [""], ...vote.trimEnd().split("\n")] : [];
    return gone.some(({ from, to }) => index >= from && index < to) ? put : [...put, line];
  });
  return kept.join("\n").replace(/\n{3,}/g, "\n\n");
}

function topLevel(text: string, lines: readonly string[]): Map<string, Lines> | undefined {
  const counter = new LineCounter();
  const { contents } = parseDocument(text, { lineCounter: counter, prettyErrors: false });
  if (!isMap(contents) || contents.flow) return undefined;
  const found = new Map<string, Lines>();
  for (const { key, value } of contents.items) {
    const [keyNode, valueNode] = [key as Node, value as Node | null];
    if (!isScalar(keyNode) || !keyNode.range) return undefined;
    const line = counter.linePos(keyNode.range[0]).line - 1;
    const last = valueNode?.range ? Math.max(keyNode.range[1], valueNode.range[1] - 1) : keyNode.range[1];
    let from = line;
    // The first line is the heading of the file.
    while (from > 1 && lines[from - 1]!.startsWith("#")) from--;
    let to = counter.linePos(last).line;
    // Blank lines and comments after a block do not belong to it.
    while (/^\s*(?:#.*)?$/.test(lines[to - 1]!)) to--;
    found.set(String(keyNode.value), { from, to });
  }
  return found;
}
