/**
 * Entries of `baton explain` for errors of programs and of the local machine.
 *
 * @module
 */
import type { Cause, CodeEntry } from "../entry.ts";
import { UNEXPECTED_RESPONSE } from "./aws_access.ts";

const FAILED: Cause = {
  what: "The script or program reported a failure.",
  symptoms: ["program-failed"],
  check: "run the program by hand as the agent's user, with the environment variables that docs/configuration.md lists",
  remedy: "fix the error that the program reports",
};

const MISSING: Cause = {
  what: "A program is missing, or its directory is not in PATH.",
  symptoms: ["program-missing"],
  check: "run `command -v PROGRAM` with the Baton service's PATH (service managers set their own, shorter PATH)",
  remedy:
    "install the package that provides the program, specify its absolute path, or set PATH in the agent's systemd unit",
};

const NOT_EXECUTABLE: Cause = {
  what: "A program is not executable.",
  symptoms: ["program-not-executable"],
  check: "`ls -l` shows the program's mode; also check whether its file system is mounted with noexec",
  remedy: "make the program executable with `chmod +x`",
};

const NO_PRIVILEGES: Cause = {
  what: "The agent lacks the required privileges.",
  symptoms: ["no-rights"],
  check: "find out which user the agent runs as",
  remedy: "run the agent as root or as an administrator; if it only manages IP addresses, CAP_NET_ADMIN and " +
    "CAP_NET_RAW are enough",
};

/** Code 1, specific to Baton: a user's program has reported an error. */
export const PROGRAM: CodeEntry = {
  code: 1,
  title: "a script or OCF agent failed",
  meaning: "A start, stop or fence script exited with a non-zero status, or an OCF agent reported a failure or that " +
    "its resource is not running. The error message includes the program's last output. A failed monitor script is " +
    "shown with the error code that it reports or, if it reports none, with its exit status.",
  from: [
    "resource script",
    "resource exec",
    "resource ocf",
    "fence script",
    "monitor script",
    "monitor exec",
    "monitor nagios",
    "monitor ocf",
  ],
  causes: [
    FAILED,
    {
      what: "The start script does not exit. It must exit with status 0 once the service is running.",
      check: "run the script by hand and measure how long it takes",
      remedy: "make the script start the service in the background, or use a resource of type `service`",
    },
    {
      what: "A stop script fails when there is nothing to stop.",
      check: "run the script twice in a row",
      remedy: "make the script exit with status 0 if the service is not running",
    },
    MISSING,
    NOT_EXECUTABLE,
  ],
  commands: ["baton status", "baton run --verbose", "baton start GROUP"],
  guide: [],
};

/** Code 99, as in NEC EXPRESSCLUSTER: "Internal error". */
export const INTERNAL: CodeEntry = {
  code: 99,
  title: "something that Baton needs on this machine is missing or broken",
  meaning: "A system program, file, privilege or device that Baton needs is missing or broken. Baton needs `ip` " +
    "(iproute2), `ping` and, for resources of type `service`, `systemctl`. A service that fails to start also has " +
    "this code.",
  from: ["every"],
  causes: [
    MISSING,
    NOT_EXECUTABLE,
    NO_PRIVILEGES,
    {
      what: "A service did not start, or a system command failed.",
      symptoms: ["command-failed"],
      check: "read the service's log in the error message, or run the command from that message by hand",
      remedy:
        "fix the error that the service or command reports; for example, systemd must know the service, and the NIC must " +
        "support the address family",
    },
    {
      what: "A file specified in cluster.yaml can't be read, or does not contain the expected certificate.",
      symptoms: ["file-unusable"],
      check: "run `ls -l` on the file as the agent's user",
      remedy: "create the file, or make it readable by the agent's user",
    },
    {
      what: "A user other than root or the agent's user can modify a program that the agent runs.",
      symptoms: ["file-exposed"],
      check: "run `ls -ld` on the path in the error message to see its owner and mode",
      remedy: "run the chown or chmod command that the error message gives",
    },
    {
      what: "The dead man's switch (the helper process that stops a group if the agent dies), the watchdog or the " +
        "mechanism for powering off the machine does not work.",
      symptoms: ["safeguard-failed"],
      check: "`baton journal` shows which device or timing setting causes the problem",
      remedy: "follow the advice at the end of the error message, for example to increase the detection time",
    },
    {
      what: "A drop-in plugin failed, or returned no valid result.",
      symptoms: ["plugin-failed"],
      check: "`baton run --verbose` logs the messages of drop-in plugins",
      remedy: "fix the plugin's file in the plugins directory",
    },
    {
      what: "A drop-in plugin is missing a permission in cluster.yaml, or called a function that plugins " +
        "may never use (such as powering off the machine).",
      symptoms: ["not-allowed"],
      check: "`baton status` shows the denied operation; docs/plugins.md lists what each plugin function may use",
      remedy: "if you trust the plugin, grant the permission in cluster.yaml. For example, " +
        "`plugins: { queue: { allow: { read: [/etc/queue] } } }` lets the plugin queue.ts read /etc/queue. If the " +
        "function is forbidden to all plugins, remove the call",
    },
    { ...FAILED, what: "An OCF agent can't run on this server." },
    {
      what: "The agent runs with --no-power, so it does not shut down, reboot or fence any machine.",
      symptoms: ["no-power"],
      check: "`baton status` shows whether shutdowns, reboots and fencing are disabled by the agent's --no-power " +
        "option",
      remedy: "restart the agent without --no-power when you have finished evaluating Baton",
    },
    {
      what: "Baton does not support this operating system.",
      symptoms: ["system-unsupported"],
      check: "run `uname`",
      remedy: "use Linux or Windows",
    },
    { area: "aws", ...UNEXPECTED_RESPONSE },
    {
      what: "Baton has a bug.",
      symptoms: ["baton-failed"],
      check: "read the journal lines that precede the error",
      remedy: "report the bug, and include the journal lines before the error and the output of " +
        "`baton version`",
    },
  ],
  commands: ["baton status", "baton check", "baton version"],
  guide: ["installer", "python", "language", "vip-99", "eip-99"],
};
