/**
 * The `mysql` monitor, for MySQL and MariaDB. The driver is loaded with this module, when the configuration is read and
 * not during a failover.
 *
 * @module
 */
import type { Socket } from "node:net";
import mysql from "mysql2";
import { defined } from "../../core/base/defined.ts";
import { isLoopback } from "../../core/base/ip_address.ts";
import type { Symptom } from "../../core/base/symptom.ts";
import { databaseMonitor, type ErrorClass, type Request } from "../lib/database_monitor.ts";
import type { QueryLimits, Session } from "../lib/database_session.ts";
import { accountOf } from "./connection_control.ts";

/**
 * The user name for a check without a login. Hanging up after the greeting would count towards `max_connect_errors`, so
 * the check continues until it is rejected. Both servers may log an unknown user, but not these accounts, which they
 * install locked.
 */
const HANDSHAKE_USER = { mariadb: "mariadb.sys", mysql: "mysql.sys" };

const NEEDS_TLS = "PUBLIC_KEY_RETRIEVAL_NOT_ALLOWED";

async function connect(request: Request, session: Session): Promise<void> {
  const { host, port, tls, login, monitor } = request;
  const account = accountOf(monitor, login !== undefined);
  account.throwIfDelayed();
  const isSocket = host.startsWith("/");
  const stream = (isSocket ? session.socket.connect(host) : session.socket.connect(port, host)).setNoDelay();
  // The driver passes no IP address to TLS, which then verifies this name, or else "localhost".
  Object.assign(stream, { _host: host });
  const connection = mysql.createConnection({
    host,
    port,
    stream,
    // MySQL expects the password without RSA on a Unix socket, which the driver can't tell from the stream.
    ...isSocket && { socketPath: host },
    // On a network, an attacker could replace the key, and then read the password.
    allowPublicKeyRetrieval: !login?.password || isLoopback(host),
    user: login?.user ?? HANDSHAKE_USER.mariadb,
    ...defined({ password: login?.password, database: login?.database }),
    ...tls && { ssl: { ...tls, verifyIdentity: tls.rejectUnauthorized } },
    connectTimeout: 0,
    disableEval: true,
    flags: ["-LOCAL_FILES"],
  });
  connection.on("error", session.fail);
  const answered = new Promise<void>((resolve, reject) => connection.once("connect", resolve).once("error", reject));
  const greetedByMysql = new Promise<void>((resolve) =>
    // Runs before the driver's listener, which responds to the greeting at once.
    stream.prependOnceListener("data", (greeting) => {
      if (greeting.includes("MariaDB")) return;
      if (!login) connection.config.user = HANDSHAKE_USER.mysql;
      resolve();
    })
  );
  const adopt = (): void => session.adopt((connection as unknown as { stream: Socket }).stream);
  try {
    await session.wait(Promise.race([answered, greetedByMysql]));
    if (await session.wait(account.isDelaying(answered))) {
      adopt();
      account.hold(answered.then(() => connection.end(() => {})), session.detach());
      account.throwIfDelayed();
    }
    await session.wait(answered);
  } catch (error) {
    if (symptomOf(error as Error) === "login-refused") account.wasRejected = true;
    throw withBatonAdvice(error as Error);
  } finally {
    if (!account.isHeld) adopt();
  }
  account.wasRejected = false;
  session.isLoggedIn = true;
  /** Returns the first row, and discards the others. */
  const run = (sql: string): Promise<unknown> =>
    session.wait(
      new Promise((resolve, reject) => {
        let first: unknown;
        connection.query({ sql, rowsAsArray: true })
          .on("result", (row) => first ??= row).on("error", reject).on("end", () => resolve(first));
      }),
    );
  try {
    if (!login) return;
    const [readOnly] = await run("SELECT @@global.read_only") as [number | string];
    session.role = ["0", "OFF"].includes(String(readOnly)) ? "primary" : "replica";
    if (login.query === undefined) return;
    await run(timeLimits(session.queryLimits()));
    await run(login.query);
  } finally {
    connection.end(() => {});
    await session.closed();
  }
}

/** Replaces the driver's advice, which names options that Baton does not have. */
function withBatonAdvice(error: Error & { code?: string }): Error {
  if (error.code !== NEEDS_TLS) return error;
  const message = "the account's authentication method needs TLS for a login from another host; set `tls` or `caFile`";
  return Object.assign(new Error(message), { code: NEEDS_TLS });
}

/** Only MariaDB executes the first comment, and only MySQL the second. */
function timeLimits({ queryMs, lockMs }: QueryLimits): string {
  const seconds = Math.max(1, Math.floor(lockMs / 1_000));
  return `SET /*M! max_statement_time = ${queryMs / 1_000}, */ /*!50708 max_execution_time = ${queryMs}, */ ` +
    `lock_wait_timeout = ${seconds}, innodb_lock_wait_timeout = ${seconds}`;
}

const BY_NUMBER: readonly (readonly [Symptom, readonly number[]])[] = [
  // A Galera node that has not joined its cluster.
  ["starting", [1047]],
  // The limits of the server, of its threads, and of the user.
  ["overloaded", [1040, 1135, 1203, 1226]],
  // Wrong credentials or method, a host that is blocked or not allowed, a connection without TLS.
  ["login-refused", [1045, 1698, 1251, 1524, 1129, 1130, 3159]],
  // An expired password, a locked account.
  ["login-refused", [1820, 1862, 3118, 3955, 4150, 4151]],
  // Missing privileges.
  ["login-refused", [1044, 1142, 1143, 1227, 1370]],
  // The time limit of the query.
  ["overloaded", [1969, 3024]],
  // The time limit of a lock wait, and a deadlock that the server has resolved.
  ["lock-wait", [1205, 1213]],
  // A shutdown.
  ["connection-refused", [1053]],
  // A missing database, a failed storage engine, no memory.
  ["answer-wrong", [1049, 1030, 1037, 1041]],
];

const BY_DRIVER_CODE: Readonly<Record<string, Symptom>> = {
  AUTH_SWITCH_PLUGIN_ERROR: "login-refused",
  MYSQL_CLEAR_PASSWORD_NOT_ENABLED: "login-refused",
  [NEEDS_TLS]: "login-refused",
  PROTOCOL_CONNECTION_LOST: "connection-reset",
};

function symptomOf(error: Error & { code?: string; errno?: number }): ErrorClass | undefined {
  const { code = "", errno = 0, message } = error;
  if ("sqlState" in error) return BY_NUMBER.find(([, numbers]) => numbers.includes(errno))?.[0] ?? "unclassified";
  // The driver gives this code also to a server that dies during the TLS handshake.
  if (code === "HANDSHAKE_SSL_ERROR" && /ECONNRESET|EPIPE|disconnected/.test(message)) return "connection-reset";
  if (code === "HANDSHAKE_SSL_ERROR" && /certificate|UnknownCA/i.test(message)) return "certificate-invalid";
  return BY_DRIVER_CODE[code] ?? (/^(?:PROTOCOL|HANDSHAKE|ERR)_/.test(code) ? "answer-wrong" : undefined);
}

export default databaseMonitor({
  name: "MySQL/MariaDB",
  port: 3306,
  socket: "the path of a Unix socket",
  defaultDatabase: "none",
  connect,
  symptomOf,
});
