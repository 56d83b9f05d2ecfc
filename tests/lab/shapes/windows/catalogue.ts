/**
 * The service shapes of Windows. All of them run `daemon.c`, as `C:\shape\NAME-ROLE.exe`. The paths of their files are
 * on the drive `C:`, and `NAME` and `PORT` mean what they do in `../catalogue.ts`.
 *
 * @module
 */
import type { Shape } from "../catalogue.ts";

type Role = "app" | "worker";

const program = (role: Role): string => `C:\\shape\\NAME-${role}.exe`;
const line = (verb: string, role: Role, options = ""): string =>
  `${program(role)} ${verb} NAME ${role}${role === "app" ? " --port PORT" : ""} ${options}`.trim();
const batch = (...lines: string[]): string => ["@echo off", ...lines, ""].join("\r\n");

function service(options = ""): Shape {
  return { files: {}, services: { NAME: line("service", "app", options) }, isOnlyProcesses: true };
}

/** The daemon inherits the output of the batch file, and logs to it. */
const launch = (role: Role): string => `start /b ${line("run", role)}`;
const KILL = "taskkill /F /IM NAME-app.exe";

function scriptFiles(role: Role, start: string, stop: readonly string[]): Shape["files"] {
  return {
    [`/shape/NAME-${role}-start.bat`]: batch(start),
    [`/shape/NAME-${role}-stop.bat`]: batch(...stop, "exit /b 0"),
  };
}

const scriptKeys = (role: Role): string =>
  `type: script, start: ['C:\\shape\\NAME-${role}-start.bat'], stop: ['C:\\shape\\NAME-${role}-stop.bat']`;

function script(start: string, ...stop: string[]): Shape {
  return { files: scriptFiles("app", start, stop), resource: scriptKeys("app") };
}

const SLOW_BATCH = script(launch("app"), `${program("app")} sleep 3`, KILL);
const PROBE = `${program("app")} probe NAME app`;
/** The check of the recipe for SQL Server in 0.4.0. */
const SQLCMD = 'type: script, command: [sqlcmd, -S, "tcp:127.0.0.1,PORT", -E, -b, -d, orders, -Q, SELECT 1], ' +
  "interval: 1s, timeout: 3500ms, retries: 1";

/** All shapes by their names. */
export const WINDOWS_SHAPES: Readonly<Record<string, Shape>> = {
  // Services.
  "quick": service(),
  "slow-start": service("--start 12"),
  "slow-stop": service("--stop 12"),
  "stuck": { ...service("--stuck 1"), resource: "type: service, service: NAME, deactivation: { timeout: 15s }" },
  "crash-recovery": { ...service("--replay 25"), check: SQLCMD, replaysAfterCrash: true },
  "recovery-with-503": { ...service("--replay 25"), replaysAfterCrash: true },
  // Like WAS and W3SVC in the recipe for IIS.
  "two-services": {
    ...service(),
    services: { "NAME-first": line("service", "worker", "--stop 5"), NAME: line("service", "app") },
    before: "type: service, service: NAME-first",
    group: "stopTime: 10s",
    hasWorker: true,
  },
  // The checks of each release's recipe, at the pace of the other shapes.
  "sql-server": {
    ...service(),
    check: "type: sql-server, port: PORT, database: orders, interval: 1s, requestTimeout: 3500ms, retries: 1",
    earlierChecks: { "0.4.0": SQLCMD },
  },
  "eight-groups": { ...service("--handler 9"), copies: 8 },

  // Batch files.
  "batch": { ...script(launch("app"), KILL), group: "stopTime: 5s" },
  "slow-batch": SLOW_BATCH,
  "pausable-batch": { ...SLOW_BATCH, resource: `${scriptKeys("app")}, pausable: true`, isOnlyProcesses: true },
  // Their stops leave the daemons running.
  "two-daemons": {
    files: { ...scriptFiles("worker", launch("worker"), []), ...scriptFiles("app", launch("app"), []) },
    before: scriptKeys("worker"),
    resource: scriptKeys("app"),
    hasWorker: true,
  },
  "net-start": { ...script("net start NAME", "net stop NAME"), services: service().services!, group: "stopTime: 5s" },
  "exec": {
    files: {
      "/shape/NAME.bat": batch(
        "goto %1",
        ...[":start", PROBE, `if errorlevel 1 ${launch("app")}`, "exit /b 0"],
        ...[":stop", KILL, "exit /b 0"],
        ...[":monitor", PROBE, "exit /b %errorlevel%"],
      ),
    },
    resource: "type: exec, command: ['C:\\shape\\NAME.bat']",
    group: "stopTime: 5s",
  },
};
