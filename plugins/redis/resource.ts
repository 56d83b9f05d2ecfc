/**
 * The `redis` resource: the primary role of a Redis or Valkey that runs on every server. `data_rules.ts` has the proof
 * that data survives.
 *
 * @module
 */
import { defined } from "../../core/base/defined.ts";
import { builtInStop } from "../../core/plugin/built_in_stop.ts";
import type { ResourcePlugin } from "../../core/plugin/contract.ts";
import { passwordPermissions } from "../lib/password.ts";
import { REQUEST_TIMEOUT_MS } from "./client.ts";
import { demote, URGENT_TIMEOUT_MS } from "./demote.ts";
import { withHandover } from "./handover.ts";
import monitor from "./monitor.ts";
import { LOGIN_OPTIONS, type RedisOptions, validateLogin } from "./options.ts";
import { preflight } from "./preflight.ts";
import { promote } from "./promote.ts";
import { standbyFault } from "./standby.ts";
import { killCommand } from "./unit.ts";

const redis: ResourcePlugin<RedisOptions> = {
  kind: "resource",
  description: "Promotes this server's Redis or Valkey to the primary, unless another server has newer data.",
  claims: [{ what: "service", options: ["service"], within: "server" }],
  options: {
    replicaOf: {
      type: "address",
      required: true,
      description: "the group's IP address, as in the `replicaof` line of the Redis configuration on every server",
    },
    service: {
      type: "string",
      default: "redis-server",
      description: "systemd unit of Redis, which must start at boot; Baton restarts it if a primary can't be demoted",
    },
    ...LOGIN_OPTIONS,
  },
  defaults: {
    activateTimeoutMs: 600_000,
    deactivateTimeoutMs: 120_000,
    activateRetries: 0,
    killAfterMs: URGENT_TIMEOUT_MS,
  },
  validate: (options) => [
    ...validateLogin(options),
    ...options.host === options.replicaOf ? ["host: must be this server's own address, not that of `replicaOf`"] : [],
  ],
  permissions: ({ password }) => passwordPermissions(password),
  preflight,

  companion: ({ host, port, user, password }) => ({
    type: "redis",
    options: { host, port, ...defined({ user, password }), role: "primary", managed: true },
    // The start has already waited for Redis.
    grace: false,
  }),

  async prepare({ options, signal, os }) {
    // At a shutdown, Redis has to outlive the handover.
    await os.holdAtShutdown?.(options.service, signal);
  },

  activate: promote,

  deactivate: (context) =>
    ["stop", "move", "failover"].includes(context.reason)
      ? withHandover(context, () => demote(context))
      : demote(context),

  async check(context) {
    const options = { ...context.options, role: "primary", requestTimeout: REQUEST_TIMEOUT_MS } as const;
    const verdict = await monitor.check({ ...context, options });
    // A refused login is no reason to stop a frozen group.
    const isRefused = verdict.symptom === "role-unknown" || verdict.symptom === "login-refused";
    return isRefused ? { ...verdict, status: "unknown" } : verdict;
  },

  standbyFault: (context) => standbyFault(context, context.cluster?.().peers.find(({ isActive }) => isActive)?.host),

  stopTraits: () => ({ fencedBy: "stop" }),

  stopPlan: (context) =>
    Promise.resolve({ stop: [builtInStop("redis", context)], kill: [killCommand(context.options.service)] }),
};

export default redis;
