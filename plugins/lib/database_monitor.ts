/**
 * The logic that the `mysql` and `postgresql` monitors share. Every check opens a new connection, because an open one
 * does not show whether a client could connect. A check that can't log in falls back to the handshake, so that a wrong
 * password never hides a dead or hung server.
 *
 * @module
 */
import { isTimeout, remainingMs, withDeadline } from "../../core/base/deadline.ts";
import { duration } from "../../core/base/durations.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { Symptom } from "../../core/base/symptom.ts";
import type { MonitorPlugin, PluginContext } from "../../core/plugin/contract.ts";
import { type Finding, okFinding, warningFinding } from "../../core/plugin/finding.ts";
import { socketFault } from "../../core/plugin/http.ts";
import type { CheckContext } from "../../core/plugin/check_context.ts";
import { hostAndPort } from "../../core/plugin/tcp.ts";
import { faultVerdict, normal, unknownVerdict, type Verdict } from "../../core/plugin/verdict.ts";
import { ClientCache } from "./aws_store_options.ts";
import { readCa } from "./ca_file.ts";
import { LoginDelayed, type Role, Session } from "./database_session.ts";
import { PASSWORD, Password, passwordPermissions } from "./password.ts";
import { isReset, resetVerdict, serviceVerdict } from "./service_verdict.ts";

export interface DatabaseOptions {
  host: string;
  port: number;
  user?: string;
  password?: string;
  database?: string;
  query?: string;
  role?: Role;
  tls?: "none" | "unverified" | "verify";
  caFile?: string;
  requestTimeout: number;
}

/** The parameters of one connection. */
export interface Request {
  host: string;
  port: number;
  tls: { rejectUnauthorized: boolean; ca?: string } | undefined;
  /** If undefined, only the handshake is performed. */
  login: Login | undefined;
  /** Identifies the monitor: the same object for all of its requests. */
  monitor: object;
}

interface Login extends Pick<DatabaseOptions, "database" | "query"> {
  user: string;
  /** Empty if there is none. */
  password: string;
}

/** The parts that differ between databases. */
export interface Database {
  name: string;
  port: number;
  /** Help texts: the meaning of a path as `host`, and the default of `database`. */
  socket: string;
  defaultDatabase: string;
  /** Connects, and sets the session's role if the request has a login. Rejects with an error of the driver. */
  connect(request: Request, session: Session): Promise<void>;
  /** Returns the meaning of an error of the server or the driver. Undefined for any other error. */
  symptomOf(error: Error): ErrorClass | undefined;
}

/** `unclassified`: a well-formed error reply of the server that Baton does not know. */
export type ErrorClass = Symptom | "unclassified";

/** The delay before a rejected password is tried again, because the server logs every attempt. */
const LOGIN_RETRY_DELAY_MS = 10_000;
/** The time that is reserved for a handshake after a login attempt. */
const HANDSHAKE_RESERVE_MS = 1_000;
/** A server that was not seen for this long may have been rebuilt with another role. */
const ROLE_TTL_MS = 300_000;
/** The symptoms that show that the server is up and responding. */
const RESPONDING_SYMPTOMS: readonly (string | undefined)[] = ["login-refused", "certificate-invalid", "answer-wrong"];
const NO_ANSWER_SYMPTOMS: readonly (string | undefined)[] = ["silent", "connection-refused", "connection-reset"];

/** The state of one monitor between its checks. */
interface State {
  password: Password | undefined;
  rejected?: { password: string; verdict: Verdict; untilMs: number };
  /** The role at the latest login. */
  role?: Role;
  /** When the server last responded to a check. */
  answeredMs?: number;
}

const STATES = new ClientCache<State>();

/** Returns the monitor type for a database. */
export function databaseMonitor(database: Database): MonitorPlugin<DatabaseOptions> {
  return {
    kind: "monitor",
    observes: "database",
    description:
      `Checks that ${database.name} accepts connections. If \`user\` is set, the check also logs in, runs a query ` +
      "and can verify the replication role.",
    options: {
      host: {
        type: "string",
        default: "127.0.0.1",
        description: `host name or IP address of the database server, or ${database.socket}`,
      },
      port: {
        type: "integer",
        default: database.port,
        min: 1,
        max: 65_535,
        description: "TCP port of the database server",
      },
      user: { type: "string", description: "database user to log in as; default: check only the connection handshake" },
      password: PASSWORD,
      database: { type: "string", description: `database to connect to; default: ${database.defaultDatabase}` },
      query: { type: "string", description: "an additional SQL statement that must succeed; its rows are ignored" },
      role: {
        type: "string",
        oneOf: ["primary", "replica"],
        description: "the replication role that the database must have; default: any",
      },
      tls: {
        type: "string",
        oneOf: ["none", "unverified", "verify"],
        description: "whether to use TLS and verify the server's certificate and host name; the default is " +
          "`verify` when `caFile` is set, and `none` (no TLS) otherwise",
      },
      caFile: {
        type: "path",
        description: "PEM file with the CA certificate that signed the database server's certificate",
      },
      requestTimeout: {
        type: "duration",
        default: "5s",
        min: 10,
        max: 60_000,
        description: "total timeout for the connection, login and query",
      },
    },
    defaults: { intervalMs: 30_000, timeoutMs: 30_000, retries: 1, startDelayMs: 0, timing: "always" },
    validate,
    permissions: ({ password }) => passwordPermissions(password),
    preflight,
    check: async (context) => withRole(await check(database, context), context),
  };
}

function validate(options: DatabaseOptions): string[] {
  const { user, caFile, tls = "verify" } = options;
  const problems = (["password", "database", "query", "role"] as const)
    .filter((name) => user === undefined && options[name] !== undefined)
    .map((name) => `${name}: requires a login; set \`user\`, or remove \`${name}\``);
  if (caFile !== undefined && tls !== "verify") {
    problems.push("caFile: is used only with `tls: verify`; set `tls: verify`, or remove `caFile`");
  }
  return problems;
}

/** Checks only the password and the CA file, because a standby's database may be stopped. */
async function preflight(context: PluginContext<DatabaseOptions>): Promise<Finding[]> {
  const { name, signal, options: { password, caFile } } = context;
  const findings: Finding[] = [];
  const unusable = (message: string): Finding =>
    warningFinding(name, FAULT_CODES.internal, message, "", "file-unusable");
  if (password !== undefined) {
    const read = await stateOf(context).password?.read(signal) ?? { problem: "reading the password timed out" };
    findings.push("text" in read ? okFinding(name, "the password can be read") : unusable(read.problem));
  }
  if (caFile !== undefined) {
    await readCa(caFile).catch((error) => findings.push(unusable(unknownVerdict(error).message)));
  }
  return findings;
}

function stateOf(context: PluginContext<DatabaseOptions>): State {
  const { memory, name, options } = context;
  return STATES.of(memory, [name, options], () => ({
    password: options.password === undefined ? undefined : new Password(options.password, context),
  }));
}

async function check(database: Database, context: PluginContext<DatabaseOptions>): Promise<Verdict> {
  const { options, options: { user, role }, signal } = context;
  signal.throwIfAborted();
  if (user === undefined) return await attempt(database, context);
  const ifAlive = async (verdict: Verdict): Promise<Verdict> => {
    const handshake = await attempt(database, context);
    return handshake.status === "error" ? handshake : verdict;
  };
  const state = stateOf(context);
  const read = state.password ? await state.password.read(signal) : { text: "" };
  if (read === undefined) {
    const message = "the check can't log in yet: the password is still being read from its file or secret";
    return await ifAlive({ status: "unknown", code: FAULT_CODES.timeout, symptom: "too-slow", message });
  }
  if ("problem" in read) {
    return await ifAlive(serviceVerdict("login-refused", `the check can't log in: ${read.problem}`));
  }
  const password = read.text;
  const rejected = state.rejected?.password === password ? state.rejected : undefined;
  if (rejected && performance.now() < rejected.untilMs) return await ifAlive(rejected.verdict);
  const verdict = await attempt(database, context, { ...options, user, password }, rejected && retryMs(signal));
  // After the database has rejected a user, a connection pooler stalls or drops that user's logins. Only the handshake
  // can then show whether the server has failed.
  if (rejected && NO_ANSWER_SYMPTOMS.includes(verdict.symptom)) {
    const confirmed = await ifAlive(rejected.verdict);
    if (confirmed === rejected.verdict) rejected.untilMs = performance.now() + LOGIN_RETRY_DELAY_MS;
    return confirmed;
  }
  delete state.rejected;
  if (verdict.symptom === "login-refused") {
    state.rejected = { password, verdict, untilMs: performance.now() + LOGIN_RETRY_DELAY_MS };
    state.password?.forget();
  }
  // A query that writes fails on a replica. Log in again without it, so that the wrong role is reported as the cause.
  if (isWrongAnswer(verdict) && role !== undefined && options.query !== undefined) {
    const { query: _, ...login } = { ...options, user, password };
    await attempt(database, context, login);
  }
  return verdict;
}

/** Returns the time limit for retrying a rejected login, leaving time for a handshake after it. */
function retryMs(signal: AbortSignal): number {
  const leftMs = remainingMs(signal) ?? Infinity;
  return Math.ceil(Math.max(leftMs / 2, leftMs - HANDSHAKE_RESERVE_MS));
}

/** Checks the required role. If the server is up but its role can't be read, the last known role is assumed. */
function withRole(verdict: Verdict, context: PluginContext<DatabaseOptions>): Verdict {
  const { role } = context.options;
  const { status, symptom, message } = verdict;
  if (role === undefined || (status === "error" && !RESPONDING_SYMPTOMS.includes(symptom))) return verdict;
  const state = stateOf(context);
  const nowMs = performance.now();
  if (nowMs - (state.answeredMs ?? nowMs) > ROLE_TTL_MS) delete state.role;
  state.answeredMs = nowMs;
  if (state.role === role) return verdict;
  if (state.role) return serviceVerdict("role-wrong", `${message}; expected a ${role}, found a ${state.role}`);
  // A failed query must trigger recovery, which `role-unknown` would not.
  if (isWrongAnswer(verdict)) return verdict;
  return { ...verdict, symptom: "role-unknown", message: `${message}; can't confirm that the database is a ${role}` };
}

function isWrongAnswer({ status, symptom }: Verdict): boolean {
  return status === "error" && symptom === "answer-wrong";
}

/** Makes one connection, and records the role if it can be read. */
async function attempt(
  database: Database,
  context: CheckContext<DatabaseOptions>,
  login?: Login,
  limitMs = Infinity,
): Promise<Verdict> {
  const { signal, options: { host, port, requestTimeout, caFile, tls: mode = caFile ? "verify" : "none" } } = context;
  const label = `${database.name} at ${host.startsWith("/") ? host : hostAndPort(host, port)}`;
  const ca = caFile === undefined ? {} : { ca: await readCa(caFile) };
  const tls = mode === "none" ? undefined : { rejectUnauthorized: mode === "verify", ...ca };
  const [startedMs, monitor] = [performance.now(), stateOf(context)];
  let session: Session | undefined;
  try {
    await withDeadline(signal, Math.min(requestTimeout, limitMs), async (within) => {
      within.throwIfAborted();
      using own = session = new Session(within, context.hasStrictTimeout);
      await database.connect({ host, port, tls, login, monitor }, own);
    });
  } catch (thrown) {
    signal.throwIfAborted();
    if (isTimeout(thrown)) {
      return serviceVerdict("silent", `${label} did not respond within ${duration(requestTimeout)}`);
    }
    if (thrown instanceof LoginDelayed) {
      return { ...serviceVerdict("login-refused", `${label} ${thrown.message}`), status: login ? "error" : "warning" };
    }
    const verdict = failure(database, label, thrown as Error, login?.password ?? "", session?.isLoggedIn === true);
    // A server that asks for credentials has completed the handshake.
    if (login || verdict.symptom !== "login-refused") return verdict;
  } finally {
    if (session?.role) Object.assign(monitor, { role: session.role, answeredMs: performance.now() });
  }
  const answerMs = Math.round((performance.now() - startedMs) * 10) / 10;
  return normal(`${label} ${login ? "answers queries" : "accepts connections"}`, { answerMs });
}

function failure(
  database: Database,
  label: string,
  error: Error & { code?: unknown },
  password: string,
  isLoggedIn: boolean,
): Verdict {
  if (isReset(error)) return resetVerdict(label);
  // A server that has stopped leaves no Unix socket.
  const symptom = error.code === "ENOENT" ? "connection-refused" : database.symptomOf(error);
  if (symptom === undefined && typeof error.code === "string") return faultVerdict(socketFault(label, error));
  const redacted = password === "" ? error.message : error.message.replaceAll(password, "(secret)");
  if (symptom !== "unclassified") return serviceVerdict(symptom ?? "answer-wrong", `${label}: ${redacted}`);
  // The reply may concern only this user, so it is no reason to restart the database.
  return { ...serviceVerdict("answer-wrong", `${label}: ${redacted}`), status: isLoggedIn ? "error" : "unknown" };
}
