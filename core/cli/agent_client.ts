/**
 * The command line's client for the HTTP API of a running agent. It finds the agent's address, authenticates with a
 * token, and turns failed requests into messages for the operator.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { IncomingMessage } from "node:http";
import type { AgentStatus, AllStatuses, Took } from "../agent/operations.ts";
import { isTimeout } from "../base/deadline.ts";
import { DEFAULT_STATUS_PORT } from "../base/default_port.ts";
import { directRequest } from "../base/direct_request.ts";
import { duration } from "../base/durations.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { isLoopback } from "../base/ip_address.ts";
import { plainValue } from "../base/plain_text.ts";
import { isThisMachine, reachableHost } from "../compat/open_status.ts";
import type { ClusterConfig } from "../config/config.ts";
import { stateDirIn, topLevelValue } from "../config/load.ts";
import { ConfigError } from "../config/problem.ts";
import { tokenPath } from "../http/tokens.ts";
import { tcpConnect } from "../plugin/tcp.ts";
import { printToStderr, UsageError, WorkError } from "./command.ts";
import { configPath, openConfig } from "./config_file.ts";
import type { Options } from "./options.ts";
import { trustFile } from "./trust.ts";
import { WaitReporter } from "./waiting.ts";

/** The default timeout of a request. */
const TIMEOUT_MS = 5_000;
/** A longer timeout for the request that makes the agent query the other servers. */
const STATUSES_WAIT = { timeoutMs: 10_000, what: "all servers to report their status" } as const;

/** The environment variable with a token from `baton token`, for agents on other machines. */
const TOKEN_VARIABLE = "BATON_TOKEN";

/** The maximum number of characters shown from an unexpected response. */
const MAX_SHOWN_CHARS = 500;

/** The timeout of a request, and what the "Waiting for ..." message names if the request is slow. */
interface WaitOptions {
  timeoutMs?: number;
  what?: string;
}

/** The status of an agent. */
export type Status = AgentStatus;

/** The response to an accepted operation. */
export interface OperationAnswer {
  /** The server that executes it. */
  on?: string;
  /** For a dry run: how long the group's latest start and stop took. */
  took?: Took;
  /** For a dry run: the dependent units that would be stopped. */
  dependents?: string[];
}

/** A client for the HTTP API of one agent. */
export class AgentClient {
  /** When this client was created, as ISO 8601 wall-clock time. */
  readonly since = new Date().toISOString();
  /** True if the agent seems to have exited: it dropped a connection, or refuses connections after having responded. */
  gone = false;
  /** True once the agent has sent any response. */
  answered = false;

  /** `file` is the `cluster.yaml` that names the endpoint and the state directory. */
  private constructor(
    readonly url: string,
    readonly waiting: WaitReporter,
    readonly stateDir?: string,
    private readonly file?: string,
  ) {}

  /**
   * Returns a client for the agent at `--url`, or else for the one that this server's configuration names. `quiet`
   * suppresses the "Waiting for ..." messages.
   */
  static async find(options: Options, quiet = options.boolean("json")): Promise<AgentClient> {
    const waiting = new WaitReporter(quiet);
    const at = urlOption(options);
    if (at !== undefined) {
      // If a configuration is given too, its state directory holds the operator's token.
      const named = options.string("config");
      if (named === undefined) return new AgentClient(at, waiting);
      return new AgentClient(at, waiting, (await AgentClient.#locate(named, waiting, at)).stateDir, named);
    }
    const path = await configPath(options.string("config"));
    const { url, stateDir } = await AgentClient.#locate(path, waiting);
    return new AgentClient(url, waiting, stateDir, path);
  }

  /** Returns the agent on this server that runs `config`, or the one at `--url`. */
  static of(config: ClusterConfig, options: Options): AgentClient {
    const { url, stateDir } = locationOf(config);
    return new AgentClient(urlOption(options) ?? url, new WaitReporter(options.boolean("json")), stateDir, config.path);
  }

  /**
   * Returns the URL and state directory of the agent that a configuration names. This also works for an invalid or
   * unreadable configuration, provided that an agent responds there.
   */
  static async #locate(path: string, waiting: WaitReporter, at?: string): Promise<AgentLocation> {
    try {
      return locationOf(await openConfig(path));
    } catch (configError) {
      if (!(configError instanceof ConfigError)) throw configError;
      const text = await Deno.readTextFile(path).catch((error: Error) => error);
      const location = locationFromText(typeof text === "string" ? text : "", path);
      const url = at ?? location.url;
      await new AgentClient(url, waiting).status().catch(() => {
        throw configError;
      });
      // Don't warn about a file that this account merely lacks permission to read.
      if (!(text instanceof Deno.errors.PermissionDenied)) {
        printToStderr(
          `warning: ${configError.toString().split("\n")[0]}; the agent at ${url} is still running with the previous ` +
            "configuration; fix the configuration file",
        );
      }
      return { url, stateDir: location.stateDir };
    }
  }

  async status(): Promise<Status> {
    const answer = await this.#read("/api/v1/status");
    const { status, text } = answer;
    if (status === 401 || status === 429) return this.#parseResponse(answer) as never;
    const body = parseJsonObject(text);
    if (status !== 200 || body === undefined) {
      const excerpt = text.length > MAX_SHOWN_CHARS ? `${text.slice(0, MAX_SHOWN_CHARS)} ...` : text;
      throw new WorkError(
        `the agent at ${this.url} responded with HTTP status ${status}: ${excerpt}`,
        FAULT_CODES.noAgent,
      );
    }
    return body as unknown as Status;
  }

  /** Returns the status of every server that the agent reaches. Throws a {@linkcode WorkError}. */
  async statuses(): Promise<AllStatuses> {
    return await this.get("/api/v1/statuses", STATUSES_WAIT) as AllStatuses;
  }

  /**
   * Requests an operation (`core/operations/table.ts`). Throws a {@linkcode WorkError} with the reason when it is
   * refused.
   */
  async operate(operation: string, fields: Readonly<Record<string, unknown>>): Promise<OperationAnswer> {
    return await this.post(operation, fields) as OperationAnswer;
  }

  /**
   * Returns the complete state of the agent's engine (`core/cluster/state_text.ts`). Throws a {@linkcode WorkError}.
   */
  async engineState(): Promise<Record<string, unknown>> {
    return await this.get("/api/v1/state") as Record<string, unknown>;
  }

  /** Gets a route that requires an `operate` token. Throws a {@linkcode WorkError}. */
  async get(path: string, wait: WaitOptions = {}): Promise<unknown> {
    return this.#parseResponse(
      await this.#send(path, { method: "GET", headers: await this.#authorization(), ...wait }),
    );
  }

  /** Gets a route that any token may read. Throws a {@linkcode WorkError}. */
  async read(path: string, wait: WaitOptions = {}): Promise<unknown> {
    return this.#parseResponse(await this.#read(path, wait));
  }

  /** Requests a route that any token may read. On the agent's own server, this usually needs no token. */
  async #read(path: string, wait: WaitOptions = {}): Promise<AgentResponse> {
    const hasEnvToken = Deno.env.get(TOKEN_VARIABLE) !== undefined;
    const send = (headers = {}) => this.#send(path, { method: "GET", headers, ...wait });
    const answer = await send(hasEnvToken ? await this.#authorization() : {});
    // The agent's own token is sent only if it is needed.
    const needed = answer.status === 401 || answer.status === 429;
    return needed && !hasEnvToken && this.stateDir !== undefined ? await send(await this.#authorization()) : answer;
  }

  /** Posts to `/api/v1/operations/NAME` and returns the response. Throws a {@linkcode WorkError} if it is refused. */
  async post(operation: string, fields: Readonly<Record<string, unknown>>, wait: WaitOptions = {}): Promise<unknown> {
    const headers = { ...await this.#authorization(), "Content-Type": "application/json" };
    const body = JSON.stringify({ ...fields, by: operator() });
    const answer = await this.#send(`/api/v1/operations/${operation}`, { method: "POST", headers, body, ...wait });
    return this.#parseResponse(answer);
  }

  /** Returns the requested data. Throws a {@linkcode WorkError} with the reason when the request was refused. */
  #parseResponse({ status, text }: AgentResponse): Record<string, unknown> {
    const answer = parseJsonObject(text);
    if (status === 200 && answer !== undefined) return answer;
    const error = answer?.["error"];
    const why = answer?.["why"];
    const message = typeof error === "string" ? error : `the agent at ${this.url} responded with HTTP status ${status}`;
    throw new WorkError(message, FAULT_CODES.refused, why === undefined ? {} : { why });
  }

  async #authorization(): Promise<Record<string, string>> {
    const { protocol, hostname } = new URL(this.url);
    const host = hostname.replace(/^\[|\]$/g, "");
    // An address of this machine may be a floating one that moves to another server. So it gets only the local agent's
    // token, which is valid nowhere else.
    const here = isLoopback(host) || (!Deno.env.has(TOKEN_VARIABLE) && isThisMachine(host));
    if (protocol === "http:" && !here) {
      throw new UsageError(`refusing to send a token to ${hostname} without encryption; use --url https://...`);
    }
    return { Authorization: `Bearer ${Deno.env.get(TOKEN_VARIABLE) ?? await this.#token()}` };
  }

  async #token(): Promise<string> {
    if (this.stateDir === undefined || this.file === undefined) {
      throw new UsageError(
        "this command requires a token: run it on the server itself with -c FILE, so that it can read the " +
          `agent's token file, or use --url and set ${TOKEN_VARIABLE} to an API token (see baton help token)`,
      );
    }
    const path = tokenPath(this.stateDir);
    let token: string;
    let owner: Deno.FileInfo;
    try {
      [token, owner] = await Promise.all([Deno.readTextFile(path), Deno.stat(path)]);
    } catch (error) {
      // The agent writes the token when it starts. If no agent is running, this throws the more useful message.
      await this.#send("/healthz", { method: "GET" });
      throw new WorkError(
        `cannot read the operator token ${path} (${(error as Error).message}); check that the agent is running ` +
          "on this server, and run the command as root (sudo) or as the agent's user",
        FAULT_CODES.noAgent,
      );
    }
    // The configuration says where to send the token, so it must be writable only by accounts that could read the token
    // anyway.
    await trustFile(this.file, owner);
    return token.trim();
  }

  async #send(path: string, request: Omit<AgentRequest, "timeoutMs"> & WaitOptions): Promise<AgentResponse> {
    const { timeoutMs = TIMEOUT_MS, what = `the agent at ${this.url}`, ...rest } = request;
    try {
      const answer = await this.waiting.for(what, () => requestAgent(`${this.url}${path}`, { ...rest, timeoutMs }));
      this.answered = true;
      return answer;
    } catch (error) {
      const changes = request.method === "POST";
      this.gone = isClosed(error) || (this.answered && isRefused(error));
      throw new WorkError(
        await noResponseMessage(this.url, error, { waitedMs: timeoutMs, changes }),
        FAULT_CODES.noAgent,
      );
    }
  }
}

function urlOption(options: Options): string | undefined {
  const url = options.string("url");
  if (url === undefined || /^https?:$/.test(URL.parse(url)?.protocol ?? "")) return url?.replace(/\/+$/, "");
  throw new UsageError(`--url ${url}: expected a URL such as http://127.0.0.1:7711`);
}

/** Returns the name of the person who types the command. */
function operator(): string {
  return Deno.env.get("SUDO_USER") ?? Deno.env.get("USER") ?? Deno.env.get("USERNAME") ?? "operator";
}

/** Returns true if the other end closed the connection during the request. */
function isClosed(error: unknown): boolean {
  const { code = "", message = "" } = error as { code?: string; message?: string };
  return code === "ECONNRESET" || code === "EPIPE" || message === TRUNCATED_MESSAGE;
}

function isRefused(error: unknown): boolean {
  return (error as { code?: string }).code === "ECONNREFUSED";
}

/** Parses a JSON object. Returns undefined for any other text. */
function parseJsonObject(text: string): Record<string, unknown> | undefined {
  try {
    // Strip control characters: the text goes to a terminal, and any program may be listening on the agent's port.
    const value: unknown = plainValue(JSON.parse(text));
    return typeof value === "object" && value !== null ? value as Record<string, unknown> : undefined;
  } catch {
    return undefined;
  }
}

// Sends requests to an agent's endpoint, never through a proxy, which could read the operator's token.

/** An HTTP request to an agent. */
interface AgentRequest {
  method: "GET" | "POST";
  headers?: Record<string, string>;
  body?: string;
  timeoutMs: number;
}

/** An agent's HTTP response. */
interface AgentResponse {
  status: number;
  text: string;
}

/** The maximum size of a response: far more than the status of 32 servers with drop-ins. */
const MAX_ANSWER_BYTES = 64 * 1024 * 1024;

/** The error message for a truncated response. */
const TRUNCATED_MESSAGE = "the connection closed before the response was complete";

/**
 * Sends a request without following redirects. Rejects with a `TimeoutError` if the response is not complete in time.
 */
export async function requestAgent(url: string, { timeoutMs, body, ...options }: AgentRequest): Promise<AgentResponse> {
  const signal = AbortSignal.timeout(timeoutMs);
  const length = body === undefined ? {} : { "Content-Length": String(Buffer.byteLength(body)) };
  const headers = { "User-Agent": "baton", ...length, ...options.headers };
  try {
    return await new Promise((resolve, reject) => {
      const request = directRequest(url, { ...options, headers, signal }, (response) => {
        read(response, resolve, (error) => {
          request.destroy();
          reject(error);
        });
      });
      request.on("error", reject);
      request.end(body);
    });
  } catch (error) {
    throw signal.aborted ? signal.reason : error;
  }
}

function read(response: IncomingMessage, resolve: (answer: AgentResponse) => void, reject: (error: Error) => void) {
  const parts: Buffer[] = [];
  let bytes = 0;
  response.on("error", reject);
  response.on("data", (part: Buffer) => {
    bytes += part.length;
    parts.push(part);
    if (bytes > MAX_ANSWER_BYTES) {
      reject(new Error(`the response is larger than ${MAX_ANSWER_BYTES / 1024 / 1024} MiB`));
    }
  });
  response.on("end", () => {
    // The runtime of trial executables never sets `complete`, so also compare the length.
    const whole = response.complete || bytes === Number(response.headers["content-length"]);
    if (!whole) return reject(new Error(TRUNCATED_MESSAGE));
    resolve({ status: response.statusCode ?? 0, text: Buffer.concat(parts).toString() });
  });
  response.on("close", () => reject(new Error(TRUNCATED_MESSAGE)));
}

/** The URL of an agent, and its state directory. */
interface AgentLocation {
  url: string;
  stateDir: string;
}

/**
 * Extracts the agent's location from an invalid configuration, because a typo must not keep anyone from operating the
 * agent.
 */
export function locationFromText(text: string, path: string): AgentLocation {
  return {
    url: `http://${topLevelValue(text, "status") ?? `127.0.0.1:${DEFAULT_STATUS_PORT}`}`,
    stateDir: stateDirIn(text, path),
  };
}

function locationOf({ status, stateDir }: Pick<ClusterConfig, "status" | "stateDir">): AgentLocation {
  const host = reachableHost(status.host);
  return { url: `http://${host.includes(":") ? `[${host}]` : host}:${status.port}`, stateDir };
}

// Explains why an agent does not respond: either none is running, or its process is stopped (SIGSTOP) or hangs. The
// kernel accepts connections for a stopped process, and a timeout alone does not distinguish the cases. But the first
// needs a start, and the second has to be resumed.

/** The timeout of the connection that tests whether the port is open. */
const CONNECT_TIMEOUT_MS = 1_000;

/** A request that got no response. */
interface UnansweredRequest {
  /** How long the client waited. */
  waitedMs: number;
  /** True if the request would have changed something. */
  changes: boolean;
}

/**
 * Returns a message, without a full stop, on why `url` did not respond and what to do. `thrown` is the request's error.
 */
export async function noResponseMessage(
  url: string,
  thrown: unknown,
  { waitedMs, changes }: UnansweredRequest,
): Promise<string> {
  const timedOut = isTimeout(thrown);
  if (!timedOut || !await listens(url)) {
    const cause = thrown instanceof Error ? thrown.message : String(thrown);
    return `no agent responds at ${url} (${cause}); check that the agent (\`baton run\`) is running there`;
  }
  return `${url} accepts connections but did not respond within ${duration(waitedMs)}` +
    `${changes ? ", so it is not known whether the request was carried out" : ""}. If the agent process is ` +
    "stopped (state T in \`ps\`), resume it with \`kill -CONT PID\`; if it hangs, restart it. Its groups stop " +
    "when their leases expire, and another server may take them over";
}

async function listens(url: string): Promise<boolean> {
  const { hostname, port, protocol } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, "");
  const number = port !== "" ? Number(port) : protocol === "https:" ? 443 : 80;
  try {
    await tcpConnect(host, number, AbortSignal.timeout(CONNECT_TIMEOUT_MS));
    return true;
  } catch {
    return false;
  }
}
