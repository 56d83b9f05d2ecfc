/**
 * The keys of `cluster.yaml` that affect the engine's decisions, each declared once. `core/config` parses and validates
 * them, and both the JSON Schema and the types in `spec.ts` are derived from these declarations.
 *
 * A key belongs here if its value is a single word, number or boolean that the engine uses as written. Sections, and
 * keys that only the agent needs, are declared in `core/config`.
 *
 * @module
 */

/** Keys of the top level. */
export const CLUSTER_KEYS = {
  emergencyStop: {
    type: "string",
    oneOf: ["stop-service", "shutdown", "reboot"],
    default: "shutdown",
    description: "what a server does if it must stop its groups (for example, after losing quorum) but can't stop " +
      "them in time. Values: `shutdown` (the default) shuts down the machine, `reboot` reboots it, and " +
      "`stop-service` stops only the Baton agent",
  },
  maxPowerActions: {
    type: "integer",
    min: 0,
    max: 99,
    default: 3,
    description: "maximum number of times per hour that a finalAction may shut down or reboot a server; " +
      "further shutdowns and reboots are only logged. 0: no limit",
  },
  survivor: {
    type: "string",
    description: "the server on which a group restarts after a split brain. If not set, the group stays down until " +
      "an operator starts it. Applies only if quorum relies on a ping, TCP or HTTP check (a tie-breaker), because " +
      "such a check can succeed on both sides of a network partition",
  },
} as const;

/** Keys of a group. */
export const GROUP_KEYS = {
  startup: {
    type: "string",
    oneOf: ["auto", "manual"],
    default: "auto",
    description: "auto: the group starts with the cluster; manual: an operator must start it",
  },
  failover: {
    type: "string",
    oneOf: ["auto", "manual"],
    default: "auto",
    description: "auto: another server takes over automatically; manual: only an operator moves the group",
  },
  failback: {
    type: "string",
    oneOf: ["manual", "auto"],
    default: "manual",
    description: "auto: the group moves back when a preferred server recovers; manual: it stays where it is",
  },
  policy: {
    type: "string",
    oneOf: ["stable", "priority", "last"],
    default: "stable",
    description: "how a failover chooses the server. `stable`: the server with the fewest errors, then the first in " +
      "`servers`. `priority`: the first in `servers`. `last`: the server that ran the group most recently; if " +
      "that server has errors, `stable` applies",
  },
} as const;

/** Keys of a recovery. */
export const RECOVERY_KEYS = {
  failoverTarget: {
    type: "string",
    oneOf: ["stable", "priority"],
    default: "stable",
    description: "how a failover chooses the server. `stable`: the server with the fewest errors, then the first in " +
      "`servers`. `priority`: the first in `servers`",
  },
  finalAction: {
    type: "string",
    oneOf: ["none", "stop-resource", "stop-group", "stop-service", "shutdown", "reboot"],
    default: "none",
    description: "action to take when all other recovery steps have failed. The value `stop-resource` stops the " +
      "resource being recovered and all later resources in its group. The value `stop-service` stops the Baton agent",
  },
  onUnknown: {
    type: "string",
    oneOf: ["ignore", "warn", "recover"],
    default: "warn",
    description: "what to do if a check can't determine the status of its target. With `recover`, an " +
      "unknown status counts as a failed check",
  },
  onTimeout: {
    type: "string",
    oneOf: ["ignore", "warn", "recover"],
    description: "what to do if a check times out; default: `recover` in a resource's `check`, and otherwise " +
      "the same as onUnknown",
  },
} as const;

/** Keys of `fence`. */
export const FENCE_KEYS = {
  wait: {
    type: "string",
    oneOf: ["auto", "always"],
    default: "auto",
    description: "whether a failover must wait for fencing to confirm that the unreachable server is off. auto: " +
      "only if quorum alone can't rule out a split brain; always: on every such failover",
  },
} as const;

/** Keys of an exclusion rule. */
export const EXCLUSION_KEYS = {
  kind: {
    type: "string",
    oneOf: ["normal", "absolute"],
    default: "normal",
    description:
      "normal: the groups share a server only if no other server is available; absolute: they never share a server",
  },
} as const;

/** Keys of `healthy`. */
export const HEALTHY_KEYS = {
  otherwise: {
    type: "string",
    oneOf: ["none", "any"],
    default: "none",
    description: "what to do if the group's required monitors fail on every server. " +
      "With `none`, no server runs the group. With `any`, the group may run on any of its servers despite the failures",
  },
} as const;

/** Keys of `startAfter`. */
export const START_AFTER_KEYS = {
  sameServer: {
    type: "boolean",
    default: false,
    description: "`true`: this group waits only if the other group is starting on the same server. `false`: this " +
      "group always waits until the other group is online somewhere in the cluster",
  },
  onTimeout: {
    type: "string",
    oneOf: ["abort", "continue"],
    default: "abort",
    description:
      "what to do if the wait times out. abort: the group stays down until an operator starts it; continue: " +
      "it starts anyway",
  },
} as const;

type ValueOf<Key> = Key extends { oneOf: readonly (infer Word)[] } ? Word
  : Key extends { type: "integer" } ? number
  : Key extends { type: "boolean" } ? boolean
  : string;

/** The type of the values of `Keys`. A key without a default is optional. */
export type KeyValues<Keys> =
  & { readonly [Key in keyof Keys as Keys[Key] extends { default: unknown } ? Key : never]: ValueOf<Keys[Key]> }
  & { readonly [Key in keyof Keys as Keys[Key] extends { default: unknown } ? never : Key]?: ValueOf<Keys[Key]> };
