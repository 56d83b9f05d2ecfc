/**
 * The `aws-dns` monitor: checks that a Route 53 record points to this server, and optionally that a name server returns
 * the same value.
 *
 * @module
 */
import type { DnsRecord, FoundRecord } from "../../core/aws/route53_client.ts";
import type { MonitorPlugin, PluginContext } from "../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { normal, unknownVerdict, type Verdict } from "../../core/plugin/verdict.ts";
import { okFinding } from "../../core/plugin/finding.ts";
import type { Endpoint } from "../../core/plugin/options.ts";
import { runCheck } from "../lib/aws_findings.ts";
import {
  canonical,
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
export interface AwsDnsMonitorOptions extends DnsRecordOptions {
  resolve: boolean;
  nameServer?: Endpoint;
}

const awsDns: MonitorPlugin<AwsDnsMonitorOptions> = {
  kind: "monitor",
  observes: "infrastructure",
  description:
    "Checks that the Route 53 record points to this server, and optionally that a DNS query returns the same value.",
  options: {
    ...DNS_RECORD_OPTIONS,
    resolve: {
      type: "boolean",
      default: false,
      description:
        "also query a name server for the record; a different result is only a warning, because it may be cached",
    },
    nameServer: {
      type: "endpoint",
      description: "name server to query if `resolve` is set, such as 10.0.0.2:53; default: this server's resolver",
    },
  },
  // Route 53 allows only five requests a second for the whole account, so the interval is long.
  defaults: { intervalMs: 30_000, timeoutMs: 30_000, retries: 1, startDelayMs: 0, timing: "active" },

  validate: dnsRecordProblems,

  preflight: (context) =>
    runCheck(context.name, async () => {
      const { name, type } = wantedRecord(context.options);
      const found = await recordsOf(context).find(name, type, context.signal);
      return [
        okFinding(context.name, `${type} ${name} ${found === null ? "does not exist yet" : `is ${found.values}`}`),
      ];
    }),

  permissions: ({ zone }) => dnsPermissions(zone, false),

  async check(context) {
    const { options, signal } = context;
    const wanted = wantedRecord(options);
    let found: FoundRecord | null;
    try {
      found = await recordsOf(context).find(wanted.name, wanted.type, signal);
    } catch (error) {
      signal.throwIfAborted();
      return unknownVerdict(error);
    }
    const zone = zoneVerdict(found, wanted, options.zone);
    return zone.status === "normal" && options.resolve ? await checkResolution(context, wanted) : zone;
  },
};

export default awsDns;

function zoneVerdict(found: FoundRecord | null, wanted: DnsRecord, zone: string): Verdict {
  const record = `${recordLabel(wanted)} in the hosted zone ${zone}`;
  if (found === null || !hasWantedValue(found, wanted)) {
    const seen = found === null ? "is missing" : `is ${found.policy ?? found.values.join(", ")}`;
    return {
      status: "error",
      code: FAULT_CODES.recordChanged,
      symptom: "record-changed",
      message: `${record} ${seen}, but should be ${wanted.values[0]}; check whether another cluster uses ` +
        "the record",
    };
  }
  if (found.ttlSeconds !== wanted.ttlSeconds) {
    return {
      status: "warning",
      code: FAULT_CODES.recordChanged,
      symptom: "record-changed",
      message: `${record} has a TTL of ${found.ttlSeconds} s instead of ${wanted.ttlSeconds} s`,
    };
  }
  return normal(`${record} is ${wanted.values[0]}`);
}

async function checkResolution(context: PluginContext<AwsDnsMonitorOptions>, wanted: DnsRecord): Promise<Verdict> {
  const { options: { nameServer }, signal } = context;
  const resolverLabel = nameServer === undefined ? "this server's resolver" : `${nameServer.host}:${nameServer.port}`;
  const different = (message: string): Verdict => ({
    status: "warning",
    code: FAULT_CODES.recordChanged,
    symptom: "record-outdated",
    message,
  });
  try {
    const settings = nameServer === undefined ? {} : { nameServer: { ipAddr: nameServer.host, port: nameServer.port } };
    const answers = await Deno.resolveDns(wanted.name, wanted.type, { ...settings, signal });
    if (answers.some((answer) => canonical(wanted.type, answer) === wanted.values[0])) {
      return normal(
        `${recordLabel(wanted)} is ${wanted.values[0]}, both in the hosted zone and according to ${resolverLabel}`,
      );
    }
    return different(
      `${resolverLabel} returns ${answers.join(", ") || "nothing"} for ${recordLabel(wanted)} instead of ` +
        `${wanted.values[0]}`,
    );
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof Deno.errors.NotFound) {
      return different(`${resolverLabel} can't find ${recordLabel(wanted)}`);
    }
    return unknownVerdict(error);
  }
}
