/**
 * Opens the listeners of the agent's HTTP API (the status endpoint), with limits on what unauthenticated clients can
 * use: one on loopback for this machine, and one with TLS for other machines if the configuration has `https`.
 *
 * @module
 */
import { bounded, elapsed, until } from "../base/deadline.ts";
import { BindError, type Certificate, type HttpLimits, HttpServer } from "../base/http_server.ts";
import { isLoopback } from "../base/ip_address.ts";
import { findUnsafePermissions } from "../base/ownership.ts";
import type { Endpoint } from "../plugin/options.ts";
import { Access, type CallerOf } from "./access.ts";
import { exchange, hostNames, type RequestHandler } from "./exchange.ts";
import { createApp } from "./app.ts";
import { Sessions } from "./console/sessions.ts";
import { EventFeed } from "./event_feed.ts";
import type { HttpFeature } from "./feature.ts";
import { StatusError } from "./refusal.ts";
import type { StatusSource } from "./source.ts";
import { readHashes } from "./tokens.ts";

/** A running status endpoint. */
export interface StatusServer {
  /** The actual address (port 0 selects a free port). */
  url: string;
  /** The address for other machines; null when there is none. */
  httpsUrl: string | null;
  /** Moves the listener without TLS to another address with the same port. A failure is recorded in the journal. */
  move(host: string): Promise<void>;
  close(): Promise<void>;
}

/** The address for other machines, and the paths of the PEM files with the certificate and its private key. */
export interface HttpsSettings {
  at: Endpoint;
  certificate: string;
  key: string;
}

/** The settings and dependencies of the endpoint. */
export interface StatusParts {
  at: Endpoint;
  https?: HttpsSettings | undefined;
  agent: StatusSource;
  features: readonly HttpFeature[];
  /** The operator's token. */
  token: string;
  /** True when reading needs a token on this machine too. */
  needsToken?: boolean;
  /** The state directory, which holds the hashes of the other tokens. */
  stateDir: string;
  version: string;
  /** The accepted host names of this server, besides addresses and `localhost`. */
  names: readonly string[];
  limits?: Partial<HttpLimits>;
  /** Requests wait for this, because the ports are bound before the agent has started. */
  joined?: Promise<void>;
}

const LIMITS: HttpLimits = {
  connections: 1_200,
  perSecond: 500,
  atOnce: 500,
  headBytes: 8_192,
  headMs: 5_000,
  bodyMs: 10_000,
  // Enough to apply a configuration, or for a preflight of all servers.
  workMs: 300_000,
  sendMs: 5_000,
};
const READ_BY_OTHERS = 0o004;
/** A TLS handshake can take a millisecond on the thread that renews the leases. */
const HTTPS_LIMITS: Partial<HttpLimits> = { perSecond: 50, atOnce: 50 };

/**
 * Serves the status endpoint. Rejects with a {@linkcode StatusError} when an address or the certificate can't be used.
 */
export async function serveStatus(parts: StatusParts): Promise<StatusServer> {
  const { at, https } = parts;
  const stop = new AbortController();
  const servers: HttpServer[] = [];
  const watching: Promise<void>[] = [];
  const close = async () => {
    stop.abort();
    await Promise.all([...servers.map((server) => server.close()), ...watching]);
  };
  /** Watches a file for changes. The previous content stays in use until the new one is usable. */
  const follow = <Value>(
    latest: Value,
    read: () => Promise<Value>,
    onChange: (value: Value) => void | Promise<void>,
  ) => {
    watching.push(watch(latest, { read, onChange, onError: (message) => reportUnusable(parts, message) }, stop.signal));
  };
  try {
    const access = new Access({ token: parts.token, open: !parts.needsToken, record: parts.agent.journal.record });
    const hashes = () => readHashes(parts.stateDir);
    // Without tokens the agent can still run its groups. The first poll of `follow` reports what is wrong with the
    // file.
    access.hashes = await hashes().catch(() => ({}));
    const events = new EventFeed(parts.agent.journal);
    follow(access.hashes, hashes, (read) => {
      access.hashes = read;
      // A right is checked only when a stream opens, and streams never end by themselves.
      events.endAll();
    });
    const sessions = new Sessions();
    const app = await createApp(parts.agent, parts.version, events, parts.features, sessions);
    let hasJoined = false;
    const joined = Promise.resolve(parts.joined).then(() => hasJoined = true);
    let { host } = at;
    // Stays true after a move back to loopback, because connections from other machines may outlive that move.
    let wasExposed = !isLoopback(host);
    const unencrypted = (from: string, path: string) =>
      wasExposed ? access.unencrypted(from, isLoopback(host) ? undefined : path) : undefined;
    const open = async (key: "status" | "https", at: Endpoint, callerOf: CallerOf, tls?: Certificate) => {
      const server = await listen(parts, key, at, tls, {
        answer: async (request, caller) => {
          if (!hasJoined) await until(joined, stop.signal);
          return await app.fetch(request, caller);
        },
        callerOf: (headers, from, path) =>
          (tls ? undefined : unencrypted(from, path)) ?? sessions.callerOf(headers, from, callerOf),
        names: hostNames([at.host, ...parts.names]),
      });
      servers.push(server);
      return server;
    };
    const plain = await open("status", at, access.local);
    const url = urlOf("http", at, plain);
    const move = async (to: string): Promise<void> => {
      if (to === host) return;
      wasExposed = true;
      try {
        await plain.move(to);
        host = to;
      } catch (error) {
        reportUnusable(parts, `the API address ${to}:${at.port} can't be bound (${(error as Error).message})`);
        await plain.move(host).catch(() => {});
      }
    };
    if (!https) return { url, httpsUrl: null, move, close };
    const certificate = () => readCertificate(https);
    const tls = await certificate();
    const server = await open("https", https.at, access.remote, tls);
    follow(tls, certificate, (renewed) => server.renew(renewed));
    return { url, httpsUrl: urlOf("https", https.at, server), move, close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function listen(
  { limits }: StatusParts,
  key: "status" | "https",
  at: Endpoint,
  certificate: Certificate | undefined,
  to: RequestHandler,
): Promise<HttpServer> {
  try {
    return await HttpServer.open({
      at: [at],
      ...(certificate ? { certificate } : {}),
      limits: { ...LIMITS, ...(certificate ? HTTPS_LIMITS : {}), ...limits },
      keepAlive: true,
      answer: (request, from, work) => exchange(request, from, to, work),
    });
  } catch (error) {
    if (!(error instanceof BindError)) throw error;
    const what = certificate ? "can't be opened with its TLS certificate" : "can't be bound";
    throw new StatusError(
      `the API address ${at.host}:${at.port} ${what} (${error.message}); change the key \`${key}\` in cluster.yaml`,
    );
  }
}

async function readCertificate({ certificate, key }: HttpsSettings): Promise<Certificate> {
  const read = async (path: string) => {
    try {
      return await Deno.readTextFile(path);
    } catch (error) {
      throw new StatusError(
        `cannot read ${path}, which is set under \`https\` in cluster.yaml: ${(error as Error).message}`,
      );
    }
  };
  const tls = { cert: await read(certificate), key: await read(key) };
  await assertKeyProtected(key);
  return tls;
}

/**
 * Rejects a private key that other users can access: with it they could impersonate this server and collect operators'
 * tokens.
 */
async function assertKeyProtected(path: string): Promise<void> {
  const refuse = (problem: string, remedy: string) => {
    throw new StatusError(`the TLS private key ${problem}; ${remedy}`);
  };
  const open = await findUnsafePermissions(path);
  if (open !== undefined) refuse(`is not protected: ${open.message}`, open.remedy);
  const { mode } = await Deno.stat(path);
  if (((mode ?? 0) & READ_BY_OTHERS) !== 0) refuse(`${path} is world-readable`, `run \`chmod o-r ${path}\``);
}

function reportUnusable({ agent }: StatusParts, message: string): void {
  agent.journal.record([{ code: "access", level: "warning", kind: "access-unusable", message }]);
}

function urlOf(protocol: string, { host }: Endpoint, { ports: [port] }: HttpServer): string {
  return `${protocol}://${host.includes(":") ? `[${host}]` : host}:${port}`;
}

/** The interval between two reads of a watched file, and the timeout of each. */
const POLL_INTERVAL_MS = 2_000;

/** A file, or several, that may change while the agent runs. */
interface Watched<Value> {
  read(): Promise<Value>;
  /** Called with the new value when it has changed. */
  onChange(value: Value): void | Promise<void>;
  /** Called once for each problem. The previous value stays in use. */
  onError(message: string): void;
}

/** Watches files until `signal` aborts. `latest` is the value in use. */
export async function watch<Value>(
  latest: Value,
  { read, onChange, onError }: Watched<Value>,
  signal: AbortSignal,
  intervalMs = POLL_INTERVAL_MS,
): Promise<void> {
  let known = JSON.stringify(latest);
  let problem = "";
  while (await elapsed(intervalMs, signal)) {
    try {
      const value = await bounded(signal, POLL_INTERVAL_MS, read);
      const text = JSON.stringify(value);
      if (text !== known) await onChange(value);
      known = text;
      problem = "";
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      if (signal.aborted || why === problem) continue;
      problem = why;
      onError(why);
    }
  }
}
