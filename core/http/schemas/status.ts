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
  reached: z.nullable(z.boolean().check(z.describe("null: it was not asked yet"))),
  message: text("its answer, or why there is none"),
  failure: z.nullable(FAILURE),
};

const CHECK = z.object({
  time: time("when the check ended"),
  elapsedMs: ms("how long it took"),
  recentMs: z.optional(z.array(ms("how long one of the latest checks took, the oldest first"))),
  verdict: z.object({
    status: z.enum(["normal", "warning", "error", "unknown"]),
    ...SEEN,
    message: text("what was seen"),
    measurements: z.optional(z.record(z.string(), z.number())),
  }),
}).check(z.meta({ id: "Check", description: "The latest check of a monitor." }));

const FILE = z.object({
  generation: z.number().check(z.describe("how many files were applied")),
  digest: text("the SHA-256 of the committed configuration"),
  running: text("the SHA-256 of the configuration that the agent runs"),
  presents: z.optional(text("the digest of the shared settings of an edited file that waits for the other servers")),
  dropIns: z.optional(z.record(z.string(), text("the digest of the committed drop-in of this name"))),
  by: text("who applied it"),
  waits: z.nullable(REASON),
  others: z.array(facts("what another server last said about its file")),
}).check(z.meta({ id: "File", description: "The cluster.yaml of this server." }));

const LASTED = {
  forMs: ms("how long it has been so"),
  seen: z.boolean().check(z.describe("false when it may have begun before the agent looked")),
};

const LASTING = z.object({
  verdict: z.object(LASTED),
  problems: z.record(z.string(), ms("how long the problem has lasted")),
  groups: z.record(z.string(), z.object(LASTED)),
}).check(z.meta({ id: "Lasting", description: "How long everything has been as it is." }));

const CHANGES = z.object({
  latest: z.nullable(z.object({
    from: z.nullable(text("the server that carried the group before; null: not known")),
    to: z.nullable(text("the server that carries it since; null: none")),
    agoMs: ms("how long clients have been served again, or without the group"),
    outageMs: z.nullable(ms("how long clients were without it at most; null: not known, or not over")),
    laterMs: z.nullable(ms("how much shorter that may have been; null: not known")),
    cutOffMs: ms("how much longer clients were without it that could not reach `from` either while nobody heard it"),
    drill: z.nullable(text("who asked for the drill that it belongs to; null: it was none")),
    how: z.nullable(text("what the beginning is known by: stopped, switch, agent-ended, ended or silent")),
  })),
  outages: z.number().check(z.describe("how often the group was down since the agent started")),
  outagesMs: ms("for how long, all in all"),
  failovers: z.number().check(z.describe("how often another server took the group since the agent started")),
}).check(z.meta({ id: "GroupChanges", description: "The latest change of a group, as `baton why` tells it." }));

/** Times in classes. `what` was counted. */
const histogram = (id: string, what: string) =>
  z.object({
    count: z.number().check(z.describe("how many there were since the agent started")),
    sumMs: ms("all of them together"),
    within: z.array(z.object({
      ms: ms("a bound"),
      count: z.number().check(z.describe("so many were at most so long")),
    })),
  }).check(z.meta({ id, description: what }));

const DROP_IN = z.object({
  type: text("the type in cluster.yaml"),
  kind: text("resource, monitor, tie-breaker, witness or fence"),
  file: text("its file"),
  pid: z.nullable(z.number().check(z.describe("the process in which it runs"))),
  alone: z.boolean().check(z.describe("true when no other drop-in runs in this process")),
  memoryMb: z.nullable(z.number().check(z.describe("the memory of the process, in MiB"))),
  cpuMs: z.nullable(ms("the processor time that it has used")),
  calls: z.number().check(z.describe("how often it was called")),
  failures: z.number().check(z.describe("how many calls failed")),
  latestMs: z.nullable(ms("how long the latest call took")),
  longestMs: z.nullable(ms("how long the longest call took")),
  misdeed: facts("what it did that ended its process; null: nothing"),
  outdated: z.nullable(text("why the new version of its file is not in use")),
}).check(z.meta({ id: "DropIn", description: "A drop-in, and what it uses." }));

const START_OUTPUT = z.object({
  program: text("the program"),
  status: z.number().check(z.describe("its exit status")),
  at: time("when it ended"),
  lines: z.array(text("a line, the latest last")),
}).check(z.meta({ id: "StartOutput", description: "What a program printed while a resource started." }));

export const STATUS = z.object({
  verdict: z.optional(VERDICT),
  version: text("the version of Baton"),
  cluster: text("the name of the cluster"),
  server: text("the server that answers"),
  configDigest: text("the SHA-256 of the configuration that it runs"),
  startedAt: time("when the agent started"),
  view: VIEW,
  tieBreakers: z.array(z.object(ASKED)),
  witness: z.nullable(z.object({ ...ASKED, latencyMs: z.nullable(ms("how long its latest answer took")) })),
  fence: z.nullable(z.object({
    type: text("the type in cluster.yaml"),
    wait: text("when a failover waits for it"),
    targets: z.array(z.object({
      target: text("the server that it could stop"),
      ready: z.nullable(text("the status of the latest look")),
      code: z.nullable(z.number().check(z.describe("the number that `baton explain` takes"))),
      symptom: z.nullable(text("what the latest look saw, in one word for programs")),
      checkedAt: z.nullable(time("when it was")),
      message: text("what the latest look saw"),
      stopping: z.boolean().check(z.describe("true while the server is being stopped")),
    })),
  })),
  instances: z.optional(z.nullable(z.object({
    failure: z.nullable(FAILURE),
    servers: z.array(z.object({
      server: text("another server"),
      id: text("the EC2 instance that its heartbeats name"),
      state: text("the state of the instance"),
      impaired: z.array(text("a status check that fails")),
      events: z.array(z.object({ code: text("an event that AWS has scheduled"), notBefore: time("when it begins") })),
    })),
  }))),
  keys: z.optional(z.object({
    accepted: z.number().check(z.describe("how many keys are accepted: two while the key changes")),
    waiting: z.array(text("a server that does not accept the first key yet")),
  })),
  paths: z.array(z.object({
    server: text("the server at the other end"),
    path: z.number().check(z.describe("the number of the path, from 0")),
    address: text("its address"),
    silentMs: z.nullable(ms("how long nothing has come from there; null: never")),
    down: z.boolean().check(z.describe("true when nothing has come from there for many heartbeats")),
  })),
  checks: z.record(z.string(), z.nullable(CHECK)),
  troubles: z.optional(z.array(z.object({
    server: text("the server that has found it"),
    kind: text("monitor-error, resource-down, unchecked, stray, awaited or not-listening; later versions may add some"),
    group: text("the group"),
    name: text("the monitor or resource"),
    kept: z.optional(z.enum(["refused", "unrecovered"]).check(z.describe("why the group stays up despite the error"))),
    unserved: z.optional(z.boolean().check(z.describe("true: it shows that the group does not serve"))),
    optional: z.optional(z.boolean().check(z.describe("true: the group goes on without the resource"))),
    code: z.optional(z.number().check(z.describe("the number that `baton explain` takes"))),
    message: z.optional(text("what was seen")),
    is: z.optional(z.object({ kind: text("unit, service, address or mount"), name: text("its name there") })),
    port: z.optional(z.number().check(z.describe("the port that does not listen on the address"))),
  }))),
  starts: z.optional(z.record(z.string(), START_OUTPUT)),
  took: z.optional(z.record(
    z.string(),
    z.object({
      startMs: z.nullable(ms("how long the latest start of this resource took here")),
      stopMs: z.nullable(ms("how long its latest stop took")),
    }),
  )),
  dropIns: z.optional(z.array(DROP_IN)),
  modules: z.array(z.object({
    name: text("the name in cluster.yaml"),
    kind: text("resource, monitor, tie-breaker, witness or fence"),
    type: text("the type in cluster.yaml"),
    description: text("what the type does"),
    group: z.optional(text("the group of a resource")),
  })),
  file: z.optional(z.nullable(FILE)),
  preflight: z.optional(PREFLIGHT),
  lateness: z.optional(histogram("Lateness", "How late the agent does what is due.")),
  lateBy: z.optional(
    z.array(z.extend(histogram("Delay", "Steps that were more than 5 ms late."), {
      source: text("what has kept them"),
      worstMs: ms("the latest of them"),
    })).check(z.describe("the late steps by their source, the worst first")),
  ),
  writes: z.optional(histogram("Writes", "How long the writes of the state took.")),
  changes: z.optional(z.record(z.string(), CHANGES)),
  history: z.optional(facts("why the history is not written now; null: it is")),
  lasting: z.optional(LASTING),
  noPower: z.optional(z.nullable(z.object({ withheld: z.array(JOURNAL_LINE) }))),
  stateFolder: z.optional(z.nullable(text("the problem with the folder for state and journal"))),
  reasons: z.array(JOURNAL_LINE),
}).check(z.meta({ id: "Status", description: "Everything that `baton status` shows." }));

/** The body of `GET /api/v1/summary`. */
export const SUMMARY = z.object({
  verdict: VERDICT,
  cluster: text("the name of the cluster"),
  server: text("the server that answers"),
  groups: z.array(z.object({
    name: text("the name of the group"),
    state: text("online, starting, stopping, failed, unknown, stopped or down"),
    serving: z.boolean().check(z.describe("true if it is online, and no check shows that clients are not served")),
    active: z.nullable(text("the server on which it runs, starts or stops; null: none is known")),
    readyStandbys: z.array(text("a server that could take over now")),
  })),
  problems: z.array(z.object({
    kind: text("the stable name of the problem"),
    severity: z.enum(["critical", "warning", "notice"]),
    what: text("one sentence"),
  })),
}).check(z.meta({ id: "Summary", description: "The status in short." }));
