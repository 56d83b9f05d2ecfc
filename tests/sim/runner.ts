/**
 * Executes the actions of a plan. An action whose server, role or occasion does not exist does nothing. So a plan
 * without some of its lines is still a plan.
 *
 * As far as the engine's guarantees go, the effect of an action does not depend on earlier actions. So the network
 * around a tie-breaker is always set as a whole.
 *
 * @module
 */
import type { OperatorRequest } from "../../core/cluster/events.ts";
import { timingFor } from "../../core/cluster/timing.ts";
import { NEWEST_VERSION } from "../../core/cluster/votes/durable.ts";
import { OPERATIONS } from "../../core/operations/table.ts";
import { HEALTHY_CLOUD } from "../../core/simulation/cloud.ts";
import { HEALTHY_WORK, TRACKING_STATES } from "../../core/simulation/conditions.ts";
import { HEALTHY_FENCE } from "../../core/simulation/fence.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import { HEALTHY_NETWORK } from "../../core/simulation/network.ts";
import { type Action, formatAction, type Value } from "./plan.ts";
import { PARAMETERS, type ROLES } from "./plan_names.ts";
import { rejectUnknown } from "../../core/simulation/options.ts";
import { addGroup, applyLatestConfig, grow, shrink } from "./rolling.ts";
import { failService } from "../../core/simulation/services.ts";
import { HEALTHY_WITNESS } from "../../core/simulation/witness_store.ts";
import type { World } from "../../core/simulation/world.ts";

/** The context of an action. */
export interface ActionContext {
  world: World;
  params: Params;
  /** Returns the servers that `server` names; none if there is no such server now. */
  servers(key?: string): readonly Machine[];
  /** Returns the group that `group` names. */
  group(): string | undefined;
}

/** Executes one kind of action. */
export type Act = (context: ActionContext) => void;

/** Executes actions on one world. */
export class Runner {
  /** The servers that have the roles since the latest `roles`. */
  roles: Roles | null = null;

  /** `more`: further actions, by their names. */
  constructor(private readonly world: World, private readonly more: Readonly<Record<string, Act>> = {}) {}

  perform(action: Action): void {
    const { world } = this;
    if (world.keepTrace && !SILENT.has(action.what)) world.log(`plan: ${formatAction(this.resolved(action))}`);
    if (action.what === "roles") {
      this.roles = rolesOf(world, new Params(action).number("pick")) ?? null;
      return;
    }
    const act = this.more[action.what] ?? ACTS[action.what];
    if (!act) throw new Error(`${action.what}: the actions are ${Object.keys(ACTS).join(", ")}`);
    const params = new Params(this.resolved(action));
    act({
      world,
      params,
      servers: (key = "server") => {
        const name = params.text(key);
        return name === "all" ? world.machines : world.machines.filter((machine) => machine.name === name);
      },
      group: () => world.spec.groups.find(({ name }) => name === params.text("group"))?.name,
    });
  }

  /** Returns the action with names instead of roles. A role that is not assigned stays as it is. */
  resolved(action: Action): Action {
    const { roles } = this;
    if (!roles || !Object.values(action.params).some((value) => typeof value === "string" && value.startsWith("@"))) {
      return action;
    }
    const params = Object.entries(action.params).map(([key, value]) => {
      const role = typeof value === "string" && value.startsWith("@") ? value.slice(1) : "";
      return [key, roles[role as keyof Roles] ?? value];
    });
    return { ...action, params: Object.fromEntries(params) };
  }
}

/**
 * Returns whether the cluster version has risen. An earlier release without its state is not guaranteed to work then.
 */
function hasRisen({ machines }: World): boolean {
  return machines.some(({ disk }) => disk?.version !== undefined);
}

/** Actions that only prepare the world and are not reported. */
const SILENT = new Set(["clock", "down", "acquaint"]);

/** Returns the request that `op` names; undefined if its group or server does not exist. */
function requestOf({ world, params, servers, group }: ActionContext): OperatorRequest | undefined {
  const op = params.text("op");
  const operation = OPERATIONS[op];
  if (!operation) throw new Error(`ask: there is no op=${op}, in ${world.spec.groups.length} groups`);
  // In a plan, `server` is the one that receives the request.
  const about = (...keys: string[]) => servers(keys.find((key) => params.has(key)))[0]?.name;
  const read: Record<string, () => string | number | boolean | undefined> = {
    group,
    server: () => about("drained", "stopped", "discarded"),
    to: () => about("to"),
    monitor: () => params.text("monitor"),
    force: () => params.has("force"),
    forMs: () => params.has("for") ? params.number("for") : undefined,
  };
  const fields = Object.entries(operation.fields);
  const values = Object.fromEntries(fields.map(([name]) => [name, read[name]?.()]));
  const missing = fields.some(([name, { kind }]) => kind === "name" && values[name] === undefined);
  return missing ? undefined : operation.request(values, "operator");
}

const ACTS: Readonly<Record<string, Act>> = {
  "service-starts": ({ world, params }) => {
    if (world.services) world.services.startMs = params.range("in");
  },
  "service-fails-to-start": ({ world }) => {
    if (world.services) world.services.failingStarts += 1;
  },
  "service-crashes": ({ world, servers, group }) => {
    const name = group();
    if (name !== undefined) { for (const machine of servers()) world.services?.crash(machine, name); }
  },
  "service-flaps": ({ world, params }) => {
    world.services?.flapsUntilMs.set(params.text("group"), world.nowMs + params.number("for"));
  },
  /** Sets how long the monitors of a server take for their first verdict. */
  "first-verdict": ({ world, params }) => {
    if (world.services) world.services.firstVerdictMs = params.range("in");
  },
  clock: ({ params, servers }) => {
    for (const machine of servers()) {
      // The clock of a running agent never jumps.
      if (machine.running) continue;
      machine.rate = params.number("rate");
      machine.offsetMs = params.number("offset");
    }
  },
  down: ({ world, params }) => {
    world.downMs = params.has("for") ? params.range("for") : null;
  },
  tearing: ({ world, params }) => {
    world.tornWriteChance = params.number("share");
  },
  acquaint: ({ world }) => world.markAllMet(),
  start: ({ servers }) => {
    for (const machine of servers()) machine.start();
  },
  kill: ({ servers }) => {
    for (const machine of servers()) machine.kill();
  },
  crash: ({ servers }) => {
    for (const machine of servers()) machine.crash();
  },
  /** The service already runs on servers whose agent has not started yet. `unknown`: it can't be adopted. */
  preexisting: ({ params, servers, group }) => {
    for (const machine of servers()) machine.preexisting.set(group()!, params.has("unknown") ? "unknown" : "running");
  },
  /** This happens at most once in a history. */
  "lose-disk": ({ world, servers }) => {
    for (const machine of servers()) {
      if (!world.invariants.loseDisk(machine.name)) continue;
      machine.crash(false);
      if (hasRisen(world)) machine.installedVersion = NEWEST_VERSION;
    }
  },
  /** Installs the release that supports this cluster version, for the next agent. */
  install: ({ world, params, servers }) => {
    for (const machine of servers()) {
      const remembers = machine.disk?.voteTransfer.closed[machine.as] !== undefined;
      if (remembers || !hasRisen(world)) machine.installedVersion = params.number("speaks");
    }
  },
  /** The agent exits gracefully and another version of it starts. A frozen group is not affected. */
  upgrade: ({ world, params, servers }) => {
    for (const machine of servers()) {
      machine.deliver({ type: "operator", request: { op: "leave", by: "operator" } });
      world.after(params.number("for"), () => machine.start());
    }
  },
  /** Systemd restarts the agent, and its groups keep running. */
  "restart-agent": ({ params, servers }) => {
    for (const machine of servers()) machine.restartAgent(params.number("for"));
  },
  /** The agent is killed, and its state directory removed, while the machine runs on. This counts as a lost disk. */
  wipe: ({ world, servers }) => {
    for (const machine of servers()) {
      if (!world.invariants.loseDisk(machine.name)) continue;
      machine.kill();
      machine.disk = null;
      if (hasRisen(world)) machine.installedVersion = NEWEST_VERSION;
    }
  },
  /** Clears `unsure` in the stored state, as 0.4.0 can before its startup cleanup has ended. */
  "forget-loss": ({ servers }) => {
    for (const { disk } of servers()) if (disk) disk.voteTransfer.unsure = [];
  },
  /** Sets the duration of each write to the disk; without `sync` the disk is fast again. */
  disk: ({ params, servers }) => {
    for (const machine of servers()) {
      if (params.has("sync")) machine.syncMs = params.range("sync");
      else machine.healDisk();
    }
  },
  /** Sets the duration of each step of the agent; without `step` it is fast again. */
  processor: ({ params, servers }) => {
    for (const machine of servers()) machine.stepMs = params.number("step", 0);
  },
  /**
   * Sets the additional delay of heartbeats between a server and all others, both ways; without `late` they are fast
   * again.
   */
  link: ({ world, params, servers }) => {
    for (const machine of servers()) {
      for (const other of world.machines) {
        if (other === machine) continue;
        world.network.delay(machine.name, other.name, params.range("late", [0, 0]));
        world.network.delay(other.name, machine.name, params.range("late", [0, 0]));
      }
    }
  },
  pause: ({ params, servers }) => {
    for (const machine of servers()) machine.stall(params.number("for"), params.has("events-first"));
  },
  hang: ({ params, servers }) => {
    for (const machine of servers()) machine.hang(params.number("for"));
  },
  suspend: ({ params, servers }) => {
    for (const machine of servers()) machine.sleep(params.number("for"));
  },
  /** Steps the system's clock, which looks as if the machine had slept. */
  step: ({ params, servers }) => {
    for (const machine of servers()) machine.deliver({ type: "suspended", forMs: params.number("by") });
  },
  /** Sets the whole network at once: `cut=a>b,c>d`, and which servers reach the tie-breaker. */
  network: ({ world, params }) => {
    world.network.heal();
    world.delivery.heal();
    for (const link of params.list("cut")) {
      const [from = "", to = ""] = link.split(">");
      world.cut(from, to);
    }
    const everybody = params.has("or-all-if-acquainted") && world.haveAllMet();
    const reach = everybody ? world.machines.map(({ name }) => name) : params.list("reach");
    for (const { name } of world.machines) world.setTieBreakerReachable(name, reach.includes(name));
  },
  /** Lets only small packets pass on these links: `ways=a>b,c>d`. */
  narrow: ({ world, params }) => {
    for (const link of params.list("ways")) {
      const [from = "", to = ""] = link.split(">");
      world.delivery.limitPacketSize(from, to);
    }
  },
  /** Puts another key into the key file of a server. Its agent takes the key when it restarts. */
  rekey: ({ params, servers }) => {
    for (const machine of servers()) machine.keyFile = params.number("key");
  },
  /** Sends an impossible heartbeat in the name of another server. */
  forge: ({ world, params, servers }) => {
    for (const machine of servers()) world.delivery.forge(params.text("as"), machine);
  },
  /** Makes the tie-breaker unreachable for all servers. */
  "tie-breaker-dead": ({ world }) => {
    for (const { name } of world.machines) world.setTieBreakerReachable(name, false);
  },
  /** This is only for clusters without a tie-breaker, because its effect depends on what was cut before. */
  cut: ({ world, servers }) => {
    if (world.spec.tieBreaker) return;
    for (const from of servers("from")) for (const to of servers("to")) world.cut(from.name, to.name);
  },
  mend: ({ world, servers }) => {
    if (world.spec.tieBreaker) return;
    for (const from of servers("from")) for (const to of servers("to")) world.restore(from.name, to.name);
  },
  /** Cuts the links over which the data of all groups is mirrored, or connects them again. */
  "mirror-link": ({ world, params }) => {
    for (const mirror of world.mirrors.values()) mirror.cut = params.has("cut");
  },
  /** Fails the mirror disks of a server, brings them back with their earlier data, or replaces them with blank ones. */
  copies: ({ world, params, servers }) => {
    for (const { name } of servers()) {
      for (const mirror of world.mirrors.values()) {
        if (params.has("blank")) mirror.replace(name);
        else mirror.fail(name, params.has("fail"));
      }
    }
  },
  heal: ({ world }) => world.heal(),
  /** Sets which servers reach the witness, the fence or the cloud. */
  reach: ({ world, params }) => {
    const targets = { witness: world.witness, fence: world.fence, cloud: world.cloud };
    rejectUnknown("reach", [params.text("what")], Object.keys(targets));
    const target = targets[params.text("what") as keyof typeof targets];
    const reach = params.list("servers");
    for (const { name } of world.machines) target?.setReachable(name, reach.includes(name));
  },
  weather: ({ world, params }) => {
    world.networkConditions = {
      loss: params.number("loss", HEALTHY_NETWORK.loss),
      duplicates: params.number("duplicates", HEALTHY_NETWORK.duplicates),
      delayMs: params.range("delay", HEALTHY_NETWORK.delayMs),
    };
  },
  manners: ({ params, servers }) => {
    for (const machine of servers()) {
      machine.conditions = {
        ...machine.conditions,
        activateMs: params.range("activate", HEALTHY_WORK.activateMs),
        activateFails: params.number("activate-fails", HEALTHY_WORK.activateFails),
        deactivateMs: params.range("deactivate", HEALTHY_WORK.deactivateMs),
        deactivateFails: params.number("deactivate-fails", HEALTHY_WORK.deactivateFails),
        selfFencingShare: params.range("emergency-stop", HEALTHY_WORK.selfFencingShare),
      };
    }
  },
  /** Sets how long the services of a server need to stop, whether their stop command returns `early`, and `sight`. */
  "slow-stop": ({ params, servers }) => {
    const word = params.has("sight") ? params.text("sight") : "no-member";
    const sight = TRACKING_STATES.find((one) => one === word);
    if (!sight) throw new Error(`slow-stop: sight=${word}; it is one of ${TRACKING_STATES.join(", ")}`);
    for (const machine of servers()) {
      machine.conditions = {
        ...machine.conditions,
        stopsMs: params.number("for"),
        returnsEarly: params.has("early"),
        sight,
      };
    }
  },
  /**
   * Sets how much longer the startup cleanups of a server take from now on, and how many of the next ones fail for each
   * group.
   */
  sweeps: ({ world, params, servers }) => {
    for (const machine of servers()) {
      machine.conditions = { ...machine.conditions, startupCleanupMs: params.number("for", 0) };
      for (const { name } of world.spec.groups) machine.injectedFailures.sweep.set(name, params.number("fails", 0));
    }
  },
  /** Sets how long killed processes take to `exit` and a `freeze` to take effect, and how many clean-ups fail. */
  "self-fencing": ({ world, params, servers }) => {
    for (const machine of servers()) {
      const freezeMs = params.has("freeze") ? params.number("freeze") : undefined;
      machine.conditions = {
        ...machine.conditions,
        exitMs: params.number("exit", 0),
        freezeMs,
        stalls: params.has("stalls"),
      };
      for (const { name } of world.spec.groups) machine.injectedFailures.cleanup.set(name, params.number("fails", 0));
    }
  },
  /** The last resource of the group is new on a server, and neither starts nor stops there. */
  mistake: ({ world, params, servers }) => {
    const resource = world.spec.groups.find(({ name }) => name === params.text("group"))?.resources.at(-1);
    if (resource) { for (const machine of servers()) machine.setMisconfigured([resource.name]); }
  },
  /** An outsider unfreezes the paused services without the agent's knowledge. */
  "foreign-thaw": ({ servers }) => {
    for (const machine of servers()) machine.unfreezeExternally();
  },
  /** Installs 0.2.0 for the next agent of a server, or with `upgraded` this release again. */
  "previous-release": ({ params, servers }) => {
    for (const machine of servers()) machine.hasPrevious = !params.has("upgraded");
  },
  /** Sends the request of an operator. */
  ask: (context) => {
    const request = requestOf(context);
    if (request === undefined) return;
    for (const machine of context.servers()) {
      const refused = machine.deliver({ type: "operator", request })?.refused;
      if (request.op === "discard" && refused === undefined) context.world.mirrors.get(request.group)?.giveUp();
    }
  },
  /** Makes the service of a group fail on a server. */
  ail: ({ world, params, servers, group }) => {
    const name = group();
    const monitor = world.spec.monitors.find(({ recovery: { target } }) =>
      target.kind === "group" && target.group === name
    );
    const status = params.text("finds");
    if (!monitor) return;
    if (status !== "error" && status !== "unknown") throw new Error(`ail: finds=${status}; it is error or unknown`);
    for (const machine of servers()) {
      failService(world, machine, { monitor: monitor.name, status, times: params.number("times") });
    }
  },
  leave: ({ servers }) => {
    for (const machine of servers()) {
      machine.deliver({ type: "operator", request: { op: "leave", by: "operator" } });
    }
  },
  witness: ({ world, params }) => {
    world.witness.conditions = {
      latencyMs: params.range("latency", HEALTHY_WITNESS.latencyMs),
      lost: params.number("lost", 0),
      throttled: params.number("throttled", 0),
      slow: params.number("slow", 0),
      slowMs: params.range("slow-by", HEALTHY_WITNESS.slowMs),
      replyLost: params.number("reply-lost", 0),
      stale: params.number("stale", 0),
    };
    world.witness.outage = params.has("outage");
  },
  "delete-record": ({ world, group }) => {
    const name = group();
    if (name !== undefined) world.witness.delete(name);
  },
  fence: ({ world, params }) => {
    world.fence.conditions = {
      sendMs: params.range("send", HEALTHY_FENCE.sendMs),
      stopMs: params.range("stop", HEALTHY_FENCE.stopMs),
      fails: params.number("fails", 0),
      slow: params.number("slow", 0),
      slowMs: params.range("slow-by", HEALTHY_FENCE.slowMs),
      answerLost: params.number("answer-lost", 0),
      answerMs: params.range("answer", HEALTHY_FENCE.answerMs),
      deadlineMs: params.number("deadline", HEALTHY_FENCE.deadlineMs),
    };
  },
  cloud: ({ world, params }) => {
    if (!world.cloud) return;
    world.cloud.conditions = {
      latencyMs: params.range("latency", HEALTHY_CLOUD.latencyMs),
      throttled: params.number("throttled", 0),
      replyLost: params.number("reply-lost", 0),
      late: params.number("late", 0),
      lateMs: params.range("late-by", HEALTHY_CLOUD.lateMs),
      deadlineMs: params.number("deadline", HEALTHY_CLOUD.deadlineMs),
    };
  },
  /** Writes a different timing into the configuration of one server, which applies it when it restarts. */
  retime: ({ world, params, servers }) => {
    for (const machine of servers()) machine.file = { ...world.spec, timing: timingFor(params.number("detection")) };
  },
  /** Writes a configuration with one server more, or less. This only happens when all servers run the latest one. */
  grow: ({ world, params }) => grow(world, params.text("server")),
  remove: ({ world, params }) => shrink(world, params.text("server")),
  /** Writes a configuration with one more group. */
  "add-group": ({ world, params }) => addGroup(world, params.text("group")),
  "take-file": ({ world, servers }) => {
    for (const machine of servers()) applyLatestConfig(world, machine);
  },
};

// The roles in a history. They are assigned to servers during the run.

/**
 * Role -> the name of the server or group that has it. `carrier` is an active server and `group` one of its groups.
 * `friend` stays in contact with it the longest, and `challenger` wants the group. Only five servers have a `fourth`
 * and a `fifth`.
 */
type Roles = Partial<Record<typeof ROLES[number], string>>;

/**
 * Assigns the roles; `pick` in [0, 1) chooses. Returns undefined while no group runs, or with fewer than three servers.
 */
function rolesOf(world: World, pick: number): Roles | undefined {
  let rest = pick;
  const choose = <T>(items: readonly T[]): T | undefined => {
    const scaled = rest * items.length;
    rest = scaled - Math.floor(scaled);
    return items[Math.floor(scaled)];
  };
  const active = (machine: Machine) => world.spec.groups.filter(({ name }) => machine.active(name));
  const activeServer = choose(world.machines.filter((machine) => active(machine).length > 0));
  if (!activeServer) return undefined;
  const others = world.machines.filter((machine) => machine !== activeServer);
  const friend = choose(others);
  const challenger = choose(others.filter((machine) => machine !== friend));
  const group = choose(active(activeServer));
  if (!friend || !challenger || !group) return undefined;
  const [fourth, fifth] = others.filter((machine) => machine !== friend && machine !== challenger);
  return {
    carrier: activeServer.name,
    friend: friend.name,
    challenger: challenger.name,
    group: group.name,
    ...(fourth && fifth ? { fourth: fourth.name, fifth: fifth.name } : {}),
  };
}

// Reads and checks the parameters of an action.

/** Reads the parameters of one action. Errors contain the name of the action. */
export class Params {
  constructor(private readonly action: Action) {}

  has(key: string): boolean {
    return this.#value(key) !== undefined;
  }

  text(key: string): string {
    const value = this.#value(key);
    if (typeof value !== "string") throw this.#wrong(key, "a word");
    return value;
  }

  number(key: string, fallback?: number): number {
    const value = this.#value(key) ?? fallback;
    if (typeof value !== "number") throw this.#wrong(key, "a number");
    return value;
  }

  range(key: string, fallback?: readonly [number, number]): [number, number] {
    const value = this.#value(key) ?? fallback;
    if (typeof value !== "object") throw this.#wrong(key, "a range from..to");
    return [value[0], value[1]];
  }

  /** Reads words with commas between them; `none` is an empty list. */
  list(key: string): string[] {
    const text = this.text(key);
    return text === "none" ? [] : text.split(",");
  }

  #value(key: string): Value | undefined {
    const { what, params } = this.action;
    rejectUnknown(`the parameters that ${what} may read`, [key], PARAMETERS[what] ?? []);
    return params[key];
  }

  #wrong(key: string, wanted: string): Error {
    return new Error(`${this.action.what}: ${key} has to be ${wanted}`);
  }
}
