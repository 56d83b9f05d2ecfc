/**
 * Finds out whether a frozen group still runs that an earlier agent has left (`core/cluster/freeze/pins.ts`).
 *
 * Nothing is assumed: each resource is looked at, by its type or by the monitors that have it as their target. If a
 * look can't find anything out, it is repeated for as long as the group is to be frozen, because the group runs on
 * without an agent, and a silent cloud is no reason to stop it. Once somebody has thawed the group, nobody may wait for
 * ever: then the resource counts as missing, and the group is removed and started again.
 *
 * @module
 */
import { bounded } from "../../base/deadline.ts";
import { given } from "../../base/defined.ts";
import { elapsed } from "../../base/pause.ts";
import type { Failure } from "../../cluster/events.ts";
import { lookersOf } from "../../config/lookers.ts";
import type { ClusterConfig, GroupConfig, ResourceConfig } from "../../config/config.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import { unknownVerdict } from "../../plugin/fault_verdict.ts";
import { soundVerdict } from "../../plugin/sound_verdict.ts";
import type { Verdict } from "../../plugin/verdict.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { Contexts } from "../contexts.ts";

/** Looks that found nothing out before an operator hears of it, and before a thawed group counts as missing. */
const UNKNOWNS = 10;
/** Looks in a row that must find a resource missing before it counts as missing. */
const LOOKS = 3;
/** The pause between two looks at one resource, in milliseconds. */
const AGAIN_MS = 500;

/** The agent's side of an inspection. */
export interface InspectionParts {
  config: Pick<ClusterConfig, "monitors">;
  contexts: Contexts;
  signal: AbortSignal;
  /** Returns whether the group is not to be frozen any more. */
  thawed(): boolean;
  /** Reports that nobody can see whether a resource runs. */
  reportUnseen(resource: string, failure: Failure): void;
}

/**
 * Resolves with undefined if every resource of the group is active here, and otherwise with what is missing. Rejects
 * only when the signal aborts.
 */
export async function inspect(group: GroupConfig, parts: InspectionParts): Promise<Failure | undefined> {
  const found = await Promise.all(group.resources.map((resource) => see(resource, parts)));
  return found.find((failure) => failure !== undefined);
}

async function see(resource: ResourceConfig, parts: InspectionParts): Promise<Failure | undefined> {
  const { signal, reportUnseen, thawed } = parts;
  for (let missing = 0, unknown = 0;;) {
    const verdicts = await looks(resource, parts);
    signal.throwIfAborted();
    const bad = verdicts.find(({ status }) => status === "error");
    const silent = verdicts.find(({ status }) => status === "unknown");
    if (!bad && !silent) return undefined;
    missing = bad ? missing + 1 : 0;
    if (bad && missing >= LOOKS) return failureOf(bad, `${resource.name}: `);
    if (!bad && silent) {
      if (++unknown === UNKNOWNS) reportUnseen(resource.name, failureOf(silent));
      if (unknown >= UNKNOWNS && thawed()) {
        return failureOf(silent, `${resource.name}: nothing can tell whether it runs: `);
      }
    }
    if (!await elapsed(AGAIN_MS, signal)) signal.throwIfAborted();
  }
}

function looks(resource: ResourceConfig, { config, contexts, signal }: InspectionParts): Promise<Verdict[]> {
  const { name, group, options, type, plugin, activateTimeoutMs } = resource;
  const look = (
    subject: Pick<ResourceConfig, "name" | "options" | "type">,
    timeoutMs: number,
    check: (context: PluginContext) => Promise<Verdict>,
  ) =>
    bounded(signal, timeoutMs, (within) => check(contexts.of({ ...subject, group }, within)))
      .then((said) => soundVerdict(subject.type, said)).catch(unknownVerdict);
  if (plugin.check) return Promise.all([look({ name, options, type }, activateTimeoutMs, plugin.check.bind(plugin))]);
  const lookers = lookersOf(resource, config.monitors).filter(({ servers }) =>
    servers === undefined || servers.includes(contexts.server)
  );
  if (lookers.length === 0) {
    return Promise.resolve([{
      status: "unknown",
      code: FAULT_CODES.internal,
      symptom: "baton-failed",
      message: "no monitor has it as target",
    }]);
  }
  return Promise.all(
    lookers.map((monitor) => look(monitor, monitor.timeoutMs, monitor.plugin.check.bind(monitor.plugin))),
  );
}

function failureOf({ code = FAULT_CODES.internal, symptom, message }: Verdict, prefix = ""): Failure {
  return { code, ...given({ symptom }), message: prefix + message };
}
