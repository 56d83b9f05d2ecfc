/** The real commands and HTTP API in front of a `cluster.yaml` whose servers are simulated, in virtual time. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { AgentView } from "../../../core/agent/agent.ts";
import { StatusAges } from "../../../core/agent/status_ages.ts";
import { modulesOf } from "../../../core/agent/view.ts";
import { openConfig } from "../../../core/cli/config_file.ts";
import { VERSION } from "../../../core/cli/version.ts";
import type { ClusterConfig } from "../../../core/config/config.ts";
import { toSpec } from "../../../core/config/spec.ts";
import { findOutageReport } from "../../../core/features/history/find_outage.ts";
import { LatestChanges } from "../../../core/features/history/latest_changes.ts";
import { buildWhyReport, changesOf } from "../../../core/features/history/outage/report.ts";
import { FEATURES } from "../../../core/features/registry.ts";
import { SimulatedHistory } from "../../../core/features/whatif/simulated_history.ts";
import { serveStatus } from "../../../core/http/serve.ts";
import { writeToken } from "../../../core/http/tokens.ts";
import { describeView } from "../../../core/messages/view.ts";
import { HEALTHY_WORK } from "../../../core/simulation/conditions.ts";
import { World } from "../../../core/simulation/world.ts";
import { tcpProbe } from "../../../plugins/tcp/probe.ts";
import { inDirectory } from "../../kit/directory.ts";
import { agentOf, operationsOf } from "../../unit/http/endpoint.ts";
import { baton } from "./accepting_agent.ts";

/** The wall clock when the simulation begins. */
const BEGIN_MS = Date.UTC(2026, 11, 29, 2, 30);
/** The virtual time in which the cluster starts, and that in which it completes an operation. */
const [START_MS, OPERATION_MS] = [30_000, 5_000];

/** The agent of one simulated server. */
export class SimulatedAgent {
  readonly world: World;
  readonly #history = new SimulatedHistory(() => BEGIN_MS);
  readonly #ages = new StatusAges({ view: () => this.#view() }, () => this.world.nowMs);
  readonly #checks: AgentView["checks"] = {};
  #changes: AgentView["changes"] = {};

  constructor(private readonly config: ClusterConfig, private readonly server: string) {
    this.world = new World(toSpec(config), 1, { ...HEALTHY_WORK, activateMs: [100, 400], deactivateMs: [100, 400] });
    this.world.enableServices().verdicts = () => "normal";
    this.world.observer = () => this.#history.follow(this.world);
    this.world.startAll();
  }

  /** Advances virtual time. Once a second, all checks pass and the agent samples the cluster's state. */
  async run(ms: number): Promise<void> {
    const { world, server } = this;
    for (let passedMs = 0; passedMs < ms; passedMs += 1_000) {
      world.run(1_000);
      for (const machine of world.machines.filter(({ running }) => running)) {
        const verdict = { status: "normal", message: "" } as const;
        for (const monitor of [...machine.monitors]) machine.deliver({ type: "verdict", monitor, verdict });
      }
      this.#ages.view();
    }
    const changes = new LatestChanges({
      server,
      nowMs: () => world.nowMs,
      wallMs: () => BEGIN_MS + world.nowMs,
      view: () => world.machine(server).engine!.view(),
      changes: (group) => Promise.resolve(changesOf(this.#history.records, server, group)),
    });
    await changes.refresh();
    this.#changes = changes.view();
    // The simulation has no plugins. So the result of a TCP check comes from the real probe, on a port that is open.
    for (const { name, options } of this.config.monitors.filter(({ type }) => type === "tcp")) {
      const tcp = { connect: () => Promise.resolve(1) };
      const verdict = await tcpProbe(
        { options: options.get(server), tcp, signal: new AbortController().signal } as never,
      );
      this.#checks[name] = { time: "", elapsedMs: 1, verdict };
    }
  }

  /** Runs a `baton` command, or `curl` for a path of the API, on this server. Returns the standard output. */
  async type(command: string): Promise<string> {
    const { stateDir, path } = this.config;
    await Deno.mkdir(stateDir, { recursive: true });
    const token = await writeToken(stateDir);
    const at = { host: "127.0.0.1", port: 0 };
    const agent = this.#source();
    const api = await serveStatus({ features: FEATURES, at, agent, token, stateDir, version: VERSION, names: [] });
    try {
      const [, route] = /^curl 127\.0\.0\.1:7711(\/\S*)$/.exec(command) ?? [];
      if (route !== undefined) return await (await fetch(new URL(route, api.url))).text();
      const [program, ...args] = command.replace(/^sudo /, "").split(" ");
      assert.equal(program, "baton", command);
      return (await baton([...args, "-c", path, "--url", api.url])).out;
    } finally {
      await api.close();
    }
  }

  #source() {
    const { world, server } = this;
    const read = () =>
      Promise.resolve({ server, nowMs: BEGIN_MS + world.nowMs, records: this.#history.records, missing: [] });
    const operations = operationsOf((request) => world.machine(server).deliver({ type: "operator", request })?.refused);
    return agentOf({
      view: () => this.#ages.view(),
      history: { read, why: (wanted) => findOutageReport(read, wanted, buildWhyReport) },
      operations: {
        ...operations,
        execute: (request) => operations.execute(request, server).finally(() => this.run(OPERATION_MS)),
      },
    });
  }

  #view(): AgentView {
    const { config, server } = this;
    const view = describeView(this.world.machine(server).engine!.view());
    const reached = view.witness?.reached ?? null;
    const time = new Date().toISOString();
    return {
      cluster: config.cluster,
      server,
      configDigest: config.digest,
      startedAt: time,
      view: { ...view, monitors: view.monitors.map((monitor) => ({ ...monitor, message: "" })) },
      tieBreakers: [],
      fence: null,
      witness: config.witness
        ? { name: config.witness.name, type: config.witness.type, reached, message: "", failure: null, latencyMs: 20 }
        : null,
      paths: [],
      checks: Object.fromEntries(Object.entries(this.#checks).map(([name, check]) => [name, { ...check!, time }])),
      modules: modulesOf(config),
      changes: this.#changes ?? {},
      reasons: [],
    };
  }
}

/** Runs `work` with the agent of `server`, after the cluster of this configuration has started. */
export async function withSimulated<Result>(
  text: string,
  server: string,
  work: (agent: SimulatedAgent) => Promise<Result>,
): Promise<Result> {
  let result!: Result;
  await inDirectory(async (directory) => {
    const path = join(directory, "cluster.yaml");
    await Deno.writeTextFile(path, `${text}state: state\n`);
    const agent = new SimulatedAgent(await openConfig(path), server);
    await agent.run(START_MS);
    result = await work(agent);
  });
  return result;
}
