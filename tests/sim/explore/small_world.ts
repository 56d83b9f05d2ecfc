/**
 * The explorer's deterministic cluster: real engines, a network that delivers at once, and time that passes in whole
 * heartbeat intervals. Faults are injected from outside (`moves.ts`). It is cheap to copy at any instant.
 */
import { Engine } from "../../../core/cluster/engine.ts";
import type { Command, Event, OperatorRequest } from "../../../core/cluster/events.ts";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import type { ClusterSpec } from "../../../core/cluster/spec.ts";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { messageOf } from "../../../core/messages/journal.ts";
import { Violation } from "../../../core/simulation/trace.ts";
import type { Replica } from "../../../core/cluster/replicas/replica.ts";
import { GROUP, RESOURCE } from "./clusters.ts";
import { Freezes } from "./freezes.ts";
import { Server } from "./server.ts";
import { SlowStop, type StopKind } from "./slow_stop.ts";
import { type MirrorWorld, SmallMirror } from "./small_mirror.ts";
import { check, checkReasons, NEW_SERVICE, started } from "./small_service.ts";
import { answerOf, type Page } from "./small_witness.ts";

/** How long a stop takes, in milliseconds: within its share of the stop time, but almost until the next instant. */
const STOP_MS = 450;
/** More events than this within one instant indicate an endless loop. */
const MAX_EVENTS_PER_INSTANT = 500;
/** The number of intervals for which a group may be down without any remaining fault. */
const MAX_IDLE_INTERVALS = 30;

/** A heartbeat that is late. */
export interface Late {
  from: string;
  to: string;
  /** Null until the heartbeat to be delayed has been sent. */
  heartbeat: Heartbeat | null;
}

/** One cluster at one instant. */
export class SmallWorld implements MirrorWorld {
  readonly spec: ClusterSpec;
  nowMs = 0;
  servers: Server[];
  /** Directions in which nothing passes: `server1>server2`. */
  cut: readonly string[] = [];
  /** The servers that reach the tie-breaker or the witness. */
  reach: readonly string[];
  /** The servers whose requests to the witness are executed, but not answered. */
  unanswered: readonly string[] = [];
  late: Late | null = null;
  page: Page = { version: 0, record: null };
  /** The latest epoch under which the group went up, and where; null where epochs may repeat. */
  latest: { epoch: number; server: string } | null = { epoch: 0, server: "" };
  readonly freezes: Freezes;
  /** The mirrored data of the group; null if it has none. */
  readonly mirror: SmallMirror | null;
  /** For how many intervals no server has run the group although there was no fault. */
  idle = 0;
  /** The trace, if a caller wants one. */
  trace: string[] | null = null;
  readonly #queue: [Server, Event][] = [];

  /** Creates a cluster in which nothing has started, or a copy of another one. */
  constructor(from: ClusterSpec | SmallWorld) {
    if (from instanceof SmallWorld) {
      this.spec = from.spec;
      this.reach = from.reach;
      Object.assign(this, from);
      this.servers = from.servers.map((server) => server.fork());
      this.freezes = from.freezes.fork();
      this.mirror = from.mirror?.fork() ?? null;
      return;
    }
    this.spec = from;
    this.servers = from.servers.map((name) => new Server(name));
    this.reach = from.servers;
    if (from.tieBreaker || from.fence) this.latest = null;
    this.freezes = new Freezes();
    this.mirror = from.groups[0]?.mirrored ? new SmallMirror(from.servers) : null;
  }

  /** Returns an independent copy. */
  fork(): SmallWorld {
    return new SmallWorld(this);
  }

  /** Starts the agent of a server. */
  start(server: Server): void {
    if (!server.powered) server.boots += 1;
    server.powered = true;
    server.runId += 1;
    server.reported = "";
    server.shared = false;
    server.engine = new Engine({
      spec: this.spec,
      me: server.name,
      incarnation: `${server.name}-${server.runId}`,
      durable: server.disk ?? emptyDurableState(),
      remembers: server.disk !== null,
      nowMs: this.nowMs,
      seed: 1,
      boot: `${bootsOf(server.name)}-${server.boots}`,
    });
    this.deliver(server, { type: "tick" });
    this.#startUp(server);
    this.mirror?.poll(this, server);
    this.settle();
  }

  /** The agent dies. What is up goes down as late as the dead man's switch may take. */
  kill(server: Server): void {
    server.end();
    if (server.active && server.guarded) {
      if (server.slow) server.slow.fire(this.nowMs);
      else server.downAtMs = Math.min(server.downAtMs, this.nowMs + STOP_MS);
    }
    this.log(server, "The agent ends.");
  }

  /** The machine loses its power. */
  powerOff(server: Server): void {
    this.kill(server);
    server.active = false;
    server.downAtMs = Infinity;
    server.stuck = false;
    server.slow = null;
    server.service = NEW_SERVICE;
    server.powered = false;
    server.guarded = true;
  }

  /** The agent hangs from now on. Its dead man's switch does not. */
  hang(server: Server): void {
    server.waiting = [];
    const untilMs = server.engine?.leaseUntilMs(GROUP) ?? -Infinity;
    if (!server.active || !server.guarded || server.downAtMs !== Infinity) return;
    const firesMs = Math.max(this.nowMs, untilMs + this.spec.timing.pauseMs);
    if (server.slow) server.slow.fireAt(firesMs);
    else server.downAtMs = firesMs + STOP_MS;
  }

  /** From now on the service of a server is slow to stop. */
  slowDown(server: Server, stopKind: StopKind): void {
    server.slow = new SlowStop(stopKind);
    this.#extendDeadline(server);
  }

  /** Ends the stall of an agent. It gets either a clock tick or its queued events first. */
  resume(server: Server, eventsFirst: boolean): void {
    const waiting = server.waiting ?? [];
    server.waiting = null;
    // The switch has learned in time that the lease continues.
    server.slow?.fireAt(Infinity);
    if (server.active && server.stopping === null && server.downAtMs > this.nowMs + STOP_MS) server.downAtMs = Infinity;
    if (!eventsFirst) this.deliver(server, { type: "tick" });
    for (const event of waiting) this.deliver(server, event);
    if (eventsFirst) this.deliver(server, { type: "tick" });
    this.settle();
  }

  /** Sends an operator's request to an agent. */
  ask(server: Server, request: OperatorRequest): void {
    this.deliver(server, { type: "operator", request });
    this.settle();
  }

  /** Completes the write that hangs. */
  sync(server: Server): void {
    const { hanging } = server;
    server.hanging = null;
    if (hanging === null || hanging === true) return;
    server.disk = hanging.state;
    this.deliver(server, { type: "written", number: hanging.number });
    this.settle();
  }

  /** Delivers the delayed response of the fence. */
  answer(server: Server): void {
    const { fenced } = server;
    server.fenced = null;
    if (fenced) this.deliver(server, fenced);
    this.settle();
  }

  /** Delivers the delayed heartbeat. */
  arrive(): void {
    const { late } = this;
    this.late = null;
    const to = this.servers.find(({ name }) => name === late?.to);
    if (late?.heartbeat && to) this.deliver(to, { type: "heartbeat", heartbeat: late.heartbeat });
    this.settle();
  }

  /** Lets one interval pass. */
  pass(): void {
    const nextMs = this.nowMs + this.spec.timing.intervalMs;
    for (const server of this.servers) if (server.downAtMs < nextMs) this.#goDown(server);
    this.#advanceSlowStops(nextMs);
    this.nowMs = nextMs;
    this.mirror?.pass(this);
    for (const server of this.servers) this.deliver(server, { type: "tick" });
    for (const server of this.servers) this.#check(server);
    this.settle();
    if (this.spec.tieBreaker) {
      for (const server of this.servers) {
        const reached = this.reach.includes(server.name);
        if (!server.waiting) this.deliver(server, { type: "tie-breaker", startedMs: nextMs, reached, message: "" });
      }
      this.settle();
    }
    this.#checkLiveness();
  }

  /** Passes an event to an engine and executes the resulting commands. */
  deliver(server: Server, event: Event): void {
    if (server.waiting) return this.#keep(server, server.waiting, event);
    const engine = server.own();
    if (!engine) return;
    const output = engine.step(event, this.nowMs);
    if (this.trace) { for (const reason of output.reasons) this.log(server, messageOf(reason)); }
    this.freezes.checkReasons(server, output.reasons);
    if (this.spec.monitors.length > 0) checkReasons(server.name, server.service, output.reasons);
    this.#extendDeadline(server);
    if (output.reasons.some(({ kind }) => kind === "operator-discards")) this.mirror?.giveUp();
    const write = output.persist;
    // A write that only probes the disk changes nothing that could be lost.
    const hangs = write !== undefined && server.hanging === true &&
      JSON.stringify(write.state) !== JSON.stringify(server.disk);
    if (hangs) server.hanging = write;
    else if (write) server.disk = write.state;
    if (output.heartbeat) this.#send(server, output.heartbeat);
    for (const command of output.commands) this.#execute(server, command);
    if (write && !hangs && server.engine === engine) this.deliver(server, { type: "written", number: write.number });
  }

  /** Delivers until nothing is in flight. */
  settle(): void {
    for (let count = 0; this.#queue.length > 0; count++) {
      if (count === MAX_EVENTS_PER_INSTANT) throw new Violation("the servers answer each other without end");
      const [server, event] = this.#queue.shift()!;
      this.deliver(server, event);
    }
  }

  /** Adds a line to the trace, if there is one. */
  log(server: Server, text: string): void {
    this.trace?.push(`${this.nowMs / 1_000} ${server.name} ${text}`);
  }

  /** Reports the state of a server's replica to its engine, if it has changed. */
  poll(server: Server, copy: Replica): void {
    const text = JSON.stringify(copy);
    if (!server.engine || text === server.reported) return;
    server.reported = text;
    this.#queue.push([server, { type: "copy", group: GROUP, copy }]);
  }

  /** Called when a server has become primary. */
  promoted(server: Server): void {
    const epoch = server.raising;
    if (epoch !== null) this.#queue.push([server, { type: "activated", group: GROUP, resource: RESOURCE, epoch }]);
  }

  /** Queues an event for a stalled agent. Only the latest of each kind and sender matters. */
  #keep(server: Server, waiting: readonly Event[], event: Event): void {
    if (event.type === "tick" || event.type === "tie-breaker" || event.type === "witness") return;
    const others = waiting.filter((other) =>
      other.type !== event.type ||
      (other.type === "heartbeat" && event.type === "heartbeat" && other.heartbeat.from !== event.heartbeat.from)
    );
    server.waiting = [...others, event];
  }

  /** A starting agent adopts a frozen group that still runs, and otherwise cleans up what is left of the group. */
  #startUp(server: Server): void {
    if (server.engine?.queries.adopts(GROUP)) {
      if (server.active) return this.deliver(server, { type: "adopted", group: GROUP });
      this.deliver(server, {
        type: "adopted",
        group: GROUP,
        failure: { code: 5, message: `${RESOURCE} is not there` },
      });
    }
    server.sweeping = server.active;
    if (!server.active) return this.deliver(server, { type: "swept", group: GROUP });
    this.freezes.checkStop(server);
    const slow = this.#awaited(server);
    if (slow) slow.requestStop(this.nowMs, { type: "swept", group: GROUP });
    else server.downAtMs = Math.min(server.downAtMs, this.nowMs + STOP_MS);
  }

  #send(from: Server, heartbeat: Heartbeat): void {
    for (const to of this.servers) {
      if (to === from || this.cut.includes(`${from.name}>${to.name}`)) continue;
      if (this.late?.heartbeat === null && this.late.from === from.name && this.late.to === to.name) {
        this.late = { ...this.late, heartbeat };
      } else this.#queue.push([to, { type: "heartbeat", heartbeat }]);
    }
  }

  #execute(server: Server, command: Command): void {
    switch (command.do) {
      case "activate":
        return this.#activate(server, command);
      case "deactivate":
        return this.#deactivate(server, command);
      case "emergency-stop":
        return this.#selfFencing(server, command);
      case "monitor":
        server.service = { ...server.service, checked: command.run };
        return command.grace ? this.#check(server) : undefined;
      case "witness-read":
      case "witness-write":
        return this.#ask(server, command);
      case "guard":
        server.guarded = command.armed;
        if (command.armed) this.#queue.push([server, { type: "guarded", group: GROUP }]);
        else this.freezes.recordFreeze(server);
        return;
      case "sweep":
        // This follows the thaw of a group that is down here.
        return void this.#queue.push([server, { type: "swept", group: GROUP }]);
      case "fence":
        return this.#fence(server, command);
      case "resume-writes":
        return this.mirror?.resume(this, server, command.held);
      case "outdate":
        return this.mirror?.outdate(this, server);
      case "power":
        return this.powerOff(server);
      case "exit":
        if (server.engine?.queries.frozen(GROUP)) server.guarded = false;
        return server.engine ? this.kill(server) : undefined;
      default:
        throw new Error(`nobody carries out ${command.do} here`);
    }
  }

  #activate(server: Server, { epoch, discards = [] }: Extract<Command, { do: "activate" }>): void {
    if (!server.active) server.guarded = true;
    server.active = true;
    server.downAtMs = Infinity;
    server.raising = epoch;
    if (this.spec.monitors.length > 0) server.service = started(server.service, this.nowMs);
    this.#extendDeadline(server);
    this.freezes.checkStart(server);
    this.#checkStart(server, epoch);
    if (!this.mirror) return this.promoted(server);
    const problem = this.mirror.promote(this, server, discards);
    if (problem === undefined) return;
    const failure = { code: 5, message: problem };
    this.#queue.push([server, { type: "activated", group: GROUP, resource: RESOURCE, epoch, failure }]);
  }

  #deactivate(server: Server, { epoch, confirmed }: Extract<Command, { do: "deactivate" }>): void {
    this.freezes.checkStop(server);
    if (server.stuck && server.active) return;
    const answer = { type: "deactivated", group: GROUP, resource: RESOURCE, epoch } as const;
    const slow = this.#awaited(server);
    if (confirmed) slow?.rearm();
    if (slow) return slow.requestStop(this.nowMs, answer);
    server.active = false;
    server.slow?.end();
    this.mirror?.demote(this);
    this.#queue.push([server, answer]);
  }

  #selfFencing(server: Server, { epoch, budgetMs }: Extract<Command, { do: "emergency-stop" }>): void {
    this.freezes.checkStop(server);
    const slow = this.#awaited(server);
    if (slow) return slow.beginSelfFencing(this.nowMs, budgetMs, { type: "emergency-stopped", group: GROUP, epoch });
    server.stopping = epoch;
    server.downAtMs = Math.min(server.downAtMs, this.nowMs + (server.stuck ? budgetMs : STOP_MS));
  }

  /** Returns the slow stop for which an agent would have to wait; null if there is none. */
  #awaited({ active, slow }: Server): SlowStop | null {
    return active && slow?.stopKind !== "early" ? slow : null;
  }

  /** Reports the end of the lease to the switch of a slow service. */
  #extendDeadline({ active, slow, engine }: Server): void {
    if (active && slow && engine) slow.extendDeadline(engine.leaseUntilMs(GROUP), engine.timing(GROUP));
  }

  /** Processes the events of slow stops that are due before `untilMs`, in time order. */
  #advanceSlowStops(untilMs: number): void {
    for (;;) {
      const [server] = this.servers.filter(({ slow }) => slow && slow.next.atMs < untilMs)
        .sort((a, b) => a.slow!.next.atMs - b.slow!.next.atMs);
      if (!server?.slow) return;
      const { slow } = server, { answer, next: { what, atMs } } = slow;
      this.nowMs = Math.max(this.nowMs, atMs);
      if (what === "fires") slow.fire(this.nowMs);
      else if (what === "last-resort") this.powerOff(server);
      else if (what === "over") {
        slow.over();
        this.deliver(server, { type: "tick" });
      } else {
        slow.end();
        server.active = false;
        if (answer?.type === "swept") server.sweeping = false;
        if (answer?.type === "deactivated") this.mirror?.demote(this);
        if (answer) this.deliver(server, answer);
      }
      this.settle();
    }
  }

  /** Runs the check of a server's service, if that check is active. */
  #check(server: Server): void {
    if (!server.service.checked || server.waiting) return;
    const { service, event } = check(server.service, this.nowMs);
    server.service = service;
    this.#queue.push([server, event]);
  }

  /** Fences another server, and responds at once unless the fence has a fault. */
  #fence(from: Server, { server, request }: Extract<Command, { do: "fence" }>): void {
    const target = this.servers.find(({ name }) => name === server);
    if (from.fenceFault !== "lost" && target) this.powerOff(target);
    const answer = from.fences(server, request);
    if (answer) this.#queue.push([from, answer]);
  }

  /** Completes a stop that began in the previous interval, or reports that it has timed out. */
  #goDown(server: Server): void {
    const { stopping, sweeping } = server;
    this.nowMs = server.downAtMs;
    server.downAtMs = Infinity;
    if (server.stuck && stopping !== null && server.engine && !server.waiting) {
      return this.deliver(server, { type: "tick" });
    }
    server.active = false;
    server.slow?.end();
    server.stopping = null;
    server.sweeping = false;
    if (sweeping) this.deliver(server, { type: "swept", group: GROUP });
    else if (stopping !== null) this.deliver(server, { type: "emergency-stopped", group: GROUP, epoch: stopping });
    this.settle();
  }

  #ask(server: Server, question: Extract<Command, { do: "witness-read" | "witness-write" }>): void {
    if (!this.reach.includes(server.name)) return;
    const { page, outcome } = answerOf(this.page, question);
    this.page = page;
    if (this.unanswered.includes(server.name)) return;
    this.#queue.push([server, { type: "witness", group: GROUP, request: question.request, outcome }]);
  }

  /** Checks the conditions for a start of the group. */
  #checkStart(server: Server, epoch: number): void {
    const others = this.servers.filter((other) => other !== server && other.active);
    if (others.length > 0) {
      throw new Violation(`${GROUP} is active on ${[...others, server].map(({ name }) => name).sort().join(" and ")}`);
    }
    if ((server.engine?.leaseUntilMs(GROUP) ?? -Infinity) <= this.nowMs) {
      throw new Violation(`${server.name} activates ${GROUP} without a lease`);
    }
    if (!this.latest) return;
    if (epoch < this.latest.epoch || (epoch === this.latest.epoch && this.latest.server !== server.name)) {
      throw new Violation(`${server.name} activates ${GROUP} under an epoch that ${this.latest.server} has had`);
    }
    this.latest = { epoch, server: server.name };
  }

  /** Liveness: without faults, a group that should be up has to be up after a while. */
  #checkLiveness(): void {
    const isHealthy = this.cut.length === 0 && this.reach.length === this.servers.length &&
      this.unanswered.length === 0 &&
      this.late === null && this.freezes.holder === null && this.mirror?.isHealthy(this.servers) !== false &&
      this.servers.every(({ engine, disk, hanging, waiting, fenced }) => {
        const { run, frozen } = disk?.intents[GROUP] ?? {};
        return engine && !waiting && hanging === null && fenced === null && run !== false && frozen === undefined;
      });
    // A service that can't be stopped can't be recovered either.
    const serves = ({ active, stuck, service }: Server) => active && (stuck || service.servesMs !== Infinity);
    this.idle = isHealthy && !this.servers.some(serves) ? this.idle + 1 : 0;
    if (this.idle > MAX_IDLE_INTERVALS) throw new Violation(`nobody carries ${GROUP}, and nothing is wrong`);
  }
}

/** The names of the boots of a server. */
export function bootsOf(server: string): string {
  return `${server}-boot`;
}
