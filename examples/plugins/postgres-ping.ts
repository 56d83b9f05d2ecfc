/**
 * A custom monitor: checks that PostgreSQL responds to a query, and whether it is the primary.
 *
 * An open port is not enough, because the port is also open during recovery or while the disk hangs. So the monitor
 * runs `psql`, which supports encryption and every authentication method. Keep the password in a file that only the
 * agent's user can read.
 *
 *     plugins:
 *       postgres-ping: { allow: { run: psql } }
 *     monitors:
 *       dbw1: { type: postgres-ping, host: 127.0.0.1, user: baton, role: primary }
 */

interface Options {
  host: string;
  port: number;
  user: string;
  database: string;
  role: "primary" | "standby" | "any";
  passwordFile?: string;
  connectTimeout: number;
  program: string;
}

interface Context {
  options: Options;
  exec(
    command: [string, ...string[]],
    options: { env: Record<string, string> },
  ): Promise<{ status: number; stdout: string; stderr: string; elapsedMs: number }>;
}

const QUERY = "select case when pg_is_in_recovery() then 'standby' else 'primary' end";

export default {
  kind: "monitor" as const,
  description: "Runs a query on PostgreSQL to check that it works, and whether it is the primary or a standby.",
  options: {
    host: { type: "string" as const, default: "127.0.0.1", description: "host name, address, or socket directory" },
    port: { type: "integer" as const, default: 5432, min: 1, max: 65_535, description: "TCP port" },
    user: { type: "string" as const, default: "postgres", description: "database user; needs no privileges" },
    database: { type: "string" as const, default: "postgres", description: "the database to connect to" },
    role: {
      type: "string" as const,
      oneOf: ["primary", "standby", "any"],
      default: "any",
      description: "the role that PostgreSQL must have",
    },
    passwordFile: { type: "path" as const, description: "password file (PGPASSFILE); default: none" },
    connectTimeout: { type: "duration" as const, default: "5s", min: 2_000, description: "time limit for connecting" },
    program: { type: "string" as const, default: "psql", description: "psql, or its path" },
  },
  defaults: { intervalMs: 10_000, timeoutMs: 10_000, retries: 1, timing: "active" as const },

  async check({ options, exec }: Context) {
    const { host, port, user, database, role, passwordFile, connectTimeout, program } = options;
    const env = {
      PGHOST: host,
      PGPORT: String(port),
      PGUSER: user,
      PGDATABASE: database,
      PGAPPNAME: "baton",
      PGCONNECT_TIMEOUT: String(Math.ceil(connectTimeout / 1_000)),
      ...(passwordFile === undefined ? {} : { PGPASSFILE: passwordFile }),
    };
    const command: [string, ...string[]] = [program, "-X", "-q", "-A", "-t", "-w", "-c", QUERY];
    const { status, stdout, stderr, elapsedMs } = await exec(command, { env });
    const where = `PostgreSQL at ${host}:${port}`;
    const measurements = { queryMs: Math.round(elapsedMs) };
    // psql exits with status 2 if the connection failed; other statuses mean that the server returned an error.
    if (status !== 0) {
      const said = stderr.trim().split("\n").at(-1)?.slice(0, 200) ?? "";
      // A wrong password says nothing about the service.
      const denied = /password|authentication|pg_hba|role ".*" does not exist/.test(stderr);
      // Nor does a psql that could not run (126, 127) or was killed by a signal (128 plus the signal number).
      const verdict = denied || status > 125 ? "unknown" as const : "error" as const;
      return { status: verdict, code: 5, message: `the query on ${where} failed: ${said}`, measurements };
    }
    const found = stdout.trim();
    if (role !== "any" && found !== role) {
      return { status: "error" as const, code: 5, message: `${where} is a ${found}, not the ${role}`, measurements };
    }
    return { status: "normal" as const, message: `${where} responds as ${found}`, measurements };
  },
};
