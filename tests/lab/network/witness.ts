/**
 * The witness of the lab: one real etcd on a host of its own. It keeps its data when it is killed, as it must.
 *
 * @module
 */
import { join } from "node:path";
import { appendOutput, signalTo } from "../../kit/commands.ts";
import { sleep, until } from "../../kit/wait.ts";
import { WITNESS } from "./kinds.ts";
import type { Network } from "./network.ts";

const PORT = 2379;
/** The startup timeout. It takes about a second on an idle machine. */
const START_MS = 20_000;
/** The timeout of a request. */
const ANSWER_MS = 300;
const POLL_INTERVAL_MS = 20;

/** The client URL of the witness. */
export const WITNESS_URL = `http://${WITNESS.ip}:${PORT}`;

/** The etcd of one network. */
export class LabWitness {
  #process: Deno.ChildProcess | null = null;
  /** Resolves when its exit has been recorded. */
  #status: Promise<void> = Promise.resolve();

  constructor(private readonly network: Network, private readonly directory: string) {}

  /** Starts it unless it runs, and waits until it answers. */
  async start(): Promise<void> {
    if (await this.#ended()) this.#spawn();
    await until(`etcd answers: see ${this.#log}`, async () => {
      if (await this.answers()) return true;
      if (await this.#ended()) throw new Error(`etcd ended at its start: see ${this.#log}`);
    }, { withinMs: START_MS, everyMs: POLL_INTERVAL_MS });
  }

  /** kill -9. */
  async kill(): Promise<void> {
    if (!this.#process) return;
    signalTo(this.#process.pid, "SIGKILL");
    await this.#status;
  }

  /** SIGSTOP. */
  pause(): void {
    if (this.#process) signalTo(this.#process.pid, "SIGSTOP");
  }

  /** SIGCONT, and waits until it answers. */
  async resume(): Promise<void> {
    if (this.#process) signalTo(this.#process.pid, "SIGCONT");
    await this.start();
  }

  /** Returns whether it serves a linearizable read. The request is sent from where no cut affects it. */
  async answers(): Promise<boolean> {
    try {
      const response = await fetch(`${WITNESS_URL}/v3/kv/range`, {
        method: "POST",
        body: JSON.stringify({ key: btoa("up") }),
        signal: AbortSignal.timeout(ANSWER_MS),
      });
      await response.body?.cancel();
      return response.ok;
    } catch {
      return false;
    }
  }

  get #log(): string {
    return join(this.directory, "etcd.log");
  }

  /** Returns whether it has exited, also through a power failure of its host. */
  async #ended(): Promise<boolean> {
    // A very recent exit becomes known in the next turn of the event loop.
    await sleep(0);
    return this.#process === null;
  }

  #spawn(): void {
    const peers = "http://127.0.0.1:2380";
    const etcd = this.#process = new Deno.Command("ip", {
      args: [
        ...["netns", "exec", this.network.namespace(WITNESS.name), "etcd"],
        ...["--data-dir", join(this.directory, "etcd"), "--logger", "zap"],
        ...["--listen-client-urls", WITNESS_URL, "--advertise-client-urls", WITNESS_URL],
        ...["--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers],
        ...["--initial-cluster", `default=${peers}`],
      ],
      stdin: "null",
      stdout: "null",
      stderr: "piped",
    }).spawn();
    appendOutput(etcd.stderr, this.#log).catch(() => {});
    this.#status = etcd.status.then(() => {
      this.#process = null;
    });
  }
}
