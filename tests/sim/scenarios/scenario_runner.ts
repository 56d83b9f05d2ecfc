/**
 * Executes the commands of one scenario on a simulated cluster. Nothing here is random: every packet takes 1 ms, every
 * resource 10 ms, so a transcript changes only when a decision does.
 */
import type { EngineVerdict, OperatorRequest } from "../../../core/cluster/events.ts";
import { saysBusy } from "../../../core/cluster/recovery/evidence.ts";
import type { ClusterSpec } from "../../../core/cluster/spec.ts";
import { partOfState, stateLines, stateNow } from "../../../core/cluster/state_text.ts";
import type { HeldHeartbeat, World } from "../../../core/simulation/world.ts";
import type { Machine } from "../../../core/simulation/machine.ts";
import { Random } from "../../../core/simulation/random.ts";
import { clause } from "../../../core/messages/why.ts";
import { API_FAULTS, isApiFault } from "../../../core/simulation/cloud.ts";
import type { WorkConditions } from "../../../core/simulation/conditions.ts";
import { terminationOf } from "../../../core/simulation/resource_operations.ts";
import { type Line, textOf } from "../../../core/simulation/trace.ts";
import { clusterOf, exclusionOf, groupOf, monitorOf } from "./cluster_spec.ts";
import { escalation } from "./escalation.ts";
import { problemsAt } from "./problems.ts";
import { statusOf } from "./status.ts";
import { durationOf, onlyFlags, onlyOptions, parseCommand, type ParsedCommand } from "./words.ts";
import { CheckedWorld } from "../checked_world.ts";
import { SYMPTOMS } from "../../../core/base/symptom.ts";
import { rejectUnknown } from "../../../core/simulation/options.ts";

const STEADY: WorkConditions = {
  activateMs: [10, 10],
  activateFails: 0,
  deactivateMs: [10, 10],
  deactivateFails: 0,
  selfFencingShare: [0.1, 0.1],
};

/** A random generator that always returns the middle of a range. */
class MidpointRandom extends Random {
  override next(): number {
    return 0.5;
  }
}

/** The operator requests that go to the server named by the option `at`. */
const OPERATOR_REQUESTS = new Set([
  "freeze",
  "thaw",
  "stop",
  "start",
  "move",
  "confirm",
  "drain",
  "undrain",
  "suspend-monitor",
  "resume-monitor",
  "reset",
  "raise-version",
]);

const ACTIVITIES = ["busy", "serving", "starved", "blocked", "absent"] as const;

const MARKS = { info: " ", warning: "!", error: "!!" } as const;

/** A running scenario. */
export class ScenarioRunner {
  #spec: ClusterSpec | null = null;
  #world: World | null = null;
  #printed = 0;
  #tolerated = 0;

  /** `observer` is called after every event. */
  constructor(private readonly observer: ((world: World) => void) | null = null) {}

  /** Executes one command and returns its output. */
  perform(command: string): string[] {
    // `quietly` hides output that the scenario is not about.
    if (command.startsWith("quietly ")) return this.perform(command.slice("quietly ".length)), [];
    const words = parseCommand(command);
    if (words.name === "cluster") {
      this.#spec = clusterOf(words);
      return [];
    }
    const spec = this.#spec;
    if (!spec) throw new Error("a scenario begins with a line `cluster ...`");
    if (words.name === "exclusion") {
      this.#spec = { ...spec, exclusions: [...spec.exclusions ?? [], exclusionOf(words)] };
      return [];
    }
    if (words.name === "group" || words.name === "monitor") {
      if (this.#world) throw new Error(`${words.name}: the cluster is running already`);
      this.#spec = words.name === "group"
        ? { ...spec, groups: [...spec.groups, groupOf(words, spec)] }
        : { ...spec, monitors: [...spec.monitors, monitorOf(words)] };
      return [];
    }
    if (words.name === "escalation") return escalation(spec, words, open);
    const act = COMMANDS[words.name];
    if (!act) {
      throw new Error(`there is no command ${words.name}; the commands are ${Object.keys(COMMANDS).join(", ")}`);
    }
    const world = this.#world ??= this.#open(spec);
    if (!OPERATOR_REQUESTS.has(words.name)) onlyOptions(words, []);
    onlyFlags(words, ...WORDS[words.name] ?? [0]);
    const answer = act(world, words) ?? [];
    return [...this.#newLines(world), ...answer];
  }

  #open(spec: ClusterSpec): World {
    const world = open(spec);
    const { observer } = this;
    if (observer) world.observer = () => observer(world);
    return world;
  }

  /** Returns the trace lines since the last call. */
  #newLines(world: World): string[] {
    const lines = world.trace.slice(this.#printed).map(lineOf);
    this.#printed = world.trace.length;
    const tolerated = world.tolerated ?? [];
    const [first] = tolerated.slice(this.#tolerated);
    if (first !== undefined) lines.push(`two carriers: ${first.text}`);
    this.#tolerated = tolerated.length;
    return lines;
  }
}

function open(spec: ClusterSpec): World {
  const world = new CheckedWorld(spec, 1, STEADY, new MidpointRandom(1));
  world.networkConditions = { loss: 0, duplicates: 0, delayMs: [1, 1] };
  world.keepTrace = true;
  if (spec.groups.some(({ resources }) => resources.some(({ cloud }) => cloud))) world.enableCloud();
  return world;
}

function lineOf(line: Line): string {
  const { ms, server, reason } = line;
  return `${(ms / 1000).toFixed(3).padStart(8)} ${server} ${MARKS[reason.level].padEnd(2)} ${textOf(line)}`;
}

/** Command -> the number of its positional words, and the flags that may follow them. Default: no words. */
const WORDS: Readonly<Record<string, readonly [positional: number, flags?: readonly string[]]>> = {
  "api": [3],
  "blind": [2],
  "blip": [2],
  "confirm": [1],
  "crash": [1, ["losing-its-disk"]],
  "cut": [3],
  "deliver": [3, ["all"]],
  "disk": [2],
  "drain": [1, ["force"]],
  "drop": [3, ["all"]],
  "exits": [2],
  "fail": [4, ["time", "times"]],
  "failing": [4, [...ACTIVITIES, "died", "isStorageHung"]],
  "fence": [2],
  "fire": [2],
  "force": [2, ["clear"]],
  "foreign-thaw": [1],
  "forget": [1],
  "freeze": [2],
  "freezes": [2],
  "hang": [1, ["off"]],
  "hold": [3],
  "impostor": [2],
  "install": [2],
  "kill": [1],
  "leave": [1],
  "link": [2],
  "lose": [3],
  "mend": [3],
  "mistake": [Infinity],
  "move": [2],
  "narrow": [3],
  "no-power": [1],
  "pause": [2],
  "previous-release": [1],
  "problems": [1],
  "processor": [2],
  "rekey": [1, ["back"]],
  "reset": [1],
  "restart-agent": [2],
  "resume-monitor": [1],
  "run": [1],
  "slow": [2],
  "start": [1],
  "state": [2],
  "stop": [1],
  "stops": [3],
  "suspend": [2],
  "suspend-monitor": [2],
  "terminated": [1],
  "thaw": [1],
  "tie-breaker": [2],
  "undrain": [1],
  "unseen": [2],
  "verdict": [4],
  "without-stop-times": [1],
  "witness": [3],
};

type Act = (world: World, words: ParsedCommand) => string[] | void;

const COMMANDS: Readonly<Record<string, Act>> = {
  run: (world, { plain }) => world.run(durationOf(plain[0])),
  start: (world, words) => {
    const [name = "all"] = words.plain;
    if (isGroup(world, name)) return ask(world, words, { op: "start", group: name, by: "alice" });
    for (const machine of machines(world, name)) machine.start();
  },
  /** Its agent is started with `--no-power` from now on. */
  "no-power": (world, { plain }) => {
    for (const machine of machines(world, plain[0])) machine.noPower = true;
  },
  stop: (world, words) => ask(world, words, { op: "stop", group: words.plain[0] ?? "", by: "alice" }),
  move: (world, words) =>
    ask(world, words, { op: "move", group: words.plain[0] ?? "", to: words.plain[1] ?? "", by: "alice" }),
  /** `drain server1 force "patching"`, `undrain server1`. */
  drain: (world, words) => {
    const { plain: [server = "", force], text } = words;
    const reason = text === undefined ? {} : { reason: text };
    return ask(world, words, { op: "drain", server, force: force === "force", by: "alice", ...reason });
  },
  undrain: (world, words) => ask(world, words, { op: "undrain", server: words.plain[0] ?? "", by: "alice" }),
  /** `suspend-monitor tcpw1 2min "patching"`, `resume-monitor tcpw1`. */
  "suspend-monitor": (world, words) => {
    const { plain: [monitor = "", time], text } = words;
    const facts = { ...(time === undefined ? {} : { forMs: durationOf(time) }), ...(text ? { reason: text } : {}) };
    return ask(world, words, { op: "suspend", monitor, by: "alice", ...facts });
  },
  "resume-monitor": (world, words) => ask(world, words, { op: "resume", monitor: words.plain[0] ?? "", by: "alice" }),
  /** All servers reset their recovery counters for a group. */
  reset: (world, words) => ask(world, words, { op: "reset", group: words.plain[0] ?? "", by: "alice" }),
  /** `freeze failover1`, `freeze failover1 2h "a new version"`. */
  freeze: (world, words) => {
    const { plain: [group = "", time], text } = words;
    const note = { ...(time === undefined ? {} : { forMs: durationOf(time) }), ...(text ? { reason: text } : {}) };
    return ask(world, words, { op: "freeze", group, note, by: "alice" });
  },
  thaw: (world, words) => ask(world, words, { op: "thaw", group: words.plain[0] ?? "", by: "alice" }),
  /** `install server1 1`: its next agent supports this cluster version. */
  install: (world, { plain }) => {
    for (const machine of machines(world, plain[0])) machine.installedVersion = Number(plain[1]);
  },
  "raise-version": (world, words) => ask(world, words, { op: "raise-version", by: "alice" }),
  /**
   * `blind server1 server2`: the first gets a packet from an agent of the second that does not receive its heartbeats.
   */
  blind: (world, { plain: [at = "", server = ""] }) =>
    void world.machine(at).deliver({
      type: "unclear",
      server,
      cause: "content",
      message: "it is too old",
      blind: true,
    }),
  leave: (world, { plain }) => {
    for (const machine of machines(world, plain[0])) {
      machine.deliver({ type: "operator", request: { op: "leave", by: "alice" } });
    }
  },
  /** `restart-agent server1 2s`: systemd restarts the agent, which is down for that time. */
  "restart-agent": (world, { plain }) => {
    for (const machine of machines(world, plain[0])) machine.restartAgent(durationOf(plain[1]));
  },
  /** kill -9 of the agent. */
  kill: (world, { plain }) => {
    for (const machine of machines(world, plain[0])) {
      world.note(machine, "The agent is killed.");
      machine.kill();
    }
  },
  /** The power fails. */
  crash: (world, { plain }) => {
    for (const machine of machines(world, plain[0])) {
      world.note(machine, "The power fails.");
      machine.crash(plain[1] !== "losing-its-disk");
    }
  },
  /** EC2 reports to the others that the instance of a server that is off is terminated. */
  terminated: (world, { plain }) => {
    for (const to of world.machines) {
      const event = terminationOf(world.machine(plain[0] ?? ""), to);
      if (event) to.deliver(event);
    }
  },
  pause: (world, { plain }) => world.machine(plain[0] ?? "").stall(durationOf(plain[1])),
  suspend: (world, { plain }) => world.machine(plain[0] ?? "").sleep(durationOf(plain[1])),
  /** `cut a b`: both ways; `cut a > b`: what a sends is lost. */
  cut: (world, { plain }) => {
    for (const [from, to] of links(world, plain)) world.cut(from, to);
  },
  mend: (world, { plain }) => {
    for (const [from, to] of links(world, plain)) world.restore(from, to);
  },
  heal: (world) => world.heal(),
  /**
   * `hold a b`, `hold a > b`: heartbeats are held in transit from now on, until `heal`, which drops those still held.
   */
  hold: (world, { plain }) => {
    for (const [from, to] of links(world, plain)) world.held.hold(from, to);
  },
  /** `deliver a > b`: delivers the oldest held heartbeat; `deliver a > b all`: each of them, in order. */
  deliver: (world, { plain }) =>
    heldHeartbeats(world, plain, "arrives", ({ arrive }) => {
      arrive();
      world.run(0);
    }),
  /** Like `deliver`, but drops the heartbeats. */
  drop: (world, { plain }) => heldHeartbeats(world, plain, "is lost", () => {}),
  /** Prints the state of a server's engine, or a part of it: `state server1 groups.failover1.lease`. */
  state: (world, { plain }) => {
    const [server = "", path] = plain;
    const { engine } = world.machine(server);
    if (!engine) return [`the agent of ${server} is down`];
    const part = partOfState(stateNow(engine.state()), path);
    if (part === undefined) throw new Error(`the state of an engine has no ${path}`);
    return stateLines(part);
  },
  /** Servers that start for the first time have a stored state, as if they had been in contact before. */
  acquaint: (world) => world.markAllMet(),
  /**
   * `rekey server2`: puts a different key in its key file, for its next start; `rekey server2 back`: the shared key.
   */
  rekey: (world, { plain }) => {
    for (const machine of machines(world, plain[0])) machine.keyFile = plain[1] === "back" ? 0 : 1;
  },
  /** `narrow a b`, `narrow a > b`: only small packets pass. */
  narrow: (world, { plain }) => {
    for (const [from, to] of links(world, plain)) world.delivery.limitPacketSize(from, to);
  },
  /** `impostor server3 server1`: adds a machine that uses the name of an existing server. */
  impostor: (world, { plain }) => {
    const machine = world.addMachine(plain[0] ?? "");
    machine.as = plain[1] ?? "";
    machine.start();
  },
  "tie-breaker": (world, { plain }) => {
    if (plain[1] !== "on" && plain[1] !== "off") throw new Error("usage: tie-breaker SERVER|all on|off");
    for (const machine of machines(world, plain[0])) world.setTieBreakerReachable(machine.name, plain[1] === "on");
  },
  /** `witness server1 off`: it does not reach the witness; `witness all off`: an outage; `witness takes 2s 1s`: its time and the limit. */
  witness: (world, { plain }) => {
    if (plain[0] === "takes") {
      const ms = durationOf(plain[1]);
      return void Object.assign(world.witness.conditions, { slow: 1, slowMs: [ms, ms], limitMs: durationOf(plain[2]) });
    }
    if (plain[1] !== "on" && plain[1] !== "off") throw new Error("usage: witness SERVER|all on|off");
    for (const machine of machines(world, plain[0])) world.witness.setReachable(machine.name, plain[1] === "on");
  },
  /** `api server1 down`, `api all up`, `api server1 late 20s`: how AWS treats a server, for groups that are `in-aws`. */
  api: (world, { plain: [server, kind = "", lateBy = "0s"] }) => {
    if (kind !== "up" && !isApiFault(kind)) throw new Error(`usage: api SERVER|all up|${API_FAULTS.join("|")}`);
    const details = { isSilent: true, lateMs: [durationOf(lateBy), durationOf(lateBy)] } as const;
    for (const { name } of machines(world, server)) {
      world.enableCloud().setFault(name, kind === "up" ? undefined : { kind, ...details });
    }
  },
  /** An operator deletes the record of a group. */
  forget: (world, { plain }) => world.witness.delete(plain[0] ?? ""),
  /** `fence server1 off`: it can't fence other servers; `fence takes 20s`: how long fencing takes. */
  fence: (world, { plain }) => {
    if (plain[0] === "takes") {
      const ms = durationOf(plain[1]);
      Object.assign(world.fence.conditions, { stopMs: [ms, ms], deadlineMs: 2 * ms });
      return;
    }
    if (plain[1] !== "on" && plain[1] !== "off") throw new Error("usage: fence SERVER|all on|off, fence takes TIME");
    for (const machine of machines(world, plain[0])) world.fence.setReachable(machine.name, plain[1] === "on");
  },
  /** An operator confirms that a server is off. */
  confirm: (world, words) => ask(world, words, { op: "confirm-stopped", server: words.plain[0] ?? "", by: "alice" }),
  /** A resource goes down without an agent noticing: `lose server1 failover1 app1`. */
  lose: (world, { plain }) => {
    const [server = "", group = "", resource = ""] = plain;
    rejectUnknown("the groups", [group], namesIn(world, "groups"));
    rejectUnknown("the resources", [resource], namesIn(world, "resources"));
    world.machine(server).upResources.get(group)?.delete(resource);
  },
  /**
   * `fail activation server2 vip1 2 times`: also deactivation, sweep (the startup cleanup) of a group, script of a
   * monitor, and stall.
   */
  fail: (world, { plain }) => {
    const [what, server = "", name = "", times = "1"] = plain;
    const { injectedFailures } = world.machine(server);
    const { activate: activation, deactivate: deactivation, sweep: startupCleanup, script, stall, guard, cleanup } =
      injectedFailures;
    const failures = { activation, deactivation, sweep: startupCleanup, script, stall, guard, cleanup }[what ?? ""];
    if (!failures) {
      throw new Error("usage: fail activation|deactivation|sweep|script|stall|guard|cleanup SERVER NAME N times");
    }
    const kind = what === "script"
      ? "monitors"
      : ["sweep", "guard", "cleanup"].includes(what!)
      ? "groups"
      : "resources";
    rejectUnknown(`the ${kind}`, [name], namesIn(world, kind));
    failures.set(name, Number(times));
  },
  /** `mistake server1 app2`: this new resource neither starts nor stops there; `mistake server1`: it is fixed. */
  mistake: (world, { plain: [server, ...resources] }) => {
    rejectUnknown("the resources", resources, namesIn(world, "resources"));
    for (const machine of machines(world, server)) machine.setMisconfigured(resources);
  },
  /** `hang server1`: self-fencing exceeds its time limit; `hang server1 off`: it takes its usual time again. */
  hang: (world, { plain }) => {
    world.machine(plain[0] ?? "").conditions.selfFencingShare = plain[1] === "off" ? STEADY.selfFencingShare : [2, 2];
  },
  /**
   * `stops server1 10s [GROUP]`: its services need that long from the first request to stop, and nothing can kill them.
   */
  stops: (world, { plain }) => {
    rejectUnknown("the groups", plain.slice(2), namesIn(world, "groups"));
    for (const machine of machines(world, plain[0])) {
      Object.assign(machine.conditions, { stopsMs: durationOf(plain[1]), slowGroup: plain[2] });
    }
  },
  /** The configuration of a server has no stop times, from its next start on. */
  "without-stop-times": (world, { plain }) => {
    const machine = world.machine(plain[0] ?? "");
    machine.file = { ...world.spec, groups: world.spec.groups.map(({ stopTimeMs: _, ...group }) => group) };
  },
  /** `blip server1 6s`: it reaches no server, witness or tie-breaker for this time. */
  blip: (world, { plain: [server = "", time] }) => {
    for (const [from, to] of links(world, [server, "all"])) world.cut(from, to);
    world.setTieBreakerReachable(server, false);
    world.witness.setReachable(server, false);
    world.run(durationOf(time));
    world.heal();
  },
  /** Cuts all connections, until `heal`. */
  blackout: (world) => {
    for (const [from, to] of links(world, ["all", "all"])) world.cut(from, to);
    for (const { name } of world.machines) {
      world.setTieBreakerReachable(name, false);
      world.witness.setReachable(name, false);
    }
    // The default timeout of the agent's requests.
    world.witness.conditions.limitMs = world.spec.timing.leaseMs / 4;
  },
  /** `exits server1 20s`: killed processes need that long to exit. */
  exits: (world, { plain }) => void (world.machine(plain[0] ?? "").conditions.exitMs = durationOf(plain[1])),
  /** `freezes server1 5s`: the cgroup freezer needs that long to pause processes. */
  freezes: (world, { plain }) => void (world.machine(plain[0] ?? "").conditions.freezeMs = durationOf(plain[1])),
  /** An outsider unfreezes the paused services of a server. */
  "foreign-thaw": (world, { plain }) => world.machine(plain[0] ?? "").unfreezeExternally(),
  /** The next agent of a server is release 0.2.0. */
  "previous-release": (world, { plain }) => void (world.machine(plain[0] ?? "").hasPrevious = true),
  /** How long a write to a disk takes from here on: `disk server1 1500ms`, `disk server1 well`. */
  disk: (world, { plain }) => {
    const machine = world.machine(plain[0] ?? "");
    if (plain[1] === "well") return machine.healDisk();
    const ms = durationOf(plain[1]);
    machine.syncMs = [ms, ms];
  },
  /** How long each step of an agent takes: `processor server1 40ms`, `processor server1 well`. */
  processor: (world, { plain }) => {
    world.machine(plain[0] ?? "").stepMs = plain[1] === "well" ? 0 : durationOf(plain[1]);
  },
  /** How much longer all packets to and from a server take: `link server1 300ms`, `link server1 well`. */
  link: (world, { plain }) => {
    const ms = plain[1] === "well" ? 0 : durationOf(plain[1]);
    for (const [from, to] of links(world, [plain[0] ?? "", "all"])) world.network.delay(from, to, [ms, ms]);
  },
  /** From here on, the dead man's switch of a group that comes up sends an early release when it fires. */
  releases: (world) => void (world.releases = { lossRate: 0, delayRate: 0, replayRate: 0 }),
  /** The dead man's switch of a group fires although its agent is running: `fire server1 failover1`. */
  fire: (world, { plain: [server = "", group = ""] }) =>
    void world.machine(server).deliver({ type: "switch-fired", group }),
  /** The agent finds that it can't track the processes of a group: `unseen server1 web`. */
  unseen: (world, { plain: [server = "", group = ""] }) =>
    void world.machine(server).deliver({ type: "unseen", group }),
  /** How long resources take to activate and to deactivate. */
  slow: (world, { plain }) => {
    const ms = durationOf(plain[1]);
    Object.assign(world.machine(plain[0] ?? "").conditions, { activateMs: [ms, ms], deactivateMs: [ms, ms] });
  },
  verdict: (world, { plain, text }) => {
    const [server = "", monitor = "", status, code] = plain;
    const timedOut = status === "timeout";
    if (!timedOut && status !== "normal" && status !== "warning" && status !== "error" && status !== "unknown") {
      throw new Error("usage: verdict SERVER MONITOR normal|warning|error|unknown|timeout [CODE] [TEXT]");
    }
    const machine = world.machine(server);
    if (!machine.monitors.has(monitor)) return [`${monitor} does not run on ${server}`];
    const verdict: EngineVerdict = {
      status: timedOut ? "unknown" : status,
      ...(timedOut ? { timedOut } : {}),
      message: text ?? "",
      ...(code === undefined ? {} : { code: Number(code) }),
    };
    machine.deliver({ type: "verdict", monitor, verdict });
  },
  /**
   * `failing all tcpw1 20s SYMPTOM [ACTIVITY|died|isStorageHung]`: the check fails every second for this time, where it
   * runs. The symptoms of a busy service are warnings.
   */
  failing: (world, { plain: [server, monitor = "", time, symptom = "", word] }) => {
    rejectUnknown("the symptoms", [symptom], SYMPTOMS);
    rejectUnknown("the monitors", [monitor], namesIn(world, "monitors"));
    const activity = ACTIVITIES.find((one) => one === word);
    const found = word === "died" || word === "isStorageHung" ? { [word]: true } : activity && { activity };
    const status = saysBusy({ status: "warning", symptom }) ? "warning" : "error";
    const verdict: EngineVerdict = { status, code: 6, message: symptom, symptom, ...found };
    for (let leftMs = durationOf(time); leftMs > 0; leftMs -= 1_000) {
      for (const machine of machines(world, server)) {
        if (machine.monitors.has(monitor)) machine.deliver({ type: "verdict", monitor, verdict });
      }
      world.run(1_000);
    }
  },
  /** An operator makes a monitor fail on a server: `force server1 tcpw1`, `force server1 tcpw1 clear`. */
  force: (world, { plain }) => {
    const [server = "", monitor = "", clear] = plain;
    const request: OperatorRequest = { op: "fail-monitor", monitor, clear: clear === "clear", by: "alice" };
    const refused = world.machine(server).deliver({ type: "operator", request })?.refused;
    return refused === undefined ? [] : [`refused: ${clause(refused)}`];
  },
  /** From here on, a split brain is recorded in the output instead of failing the test. */
  tolerate: (world) => {
    world.tolerated = [];
  },
  status: (world) => statusOf(world),
  /** Prints the problems as a server sees them, and what to do: `problems server1`. */
  problems: (world, { plain }) => problemsAt(world.machine(plain[0] ?? "")),
};

function machines(world: World, name = "all"): readonly Machine[] {
  return name === "all" ? world.machines : [world.machine(name)];
}

function namesIn({ spec }: World, kind: "groups" | "resources" | "monitors"): string[] {
  return (kind === "resources" ? spec.groups.flatMap(({ resources }) => resources) : spec[kind]).map(({ name }) =>
    name
  );
}

function isGroup(world: World, name: string): boolean {
  return world.spec.groups.some((group) => group.name === name);
}

/** Sends an operator's request to the server `at=`, or else to the first that runs. */
function ask(world: World, words: ParsedCommand, request: OperatorRequest): string[] {
  onlyOptions(words, ["at"]);
  const at = words.options.get("at");
  const machine = at === undefined ? world.machines.find(({ running }) => running) : world.machine(at);
  if (!machine?.running) return ["nobody answers"];
  const output = machine.deliver({ type: "operator", request });
  return output?.refused === undefined ? [] : [`refused: ${clause(output.refused)}`];
}

/** Takes held heartbeats from the links in `plain`, oldest first: one per link, or all. */
function heldHeartbeats(
  world: World,
  plain: readonly string[],
  fate: string,
  act: (held: HeldHeartbeat) => void,
): string[] {
  const all = plain.at(-1) === "all" && plain.length > 2;
  const answer: string[] = [];
  for (const [from, to] of links(world, all ? plain.slice(0, -1) : plain)) {
    const first = world.held.next(from, to);
    if (!first) answer.push(`nothing waits on its way from ${from} to ${to}`);
    for (let held = first; held; held = all ? world.held.next(from, to) : undefined) {
      world.note(world.machine(to), `Heartbeat ${held.heartbeat.sequence} of ${from} ${fate}.`);
      act(held);
    }
  }
  return answer;
}

function* links(world: World, plain: readonly string[]): Generator<[string, string]> {
  const oneWay = plain[1] === ">";
  rejectUnknown("the words after a link", plain.slice(oneWay ? 3 : 2), []);
  const [a = "", b = ""] = oneWay ? [plain[0], plain[2]] : plain;
  for (const from of machines(world, a)) {
    for (const to of machines(world, b)) {
      if (from === to) continue;
      yield [from.name, to.name];
      if (!oneWay) yield [to.name, from.name];
    }
  }
}
