/**
 * The `aws-dns` resource: an Amazon Route 53 record that points to the active server. It fails over more slowly than an
 * address: a change takes up to a minute to reach the name servers, and clients cache the old value for its TTL.
 *
 * @module
 */
import { duration } from "../../core/base/durations.ts";
import type { DnsRecord, FoundRecord, Route53Records } from "../../core/aws/route53_client.ts";
import type { ActivateContext, DeactivateContext, PluginContext, ResourcePlugin } from "../../core/plugin/contract.ts";
import { delay, remainingMs, withDeadline } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { okFinding, warningFinding } from "../../core/plugin/finding.ts";
import { runCheck } from "../lib/aws_findings.ts";
import { gotNoAnswer } from "../../core/plugin/cloud_address.ts";
import { pointHere, staysInCloud } from "../lib/cloud_address.ts";
import { retryUntilDeadline } from "../lib/retry.ts";
import {
  DNS_RECORD_OPTIONS,
  dnsPermissions,
  type DnsRecordOptions,
  dnsRecordProblems,
  hasWantedValue,
  recordLabel,
  recordsOf,
  wantedRecord,
} from "./record.ts";

/** Options of `aws-dns`. */
export interface AwsDnsOptions extends DnsRecordOptions {
  /** How long an activation waits for the change to reach all name servers, in milliseconds. */
  sync: number;
  delete: boolean;
}

/** The first and the maximum interval between polls of whether all name servers have the change. */
const FIRST_POLL_INTERVAL_MS = 250;
const MAX_POLL_INTERVAL_MS = 4_000;
/** Only bounds the loop; the timeout expires long before. */
const MAX_POLLS = 1_000;
/** The time limit for deleting the record during startup cleanup. */
const CLEANUP_TIMEOUT_MS = 5_000;
const DEACTIVATE_TIMEOUT_MS = 30_000;

const awsDns: ResourcePlugin<AwsDnsOptions> = {
  kind: "resource",
  description: "A DNS record in Route 53 that points to the active server.",
  claims: [{ what: "DNS record", options: ["name", "zone", "record"], within: "cluster" }],
  options: {
    ...DNS_RECORD_OPTIONS,
    sync: {
      type: "duration",
      default: "60s",
      min: 0,
      max: 600_000,
      description:
        "how long the activation waits for the record to reach all name servers of the zone, before it continues " +
        "with a warning",
    },
    delete: {
      type: "boolean",
      default: false,
      description:
        "delete the DNS record when the group is stopped on a server, if the record still points to that server",
    },
  },
  defaults: { activateTimeoutMs: 120_000, deactivateTimeoutMs: DEACTIVATE_TIMEOUT_MS, activateRetries: 3 },

  validate: dnsRecordProblems,

  async prepare(context) {
    await recordsOf(context).prepare(context.signal);
    // Checks that the zone exists, long before a failover needs it.
    await findRecord(context);
  },

  preflight: (context) =>
    runCheck(context.name, async () => {
      const wanted = wantedRecord(context.options);
      const found = await recordsOf(context).find(wanted.name, wanted.type, context.signal);
      assertSimpleRecord(found, wanted.name);
      const own = [...context.everywhere.values()].map(wantedRecord);
      if (found === null || own.some((each) => hasWantedValue(found, each))) {
        const description = found === null ? "does not exist yet" : `is ${found.values.join(", ")}`;
        return [okFinding(context.name, `${recordLabel(wanted)} ${description}`)];
      }
      return [warningFinding(
        context.name,
        FAULT_CODES.foreign,
        `${recordLabel(wanted)} is ${found.values.join(", ")}, which is not the value configured for any ` +
          "server of this cluster",
        "check whether something else uses the name; the next activation overwrites the record",
      )];
    }),

  permissions: (options) => dnsPermissions(options.zone, true),

  async activate(context) {
    const changeId = await writeRecord(context);
    if (changeId !== undefined) await awaitSync(context, recordsOf(context), changeId);
  },

  repair: { symptoms: ["record-changed"], run: (context) => writeRecord(context, { isRepair: true }) },

  leadsHere: isWritten,

  probeCloud: isWritten,

  async deactivate(context) {
    const { options, signal, log, reason } = context;
    // Delete only on an operator's stop or in startup cleanup (`sweep`). Otherwise the next active server replaces the
    // record anyway, and clients would cache a negative response in the meantime.
    if (!options.delete || (reason !== "stop" && reason !== "sweep")) return;
    const wanted = wantedRecord(options);
    if (staysInCloud(context)) return;
    const what = `the deletion of ${recordLabel(wanted)}`;
    const stopMs = 0.9 * (remainingMs(signal) ?? DEACTIVATE_TIMEOUT_MS);
    try {
      await withDeadline(
        signal,
        reason === "stop" ? stopMs : CLEANUP_TIMEOUT_MS,
        (within) =>
          reason === "stop"
            ? retryUntilDeadline(what, { signal: within, log }, () => deleteOwnRecord(context, wanted, within))
            : deleteOwnRecord(context, wanted, within),
      );
    } catch (error) {
      signal.throwIfAborted();
      // A failed stop could shut the machine down, which would not make Route 53 answer.
      if (reason === "stop" && !gotNoAnswer(error)) throw error;
      const description = error instanceof Error ? error.message : String(error);
      log.warn(`${recordLabel(wanted)} could not be deleted: ${description}`);
    }
  },

  stopTraits: () => ({ fencedBy: "cloud", needsAgent: true }),

  companion: ({ sync: _, delete: __, ...options }) => ({ type: "aws-dns", options }),
};

export default awsDns;

/** Reads the record. Throws if Baton must not overwrite it. */
async function findRecord(context: PluginContext<AwsDnsOptions>): Promise<FoundRecord | null> {
  const { name, type } = wantedRecord(context.options);
  const found = await recordsOf(context).find(name, type, context.signal);
  assertSimpleRecord(found, name);
  return found;
}

async function isWritten(context: PluginContext<AwsDnsOptions>): Promise<boolean> {
  return isAsWanted(await findRecord(context), wantedRecord(context.options));
}

function isAsWanted(found: FoundRecord | null, wanted: DnsRecord): boolean {
  return found !== null && hasWantedValue(found, wanted) && found.ttlSeconds === wanted.ttlSeconds;
}

/** Points the record to this server. Returns the ID of the change, or undefined if none was needed. */
async function writeRecord(
  context: PluginContext<AwsDnsOptions>,
  { isRepair = false } = {},
): Promise<string | undefined> {
  const { options, log } = context;
  const wanted = wantedRecord(options);
  let changeId: string | undefined, isCurrent = false;
  await pointHere(context, {
    what: `the update of ${recordLabel(wanted)}`,
    api: "Route 53",
    isRepair,
    // Each attempt first reads the record, so that a change whose response was lost is not made twice.
    readsFirst: true,
    async point(signal) {
      const found = await findRecord({ ...context, signal });
      if (isAsWanted(found, wanted)) log.info(`${recordLabel(wanted)} is already ${wanted.values[0]}`);
      else {
        changeId = await recordsOf(context).upsert(wanted, { ...context, signal });
        log.info(
          `${recordLabel(wanted)} is now ${wanted.values[0]}; previously it ` +
            `${found === null ? "did not exist" : `was ${found.values.join(", ")}`}`,
        );
      }
      isCurrent = true;
    },
    // Route 53 allows few requests, and its API shows an accepted change at once.
    read: async (signal) => isCurrent || await isWritten({ ...context, signal }),
  });
  return changeId;
}

/**
 * Throws for an alias or a weighted record. Those are set up on purpose; overwriting one would be wrong, and could
 * succeed.
 */
function assertSimpleRecord(found: { policy?: string } | null, name: string): void {
  if (found?.policy === undefined) return;
  throw new Fault(FAULT_CODES.requestFailed, `the record ${name} is ${found.policy}, which Baton does not overwrite`, {
    symptom: "record-not-writable",
    remedy: "choose another name, or replace the record with a simple record",
  });
}

async function awaitSync(context: ActivateContext<AwsDnsOptions>, records: Route53Records, id: string): Promise<void> {
  const { options, signal, log } = context;
  if (options.sync === 0) return;
  try {
    await withDeadline(signal, options.sync, async (both) => {
      for (let poll = 0; poll < MAX_POLLS; poll++) {
        await delay(Math.min(MAX_POLL_INTERVAL_MS, FIRST_POLL_INTERVAL_MS * 2 ** Math.min(poll, 8)), both);
        try {
          if (await records.isInSync(id, both)) {
            return log.info(
              `the DNS record ${options.name} has reached all name servers of the hosted zone ${options.zone}`,
            );
          }
        } catch (error) {
          // The record is already written, so a throttled or lost poll is no reason to fail.
          if (both.aborted || !(error instanceof Fault && error.uncertain)) throw error;
        }
      }
    });
  } catch (error) {
    signal.throwIfAborted();
    const overdue = error instanceof Fault ? error.uncertain : true;
    if (!overdue) throw error;
    log.warn(
      `Route 53 did not confirm within ${duration(options.sync)} that the DNS record ${options.name} has reached ` +
        `all name servers of the hosted zone ${options.zone}`,
    );
  }
}

/**
 * Deletes the record if it points to this server. Route 53 compares it too, so the next active server's record is safe.
 */
async function deleteOwnRecord(
  context: DeactivateContext<AwsDnsOptions>,
  wanted: DnsRecord,
  signal: AbortSignal,
): Promise<void> {
  const records = recordsOf(context);
  const found = await records.find(wanted.name, wanted.type, signal);
  if (found === null || !hasWantedValue(found, wanted)) {
    return context.log.info(
      `${recordLabel(wanted)} does not point to this server (${wanted.values[0]}), so Baton does not delete it`,
    );
  }
  // With the values and the TTL that were read, because Route 53 deletes only an exactly matching record.
  const { policy: _, ...record } = found;
  const gone = await records.remove(record, signal);
  context.cloudAddress?.report("elsewhere");
  const outcome = gone ? "was deleted" : "was not deleted, because it changed after Baton had read it";
  context.log.info(`${recordLabel(wanted)} ${outcome}`);
}
