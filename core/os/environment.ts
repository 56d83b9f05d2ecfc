/**
 * The environment of the programs that the agent starts. Users' programs inherit the agent's environment (that of its
 * systemd unit), without Baton's secrets and process-specific variables. Drop-in plugins and Baton's helpers get only
 * the common variables.
 *
 * @module
 */

/** The secrets of Baton: its token, its keys for AWS, and those for its runtime and its telemetry. */
const SECRET = new RegExp(
  "^(?:BATON_TOKEN|AWS_(?:ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|CONTAINER_AUTHORIZATION_TOKEN)|" +
    "DENO_AUTH_TOKENS|OTEL_EXPORTER_OTLP_(?:[A-Z]+_)?HEADERS)$",
  "i",
);
/** Variables that apply only to the agent's process. With them, a program could notify systemd in the agent's name. */
const PROCESS_SPECIFIC =
  /^(?:NOTIFY_SOCKET|WATCHDOG_(?:PID|USEC)|LISTEN_(?:PID|FDS|FDNAMES)|JOURNAL_STREAM|BATON_(?:MARK|BUILT_WITH_TELEMETRY))$/;

/** Variables that programs expect everywhere. */
const COMMON = /^(?:PATH|HOME|USER|LOGNAME|SHELL|LANG|LANGUAGE|LC_[A-Z]+|TZ|TMPDIR|TMP|TEMP)$/;
/** Variables that programs expect on Windows as well; names are case-insensitive there. */
const WINDOWS = new RegExp(
  "^(?:SystemRoot|SystemDrive|windir|ComSpec|PATH|PATHEXT|OS|PSModulePath|USERNAME|USERDOMAIN|USERPROFILE|HOMEDRIVE|" +
    "HOMEPATH|APPDATA|LOCALAPPDATA|ALLUSERSPROFILE|PUBLIC|COMPUTERNAME|NUMBER_OF_PROCESSORS|PROCESSOR_[A-Z0-9_]+|" +
    "(?:Common)?Program(?:Data|Files|W6432)(?:\\(x86\\))?|CommonProgramW6432|DriverData)$",
  "i",
);

/** Returns the environment of a program: `own` without Baton's secrets and process-specific variables, plus `more`. */
export function childEnvironment(
  more: Readonly<Record<string, string>> = {},
  own: Readonly<Record<string, string>> = Deno.env.toObject(),
  platform: typeof Deno.build.os = Deno.build.os,
): Record<string, string> {
  const normalized = (name: string) => platform === "windows" ? name.toUpperCase() : name;
  const replaced = new Set(Object.keys(more).map(normalized));
  const wanted = (name: string) =>
    !SECRET.test(name) && !PROCESS_SPECIFIC.test(name) && !replaced.has(normalized(name));
  return { ...Object.fromEntries(Object.entries(own).filter(([name]) => wanted(name))), ...more };
}

/** Returns the secrets that {@linkcode childEnvironment} leaves out. */
export function secretEnvironment(): Record<string, string> {
  return Object.fromEntries(Object.entries(Deno.env.toObject()).filter(([name]) => SECRET.test(name)));
}

/** Returns the common variables of `own`, and `more`. */
export function commonEnvironment(
  more: Readonly<Record<string, string>> = {},
  own: Readonly<Record<string, string>> = Deno.env.toObject(),
  platform: typeof Deno.build.os = Deno.build.os,
): Record<string, string> {
  const wanted = (name: string) => COMMON.test(name) || (platform === "windows" && WINDOWS.test(name));
  return { ...Object.fromEntries(Object.entries(own).filter(([name]) => wanted(name))), ...more };
}
