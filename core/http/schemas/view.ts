/**
 * The cluster as one server sees it (`core/cluster/view.ts`), for the OpenAPI document.
 *
 * @module
 */
import * as z from "zod/mini";
import { facts, FAILURE, ms, REASON, text } from "./reason.ts";

const STATUS = z.enum(["online", "offline", "online-pending", "offline-pending", "online-failure", "offline-failure"]);
const STATUS_OR_UNKNOWN = z.enum([...STATUS.options, "unknown"]);

const VOTE_RECORD = z.object({
  epoch: z.number().check(
    z.describe("the epoch of the latest vote that this server granted; 0 if it has granted none"),
  ),
  holder: z.nullable(text("the server that received the vote")),
  won: z.boolean().check(z.describe("true if the server that received the vote has won a majority")),
  released: z.boolean().check(z.describe("true if the server that received the vote has since released the group")),
  under: z.optional(
    z.number().check(z.describe("an earlier epoch under which `holder` may still be running the group")),
  ),
}).check(z.meta({ id: "VoteRecord", description: "The vote that this server has persisted for a group." }));

const GROUP = z.object({
  name: text("the name in cluster.yaml"),
  status: STATUS.check(z.describe("the group's state on this server")),
  epoch: z.number().check(z.describe("a counter that increases each time a server acquires the group")),
  carrier: z.nullable(text("the server on which the group is running, starting or stopping")),
  known: z.boolean().check(z.describe("false if an unreachable server may be running the group")),
  lastKnown: z.nullable(
    z.object({
      server: text("the last known active server"),
      agoMs: ms("the time since that server was last reachable"),
    }),
  ),
  forMs: ms("how long the group has been in this state on this server"),
  leaseLeftMs: z.nullable(ms("the time left on this server's lease for the group; null if it has no lease")),
  why: REASON,
  waiting: z.nullable(REASON),
  voteRecord: VOTE_RECORD,
  blocked: z.optional(z.object({
    server: text("the server on which a new resource has failed to stop"),
    settled: z.boolean().check(
      z.describe("true if the group is blocked on this server and all its other resources have stopped"),
    ),
  })),
  restarting: z.optional(z.object({
    server: text("the server on which the group keeps running while its agent restarts"),
    leftMs: z.number().check(z.describe("milliseconds until the group fails over if that agent does not return")),
  })),
  frozen: z.optional(z.object({
    server: z.nullable(text("the server on which the group is frozen; null if there is none yet")),
    confirmed: z.boolean().check(
      z.describe("true once the freeze is confirmed, so that the server's agent may be stopped"),
    ),
    ending: z.boolean().check(z.describe("true after a thaw, until the freeze has ended")),
    missing: z.array(text("a reachable server that has not recorded the freeze")),
    leftMs: z.nullable(ms("the planned time left in the freeze; negative if overdue; null if no duration was set")),
  })),
  paused: z.optional(z.object({
    server: text("the server on which the group is paused; its status there is offline-pending"),
    leftMs: z.nullable(ms("how long the pause may still last; null on another server")),
  })),
  intent: z.object({
    version: z.number(),
    run: z.boolean().check(z.describe("true when the group should be online")),
    to: z.optional(text("the target server of a one-time move")),
    recovery: z.optional(z.boolean().check(z.describe("true when a monitor asked for the move"))),
    by: text("who requested this state"),
    frozen: z.optional(
      z.object({
        reason: z.optional(text("the reason given for the freeze")),
        forMs: z.optional(ms("how long the freeze should last")),
        lastedMs: z.optional(ms("how long the freeze has lasted")),
      }).check(z.describe("present if a freeze of the group has been requested")),
    ),
    because: z.optional(facts("the cause of the request as structured data, if no operator made it")),
  }),
  byHand: z.boolean().check(z.describe("true if failover is manual: no standby takes over automatically")),
  apartFrom: z.optional(z.array(z.object({
    rule: text("the name of an exclusion rule that keeps groups on different servers"),
    groups: z.array(text("another group in the exclusion rule")),
  }))),
  preexisting: z.optional(
    z.array(text("a server on which the service has been running since before Baton was installed")),
  ),
  failback: z.optional(z.object({
    to: text("the preferred server to which the group has not yet failed back"),
    monitor: z.nullable(
      text("the monitor that must pass before the failback; null if the failback waits for baton reset"),
    ),
    passesMs: z.nullable(ms("how long the monitor must keep passing before the failback")),
  })),
  startAfter: z.array(text("a group that must be online before this group starts")),
  stopAfter: z.optional(z.readonly(z.array(text("a group that must be down before this group stops")))),
  uncutStopMs: z.optional(ms("the longest that a stop can take without being cut short during self-fencing")),
  took: z.optional(z.object({
    startMs: z.nullable(ms("how long the latest start took on this server; null if there was none")),
    stopMs: z.nullable(ms("how long the latest stop took on this server; null if there was none")),
  })),
  resources: z.array(z.object({
    name: text("the name in cluster.yaml"),
    status: STATUS,
    failure: z.nullable(FAILURE),
    optional: z.boolean().check(z.describe("true if the group keeps running when this resource fails to start")),
  })),
  servers: z.array(z.object({
    name: text("the name of the server"),
    status: STATUS_OR_UNKNOWN,
    ready: z.boolean().check(z.describe("true if the server is eligible to run the group")),
    why: z.nullable(REASON),
    errors: z.number().check(z.describe("the number of errors recorded for the group on this server")),
  })),
}).check(z.meta({ id: "Group", description: "A group as this server sees it." }));

const DRAIN = z.object({
  by: text("the operator who requested the drain"),
  reason: z.nullable(text("the reason given for the drain")),
  force: z.boolean().check(z.describe("true if groups that no other server can take over are stopped")),
  known: z.boolean().check(z.describe("false if the server may not have received the drain request yet")),
  left: z.array(
    z.object({ group: text("a group that has not finished moving off the server"), why: z.nullable(REASON) }),
  ),
}).check(
  z.meta({ id: "Drain", description: "A drain: the server moves its groups to other servers and accepts none." }),
);

const SERVER = z.object({
  name: text("the name in cluster.yaml"),
  status: z.enum(["online", "offline", "unknown"]),
  left: z.boolean().check(z.describe("true if the server's agent was stopped gracefully")),
  speaks: z.optional(
    z.number().check(z.describe("the newest cluster version that the server's agent supports, as last reported")),
  ),
  replacement: z.optional(
    z.literal(true).check(
      z.describe("a replacement machine with this name is waiting for proof that the old one is off"),
    ),
  ),
  drained: z.optional(DRAIN),
  obstacles: z.optional(
    z.array(z.object({
      kind: text("start, preflight, vote, write or write-untested; later versions may add more"),
      group: z.optional(text("the affected group; absent if all groups are affected")),
      name: text("the resource, check, vote or file that has failed"),
      blocks: z.optional(z.boolean().check(z.describe("true if a move to this server requires `force`"))),
      code: z.optional(z.number().check(z.describe("the numeric code; `baton explain` describes it"))),
      message: z.optional(text("a description of the failure")),
    })).check(z.describe("the reasons why the server could not take over groups; absent if unknown")),
  ),
  silentMs: z.nullable(
    ms("the time since the server's last heartbeat; null for the responding server, or if none has arrived"),
  ),
  unclear: z.nullable(
    z.object({
      cause: text("a machine-readable name for why the server's packets cannot be used"),
      message: text("a description of the unusable packets"),
    }),
  ),
  late: z.optional(
    z.object({
      tookMs: ms("the age of the heartbeats that the server acknowledges"),
      waitsMs: ms("how long the server waits without heartbeats before it takes over from the responding server"),
    }).check(z.describe("present if the server acknowledges heartbeats late, in a cluster with a tie-breaker")),
  ),
  votes: z.array(text("a vote that the server holds")),
  noPower: z.boolean().check(
    z.describe("true if the server's agent runs with --no-power (no shutdown, reboot or fencing)"),
  ),
}).check(z.meta({ id: "Server", description: "A server, as the responding server sees it." }));

const MONITOR = z.object({
  name: text("the name in cluster.yaml"),
  status: z.enum(["normal", "warning", "error", "unknown", "offline"]),
  code: z.nullable(z.number().check(z.describe("the numeric code; `baton explain` describes it"))),
  symptom: z.nullable(text("a machine-readable name for the result of the latest check")),
  message: text("the result of the latest check, as text"),
  failures: z.number().check(z.describe("the number of consecutive failed checks")),
  of: z.number().check(z.describe("the number of consecutive failed checks that put the monitor in error")),
  group: z.nullable(text("the group that the monitor recovers; null if its target is the server or all groups")),
  scripts: z.number().check(z.describe("the number of script runs in the current recovery")),
  reactivations: z.number().check(z.describe("the number of local restarts in the current recovery")),
  failovers: z.number().check(z.describe("the number of failovers in the current recovery")),
  begun: z.number().check(z.describe("the number of recoveries triggered within the last hour")),
  recoveries: z.number().check(z.describe("the number of recoveries triggered since the agent started")),
  covers: z.optional(z.array(text("a resource whose suspension also suspends this monitor"))),
  suspended: z.optional(z.object({
    with: z.optional(text("the monitor whose suspension also suspends this built-in monitor")),
    by: text("the operator who suspended the monitor"),
    reason: z.nullable(text("the reason given for the suspension")),
    leftMs: z.nullable(ms("the time left in the suspension; null if it lasts until the monitor is resumed")),
    unheard: z.array(text("a server that may not have received the suspension yet")),
  })),
  forcedBy: z.nullable(text("the operator who forced the monitor to fail with `baton fail`")),
}).check(z.meta({ id: "Monitor", description: "A monitor and the progress of its recovery." }));

const ANSWERING = {
  reached: z.nullable(
    z.boolean().check(z.describe("true if the witness or tie-breaker is reachable; null if not contacted yet")),
  ),
  message: text("the latest response of the witness or tie-breaker"),
  weak: z.boolean().check(z.describe("true when both sides of a network partition may get this vote")),
};

export const VIEW = z.object({
  me: text("the responding server"),
  leaving: z.boolean().check(z.describe("true if this server's agent is shutting down")),
  version: z.optional(z.object({
    uses: z.number().check(z.describe("the cluster version in use")),
    couldUse: z.nullable(
      z.number().check(z.describe("the cluster version that `baton raise-version` could switch to now")),
    ),
  })),
  files: z.optional(z.object({
    removedBy: z.nullable(z.number().check(z.describe("the generation of the configuration that removed this server"))),
    later: z.nullable(z.object({
      generation: z.number().check(z.describe("a newer configuration generation that this server lacks")),
      servers: z.readonly(z.array(text("a server that may have the newer configuration"))),
    })),
    uncleared: z.array(text("a group that may still be running under an earlier configuration")),
    givers: z.array(text("a group in `uncleared` that must be seen stopped before other groups can start")),
    retimes: z.array(text("a server that a change of `timing` is waiting for")),
  })),
  votes: z.object({
    held: z.array(text("a vote that this server holds")),
    total: z.number().check(z.describe("the total number of votes in the cluster")),
    majority: z.number().check(z.describe("the number of votes required for quorum")),
    visible: z.array(text("a vote that this server can currently count on")),
    quorum: z.boolean().check(z.describe("true if this server has quorum")),
  }),
  tieBreaker: z.nullable(z.object(ANSWERING)),
  witness: z.nullable(z.object(ANSWERING)),
  fence: z.nullable(z.object({
    required: z.boolean().check(z.describe("true if every failover waits for fencing")),
    targets: z.array(z.object({
      server: text("the server to fence"),
      stopped: z.boolean().check(z.describe("true if the server is confirmed to be off")),
      message: text("the result of the latest fencing attempt"),
      said: facts("the result of the latest fencing attempt as structured data, if available"),
    })),
  })),
  disk: z.object({
    lastMs: z.nullable(ms("how long the latest write of the agent's state took")),
    waitingMs: z.nullable(ms("how long the current write of the agent's state has taken so far")),
    slow: z.nullable(REASON),
  }),
  servers: z.array(SERVER),
  groups: z.array(GROUP),
  monitors: z.array(MONITOR),
}).check(z.meta({ id: "View", description: "The cluster as this server sees it." }));
