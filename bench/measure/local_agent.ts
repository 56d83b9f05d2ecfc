/**
 * An agent of a benchmark: on loopback, with the real operating system, in its own directory.
 *
 * @module
 */
import { join } from "node:path";
import type { AgentView } from "../../core/agent/view.ts";
import { askDirectly } from "../../sandbox/demo/ask_directly.ts";
import { happensWithin } from "../../tests/kit/wait.ts";
import { Cluster, newKey } from "../../tests/kit/cluster.ts";
import { loopback, type LoopbackCluster } from "../../tests/kit/loopback.ts";
import { journalLinesIn } from "../../tests/kit/agents.ts";
import type { Machine } from "../../sandbox/demo/machine.ts";

/** The key of all clusters of the benchmarks. */
export const KEY = newKey();

/** The timeout for waits; far longer than anything that is measured. */
const WAIT_MS = 120_000;

/** A line of a journal. */
export interface Line {
  atMs: number;
  kind: string;
  code: string;
  level: string;
  group?: string;
  text: string;
}

/** A running agent. */
export class LocalAgent implements AsyncDisposable {
  readonly pid: number;
  readonly directory: string;
  #exitStatus: Promise<number> | undefined;

  private constructor(private readonly cluster: LoopbackCluster, private readonly machine: Machine) {
    [this.pid, this.directory] = [machine.pid!, machine.directory];
  }

  /** Starts it. `yaml` is `cluster.yaml` without the name of the cluster, the key and the state. */
  static async start(executable: string, server: string, yaml: string, env = {}): Promise<LocalAgent> {
    const cluster = await Cluster.on(loopback);
    const file = `cluster: bench\nkey: baton.key\nstate: state\n${yaml}`;
    const machine = await cluster.add(server, file, { key: KEY, env, command: [executable], isReal: true });
    // It is a session leader, as under a service manager.
    machine.startAs(["setsid", executable]);
    return new LocalAgent(cluster, machine);
  }

  /** Returns its status. Throws if it does not answer. */
  status(): Promise<AgentView> {
    return askDirectly(`${this.machine.statusUrl}/api/v1/status`, 10_000) as Promise<AgentView>;
  }

  /** Returns why it has exited or does not respond, with the end of its log; undefined if it responds. */
  async failure(): Promise<string | undefined> {
    const silence = await this.status().then(() => undefined, (error: Error) => `no answer: ${error.message}`);
    if (silence === undefined) return undefined;
    const why = this.machine.pid ? silence : `ended with status ${await (this.#exitStatus ??= this.machine.stop())}`;
    return [why, ...this.machine.log().trimEnd().split("\n").slice(-3).map((line) => line.slice(0, 200))].join(
      "\n    ",
    );
  }

  /** Runs a `baton` command on its server. Throws if that fails. */
  async runCommand(...args: string[]): Promise<void> {
    const { status, text } = await this.machine.ask(...args);
    if (status !== 0) throw new Error(`"baton ${args.join(" ")}" ended with ${status}: ${text}`);
  }

  /** Returns its journal. Unlike the status, this costs the agent nothing. */
  journal(): Line[] {
    return journalIn(join(this.directory, "state"));
  }

  /** Waits until the journal has `count` lines of a kind, and returns the last one. Throws if that takes too long. */
  async logged(kind: string, count = 1): Promise<Line> {
    const lines = () => this.journal().filter((line) => line.kind === kind);
    await happensWithin(WAIT_MS, () => !this.machine.pid || lines().length >= count, 250);
    if (lines().length >= count) return lines()[count - 1]!;
    throw new Error(
      `the agent has logged ${lines().length} of ${count} lines "${kind}":\n${this.machine.log().slice(-2_000)}`,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.machine.stop(20_000);
    await this.cluster.close();
  }
}

/** Returns the journal in a state directory; empty if there is none yet. */
export function journalIn(state: string): Line[] {
  return journalLinesIn(state)
    .map(({ time, kind, code, level, group, text }) => ({ atMs: Date.parse(time), kind, code, level, group, text }));
}

/** Returns when each group that is online on a server has come up. */
export function onlineSince(journal: readonly Line[]): number[] {
  const latest = new Map(
    journal.filter(({ kind }) => ["online", "lease-lost", "released"].includes(kind)).map((line) => [line.group, line]),
  );
  return [...latest.values()].filter(({ kind }) => kind === "online").map(({ atMs }) => atMs);
}
