/**
 * Routes an operator's request to the server that must handle it. Any server can handle most requests, because
 * heartbeats spread them to the others. But a forced monitor failure must go to the server on which the monitor runs,
 * and an operator may name any server. This file also implements dry runs, and collects the status of all servers.
 *
 * @module
 */
import * as z from "zod/mini";
import { atMost, elapsed } from "../base/deadline.ts";
import type { Engine } from "../cluster/engine.ts";
import { monitorsMatching } from "../cluster/protocol/standing.ts";
import { blockingObstacle, type Obstacle } from "../cluster/protocol/obstacle.ts";
import type { Peer } from "../cluster/protocol/peer.ts";
import type { Why } from "../cluster/reasons/why.ts";
import type { Field, ForwardableRequest, Values } from "../operations/operation.ts";
import { OPERATIONS } from "../operations/table.ts";
import { type AnyRpc, type Ask, type Handler, handler } from "./channel/rpc.ts";
import type { Clock } from "./clock.ts";
import type { Readiness } from "./readiness/readiness.ts";
import { clockMs, name, operatorText, reasonSchema } from "./schemas.ts";
import type { AgentView } from "./view.ts";

/** The result of an operator's request. */
export interface OperationResult {
  /** The server that handled the request. */
  on: string;
  /** Why it refused; absent if it executes the request. */
  refused?: Why;
}

/** The timeout of an RPC to another server. */
const RPC_TIMEOUT_MS = 4_000;

/**
 * The time that the target of a move has to repeat its preflight. It must fit into the 5 s that a CLI command waits.
 */
const RECHECK_TIMEOUT_MS = 3_000;
/** The further time for its response, and for the heartbeat with its obstacle. */
const OBSTACLE_WAIT_MS = 500;

/** The interval between checks of whether a forwarded request has reached this server by heartbeat. */
const POLL_INTERVAL_MS = 50;

const SCHEMAS: Readonly<Record<Field["kind"], z.ZodMiniType>> = {
  name,
  flag: z.boolean(),
  time: z.exactOptional(clockMs),
  reason: z.exactOptional(operatorText),
};
/**
 * A forwarded request normally has the fields that `OPERATIONS` declares for it. These operations differ, because
 * earlier Baton versions expect this format.
 */
const LEGACY_FORMS: Readonly<Record<string, Readonly<Record<string, z.ZodMiniType>>>> = {
  "move": { group: name, to: name, force: z.exactOptional(z.boolean()) },
  "freeze": { group: name, note: z.object({ reason: SCHEMAS.reason, forMs: SCHEMAS.time }) },
  "fail-monitor": { monitor: name, clear: z.boolean() },
};
const asked = z.discriminatedUnion(
  "op",
  [...new Map(Object.values(OPERATIONS).map(({ request, fields }) => [request({}, "").op, fields]))].map(
    ([op, fields]) => {
      const own = Object.fromEntries(Object.entries(fields).map(([name, { kind }]) => [name, SCHEMAS[kind]]));
      return z.object({ op: z.literal(op), ...LEGACY_FORMS[op] ?? own, by: operatorText });
    },
  ) as never,
) as z.ZodMiniType<ForwardableRequest>;

/** Forwards an operator's request. The response is the reason for a refusal, or null. */
export const operateRpc = {
  name: "operate",
  asked,
  answered: z.nullable(reasonSchema<Why>()),
} satisfies AnyRpc;

/** Queries how long the latest start and stop of a group took on a server. */
const tookRpc = {
  name: "took",
  asked: z.object({ group: name }),
  answered: z.object({ startMs: z.nullable(clockMs), stopMs: z.nullable(clockMs) }),
} satisfies AnyRpc;

/** Queries the running units that would stop along with a group's services. */
const dependentsRpc = {
  name: "dependents",
  asked: z.object({ group: name }),
  answered: z.array(z.string()),
} satisfies AnyRpc;

/** Makes a server probe AWS, and repeat a preflight that has failed. The response says whether it could run the group. */
const recheckRpc = {
  name: "recheck",
  asked: z.object({ group: name }),
  answered: z.boolean(),
} satisfies AnyRpc;

/** How long the latest start and stop of a group took, in milliseconds; null if there was none. */
export type Took = z.output<typeof tookRpc.answered>;

/** The result of a dry run. */
export interface DryRunResult {
  /** Why the request would be refused; absent if it would be executed. */
  refused?: Why;
  /** The start and stop times of the request's group on its active server; absent if it concerns no group. */
  took?: Took;
  /** The dependent units that the request would stop; absent if none is known. */
  dependents?: string[];
}

/** The operations of one agent. */
export class Operations {
  /** The views of all servers. */
  readonly statuses: StatusCollector;
  /** The RPC handlers for other servers. */
  readonly handlers: readonly Handler[];

  /**
   * `handleLocally` hands a request to the engine of this server, and returns why it is refused. `status` returns the status of
   * this server.
   */
  constructor(
    private readonly server: string,
    private readonly engine: Pick<Engine, "view" | "fork" | "queries" | "state" | "timingInUse">,
    private readonly handleLocally: (request: ForwardableRequest) => Why | undefined,
    private readonly ask: Ask,
    status: () => AgentStatus,
    private readonly clock: Pick<Clock, "nowMs">,
    private readonly readiness: Pick<Readiness, "recheck">,
    private readonly dependentsOf: (group: string) => Promise<string[]> = () => Promise.resolve([]),
  ) {
    this.statuses = new StatusCollector(server, () => engine.view().servers.map(({ name }) => name), status, ask);
    this.handlers = [
      handler(operateRpc, async (request) => await this.#handleRechecked(request, this.handleLocally) ?? null),
      handler(recheckRpc, ({ group }) => this.#recheckReadiness(group)),
      handler(tookRpc, ({ group }) => this.#took(group)),
      handler(dependentsRpc, ({ group }) => this.dependentsOf(group)),
      this.statuses.handler,
    ];
  }

  /**
   * Executes a request on the server `on`, by default on the one that must handle it. Rejects if that server does not
   * respond.
   */
  async execute(request: ForwardableRequest, on?: string): Promise<OperationResult> {
    const { servers } = this.engine.view();
    const { server: me } = this;
    if (on !== undefined && !servers.some(({ name }) => name === on)) {
      return { on: me, refused: { kind: "unknown-server", server: on, servers: servers.map(({ name }) => name) } };
    }
    if (on !== undefined && on !== me) {
      const requests = this.#split(request);
      // Try the unsplit request first, because it names the resource or group that the operator meant. If the other
      // server refuses it, send one request for each monitor.
      const isDone = requests[0] !== request && (await this.#forward(on, request)).refused === undefined;
      for (const one of isDone ? [] : requests) {
        const result = await this.#forward(on, one);
        if (result.refused !== undefined) return result;
      }
      await Promise.all(requests.map((one) => this.#awaitPropagation(one)));
      return { on };
    }
    const refused = await this.#handleRechecked(request, this.handleLocally);
    if (refused === undefined) return { on: me };
    if (refused.kind === "is-blocked" && on === undefined) return await this.#forward(refused.server, request);
    if (refused.kind === "not-online-here" && refused.server !== null && on === undefined) {
      return await this.execute(request, refused.server);
    }
    const mayRunElsewhere = refused.kind === "monitor-not-running" || refused.kind === "monitor-not-forced";
    if (on === me || !mayRunElsewhere) return { on: me, refused };
    // The monitor runs where its target is active.
    const others = servers.filter(({ name, status }) => name !== me && status === "online");
    const answers = await Promise.all(others.map(({ name }) => this.#forward(name, request).catch(() => undefined)));
    return answers.find((answer) => answer !== undefined && answer.refused === undefined) ?? { on: me, refused };
  }

  /** Performs a dry run: returns what a request would do, and changes nothing. */
  async dryRun(request: ForwardableRequest): Promise<DryRunResult> {
    if (request.op === "drain" && !request.force) await this.#recheckStandbys(request.server);
    const refused = await this.#handleRechecked(
      request,
      (one) => this.engine.fork().step({ type: "operator", request: one }, this.clock.nowMs()).refused,
    );
    const outcome = refused === undefined ? this.#stoppedBy(request) : { refused };
    if (!("group" in request)) return await outcome;
    const activeServer = this.engine.view().groups.find(({ name }) => name === request.group)?.carrier ?? this.server;
    const took = activeServer === this.server
      ? this.#took(request.group)
      : await this.ask(activeServer, tookRpc, { group: request.group }, AbortSignal.timeout(RPC_TIMEOUT_MS))
        .catch(() => this.#took(request.group));
    return { ...await outcome, took };
  }

  /** Never rejects. A server of an earlier release names no dependents. */
  async #stoppedBy(request: ForwardableRequest): Promise<Pick<DryRunResult, "dependents">> {
    const found = await Promise.all(
      this.engine.view().groups.map(async ({ name: group, carrier }) => {
        const leaves = request.op === "drain"
          ? request.server === carrier
          : (request.op === "stop" || (request.op === "move" && request.to !== carrier)) && request.group === group;
        if (!leaves || carrier === null) return [];
        const query = carrier === this.server
          ? this.dependentsOf(group)
          : this.ask(carrier, dependentsRpc, { group }, AbortSignal.timeout(RPC_TIMEOUT_MS));
        return await query.catch(() => []);
      }),
    );
    const dependents = [...new Set(found.flat())];
    return dependents.length === 0 ? {} : { dependents };
  }

  /**
   * Lets the target of a move test itself first: if the group needs AWS, and if its preflight has failed, because the
   * operator may just have fixed the cause. If an obstacle is gone now, the move is forced: the heartbeat with that
   * result may still be on its way.
   */
  async #handleRechecked(
    request: ForwardableRequest,
    handle: (request: ForwardableRequest) => Why | undefined,
  ): Promise<Why | undefined> {
    if (request.op !== "move" || request.force) return handle(request);
    const { group, to } = request, hadFailed = this.#obstacle(to, group)?.kind === "preflight";
    const isProbed = this.#isProbed(group, to);
    if (!hadFailed && !isProbed) return handle(request);
    const result = await this.#recheckOn(to, group);
    // The engine would start a move that is known or likely to fail.
    if (result === "unheard" && isProbed) {
      return { kind: "target-not-ready", group, server: to, is: { kind: "not-ready" } };
    }
    return handle(result === "ready" && hadFailed ? { ...request, force: true } : request);
  }

  /** Lets the standbys of a server test themselves, so that the dry run of its drain predicts what they would answer. */
  async #recheckStandbys(drained: string): Promise<void> {
    const groups = this.engine.view().groups.filter(({ carrier }) => carrier === drained);
    await Promise.all(
      groups.flatMap(({ name: group, servers }) =>
        servers.filter(({ name }) => this.#isProbed(group, name)).map(({ name }) => this.#recheckOn(name, group))
      ),
    );
  }

  /** Returns whether `server` is a reachable standby of a group that needs AWS. */
  #isProbed(group: string, server: string): boolean {
    const { carrier, servers = [] } = this.engine.view().groups.find(({ name }) => name === group) ?? {};
    return this.engine.queries.needsCloud(group) && carrier !== server &&
      servers.some(({ name, ready }) => name === server && ready);
  }

  /**
   * Resolves with `ready` if `server` could run the group. Otherwise it waits until this server's engine has the facts:
   * the obstacle, or, if the request has failed, a later heartbeat of the same agent. Then it resolves with `heard`.
   */
  async #recheckOn(server: string, group: string): Promise<"ready" | "heard" | "unheard"> {
    if (server === this.server) return await this.#recheckReadiness(group) ? "ready" : "heard";
    const askedMs = this.clock.nowMs(), signal = AbortSignal.timeout(RECHECK_TIMEOUT_MS + OBSTACLE_WAIT_MS);
    const peer = (): Peer | undefined => this.engine.state().peers.get(server);
    const askedAgent = peer()?.heartbeat?.incarnation;
    const isReady = await this.ask(server, recheckRpc, { group }, signal).catch(() => undefined);
    if (isReady) return "ready";
    // If heartbeats are too rare to wait for, the latest one must do.
    const { intervalMs } = this.engine.timingInUse;
    const freshFromMs = intervalMs > RECHECK_TIMEOUT_MS ? askedMs - intervalMs : askedMs;
    const isHeard = (): boolean =>
      this.#obstacle(server, group) !== undefined ||
      (isReady === undefined && peer()?.heartbeat?.incarnation === askedAgent &&
        (peer()?.takenMs ?? -Infinity) >= freshFromMs);
    while (!isHeard()) if (!await elapsed(POLL_INTERVAL_MS, signal)) return "unheard";
    return "heard";
  }

  async #recheckReadiness(group: string): Promise<boolean> {
    await atMost(RECHECK_TIMEOUT_MS, this.readiness.recheck(group));
    return this.#obstacle(this.server, group) === undefined;
  }

  #obstacle(server: string, group: string): Obstacle | undefined {
    return blockingObstacle(this.engine.view().servers.find(({ name }) => name === server)?.obstacles, group);
  }

  #took(group: string): Took {
    const took = this.engine.view().groups.find(({ name }) => name === group)?.took;
    return took ?? { startMs: null, stopMs: null };
  }

  /** Waits a moment until this server knows of a request too, so that its status does not contradict the response. */
  async #awaitPropagation(request: ForwardableRequest): Promise<void> {
    const signal = AbortSignal.timeout(RPC_TIMEOUT_MS);
    const hasArrived = () => OPERATIONS[request.op]?.isReceived?.(request as Values, this.engine.view()) ?? true;
    while (!signal.aborted && !hasArrived()) await elapsed(POLL_INTERVAL_MS, signal);
  }

  /**
   * Splits a request to suspend or resume into one for each monitor, because earlier Baton versions accept no resource
   * or group there.
   */
  #split(request: ForwardableRequest): ForwardableRequest[] {
    if (request.op !== "suspend" && request.op !== "resume") return [request];
    const matching = monitorsMatching(this.engine.view().monitors, request.monitor);
    return matching.length > 0 ? matching.map(({ name }) => ({ ...request, monitor: name })) : [request];
  }

  async #forward(on: string, request: ForwardableRequest): Promise<OperationResult> {
    try {
      const refused = await this.ask(on, operateRpc, request, AbortSignal.timeout(RPC_TIMEOUT_MS));
      return refused === null ? { on } : { on, refused };
    } catch (thrown) {
      throw new Error(`${on} did not confirm the request: ${(thrown as Error).message}`, { cause: thrown });
    }
  }
}

/** The status of an agent, as `GET /api/v1/status` has it. */
export type AgentStatus = AgentView & { version: string };

/** The views of all servers. */
export interface AllStatuses {
  /** The server that collected the statuses. */
  server: string;
  /** Each server's status, by its name. Another version of Baton may have other fields. */
  statuses: Record<string, AgentStatus>;
  /** Servers that did not answer, with the reason. */
  missing: { server: string; why: string }[];
}

/** Queries a server's status. */
export const statusRpc = {
  name: "status",
  asked: z.null(),
  answered: z.record(z.string(), z.unknown()),
} satisfies AnyRpc;

/**
 * Collects the status of every server, and serves this server's status to the others. In a network partition each side
 * sees a different cluster, and troubleshooting needs both views.
 */
export class StatusCollector {
  readonly handler: Handler = handler(statusRpc, () => ({ ...this.own() }));

  /** `servers` returns the names of all servers, `own` the status of this one. */
  constructor(
    private readonly server: string,
    private readonly servers: () => readonly string[],
    private readonly own: () => AgentStatus,
    private readonly ask: Ask,
  ) {}

  /** Returns the status of every server that answers in time. */
  async read(): Promise<AllStatuses> {
    const { server: me } = this;
    const statuses = { [me]: this.own() };
    const missing: AllStatuses["missing"] = [];
    await Promise.all(
      this.servers().filter((server) => server !== me).map(async (server) => {
        try {
          const status = await this.ask(server, statusRpc, null, AbortSignal.timeout(RPC_TIMEOUT_MS));
          statuses[server] = status as unknown as AgentStatus;
        } catch (thrown) {
          missing.push({ server, why: thrown instanceof Error ? thrown.message : String(thrown) });
        }
      }),
    );
    return { server: me, statuses, missing };
  }
}
