/**
 * Parses the `fence` section of `cluster.yaml`: how to power off an unreachable server (STONITH).
 *
 * @module
 */
import { declaredIn } from "../base/defined.ts";
import { FENCE_KEYS } from "../cluster/keys.ts";
import type { FenceConfig } from "./config.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { INDIVIDUALLY_SHAPE, readPerServer, validatorOf } from "./per_server.ts";
import { type Quorum, voteWarnings } from "./quorum.ts";
import type { SectionShape, ShapeKeys } from "./shape/shape.ts";
import { readTyped } from "./typed_section.ts";

/** Stopping an instance and confirming that it has stopped takes minutes at worst. */
const DEFAULT_TIMEOUT_MS = 300_000;
/**
 * The default interval between checks that fencing would work. A revoked permission should be noticed long before it is
 * needed.
 */
const DEFAULT_INTERVAL_MS = 300_000;

const KEYS = {
  type: {
    type: "string",
    required: true,
    description: "fencing method: a built-in fence type, or the name of a drop-in plugin",
  },
  timeout: {
    type: "duration",
    min: 1_000,
    max: 3_600_000,
    description: "how long to wait for confirmation that the fenced server is off before trying again; default: the " +
      "type's default, or else 5m",
  },
  interval: {
    type: "duration",
    min: 1_000,
    max: 86_400_000,
    description: "how often to verify that fencing would work; default: the type's default, or else 5m",
  },
  ...FENCE_KEYS,
  individually: INDIVIDUALLY_SHAPE,
} as const satisfies ShapeKeys;

/** The declaration of the `fence` section. */
export const FENCE_SHAPE: SectionShape<typeof KEYS> = {
  form: "section",
  description:
    "fencing (STONITH): how to power off an unreachable server; set the type and that type's options in this section",
  plugin: "fence",
  keys: KEYS,
};

/** Reads `fence`. Returns undefined when there is none, or when its type could not be loaded, which is reported. */
export async function readFence(at: Cursor | undefined, context: FileContext): Promise<FenceConfig | undefined> {
  if (at === undefined) return undefined;
  const { type, plugin, values, written } = await readTyped(at, FENCE_SHAPE, "fence", context);
  if (plugin === undefined) return undefined;
  const options = await readPerServer({
    at,
    written,
    specs: plugin.options,
    servers: context.servers,
    commonKeys: Object.keys(KEYS),
    validate: validatorOf(plugin),
  }, context);
  if (context.servers.length === 1) {
    context.warnings.push("fence: has no effect, because the cluster has only one server");
  }
  return {
    type,
    plugin,
    options,
    timeoutMs: values.timeout ?? plugin.defaults?.timeoutMs ?? DEFAULT_TIMEOUT_MS,
    intervalMs: values.interval ?? plugin.defaults?.intervalMs ?? DEFAULT_INTERVAL_MS,
    ...declaredIn(FENCE_KEYS, values),
  };
}

/**
 * Like `voteWarnings`, for a cluster with a fence. Two servers without a witness or tie-breaker need no warning then,
 * because the vote of a server that is confirmed to be off is not needed.
 */
export function fencedVoteWarnings(servers: number, quorum: Quorum): string[] {
  const hasNoExtraVote = quorum.quorum.length === 0 && quorum.witness === undefined;
  return servers === 2 && hasNoExtraVote ? [] : voteWarnings(servers, quorum);
}
