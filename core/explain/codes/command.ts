/**
 * Entries of `baton explain` for errors of commands.
 *
 * @module
 */
import type { CodeEntry } from "../entry.ts";

/** Code 311, specific to Baton. */
export const ARGUMENTS: CodeEntry = {
  code: 311,
  title: "invalid command arguments",
  meaning: "An argument is missing, unknown or malformed. The command made no changes.",
  from: ["command line", "agent"],
  causes: [
    {
      what: "A command, option or name is misspelt.",
      check: "`baton help` lists the commands, `baton help COMMAND` lists a command's options, and `baton status` " +
        "shows the names in the cluster",
      remedy: "correct the spelling as the error message suggests",
    },
    {
      what: "A required option is missing, and the command can prompt for it only on a terminal.",
      check: "the error message shows the missing option",
      remedy: "add the missing option to the command line",
    },
    {
      what: "The agent's HTTP status endpoint rejected a request with an unknown host name in the URL, to protect " +
        "against DNS rebinding attacks.",
      check: "compare the host name in the URL with `statusNames` in cluster.yaml",
      remedy: "use the IP address or localhost in the URL, or add the host name to `statusNames`",
    },
  ],
  commands: ["baton help", "baton status"],
  guide: [],
};

/** Code 312, specific to Baton. */
export const NO_AGENT: CodeEntry = {
  code: 312,
  title: "the agent does not respond, or rejects the request",
  meaning: "Commands that work on the running cluster connect to the local agent's status endpoint. Without a " +
    "response, the state of the groups is unknown; they may still be running on another server.",
  from: ["command line"],
  causes: [
    {
      what: "The agent is not running on this server.",
      check: "run `systemctl status baton`, and read the last lines of the agent's log",
      remedy: "start the agent with `systemctl start baton`, or with `baton run` to see its messages",
    },
    {
      what: "The agent hangs: a signal or debugger has stopped it, or the machine is overloaded.",
      check: "`ps -eo pid,stat,args` shows T in the second column for a stopped process",
      remedy: "resume the agent with `kill -CONT PID`; if that does not help, restart it",
    },
    {
      what: "The agent listens on a different address, because it was started with --status or with another " +
        "configuration file.",
      check: 'look for "status at" in the agent\'s log; that line shows the address on which the agent listens',
      remedy: "specify the agent's configuration file with -c, or its address with --url",
    },
    {
      what: "The command can't read the token file that authorizes it to the agent. Only root and the agent's user " +
        "can read this file.",
      check: "run `ls -l` on the path in the error message",
      remedy: "run the command on the server itself, as root or as the agent's user",
    },
  ],
  commands: ["baton run", "baton status"],
  guide: [],
};

/** Code 313, specific to Baton. */
export const REFUSED: CodeEntry = {
  code: 313,
  title: "an operation or configuration change was refused or timed out",
  meaning: "The request was well formed, but the agent refused it or did not complete it in time; the error message " +
    "gives the reason. A refused request changes nothing. After a timeout, the agent may still carry out the request.",
  from: ["command line", "agent"],
  causes: [
    {
      what: "The group, server or monitor does not exist, or is already in the requested state. The operation may " +
        "also be blocked for now, for example because the target server is not ready.",
      check: "run `baton status`, and `baton explain NAME` with the name from the error message",
      remedy: "resolve whatever blocks the operation, and then try again",
    },
    {
      what: "A server did not accept the new configuration: the server is down, its cluster.yaml was edited by hand, " +
        "or it lacks a drop-in plugin.",
      check: "the error message identifies the server; `baton status` shows which configuration each server has",
      remedy: "fix the server or, if it is down, skip it with `baton apply NEW --without SERVER`",
    },
    {
      what: "The new configuration requires a restart of agents that are running groups.",
      check: "run `baton diff OLD NEW` or `baton apply NEW --dry-run`",
      remedy: "add --allow-restart if it is acceptable for the groups to move to other servers",
    },
    {
      what: "The command stopped waiting before the operation was complete.",
      check: "`baton status` shows the operation's progress and what it is waiting for",
      remedy: "wait longer with --wait SECONDS",
    },
  ],
  commands: ["baton status", "baton explain NAME", "baton diff", "baton apply"],
  guide: [],
};

/** Code 314, specific to Baton. */
export const OUTPUT: CodeEntry = {
  code: 314,
  title: "the command can't create its output",
  meaning: "The output file already exists or can't be written, or information needed to generate it is missing.",
  from: ["command line"],
  causes: [
    {
      what: "The output file already exists, and Baton does not overwrite it.",
      check: "run `ls -l` on the path in the error message",
      remedy: "choose another file name, or remove the file if it is no longer needed",
    },
    {
      what: "The output directory does not exist, or the current user can't write to it.",
      check: "run `ls -ld` on the directory in the error message",
      remedy: "create the directory, or choose another one",
    },
    {
      what: "The command can't write to standard output, because the disk is full.",
      check: "`df` shows the free space in the output directory",
      remedy: "free some disk space, or choose another directory",
    },
    {
      what: "`baton init` found no instances, or no Elastic IP, in this region of the AWS account.",
      check: "look for the instances and Elastic IPs in the EC2 console, in the region that the error message shows",
      remedy: "`baton init` generates cluster.yaml from existing AWS resources: create the missing instances or " +
        "Elastic IP, or use --region if they are in another region",
    },
    {
      what: "The addresses in cluster.yaml do not fit into the single VPC that the CloudFormation template creates.",
      check: "`baton cloudformation` generates a template with one VPC: check whether the IP addresses in the error " +
        "message are all in the same /16 block",
      remedy: "give all servers addresses in the same /16 block, and put NAT instances in a separate subnet",
    },
  ],
  commands: ["baton init", "baton cloudformation", "baton check"],
  guide: [],
};
