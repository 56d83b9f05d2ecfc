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
  epoch: z.number().check(z.describe("the epoch of the latest yes; 0: there was none")),
  holder: z.nullable(text("the server that got it")),
  won: z.boolean().check(z.describe("true when the holder has won a majority")),
  released: z.boolean().check(z.describe("true when the holder carries the group no more")),
  under: z.optional(z.number().check(z.describe("an earlier epoch under which the holder may be active"))),
}).check(z.meta({ id: "VoteRecord", description: "What this server remembers as a voter." }));

const GROUP = z.object({
  name: text("the name in cluster.yaml"),
  status: STATUS.check(z.describe("the state on this server")),
  epoch: z.number().check(z.describe("the epoch of the latest activation")),
  carrier: z.nullable(text("the server on which the group is active, or on its way")),
  known: z.boolean().check(z.describe("false when a server that is not heard may carry the group")),
  lastKnown: z.nullable(z.object({ server: text("the last known carrier"), agoMs: ms("how long ago that was") })),
  forMs: ms("how long the group has been in this state on this server"),
  leaseLeftMs: z.nullable(ms("how long this server may still serve the group; null: it may not")),
  why: REASON,
  waiting: z.nullable(REASON),
  voteRecord: VOTE_RECORD,
  blocked: z.optional(z.object({
    server: text("the server on which a new resource has failed to stop"),
    settled: z.boolean().check(z.describe("true when that is this server, and nothing else of the group is left")),
  })),
  restarting: z.optional(z.object({
    server: text("the server on which the group keeps running while its agent restarts"),
    leftMs: z.number().check(z.describe("milliseconds until the group fails over if that agent does not return")),
  })),
  frozen: z.optional(z.object({
    server: z.nullable(text("the server on which the group stays; null: there is none yet")),
    confirmed: z.boolean().check(z.describe("true when the agent of that server may be stopped")),
    ending: z.boolean().check(z.describe("true after a thaw, until the freeze has ended")),
    missing: z.array(text("a server that is heard and does not remember the freeze")),
    leftMs: z.nullable(ms("how long it should still last; negative: it should have ended; null: nobody has said it")),
  })),
  paused: z.optional(z.object({
    server: text("the server on which the group is paused; its status there is offline-pending"),
    leftMs: z.nullable(ms("how long the pause may still last; null on another server")),
  })),
  intent: z.object({
    version: z.number(),
    run: z.boolean().check(z.describe("true when the group should be online")),
    to: z.optional(text("the server to which it moves, once")),
    recovery: z.optional(z.boolean().check(z.describe("true when a monitor asked for the move"))),
    by: text("who wants it"),
    frozen: z.optional(
      z.object({
        reason: z.optional(text("why")),
        forMs: z.optional(ms("how long the freeze should last")),
        lastedMs: z.optional(ms("how long it has lasted")),
      }).check(z.describe("the group is to be frozen")),
    ),
    because: z.optional(facts("the same as data, if it was no operator")),
  }),
  byHand: z.boolean().check(z.describe("true when no other server takes the group over by itself")),
  apartFrom: z.optional(z.array(z.object({
    rule: text("an exclusion rule"),
    groups: z.array(text("another group of that rule")),
  }))),
  preexisting: z.optional(z.array(text("a server on which the service runs since before the installation"))),
  failback: z.optional(z.object({
    to: text("the preferred server to which the group does not return yet"),
    monitor: z.nullable(text("the monitor that has to pass there; null: it waits for baton reset")),
    passesMs: z.nullable(ms("how long it has to pass")),
  })),
  startAfter: z.array(text("a group that must be online before")),
  stopAfter: z.optional(z.readonly(z.array(text("a group that must be down before")))),
  uncutStopMs: z.optional(ms("how long a stop may take that an emergency would not cut off")),
  took: z.optional(z.object({
    startMs: z.nullable(ms("how long the latest start took on this server; null: there was none")),
    stopMs: z.nullable(ms("how long the latest stop took on this server; null: there was none")),
  })),
  resources: z.array(z.object({
    name: text("the name in cluster.yaml"),
    status: STATUS,
    failure: z.nullable(FAILURE),
    optional: z.boolean().check(z.describe("the group goes on without it if it can't be started")),
  })),
  servers: z.array(z.object({
    name: text("the name of the server"),
    status: STATUS_OR_UNKNOWN,
    ready: z.boolean().check(z.describe("true when the server could take the group")),
    why: z.nullable(REASON),
    errors: z.number().check(z.describe("errors that count against the server")),
  })),
}).check(z.meta({ id: "Group", description: "A group as this server sees it." }));

const DRAIN = z.object({
  by: text("the operator"),
  reason: z.nullable(text("why")),
  force: z.boolean().check(z.describe("true: also groups that no other server could take")),
  known: z.boolean().check(z.describe("false when the server may not have heard of it")),
  left: z.array(z.object({ group: text("a group that it still has"), why: z.nullable(REASON) })),
}).check(z.meta({ id: "Drain", description: "A server gives its groups away, and takes none." }));

const SERVER = z.object({
  name: text("the name in cluster.yaml"),
  status: z.enum(["online", "offline", "unknown"]),
  left: z.boolean().check(z.describe("true when it has left in order")),
  speaks: z.optional(z.number().check(z.describe("the newest cluster version of its agent, as it was last heard"))),
  replacement: z.optional(
    z.literal(true).check(z.describe("a new machine with its name waits for proof that it is gone")),
  ),
  drained: z.optional(DRAIN),
  obstacles: z.optional(
    z.array(z.object({
      kind: text("start, preflight, vote, write or write-untested; later versions may add some"),
      group: z.optional(text("the group; absent: all groups")),
      name: text("the resource, check, vote or file that has failed"),
      blocks: z.optional(z.boolean().check(z.describe("true: a move to this server needs `force`"))),
      code: z.optional(z.number().check(z.describe("the number that `baton explain` takes"))),
      message: z.optional(text("what was seen")),
    })).check(z.describe("why it could not take groups over; absent: not known")),
  ),
  silentMs: z.nullable(ms("how long it has been silent; null: this server itself, or never heard")),
  unclear: z.nullable(z.object({ cause: text("a word for the cause"), message: text("what was received") })),
  late: z.optional(
    z.object({
      tookMs: ms("how old the heartbeats are that it confirms"),
      waitsMs: ms("the silence after which it takes over from this server"),
    }).check(z.describe("it answers late, and a tie-breaker needs its answers")),
  ),
  votes: z.array(text("a vote that the server has")),
  noPower: z.boolean().check(z.describe("true when its agent ends no machine")),
}).check(z.meta({ id: "Server", description: "A server as this one hears it." }));

const MONITOR = z.object({
  name: text("the name in cluster.yaml"),
  status: z.enum(["normal", "warning", "error", "unknown", "offline"]),
  code: z.nullable(z.number().check(z.describe("the number that `baton explain` takes"))),
  symptom: z.nullable(text("what the latest check saw, in one word for programs")),
  message: text("what the latest check saw"),
  failures: z.number().check(z.describe("failed checks in a row")),
  of: z.number().check(z.describe("so many of them are an error")),
  group: z.nullable(text("the group that its recovery is about; null: the server, or all groups")),
  scripts: z.number().check(z.describe("recovery scripts that have run")),
  reactivations: z.number().check(z.describe("reactivations of this recovery")),
  failovers: z.number().check(z.describe("failovers of this recovery")),
  begun: z.number().check(z.describe("recoveries that began within the last hour")),
  recoveries: z.number().check(z.describe("recoveries that began since the agent started")),
  covers: z.optional(z.array(text("a resource whose suspension includes it"))),
  suspended: z.optional(z.object({
    with: z.optional(text("the monitor with which this implicit watch is suspended")),
    by: text("the operator"),
    reason: z.nullable(text("why")),
    leftMs: z.nullable(ms("how long it still lasts; null: until somebody resumes the monitor")),
    unheard: z.array(text("a server that may not have heard of it")),
  })),
  forcedBy: z.nullable(text("the operator who makes the monitor fail")),
}).check(z.meta({ id: "Monitor", description: "A monitor, and how far its recovery is." }));

const ANSWERING = {
  reached: z.nullable(z.boolean().check(z.describe("null: it was not asked yet"))),
  message: text("its answer"),
  weak: z.boolean().check(z.describe("true when both sides of a network partition may get this vote")),
};

export const VIEW = z.object({
  me: text("the server that answers"),
  leaving: z.boolean().check(z.describe("true when its agent is stopping")),
  version: z.optional(z.object({
    uses: z.number().check(z.describe("the cluster version in use")),
    couldUse: z.nullable(z.number().check(z.describe("the version to which the cluster could rise now"))),
  })),
  files: z.optional(z.object({
    removedBy: z.nullable(z.number().check(z.describe("the generation of a file that does not have this server"))),
    later: z.nullable(z.object({
      generation: z.number().check(z.describe("a generation of the file that this server lacks")),
      servers: z.readonly(z.array(text("a server that may have it"))),
    })),
    uncleared: z.array(text("a group that may still run as an earlier file had it")),
    givers: z.array(text("one of those, for which other groups wait")),
    retimes: z.array(text("a server for which a change of the timing waits")),
  })),
  votes: z.object({
    held: z.array(text("a vote that this server has")),
    total: z.number().check(z.describe("all votes that exist")),
    majority: z.number().check(z.describe("votes that are needed to carry a group")),
    visible: z.array(text("a vote that supports this server")),
    quorum: z.boolean().check(z.describe("true when a majority supports this server")),
  }),
  tieBreaker: z.nullable(z.object(ANSWERING)),
  witness: z.nullable(z.object(ANSWERING)),
  fence: z.nullable(z.object({
    required: z.boolean().check(z.describe("true when each failover waits for it")),
    targets: z.array(z.object({
      server: text("the server to stop"),
      stopped: z.boolean().check(z.describe("true when it is off for certain")),
      message: text("the result of the latest attempt"),
      said: facts("the same as data, if the agent knows it so"),
    })),
  })),
  disk: z.object({
    lastMs: z.nullable(ms("how long the latest write took")),
    waitingMs: z.nullable(ms("how long the present write has taken so far")),
    slow: z.nullable(REASON),
  }),
  servers: z.array(SERVER),
  groups: z.array(GROUP),
  monitors: z.array(MONITOR),
}).check(z.meta({ id: "View", description: "The cluster as the engine of this server sees it." }));
