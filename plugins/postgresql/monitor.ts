/**
 * The `postgresql` monitor. The driver is loaded with this module, when the configuration is read and not during a
 * failover.
 *
 * @module
 */
import pg from "pg";
import type { Symptom } from "../../core/base/symptom.ts";
import { databaseMonitor, type ErrorClass, type Request } from "../lib/database_monitor.ts";
import type { Session } from "../lib/database_session.ts";

/** The user and the database that a standard installation has. */
const DEFAULT = "postgres";

/** Ends a connection at the password prompt. PostgreSQL does not log that, because psql does the same. */
class PasswordNeeded extends Error {}

async function connect({ host, port, tls, login }: Request, session: Session): Promise<void> {
  const client = new pg.Client({
    host,
    port,
    stream: session.socket,
    ssl: tls ?? false,
    user: login?.user ?? DEFAULT,
    database: login?.database ?? DEFAULT,
    // With a function, the driver looks at neither PGPASSWORD nor .pgpass.
    password: () => login?.password || Promise.reject(new PasswordNeeded("the server asks for a password")),
    application_name: "baton",
    sslnegotiation: "postgres",
  });
  client.on("error", session.fail);
  client.connection.on("sslconnect", () => session.adopt(client.connection.stream));
  try {
    await session.wait(client.connect());
  } catch (error) {
    // Close gracefully, because the server would log an aborted TLS connection.
    client.connection.stream.end();
    await session.closed();
    // A check without a login only guesses the name of the database, so a wrong name is no failure.
    const { code, message } = error as Error & { code?: string };
    if (!login && (code === "3D000" || message.startsWith("no such database"))) return;
    throw error;
  }
  session.isLoggedIn = true;
  try {
    if (!login) return;
    const { queryMs, lockMs } = session.queryLimits();
    // LOCAL, so that the limits do not stay on a connection of a pooler.
    const limits = `SET LOCAL statement_timeout = ${queryMs}; SET LOCAL lock_timeout = ${lockMs}`;
    await session.wait(
      new Promise<void>((resolve, reject) => {
        // With a listener, the driver does not collect the rows.
        client.query(new pg.Query(`${limits}; SELECT pg_is_in_recovery() AS replica; ${login.query ?? ""}`))
          .on("row", ({ replica }: { replica: boolean }) => session.role ??= replica ? "replica" : "primary")
          .on("error", reject).on("end", () => resolve());
      }),
    );
  } finally {
    client.end(() => {});
    await session.closed();
  }
}

const BY_SQLSTATE: Readonly<Record<string, Symptom>> = {
  "28000": "login-refused", // invalid_authorization_specification
  "28P01": "login-refused", // invalid_password
  "40P01": "lock-wait", // deadlock_detected
  "42501": "login-refused", // insufficient_privilege
  "53300": "overloaded", // too_many_connections
  "55P03": "lock-wait", // lock_not_available
  "57014": "overloaded", // query_canceled
  "57P01": "connection-refused", // admin_shutdown
  "57P03": "starting", // cannot_connect_now
};

/** A missing database, exhausted resources, a crash, an I/O error, a bad configuration file, corruption. */
const BROKEN = /^(?:3D|53|57|58|F0|XX)/;

/** PgBouncer gives its own errors this SQLSTATE, and does not translate their messages. The first match counts. */
const POOLER_SQLSTATE = "08P01";
const BY_POOLER_MESSAGE: readonly (readonly [Symptom, RegExp])[] = [
  ["overloaded", /^(?:no more connections allowed|client connections exceeded)/],
  ["login-refused", /authentication failed|login rejected|^no such user|^no authentication method|^SSL required/],
  ["starting", /database system is starting up/],
  ["connection-refused", /shutting down|server down|cannot connect to server|^server login has been failing/],
  ["answer-wrong", /^no such database|^database .* (?:is disabled|does not exist)/],
];

function symptomOf(error: Error & { code?: string }): ErrorClass | undefined {
  const { code = "", message } = error;
  if (error instanceof PasswordNeeded) return "login-refused";
  if (error instanceof pg.DatabaseError) {
    // A shutdown has the same SQLSTATE as a start.
    if (code === "57P03" && message.includes("shutting down")) return "connection-refused";
    if (code === POOLER_SQLSTATE) {
      return BY_POOLER_MESSAGE.find(([, text]) => text.test(message))?.[0] ?? "unclassified";
    }
    return BY_SQLSTATE[code] ?? (BROKEN.test(code) ? "answer-wrong" : "unclassified");
  }
  // The driver's own errors have no codes. The first is for a method that it lacks, such as GSSAPI.
  if (/^(?:Unknown authenticationOk|SASL: )/.test(message)) return "login-refused";
  return message.startsWith("Connection terminated") ? "connection-reset" : undefined;
}

export default databaseMonitor({
  name: "PostgreSQL",
  port: 5432,
  socket: "the directory of a Unix socket",
  defaultDatabase: DEFAULT,
  connect,
  symptomOf,
});
