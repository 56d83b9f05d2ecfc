/**
 * Checks PostgreSQL. The driver is loaded with this module, when the configuration is read and not during a failover.
 *
 * @module
 */
import pg from "pg";
import type { Symptom } from "../../core/base/symptom.ts";
import { databaseMonitor, type Request, type Role } from "../lib/database_monitor.ts";
import type { Session } from "../lib/database_session.ts";

/** The user and the database that a standard installation has. */
const DEFAULT = "postgres";

/** Ends a connection at the password prompt. PostgreSQL does not log that, because psql does the same. */
class PasswordNeeded extends Error {}

async function ask({ host, port, tls, login, timeoutMs }: Request, session: Session): Promise<Role | undefined> {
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
    // A TLS connection that is cut would be logged.
    client.connection.stream.end();
    await session.closed();
    // The handshake only guesses the name of the database.
    if (!login && (error as { code?: string }).code === "3D000") return undefined;
    throw error;
  }
  try {
    if (!login) return undefined;
    // LOCAL, so that the limit does not stay on a connection of a pooler.
    const limit = `SET LOCAL statement_timeout = ${timeoutMs}`;
    return await session.wait(
      new Promise<Role | undefined>((resolve, reject) => {
        let role: Role | undefined;
        // With a listener, the driver does not collect the rows.
        client.query(new pg.Query(`${limit}; SELECT pg_is_in_recovery() AS replica; ${login.query ?? ""}`))
          .on("row", ({ replica }: { replica: boolean }) => role ??= replica ? "replica" : "primary")
          .on("error", reject).on("end", () => resolve(role));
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
  "42501": "login-refused", // insufficient_privilege
  "53300": "overloaded", // too_many_connections
  "57014": "silent", // query_canceled
  "57P01": "connection-refused", // admin_shutdown
  "57P03": "starting", // cannot_connect_now
};

function symptomOf(error: Error & { code?: string }): Symptom | undefined {
  const { code = "", message } = error;
  if (error instanceof PasswordNeeded) return "login-refused";
  if (error instanceof pg.DatabaseError) {
    // A shutdown has the same SQLSTATE as a start.
    if (code === "57P03" && message.includes("shutting down")) return "connection-refused";
    return BY_SQLSTATE[code] ?? "answer-wrong";
  }
  // The driver's own errors have no codes. The first is for a method that it lacks, such as GSSAPI.
  if (/^(?:Unknown authenticationOk|SASL: )/.test(message)) return "login-refused";
  return message.startsWith("Connection terminated") ? "connection-refused" : undefined;
}

export default databaseMonitor({
  name: "PostgreSQL",
  port: 5432,
  socket: "the directory of a Unix socket",
  defaultDatabase: DEFAULT,
  ask,
  symptomOf,
});
