/**
 * The fixture of the protocol tests: real servers on loopback, each in a temporary directory, and checks with options
 * as they are written in YAML.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import type { MonitorPlugin } from "../../../core/plugin/contract.ts";
import type { CheckContext } from "../../../core/plugin/check_context.ts";
import { parseOptions } from "../../../core/plugin/option_values.ts";
import type { Verdict } from "../../../core/plugin/verdict.ts";
import { createBench, type TestBench } from "../../integration/conformance/bench.ts";
import { sleep, until } from "../../kit/wait.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";

export const PASSWORD = "correct-horse";
/** Runs a program without root, which the databases refuse. */
export const AS_NOBODY: readonly string[] = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"];

type Written = Record<string, unknown>;

export class ServerFixture<Options> implements AsyncDisposable {
  readonly port: number = freePort();
  readonly #parts = new AsyncDisposableStack();
  #server: Deno.ChildProcess | undefined;

  private constructor(
    private readonly plugin: MonitorPlugin<Options>,
    private readonly bench: TestBench,
    readonly directory: string,
  ) {
    this.#parts.use(bench);
    this.#parts.defer(() => Deno.remove(directory, { recursive: true }));
    this.#parts.defer(() => this.stop());
  }

  static async create<Options>(plugin: MonitorPlugin<Options>): Promise<ServerFixture<Options>> {
    return new ServerFixture(plugin, await createBench(), await Deno.makeTempDir());
  }

  /** Runs a command in the server's directory, and returns its output. */
  async run(...[program, ...args]: string[]): Promise<string> {
    const { success, stdout, stderr } = await new Deno.Command(program!, { args, cwd: this.directory }).output();
    assert.ok(success, new TextDecoder().decode(stderr));
    return new TextDecoder().decode(stdout).trim();
  }

  /** Creates a self-signed P-256 certificate for 127.0.0.1, and returns its path. */
  async certificate(): Promise<string> {
    const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key";
    await this.run(
      ...`openssl req -x509 ${key} -out tls.crt -subj /CN=lab -addext subjectAltName=IP:127.0.0.1`.split(" "),
    );
    return join(this.directory, "tls.crt");
  }

  /** Writes a password file, and returns the value of the option. */
  async secret(name: string, text: string): Promise<string> {
    await Deno.writeTextFile(join(this.bench.folder, name), `${text}\n`, { mode: 0o600 });
    return `file:${name}`;
  }

  start(...command: string[]): void {
    const args = ["-c", 'exec "$@" >>log 2>&1', "sh", ...command];
    this.#server = new Deno.Command("sh", { args, cwd: this.directory, stdin: "null" }).spawn();
  }

  async stop(): Promise<void> {
    await this.#server?.[Symbol.asyncDispose]();
    this.#server = undefined;
  }

  /** Pauses the server's processes until the result is disposed of. */
  freeze(): Disposable {
    this.#server!.kill("SIGSTOP");
    return { [Symbol.dispose]: () => this.#server!.kill("SIGCONT") };
  }

  /** Returns the lines that the server logs during 20 checks, which all have this outcome. */
  async loggedBy(outcome: string, written: Written = {}): Promise<string[]> {
    const log = (): Promise<string> => Deno.readTextFile(join(this.directory, "log"));
    const { length } = await log();
    for (let count = 0; count < 20; count++) await this.expect(outcome, written);
    return (await log()).slice(length).split("\n").filter(Boolean);
  }

  async check(written: Written, more: Partial<CheckContext<Options>> = {}): Promise<Verdict> {
    const place = "url" in written ? {} : { host: "127.0.0.1", port: this.port };
    const { values, problems } = parseOptions(this.plugin.options, { ...place, ...written }, {
      baseDir: this.bench.folder,
    });
    assert.deepEqual([...problems, ...this.plugin.validate?.(values as Options) ?? []], []);
    const verdict = await this.plugin.check({ ...this.bench.context(values as Options), ...more });
    assert.ok(!verdict.message.includes(PASSWORD), verdict.message);
    return verdict;
  }

  /** Asserts the outcome of one check: `normal`, or status and symptom. */
  async expect(outcome: string, written: Written = {}): Promise<void> {
    const verdict = await this.check(written);
    assert.equal(outcomeOf(verdict), outcome, `${JSON.stringify(written)}: ${JSON.stringify(verdict)}`);
  }

  async until(outcome: string, written: Written = {}): Promise<void> {
    await until(
      outcome,
      async () => outcomeOf(await sleep(50).then(() => this.check(written))) === outcome,
      { withinMs: 60_000 },
    );
  }

  /** Runs an agent until this monitor passes. */
  async passesInAgent(monitor: Written): Promise<void> {
    await using cluster = await Cluster.on(loopback);
    const password = String(monitor.password).replace(/^file:/, () => `file:${this.bench.folder}/`);
    const file = {
      cluster: "lab",
      state: "state",
      servers: { a: { interconnect: `127.0.0.1:${freePort()}` } },
      groups: { main: { resources: { app: { type: "script", start: ["true"], stop: ["true"] } } } },
      monitors: { db: { port: this.port, interval: "1s", ...monitor, password } },
    };
    const machine = await cluster.add("a", JSON.stringify(file), { env: { AWS_EC2_METADATA_DISABLED: "true" } });
    machine.start("--no-power");
    await until("the agent logs in", async () => JSON.stringify(await machine.status()).includes("answers queries"), {
      withinMs: 30_000,
      everyMs: 200,
      describeFailure: () => cluster.logs(),
    });
    await machine.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#parts.disposeAsync();
  }
}

function outcomeOf({ status, symptom = "" }: Verdict): string {
  return `${status} ${symptom}`.trim();
}

/** Forwards connections from another address, because the server counts no errors for 127.0.0.1. */
export async function relayFrom(localAddress: string, port: number): Promise<{ port: number } & AsyncDisposable> {
  const server = createServer((client) => {
    pipeline(client, connect({ host: "127.0.0.1", port, localAddress }), client, () => {});
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    port: (server.address() as AddressInfo).port,
    [Symbol.asyncDispose]: async () => void await once(server.close(), "close"),
  };
}
