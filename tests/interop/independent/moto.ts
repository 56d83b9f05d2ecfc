/**
 * Starts a separate moto server (a third-party mock of AWS) for each test, on a free loopback port.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { pythonEnv } from "./python_env.ts";
import { happensWithin } from "../../kit/wait.ts";
import { getDirectly } from "../../../sandbox/demo/ask_directly.ts";

/** A running moto. */
export interface Moto extends AsyncDisposable {
  /** `http://127.0.0.1:PORT`. */
  readonly url: string;
  /** The environment of a client of the AWS SDK or CLI; moto takes any credentials. */
  readonly env: Record<string, string>;
}

export const REGION = "ap-northeast-1";

/** The startup timeout. It takes about 2 s on an idle machine. */
const START_MS = 60_000;
/** The polling interval during the start. */
const POLL_INTERVAL_MS = 50;
/** Another process may take a free port before moto binds it, but hardly three times. */
const STARTS = 3;
const SERVER = fileURLToPath(new URL("./moto_server.py", import.meta.url));
/** How many characters of its last output are kept for an error message. */
const KEPT = 2_000;

/** Starts moto and waits until it answers. `env`: for `moto_server.py`. */
export async function startMoto(env: Readonly<Record<string, string>> = {}): Promise<Moto> {
  const { python } = await pythonEnv();
  let output = "";
  for (let start = 0; start < STARTS; start++) {
    const port = freePort();
    const server = new MotoProcess(python, port, env);
    if (await server.answers()) return server;
    await server[Symbol.asyncDispose]();
    output = server.output;
  }
  throw new Error(`moto did not start within ${START_MS / 1_000} s; it said: ${output.trim()}`);
}

class MotoProcess implements Moto {
  readonly url: string;
  readonly env: Record<string, string>;
  output = "";
  readonly #process: Deno.ChildProcess;
  readonly #outputRead: Promise<void>;
  #ended = false;

  constructor(python: string, port: number, env: Readonly<Record<string, string>>) {
    this.url = `http://127.0.0.1:${port}`;
    this.env = clientEnv(this.url);
    this.#process = new Deno.Command(python, {
      args: [SERVER, "-H", "127.0.0.1", "-p", String(port)],
      // Loading the default AMIs is 60 % of its start time, and no test needs them.
      env: { MOTO_EC2_LOAD_DEFAULT_AMIS: "false", PYTHONUNBUFFERED: "1", ...env },
      stdin: "null",
      stdout: "null",
      stderr: "piped",
    }).spawn();
    this.#outputRead = this.#listen();
  }

  /** True once it answers; false when it has exited or does not answer in time. */
  async answers(): Promise<boolean> {
    const isOk = () =>
      getDirectly(`${this.url}/moto-api/data.json`, 5_000).then(({ status }) => status === 200, () => false);
    return await happensWithin(START_MS, () => this.#ended || isOk(), POLL_INTERVAL_MS) && !this.#ended;
  }

  async #listen(): Promise<void> {
    for await (const text of this.#process.stderr.pipeThrough(new TextDecoderStream())) {
      this.output = (this.output + text).slice(-KEPT);
    }
    this.#ended = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      this.#process.kill("SIGKILL");
    } catch {
      // It has already exited.
    }
    await this.#process.status;
    await this.#outputRead;
  }
}

/** Returns the environment for a client of `endpoint`, with fake keys and none of the user's own AWS settings. */
export function clientEnv(endpoint: string): Record<string, string> {
  const nothing = Deno.build.os === "windows" ? "NUL" : "/dev/null";
  return {
    AWS_ENDPOINT_URL_EC2: endpoint,
    AWS_REGION: REGION,
    AWS_DEFAULT_REGION: REGION,
    AWS_ACCESS_KEY_ID: "AKIAINDEPENDENTTEST",
    AWS_SECRET_ACCESS_KEY: "not-a-secret",
    AWS_SESSION_TOKEN: "",
    AWS_PROFILE: "",
    AWS_CONFIG_FILE: nothing,
    AWS_SHARED_CREDENTIALS_FILE: nothing,
    AWS_EC2_METADATA_DISABLED: "true",
  };
}
