/**
 * Observes a cluster from outside: what its agents report, which server serves its clients, and when its processes act.
 *
 * @module
 */
import { connectTcp } from "../../../core/base/connect.ts";
import type { Brief } from "../../../core/status/brief.ts";
import { ask } from "../../kit/ask.ts";
import { nowMs } from "../../kit/commands.ts";
import { Loops } from "../../kit/loops.ts";
import { queryAgent } from "../services/agent.ts";
import type { Backend } from "./backend.ts";
import type { Group } from "./groups.ts";
import type { Region } from "./region.ts";
import type { Run, Sample } from "./record.ts";

const SAMPLE_INTERVAL_MS = 500;
const ANSWER_MS = 1_000;
/** A periodic job counts as served if it has acted within this time. */
const PERIOD_MS = 3_000;
/** A cluster is healthy when it has looked so for this long. */
const STEADY_MS = 2_500;
/** The problems that only an operator ends, and that leave the verdict OK. */
const REQUESTS = ["group-stopped", "group-frozen", "server-drained", "monitor-suspended"];
/** This warning lasts an hour by design. */
const LASTING = "recovery-loop";

/** The observer. Its times are those of {@linkcode nowMs}. */
export class Watch implements AsyncDisposable {
  readonly samples: Sample[] = [];
  readonly #loops = new Loops();

  constructor(
    private readonly backend: Backend,
    private readonly groups: readonly Group[],
    private readonly hasAgents: boolean,
    private readonly region?: Region,
  ) {
    this.#loops.repeat(SAMPLE_INTERVAL_MS, () => this.#sample());
  }

  /** Returns the server that served a group in the latest sample. */
  servedBy(group: string): string | undefined {
    return this.samples.at(-1)?.served[group];
  }

  /** Returns why the cluster has not been healthy for some seconds since `sinceMs`; undefined if it has. */
  unhealthy(sinceMs: number): string | undefined {
    const first = this.samples.findLastIndex(({ atMs }) => atMs < this.samples.at(-1)!.atMs - STEADY_MS);
    if ((this.samples[first]?.atMs ?? 0) <= sinceMs) return "it has not been observed for long enough";
    return this.samples.slice(first).map((sample) => this.#flaw(sample)).findLast((flaw) => flaw !== undefined);
  }

  /** Returns all processes that have acted, the oldest first. */
  async runs(): Promise<Run[]> {
    const runs = new Map<string, Run>();
    for (const line of await this.backend.acts()) {
      const [group = "", role = "", server = "", id, ms, phase, lostLines] = line.split(" ");
      const key = `${server} ${id}`;
      if (!runs.has(key)) runs.set(key, { group, role, server, actsMs: [], phase: "working" });
      runs.get(key)!.actsMs.push(Number(ms));
      runs.get(key)!.phase = phase as Run["phase"];
      if (Number(lostLines) > 0) runs.get(key)!.lostLines = Number(lostLines);
    }
    return [...runs.values()];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loops[Symbol.asyncDispose]();
  }

  #flaw({ agents, served }: Sample): string | undefined {
    if (!this.hasAgents) return this.groups.every(({ name }) => name in served) ? undefined : "not all are served";
    for (const { name: server } of this.backend.guests.all) {
      const agent = agents[server];
      if (agent === undefined) return `the agent on ${server} does not answer`;
      const problem = agent.problems.find(({ kind, severity }) =>
        severity === "notice" ? REQUESTS.includes(kind) : kind !== LASTING
      );
      if (problem) return `${server} reports ${problem.kind}: ${problem.what}`;
      for (const { name, state, active, readyStandbys } of agent.groups) {
        if (state !== "online" || readyStandbys.length === 0) return `${server} has ${name} ${state}, or no standby`;
        if (served[name] !== active) return `${name} is online on ${active}, but served by ${served[name] ?? "nobody"}`;
      }
    }
    return undefined;
  }

  async #sample(): Promise<void> {
    const [atMs, leadsTo] = [nowMs(), this.region?.target()?.name];
    const [agents, served] = await Promise.all([
      answers(
        this.backend.guests.all.filter(({ isOn }) => isOn && this.hasAgents),
        (guest) => queryAgent<Brief>(guest, "summary", ANSWER_MS),
      ),
      answers(this.groups, (group) => group.shape.isPeriodic ? this.#actor(group) : this.#responder(group)),
    ]);
    this.samples.push({ atMs, agents, served, ...leadsTo && { leadsTo } });
  }

  #responder(group: Group): Promise<string> {
    const addresses = this.region?.destinations() ?? this.backend.addressesOf(group);
    return Promise.any(addresses.map((address) => responder(address, group.port)));
  }

  async #actor({ name }: Group): Promise<string | undefined> {
    const sinceMs = Date.now() - PERIOD_MS;
    return (await this.runs()).findLast(({ group, actsMs }) => group === name && actsMs.at(-1)! > sinceMs)?.server;
  }
}

/** Queries all at once, and returns the responses that came, by name. */
async function answers<Asked extends { name: string }, Answer>(
  all: readonly Asked[],
  question: (asked: Asked) => Promise<Answer | undefined>,
): Promise<Record<string, Answer>> {
  const entries = await Promise.all(all.map(async (one) => [one.name, await question(one).catch(() => undefined)]));
  return Object.fromEntries(entries.filter(([, answer]) => answer !== undefined));
}

/** Returns the name of the server that serves at an address. Throws if none does. */
async function responder(address: string, port: number): Promise<string> {
  using connection = await connectTcp(address, port, AbortSignal.timeout(ANSWER_MS));
  const answer = await ask(connection, new TextEncoder().encode("GET / HTTP/1.0\r\n\r\n"), [/n\d\n$/], ANSWER_MS);
  const server = /^HTTP\/1.0 200 .*(n\d)\n$/s.exec(answer)?.[1];
  if (server === undefined) throw new Error(answer);
  return server;
}
