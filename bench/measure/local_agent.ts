/**
 * Runs a real agent on loopback, in its own directory.
 *
 * @module
 */
import { join } from "node:path";
import type { AgentView } from "../../core/agent/view.ts";
import { askDirectly } from "../../sandbox/demo/ask_directly.ts";
import { freePort } from "../../sandbox/demo/ports.ts";
import { run, signalTo } from "../../tests/kit/commands.ts";
import { happensWithin } from "../../tests/kit/wait.ts";

/** The key of all clusters of the benchmarks. */
export const KEY = crypto.getRandomValues(new Uint8Array(32)).toHex();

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
  readonly #ended: Promise<unknown>;
  #status: Deno.CommandStatus | undefined;

  private constructor(
    private readonly child: Deno.ChildProcess,
    readonly directory: string,
    private readonly port: number,
    private readonly executable: string,
  ) {
    this.#ended = child.status.then((status) => this.#status = status);
  }

  /** Starts it. `yaml` is `cluster.yaml` without the name of the cluster, the key and the state. */
  static async start(executable: string, server: string, yaml: string, env = {}): Promise<LocalAgent> {
    const [directory, port] = [await Deno.makeTempDir({ prefix: "baton-bench-" }), freePort()];
    await Deno.writeTextFile(join(directory, "baton.key"), KEY, { mode: 0o600 });
    await Deno.writeTextFile(join(directory, "cluster.yaml"), `cluster: bench\nkey: baton.key\nstate: state\n${yaml}`);
    const words = ["run", "-c", "cluster.yaml", "--server", server, "--no-power", "--status", `127.0.0.1:${port}`];
    // It is a session leader, as under a service manager.
    const args = ["-c", 'exec setsid "$@" 2>agent.log', "sh", executable, ...words];
    return new LocalAgent(
      new Deno.Command("sh", { args, cwd: directory, env, stdin: "null" }).spawn(),
      directory,
      port,
      executable,
    );
  }

  get pid(): number {
    return this.child.pid;
  }

  /** Returns its status. Throws if it does not answer. */
  status(): Promise<AgentView> {
    return askDirectly(`http://127.0.0.1:${this.port}/api/v1/status`, 10_000) as Promise<AgentView>;
  }

  /** Returns why it has exited or does not respond, with the end of its log; undefined if it responds. */
  async failure(): Promise<string | undefined> {
    const silence = await this.status().then(() => undefined, (error: Error) => `no answer: ${error.message}`);
    if (silence === undefined) return undefined;
    const why = this.#status ? `ended with ${this.#status.signal ?? `status ${this.#status.code}`}` : silence;
    const log = await Deno.readTextFile(join(this.directory, "agent.log"));
    return [why, ...log.trimEnd().split("\n").slice(-3).map((line) => line.slice(0, 200))].join("\n    ");
  }

  /** Runs a `baton` command on its server. Throws if that fails. */
  async runCommand(...args: string[]): Promise<void> {
    await run([
      this.executable,
      ...args,
      "-c",
      join(this.directory, "cluster.yaml"),
      "--url",
      `http://127.0.0.1:${this.port}`,
    ]);
  }

  /** Returns its journal. Unlike the status, this costs the agent nothing. */
  journal(): Line[] {
    return journalIn(join(this.directory, "state"));
  }

  /** Waits until the journal has `count` lines of a kind, and returns the last one. Throws if that takes too long. */
  async logged(kind: string, count = 1): Promise<Line> {
    const lines = () => this.journal().filter((line) => line.kind === kind);
    await happensWithin(WAIT_MS, () => this.#status !== undefined || lines().length >= count, 250);
    if (lines().length >= count) return lines()[count - 1]!;
    const log = await Deno.readTextFile(join(this.directory, "agent.log"));
    throw new Error(`the agent has logged ${lines().length} of ${count} lines "${kind}":\n${log.slice(-2_000)}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    signalTo(this.pid, "SIGTERM");
    const timer = setTimeout(() => signalTo(this.pid, "SIGKILL"), 20_000);
    await this.#ended;
    clearTimeout(timer);
    await Deno.remove(this.directory, { recursive: true });
  }
}

/** Returns the journal in a state directory; empty if there is none yet. */
export function journalIn(state: string): Line[] {
  let text = "";
  try {
    text = Deno.readTextFileSync(join(state, "journal.jsonl"));
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
  return text.split("\n").slice(0, -1).map((line) => JSON.parse(line))
    .map(({ time, kind, code, level, group, text }) => ({ atMs: Date.parse(time), kind, code, level, group, text }));
}

/** Returns when each group that is online on a server has come up. */
export function onlineSince(journal: readonly Line[]): number[] {
  const latest = new Map(
    journal.filter(({ kind }) => ["online", "lease-lost", "released"].includes(kind)).map((line) => [line.group, line]),
  );
  return [...latest.values()].filter(({ kind }) => kind === "online").map(({ atMs }) => atMs);
}
