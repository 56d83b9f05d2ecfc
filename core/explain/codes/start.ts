/**
 * Entries of `baton explain` for errors that keep an agent from starting.
 *
 * @module
 */
import type { CodeEntry } from "../entry.ts";

/** Code 306, specific to Baton. */
export const KEY: CodeEntry = {
  code: 306,
  title: "the cluster key can't be used",
  meaning: "The cluster key authenticates the heartbeats between servers. An agent starts only if the key is long " +
    "enough and no other user can read it.",
  from: ["agent"],
  causes: [
    {
      what: "The key file is missing. Its path is relative to cluster.yaml, and defaults to baton.key.",
      check: "run `ls -l` on the path in the error message, as the agent's user",
      remedy: "copy the key file from another server; for a new cluster, run `baton key > baton.key`",
    },
    {
      what: "Other users can read the key file.",
      check: "`ls -l` shows more permissions than -rw-------",
      remedy: "run `chmod 600` on the key file; if the key may have been exposed, replace it on all servers",
    },
    {
      what: "A user other than root or the agent's user can replace the key file.",
      check: "run `ls -ld` on the path in the error message",
      remedy: "run the chown or chmod command that the error message gives; if the key may have been exposed, " +
        "replace it on all servers",
    },
    {
      what: "The key file has more than two lines. Each line is a key, and a second key is allowed only during a key " +
        "rotation.",
      check: "count the lines in the key file with `wc -l`",
      remedy: "keep only the key that all servers share; `baton key --retire` completes a key rotation",
    },
    {
      what: "The cluster key is too short.",
      check: "count the characters with `wc -c`; a key needs at least 32",
      remedy: "create a key with `baton key`, and copy it to every server",
    },
  ],
  commands: ["baton key", "baton check --here"],
  guide: [],
};

/** Code 307, specific to Baton. */
export const IDENTITY: CodeEntry = {
  code: 307,
  title: "this machine can't be identified as one of the servers",
  meaning: "An agent identifies its own entry in cluster.yaml by the --server option, then by host name, and then by " +
    "the machine's interconnect address. On this machine, none of these matches exactly one server.",
  from: ["agent", "command line"],
  causes: [
    {
      what: "The host name matches no server in cluster.yaml, and this machine has none of the configured " +
        "interconnect addresses.",
      check: "compare the output of `hostname` and `ip -br addr` with `servers` in cluster.yaml; the error message " +
        "shows this machine's host name and addresses, and the server names",
      remedy: "correct the server's `interconnect` or set its `hostname` in cluster.yaml, or start the agent with " +
        "--server NAME",
    },
    {
      what: "The configuration file belongs to another cluster, or this machine is not one of its servers.",
      check: "look at the cluster name in the configuration file, and at the servers that the error message lists",
      remedy: "specify the correct configuration file with -c",
    },
    {
      what:
        "The machine has the interconnect addresses of two servers, for example in a test cluster on a single machine.",
      check: "list this machine's addresses with `ip -br addr`",
      remedy: "start each agent with --server NAME",
    },
  ],
  commands: ["baton run", "baton check --here"],
  guide: [],
};

/** Code 308, specific to Baton. */
export const STATE_DIRECTORY: CodeEntry = {
  code: 308,
  title: "the state directory can't be used",
  meaning: "The state directory holds the server's journal and the votes that it has cast on which server runs each " +
    "group. If a server lost these votes, two servers could run a group at once, so an agent starts only if it can " +
    "read and write the directory and no other agent is using it.",
  from: ["agent"],
  causes: [
    {
      what: "The agent's user can't write to the state directory, or the file system is full or read-only.",
      check:
        "try to create a file in the directory as the agent's user; `df -h` and `df -i` show the free space and inodes",
      remedy: "run the agent as root, free some disk space, or set `state` in cluster.yaml to a directory that the " +
        "agent's user owns",
    },
    {
      what: "Other users can write to the state directory, or it contains a link. Either could be used to redirect " +
        "the agent's writes.",
      check: "run `ls -la` on the directory in the error message to see the owners",
      remedy: "run the command that the error message gives, or let the agent create a new directory",
    },
    {
      what: "Another agent is using the state directory.",
      check: "`baton status` and the service manager show which agents are running",
      remedy: "stop the other agent, or give each agent its own directory with the `state` key",
    },
    {
      what: "The state directory was written by a different version of Baton, and the installed version would lose " +
        "some of its data.",
      check: "the error message shows the file and both versions; to detect this before you change versions, run " +
        "`baton check --here` with the new executable",
      remedy: "start the Baton version that wrote the state. Alternatively, make sure that no group is frozen or " +
        "online on this server, and remove the state directory. Having lost its record of earlier votes, the server " +
        "does not vote until it has been in contact with every other server",
    },
    {
      what: "The files in the state directory belong to another server or cluster, or are corrupt.",
      check: "the error message shows the file; find out whether the directory was copied from another machine",
      remedy: "give this server its own empty state directory. Having lost its record of earlier votes, the server " +
        "does not vote until it has been in contact with every other server",
    },
    {
      what: "The disk is slow. A server writes each vote to disk before sending it, so a slow disk delays group " +
        "starts and failovers.",
      check: "`iostat -x 1` shows the disk's latency (await) and utilization; EC2 shows the volume's burst balance " +
        "and queue length",
      remedy: "reduce the load on the disk, give the volume more IOPS, or set `state` in cluster.yaml to a directory " +
        "on another disk",
    },
  ],
  commands: ["baton status", "baton check --here"],
  guide: [],
};

/** Code 309, specific to Baton. */
export const PORT: CodeEntry = {
  code: 309,
  title: "the agent can't listen on an address or port",
  meaning: "The agent can't open the port for the interconnect (UDP and TCP) or for the status endpoint (TCP), so it " +
    "does not start.",
  from: ["agent"],
  causes: [
    {
      what: "Another program uses the port, usually another agent.",
      check: "`ss -lntup` (Windows: `netstat -anob`) shows which program is using the port",
      remedy: "stop that program, or set another port under `interconnect` or `status` in cluster.yaml",
    },
    {
      what: "The configured address is not assigned to this server.",
      check: "list this machine's addresses with `ip -br addr`",
      remedy: "correct this server's `interconnect` address; on EC2, use the private address, not the Elastic IP",
    },
    {
      what: "The port is below 1024 and the agent does not run as root.",
      check: "the error message shows the port",
      remedy: "choose a port of 1024 or higher",
    },
  ],
  commands: ["baton check", "baton status"],
  guide: [],
};

/** Code 310, specific to Baton. */
export const WATCHDOG: CodeEntry = {
  code: 310,
  title: "the watchdog can't be used",
  meaning: "The watchdog device, which resets this machine if the agent hangs, is missing, is in use, or does not " +
    "support the required timeout.",
  from: ["agent"],
  causes: [
    {
      what: "No watchdog driver is loaded, so /dev/watchdog does not exist.",
      check: "run `ls -l /dev/watchdog*`; `wdctl` shows the device's capabilities",
      remedy: "load the machine's watchdog driver, or softdog, with `modprobe`; or remove `watchdog` from cluster.yaml",
    },
    {
      what: "Another program uses the watchdog, usually systemd.",
      check: "look for RuntimeWatchdogSec in /etc/systemd/system.conf, and run `fuser /dev/watchdog`",
      remedy: "let only one program use the watchdog device",
    },
    {
      what: "The watchdog device does not support the requested timeout.",
      check: "the error message shows the requested timeout and the device's timeout",
      remedy: "choose a timeout that the device supports, or increase the detection time",
    },
  ],
  commands: ["baton check", "baton check --here"],
  guide: [],
};
