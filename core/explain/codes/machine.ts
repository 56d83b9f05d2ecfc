import type { Cause, CodeEntry } from "../entry.ts";
import { ANSWER_STRANGE } from "./aws_access.ts";

const FAILED: Cause = {
  what: "The program found something wrong.",
  symptoms: ["program-failed"],
  check: "run it by hand, as the account of the agent, with the variables that docs/configuration.md lists",
  remedy: "repair what the program reports",
};

const MISSING: Cause = {
  what: "A program is missing, or its folder is not in PATH.",
  symptoms: ["program-missing"],
  check: "run command -v PROGRAM with the PATH of the service (a service manager has a short one of its own)",
  remedy: "install the package that has it, write its absolute path, or set PATH in the unit of the agent",
};

const NOT_EXECUTABLE: Cause = {
  what: "A program may not be executed.",
  symptoms: ["program-not-executable"],
  check: "ls -l shows its mode; check the mount options of its file system for noexec",
  remedy: "chmod +x the program",
};

const NO_RIGHTS: Cause = {
  what: "The agent lacks rights.",
  symptoms: ["no-rights"],
  check: "find out which account the agent runs as",
  remedy: "run it as root, or as an administrator; for addresses alone, CAP_NET_ADMIN and CAP_NET_RAW are enough",
};

/** 1: ours. A program of the operator has reported an error. */
export const PROGRAM: CodeEntry = {
  code: 1,
  title: "a program of your own failed",
  meaning:
    "A start, stop or fence script ended with a status other than 0, or an OCF agent reported that it failed or " +
    "that its " +
    "resource does not run. The message has the last output. The number of a monitoring script is the one that it " +
    "reports, or its exit status.",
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
      what: "The start script does not end. It must end with status 0 when the service runs.",
      check: "run the script by hand and measure its time",
      remedy: "let the script start the service in the background, or use the type service",
    },
    {
      what: "A stop script fails when there is nothing to stop.",
      check: "run the script twice in a row",
      remedy: "let the script end with status 0 if the service does not run",
    },
    MISSING,
    NOT_EXECUTABLE,
  ],
  commands: ["baton status", "baton run --verbose", "baton start GROUP"],
  guide: [],
};

/** 99: the guide's "Internal error". */
export const INTERNAL: CodeEntry = {
  code: 99,
  title: "something that Baton needs on this machine is missing or broken",
  meaning: "A program of the operating system, a file, a right or a device is missing or broken. In the guide, this " +
    "number means " +
    "that Python or the AWS CLI is missing. Baton needs neither, but ip (iproute2), ping, and systemctl for the type " +
    "service.",
  from: ["every"],
  causes: [
    MISSING,
    NOT_EXECUTABLE,
    NO_RIGHTS,
    {
      what: "A command of the operating system failed, or its output was unexpected.",
      symptoms: ["command-failed"],
      check: "run the command in the message by hand",
      remedy:
        "repair what the command reports: systemctl must know the service, and the NIC must support the address family",
    },
    {
      what: "A file that cluster.yaml names can't be read, or is not a certificate.",
      symptoms: ["file-unusable"],
      check: "ls -l the file as the account of the agent",
      remedy: "create the file, or let this account read it",
    },
    {
      what: "An account other than root and that of the agent may change a program that the agent runs.",
      symptoms: ["file-exposed"],
      check: "ls -ld the path in the message shows its owner and mode",
      remedy: "run the chown or chmod command in the message",
    },
    {
      what: "The dead man's switch, the watchdog or the way to turn the machine off does not work.",
      symptoms: ["safeguard-failed"],
      check: "the journal names the device or the time that causes the problem",
      remedy: "do what the message says after the semicolon, for example set a longer detection time",
    },
    {
      what: "A drop-in failed, or returned no valid result.",
      symptoms: ["plugin-failed"],
      check: "baton run --verbose logs what plugins say",
      remedy: "repair the file in plugins/",
    },
    {
      what: "A drop-in tried something that cluster.yaml does not allow, or that only the agent may do.",
      symptoms: ["not-allowed"],
      check: "baton status shows the attempt; docs/plugins.md says what each function may use",
      remedy: "if you trust the drop-in, allow it with plugins: { TYPE: { allow } }",
    },
    { ...FAILED, what: "An OCF agent can't work here." },
    {
      what: "The agent runs with --no-power, so it ends no machine.",
      symptoms: ["no-power"],
      check: "baton status says so",
      remedy: "start the agent without --no-power when the trial is over",
    },
    {
      what: "Baton does not run on this operating system.",
      symptoms: ["system-unsupported"],
      check: "uname",
      remedy: "use Linux or Windows",
    },
    { area: "aws", ...ANSWER_STRANGE },
    {
      what: "Baton has a bug.",
      symptoms: ["baton-failed"],
      check: "read the lines before it in the journal",
      remedy: "report it with these lines and the output of baton version",
    },
  ],
  commands: ["baton status", "baton check", "baton version"],
  guide: ["installer", "python", "language", "vip-99", "eip-99"],
};
