/**
 * Simulates the services of the groups, and the monitors that check them. A service responds some time after its start
 * command has returned, and may crash or flap. Two invariants are checked against the service's real state:
 *
 * - A group is reported online, and a resource that follows a `check` is started, only when the monitors have passed
 *   since the start, or their grace period is over.
 * - A service that is only slow to start is not recovered.
 *
 * @module
 */
import type { Command, EngineVerdict, Event, Output } from "../cluster/events.ts";
import type { Heartbeat } from "../cluster/protocol/message.ts";
import type { Reason } from "../cluster/reasons.ts";
import type { MonitorSpec } from "../cluster/spec.ts";
import type { Random } from "./random.ts";
import type { Server, WorldView } from "./world_view.ts";
import { Violation } from "./trace.ts";
import { rejectUnknown } from "./options.ts";

/** The time between two checks while a start waits for them, and at other times. */
const GRACE_CHECK_INTERVAL_MS = 100;
const CHECK_INTERVAL_MS = 500;
/** The error code of a failed check. */
const NO_ANSWER = 6;

/** The service of a group on one machine, since its latest start. */
interface Service {
  /** When it was started, on the clock of the machine. */
  startedMs: number;
  phase: "starting" | "serving" | "crashed";
  /** The monitors that have passed since. */
  passed: Set<string>;
  /** The number of its checks while it flapped. */
  flaps: number;
}

/** The services of one world. */
export class Services {
  /** The range of the time from a start until the service answers, in milliseconds. */
  startMs: readonly [number, number] = [0, 0];
  /** How many of the next starts produce a service that never responds. */
  failingStarts = 0;
  /** The range of the time until a monitor of a server gives its first verdict, in milliseconds. */
  firstVerdictMs: readonly [number, number] = [0, 0];
  /** Group -> until when every second check of its service fails, wherever it runs; in the simulation's global time. */
  readonly flapsUntilMs = new Map<string, number>();
  /** If set, decides the result of each check. Monitors then only check until they have passed. */
  verdicts: ((machine: Server, monitor: string) => EngineVerdict["status"]) | null = null;
  /** Machine and group -> the service. */
  readonly #services = new Map<string, Service>();
  /** Machine and monitor -> its current series of checks. */
  readonly #runs = new Map<string, { grace: boolean }>();
  readonly #random: Random;
  readonly #monitorInvariants: MonitorInvariants;

  constructor(private readonly world: WorldView) {
    this.#random = world.streams("services");
    this.#monitorInvariants = new MonitorInvariants(world);
  }

  /** Observes a command of an engine, before the machine executes it. */
  onCommand(machine: Server, command: Command): void {
    if (command.do === "activate") this.#activate(machine, command.group, command.resource);
    else if (command.do === "monitor") this.#monitor(machine, command);
  }

  /** Lets the service of a group crash, if it runs on the machine. Only a new start brings it back. */
  crash(machine: Server, group: string): void {
    const service = this.#serviceOf(machine, group);
    if (!service || !machine.active(group)) return;
    this.world.note(machine, `The service of ${group} crashes.`);
    service.phase = "crashed";
  }

  crashed(machine: Server, group: string): boolean {
    return machine.active(group) && this.#serviceOf(machine, group)?.phase === "crashed";
  }

  /** Checks the invariants after a step of an engine. */
  afterStep(machine: Server, event: Event, output: Output): void {
    if (this.verdicts) return;
    this.#monitorInvariants.afterStep(machine, event, output);
    for (const reason of output.reasons) {
      if (reason.kind === "online") this.#expectPassed(machine, reason.group, "is called online");
      if (reason.kind !== "recovery" && reason.kind !== "grace-over") continue;
      const group = groupOf(machine.spec.monitors.find(({ name }) => name === reason.monitor));
      const service = group === undefined ? undefined : this.#serviceOf(machine, group);
      if (group !== undefined && service?.phase !== "crashed" && !service?.flaps) {
        this.#violate(`${reason.monitor} gives up on ${group} on ${machine.name}, which was only slow to start`);
      }
    }
  }

  #activate(machine: Server, group: string, resource: string): void {
    const { resources = [] } = machine.spec.groups.find(({ name }) => name === group) ?? {};
    const index = resources.findIndex(({ name }) => name === resource);
    if (resources[index]?.address) {
      const before = resources.slice(0, index).map(({ name }) => name);
      const waits = ({ checks }: MonitorSpec) => checks !== undefined && before.includes(checks.resource);
      return this.verdicts ? undefined : this.#expectPassed(machine, group, "gets its address", waits);
    }
    // The service consists of the resources before the address.
    if (resources.slice(0, Math.max(0, index)).some(({ address }) => address)) return;
    // Nobody would notice that a service without a monitor has crashed.
    if (!machine.spec.monitors.some((monitor) => groupOf(monitor) === group)) return;
    const service: Service = { startedMs: machine.clockMs, phase: "starting", passed: new Set(), flaps: 0 };
    this.#services.set(`${machine.name} ${group}`, service);
    if (this.failingStarts > 0) {
      this.failingStarts -= 1;
      return void (service.phase = "crashed");
    }
    if (this.startMs[1] === 0) return void (service.phase = "serving");
    machine.after(this.#random.between(...this.startMs), () => {
      if (service.phase === "starting") service.phase = "serving";
    });
  }

  #monitor(machine: Server, { monitor: name, run: shouldRun, grace }: Extract<Command, { do: "monitor" }>): void {
    const key = `${machine.name} ${name}`;
    const monitor = machine.spec.monitors.find((one) => one.name === name);
    if (!shouldRun || !monitor) return void this.#runs.delete(key);
    const running = machine.monitors.has(name) ? this.#runs.get(key) : undefined;
    if (running) return void (running.grace = grace ?? false);
    const group = groupOf(monitor);
    if (group === undefined && !machine.spec.groups.some(({ healthy }) => healthy?.monitors.includes(name))) return;
    const run = { grace: grace ?? false }, { runId } = machine;
    this.#runs.set(key, run);
    const isLate = () => group === undefined && this.firstVerdictMs[1] > 0;
    const firstMs = isLate() ? this.world.nowMs + this.#random.between(...this.firstVerdictMs) : -Infinity;
    let passes = 0;
    const check = (): void => {
      if (runId !== machine.runId || this.#runs.get(key) !== run) return;
      const waits = machine.stalled || machine.hasQueuedVerdict(name) || (isLate() && this.world.nowMs < firstMs);
      const status = waits ? undefined : this.#check(machine, name, group);
      if (status === "normal") passes += 1;
      const needsMorePasses = status === "normal" && passes < (monitor.successes ?? 1);
      // A server-level monitor that has passed never fails here, so it needs no further checks.
      const keepsChecking = !this.verdicts && (group !== undefined || waits);
      if (run.grace || needsMorePasses || keepsChecking) {
        machine.after(run.grace ? GRACE_CHECK_INTERVAL_MS : CHECK_INTERVAL_MS, check);
      }
    };
    machine.after(0, check);
  }

  #check(machine: Server, monitor: string, group: string | undefined): EngineVerdict["status"] {
    const service = group === undefined ? undefined : this.#serviceOf(machine, group);
    if (group !== undefined && !this.verdicts && machine.engine?.queries.status(group) === "online") {
      this.#expectPassed(machine, group, "is called online");
    }
    const flaps = service?.phase === "serving" && this.world.nowMs < (this.flapsUntilMs.get(group!) ?? -Infinity);
    const isFailing = flaps ? ++service.flaps % 2 === 0 : service && service.phase !== "serving";
    const status = this.verdicts?.(machine, monitor) ?? (isFailing ? "error" : "normal");
    if (status === "normal") service?.passed.add(monitor);
    const verdict = status === "normal"
      ? { status, message: "the service answers" }
      : { status, code: NO_ANSWER, message: "the service does not answer" };
    machine.deliver({ type: "verdict", monitor, verdict });
    return status;
  }

  #expectPassed(machine: Server, group: string, what: string, isRelevant = (_: MonitorSpec) => true): void {
    const service = this.#serviceOf(machine, group);
    const pending = service &&
      machine.spec.monitors.find((monitor) =>
        groupOf(monitor) === group && isRelevant(monitor) && !service.passed.has(monitor.name) &&
        machine.clockMs - service.startedMs < monitor.graceMs! && !machine.engine?.queries.suspended(monitor.name)
      );
    if (pending) this.#violate(`${group} ${what} on ${machine.name} before ${pending.name} has passed`);
  }

  #serviceOf(machine: Server, group: string): Service | undefined {
    return this.#services.get(`${machine.name} ${group}`);
  }

  #violate(what: string): never {
    throw new Violation(`${what}, at ${this.world.nowMs.toFixed(1)} ms`);
  }
}

/** Returns the group whose service a monitor checks, if the monitor has a grace period; otherwise undefined. */
function groupOf(monitor: MonitorSpec | undefined): string | undefined {
  const target = monitor?.graceMs === undefined ? undefined : monitor.recovery.target;
  return target && "group" in target ? target.group : undefined;
}

// The invariants about monitors, checked against the verdicts that each engine has received:
//
// - A monitor is reported normal, and its recovery steps are reset, only after `successes` passes in a row.
// - A group fails back only to a server on which the monitors that it needs have passed.

/** The tracked state of one agent run. */
interface Agent {
  runId: number;
  /** Monitor -> its passes in a row. */
  passes: Map<string, number>;
  /** The monitors that have begun a recovery, and have not been healthy since. */
  recovering: Set<string>;
  /**
   * Server and group -> when, on its own clock, the agent last received a heartbeat that was sent while that server was
   * fit for the group (the monitors that it needs had passed).
   */
  fitMs: Map<string, number>;
}

/** Tracks the monitors of all servers. */
class MonitorInvariants {
  readonly #agents = new Map<Server, Agent>();
  /** Incarnation -> sequence number of a heartbeat -> the groups for which its sender was not fit then. */
  readonly #unfit = new Map<string, Map<number, readonly string[]>>();

  constructor(private readonly world: WorldView) {}

  /** Checks the invariants after a step of an engine. */
  afterStep(machine: Server, event: Event, { reasons, heartbeat }: Output): void {
    const { runId } = machine;
    let agent = this.#agents.get(machine);
    if (agent?.runId !== runId) {
      this.#agents.set(machine, agent = { runId, passes: new Map(), recovering: new Set(), fitMs: new Map() });
    }
    if (event.type === "heartbeat") this.#recordReceived(machine, agent, event.heartbeat);
    else if (event.type === "verdict") {
      const { monitor, verdict } = event;
      agent.passes.set(monitor, verdict.status === "normal" ? (agent.passes.get(monitor) ?? 0) + 1 : 0);
      if (isHealthy(machine, agent, monitor)) agent.recovering.delete(monitor);
    }
    for (const reason of reasons) this.#checkReason(machine, agent, reason);
    if (heartbeat) this.#recordSent(machine, agent, heartbeat);
  }

  #checkReason(machine: Server, agent: Agent, reason: Reason): void {
    if (reason.kind === "operator-resets") agent.recovering.clear();
    else if (reason.kind === "monitor-normal" && !isHealthy(machine, agent, reason.monitor)) {
      this.#violate(`${reason.monitor} is called normal on ${machine.name} after too few passes`);
    } else if (reason.kind === "recovery" && reason.taken.step === "reactivation") {
      if (reason.taken.number === 1 && agent.recovering.has(reason.monitor)) {
        this.#violate(`${reason.monitor} begins its recovery anew on ${machine.name} after too few passes`);
      }
      agent.recovering.add(reason.monitor);
    } else if (reason.kind === "failback") {
      const { group, to } = reason;
      if (!machine.spec.groups.some(({ name, healthy }) => name === group && healthy)) return;
      if (machine.clockMs - (agent.fitMs.get(`${to} ${group}`) ?? -Infinity) < machine.spec.timing.detectionMs) return;
      this.#violate(`${group} goes back to ${to} before its checks have passed`);
    }
  }

  #recordSent(machine: Server, agent: Agent, { incarnation, sequence }: Heartbeat): void {
    const hasNotPassed = (monitor: string) =>
      !isHealthy(machine, agent, monitor) && !machine.engine?.queries.suspended(monitor);
    const groups = machine.spec.groups.filter(({ healthy }) => healthy?.monitors.some(hasNotPassed));
    if (groups.length === 0) return;
    const sent = this.#unfit.get(incarnation) ?? new Map<number, readonly string[]>();
    this.#unfit.set(incarnation, sent.set(sequence, groups.map(({ name }) => name)));
  }

  #recordReceived(machine: Server, agent: Agent, { from, incarnation, sequence }: Heartbeat): void {
    for (const { name, healthy } of machine.spec.groups) {
      if (!healthy || this.#unfit.get(incarnation)?.get(sequence)?.includes(name)) continue;
      agent.fitMs.set(`${from} ${name}`, machine.clockMs);
    }
  }

  #violate(what: string): never {
    throw new Violation(`${what}, at ${this.world.nowMs.toFixed(1)} ms`);
  }
}

function isHealthy({ spec }: Server, { passes }: Agent, monitor: string): boolean {
  return (passes.get(monitor) ?? 0) >= (spec.monitors.find(({ name }) => name === monitor)?.successes ?? 1);
}

// An injected service fault: a monitor reports errors for a while, and then passes again.

/** The time between two verdicts, in milliseconds. */
const FAULT_CHECK_INTERVAL_MS = 400;

/** The parameters of a service fault. */
export interface ServiceFault {
  /** Name of the monitor. */
  monitor: string;
  status: "error" | "unknown";
  /** The number of verdicts in a row with this error; 1 to 1,000. */
  times: number;
}

/** Makes a monitor of `machine` report the fault. A verdict is skipped if the monitor is not running when it is due. */
export function failService(
  world: WorldView & { readonly serviceFaults: Set<ServiceFault> },
  machine: Server,
  fault: ServiceFault,
): void {
  rejectUnknown("a fault of a service", Object.keys(fault), ["monitor", "status", "times"]);
  const { monitor, status, times } = fault;
  world.serviceFaults.add(fault);
  const verdictOf = (left: number): EngineVerdict =>
    left > 0
      ? { status, code: NO_ANSWER, message: "the service does not answer" }
      : { status: "normal", message: "the service answers" };
  const check = (planned: number): void => {
    const left = world.serviceFaults.has(fault) ? planned : 0;
    if (machine.running && machine.monitors.has(monitor)) {
      machine.deliver({ type: "verdict", monitor, verdict: verdictOf(left) });
    }
    if (left > 0) world.after(FAULT_CHECK_INTERVAL_MS, () => check(left - 1));
    else world.serviceFaults.delete(fault);
  };
  check(times);
}
