/**
 * The `redis` monitor, for Redis and Valkey.
 *
 * @module
 */
import type { MonitorPlugin, PluginContext } from "../../core/plugin/contract.ts";
import { faultVerdict, normal, type Verdict } from "../../core/plugin/verdict.ts";
import { passwordPermissions } from "../lib/password.ts";
import { serviceVerdict } from "../lib/service_verdict.ts";
import { asFault, clientOf, type Send } from "./client.ts";
import { ErrorReply } from "./connection.ts";
import { LOGIN_OPTIONS, type LoginOptions, validateLogin } from "./options.ts";
import { type Info, readInfo, readState } from "./state.ts";
import { tenureOf } from "./tenure.ts";

export interface MonitorOptions extends LoginOptions {
  role?: "primary" | "replica";
  managed?: boolean;
  requestTimeout: number;
}

type Context = PluginContext<MonitorOptions>;

const redis: MonitorPlugin<MonitorOptions> = {
  kind: "monitor",
  observes: "database",
  description: "Checks that Redis or Valkey answers commands, and can verify the replication role.",
  options: {
    ...LOGIN_OPTIONS,
    role: {
      type: "string",
      oneOf: ["primary", "replica"],
      description: "the replication role that Redis must have; default: any",
    },
    managed: {
      type: "boolean",
      description: "set by a `redis` resource for its automatic monitor, which then also updates the key `baton:stamp`",
    },
    requestTimeout: { type: "duration", default: "3s", min: 10, max: 60_000, description: "timeout of each request" },
  },
  defaults: { intervalMs: 1_000, timeoutMs: 20_000, retries: 1, startDelayMs: 0, timing: "always" },
  validate: validateLogin,
  permissions: ({ password }) => passwordPermissions(password),

  async check(context) {
    const { signal, options: { role, managed, requestTimeout } } = context;
    const client = clientOf(context);
    let info: Info | undefined;
    try {
      info = await client.use(signal, readInfo, requestTimeout);
      const failure = judge(context, client.label, info);
      if (failure) return failure;
      const unstamped = managed && await client.use(signal, (send) => stamp(context, send), requestTimeout)
        .catch(asFault);
      await client.admits(signal, requestTimeout);
      if (!unstamped) return normal(`${client.label} answers commands as a ${roleOf(info)}`);
      // Redis is full or has paused its writers. A restart would not help.
      const message = `a write failed: ${unstamped.message}`;
      return { status: "warning", code: unstamped.code, symptom: "answer-wrong", message };
    } catch (thrown) {
      const fault = asFault(thrown);
      const isFull = fault.symptom === "overloaded" || (info?.isFull === true && fault.symptom !== "silent");
      if (!isFull && !(fault instanceof ErrorReply)) return faultVerdict(fault);
      const verdict = serviceVerdict(isFull ? "overloaded" : fault.symptom!, fault.message);
      // The error may concern only this check, as when a command has been renamed.
      if (verdict.symptom === "answer-wrong") verdict.status = "unknown";
      return role === undefined || managed || info ? verdict : { ...verdict, symptom: "role-unknown" };
    }
  },
};

export default redis;

function roleOf({ isPrimary }: Info): string {
  return isPrimary ? "primary" : "replica";
}

/** The role comes first, so that a restarted primary can fail over without waiting for its data to load. */
function judge(context: Context, label: string, info: Info): Verdict | undefined {
  const { role = roleOf(info), managed } = context.options;
  const tenure = managed ? tenureOf(context) : undefined;
  if (tenure && !info.isPrimary) tenure.runId = undefined;
  if (role !== roleOf(info)) return serviceVerdict("role-wrong", `${label} is a ${roleOf(info)}, not a ${role}`);
  // An agent without a record has adopted a running group.
  if (tenure && info.isPrimary && (tenure.runId ??= info.runId) !== info.runId) {
    return serviceVerdict("role-wrong", `${label} has restarted as a primary; its configuration lacks \`replicaof\``);
  }
  return info.isLoading ? serviceVerdict("starting", `${label} is loading its data`) : undefined;
}

async function stamp(context: Context, send: Send): Promise<undefined> {
  const [state, tenure] = [await readState(send), tenureOf(context)];
  if (state.isPrimary && state.runId === tenure.runId && tenure.isStampDue(state)) await tenure.stamp(send, state);
}
