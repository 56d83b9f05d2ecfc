/**
 * The answer of `GET /api/v1/status`, for the OpenAPI document. Fields may be added within a version of the API; none
 * is removed or changes its meaning.
 *
 * @module
 */
import * as z from "zod/mini";
import { PREFLIGHT } from "./preflight.ts";
import { facts, FAILURE, JOURNAL_LINE, ms, REASON, SEEN, text, time, VERDICT } from "./reason.ts";
import { VIEW } from "./view.ts";

const ASKED = {
  name: text("the name in cluster.yaml"),
  type: text("the type in cluster.yaml"),
  reached: z.nullable(
    z.boolean().check(z.describe("true if the witness or tie-breaker is reachable; null if not contacted yet")),
  ),
  message: text("the response of the witness or tie-breaker, or why there was none"),
  failure: z.nullable(FAILURE),
};

const CHECK = z.object({
  time: time("when the check finished"),
  elapsedMs: ms("how long the check took"),
  recentMs: z.optional(z.array(ms("the duration of a recent check; the oldest comes first"))),
  verdict: z.object({
    status: z.enum(["normal", "warning", "error", "unknown"]),
    ...SEEN,
    message: text("the result of the check, as text"),
    measurements: z.optional(z.record(z.string(), z.number())),
  }),
}).check(z.meta({ id: "Check", description: "The latest check of a monitor." }));

const FILE = z.object({
  generation: z.number().check(z.describe("a counter that increases with each applied configuration")),
  digest: text("the SHA-256 of the committed configuration"),
  running: text("the SHA-256 of the configuration that the agent runs"),
  presents: z.optional(
    text(
      "the digest of the cluster-wide settings in an edited cluster.yaml, pending until all servers have the same edit",
    ),
  ),
  dropIns: z.optional(z.record(z.string(), text("the digest of the committed version of this drop-in"))),
  by: text("who applied the configuration"),
  waits: z.nullable(REASON),
  others: z.array(facts("the configuration state that another server last reported")),
}).check(z.meta({ id: "File", description: "The state of this server's configuration." }));

const LASTED = {
  forMs: ms("how long the current state has lasted"),
  seen: z.boolean().check(z.describe("false if the state may have begun before the agent first observed it")),
};

const LASTING = z.object({
  verdict: z.object(LASTED),
  problems: z.record(z.string(), ms("how long the problem has lasted")),
  groups: z.record(z.string(), z.object(LASTED)),
}).check(
  z.meta({ id: "Lasting", description: "How long the verdict, each problem and each group's state have lasted." }),
);

const CHANGES = z.object({
  latest: z.nullable(z.object({
    from: z.nullable(text("the active server before the change; null if unknown")),
    to: z.nullable(text("the active server after the change; null if the group is down")),
    agoMs: ms("the time since service resumed or, if the group is still down, since it went down"),
    outageMs: z.nullable(ms("the upper bound of the outage; null if unknown or still ongoing")),
    laterMs: z.nullable(ms("how much shorter than `outageMs` the outage may have been; null if unknown")),
    cutOffMs: ms("the additional outage for clients that could not reach `from` while it was cut off from the cluster"),
    drill: z.nullable(text("the operator whose drill caused the change; null if it was not a drill")),
    how: z.nullable(
      text("how the start of the outage was determined: failed, stopped, switch, agent-ended, ended or silent"),
    ),
  })),
  outages: z.number().check(z.describe("the number of outages of the group since the agent started")),
  outagesMs: ms("the total duration of the group's outages"),
  failovers: z.number().check(
    z.describe("the number of failovers and switchovers of the group since the agent started"),
  ),
}).check(
  z.meta({
    id: "GroupChanges",
    description: "A group's latest outage, as `baton why` reports it, and its outage totals.",
  }),
);

/** Times in classes. `what` was counted. */
const histogram = (id: string, what: string) =>
  z.object({
    count: z.number().check(z.describe("the number of samples since the agent started")),
    sumMs: ms("the sum of all samples"),
    within: z.array(z.object({
      ms: ms("the upper bound of the histogram bucket"),
      count: z.number().check(z.describe("the number of samples at or below the bound")),
    })),
  }).check(z.meta({ id, description: what }));

const DROP_IN = z.object({
  type: text("the type in cluster.yaml"),
  kind: text("resource, monitor, tie-breaker, witness or fence"),
  file: text("the path of the drop-in's file"),
  pid: z.nullable(z.number().check(z.describe("the ID of the process that runs the drop-in"))),
  alone: z.boolean().check(z.describe("true when no other drop-in runs in this process")),
  memoryMb: z.nullable(z.number().check(z.describe("the memory used by the process, in MiB"))),
  cpuMs: z.nullable(ms("the CPU time that the process has used")),
  calls: z.number().check(z.describe("the number of calls to the drop-in")),
  failures: z.number().check(z.describe("how many calls failed")),
  latestMs: z.nullable(ms("how long the latest call took")),
  longestMs: z.nullable(ms("how long the longest call took")),
  misdeed: facts("why the drop-in's process was last killed; null if it never was"),
  outdated: z.nullable(text("why the new version of the drop-in's file is not in use")),
}).check(z.meta({ id: "DropIn", description: "A drop-in (a user-supplied plugin) and its usage statistics." }));

const START_OUTPUT = z.object({
  program: text("the program that was run"),
  status: z.number().check(z.describe("the program's exit status")),
  at: time("when the program exited"),
  lines: z.array(text("a line of output; the most recent line comes last")),
}).check(z.meta({ id: "StartOutput", description: "What a program printed while a resource started." }));

export const STATUS = z.object({
  verdict: z.optional(VERDICT),
  version: text("the version of Baton"),
  cluster: text("the name of the cluster"),
  server: text("the responding server"),
  configDigest: text("the SHA-256 of the configuration that this server runs"),
  startedAt: time("when the agent started"),
  view: VIEW,
  tieBreakers: z.array(z.object(ASKED)),
  witness: z.nullable(z.object({ ...ASKED, latencyMs: z.nullable(ms("the witness's latest response time")) })),
  fence: z.nullable(z.object({
    type: text("the type in cluster.yaml"),
    wait: text("the setting that determines when a failover waits for fencing"),
    targets: z.array(z.object({
      target: text("the server that would be fenced"),
      ready: z.nullable(text("the status of the latest fencing readiness check")),
      code: z.nullable(z.number().check(z.describe("the numeric code; `baton explain` describes it"))),
      symptom: z.nullable(text("a machine-readable name for the result of the latest readiness check")),
      checkedAt: z.nullable(time("when the latest readiness check ran")),
      message: text("the result of the latest readiness check, as text"),
      stopping: z.boolean().check(z.describe("true while the server is being fenced")),
    })),
  })),
  instances: z.optional(z.nullable(z.object({
    failure: z.nullable(FAILURE),
    servers: z.array(z.object({
      server: text("the name of another server"),
      id: text("the EC2 instance ID that the server reports in its heartbeats"),
      state: text("the state of the instance"),
      impaired: z.array(text("a failing EC2 status check")),
      events: z.array(
        z.object({ code: text("an event that AWS has scheduled"), notBefore: time("the earliest start of the event") }),
      ),
    })),
  }))),
  keys: z.optional(z.object({
    accepted: z.number().check(z.describe("the number of accepted cluster keys; two during a key rotation")),
    waiting: z.array(text("a server that does not accept the newest key yet")),
  })),
  paths: z.array(z.object({
    server: text("the server at the other end of the heartbeat path"),
    path: z.number().check(z.describe("the index of the heartbeat path, starting at 0")),
    address: text("the other server's address on this path"),
    silentMs: z.nullable(ms("the time since the last packet on this path; null if none has ever arrived")),
    down: z.boolean().check(z.describe("true if no packet has arrived on this path for many heartbeat intervals")),
  })),
  checks: z.record(z.string(), z.nullable(CHECK)),
  troubles: z.optional(z.array(z.object({
    server: text("the server that detected the fault"),
    kind: text("monitor-error, resource-down, unchecked, stray, awaited or not-listening; later versions may add more"),
    group: text("the affected group"),
    name: text("the affected monitor or resource"),
    kept: z.optional(z.enum(["refused", "unrecovered"]).check(z.describe("why the group stays up despite the error"))),
    unserved: z.optional(
      z.boolean().check(z.describe("true if the fault shows that the group is not serving clients")),
    ),
    optional: z.optional(z.boolean().check(z.describe("true if the group keeps running without the resource"))),
    code: z.optional(z.number().check(z.describe("the numeric code; `baton explain` describes it"))),
    message: z.optional(text("a description of the fault")),
    is: z.optional(
      z.object({ kind: text("unit, service, address or mount"), name: text("its name in the operating system") }),
    ),
    port: z.optional(z.number().check(z.describe("the port on which nothing listens at the group's address"))),
  }))),
  starts: z.optional(z.record(z.string(), START_OUTPUT)),
  took: z.optional(z.record(
    z.string(),
    z.object({
      startMs: z.nullable(ms("how long the latest start of this resource took on this server")),
      stopMs: z.nullable(ms("how long the latest stop of this resource took on this server")),
    }),
  )),
  dropIns: z.optional(z.array(DROP_IN)),
  modules: z.array(z.object({
    name: text("the name in cluster.yaml"),
    kind: text("resource, monitor, tie-breaker, witness or fence"),
    type: text("the type in cluster.yaml"),
    description: text("what the type does"),
    group: z.optional(text("the group that the resource belongs to")),
  })),
  file: z.optional(z.nullable(FILE)),
  preflight: z.optional(PREFLIGHT),
  lateness: z.optional(histogram("Lateness", "A histogram of the delay with which the agent handles its timers.")),
  lateBy: z.optional(
    z.array(z.extend(histogram("Delay", "A histogram of timer delays of more than 5 ms."), {
      source: text("the cause of the delays"),
      worstMs: ms("the longest delay"),
    })).check(z.describe("the agent's timer delays by cause, worst first")),
  ),
  writes: z.optional(histogram("Writes", "A histogram of the time taken to write the agent's state to disk.")),
  changes: z.optional(z.record(z.string(), CHANGES)),
  history: z.optional(facts("why the history cannot be written at present; null if it is being written")),
  lasting: z.optional(LASTING),
  noPower: z.optional(z.nullable(z.object({ withheld: z.array(JOURNAL_LINE) }))),
  stateFolder: z.optional(z.nullable(text("the problem with the state directory, which also holds the journal"))),
  reasons: z.array(JOURNAL_LINE),
}).check(z.meta({ id: "Status", description: "Everything that `baton status` shows." }));

/** The body of `GET /api/v1/summary`. */
export const SUMMARY = z.object({
  verdict: VERDICT,
  cluster: text("the name of the cluster"),
  server: text("the responding server"),
  groups: z.array(z.object({
    name: text("the name of the group"),
    state: text("online, starting, stopping, failed, unknown, stopped or down"),
    serving: z.boolean().check(
      z.describe("true if the group is online and no check shows that its service is failing"),
    ),
    active: z.nullable(text("the server on which the group is running, starting or stopping; null if none is known")),
    readyStandbys: z.array(text("a server that could take over now")),
  })),
  problems: z.array(z.object({
    kind: text("the stable name of the problem"),
    severity: z.enum(["critical", "warning", "notice"]),
    what: text("the problem in one sentence"),
  })),
}).check(z.meta({ id: "Summary", description: "A summary of the cluster status." }));
