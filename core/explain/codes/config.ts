/**
 * Entries of `baton explain` for errors in `cluster.yaml`.
 *
 * @module
 */
import type { CodeEntry } from "../entry.ts";

/** Code 300, specific to Baton. */
export const CONFIG_SYNTAX: CodeEntry = {
  code: 300,
  title: "cluster.yaml can't be read, or is not valid YAML",
  meaning: "The configuration file is missing, unreadable or not valid YAML. An agent can't start with this file. An " +
    "agent that is already running keeps its current configuration.",
  from: ["command line", "agent"],
  causes: [
    {
      what: "The path is wrong, or no configuration file was specified and none exists at the default paths.",
      check: "run `ls -l` on the path in the error message; the default paths are ./cluster.yaml and " +
        "/etc/baton/cluster.yaml",
      remedy: "specify the configuration file with -c FILE, or run the command as a user who can read it",
    },
    {
      what: "The YAML is indented with tabs or inconsistently, or has an unclosed bracket or quotation mark.",
      check: "look at the line and column that the error message gives, and at the line above",
      remedy: "indent with two spaces; quote any value that contains a colon or starts with *, & or !",
    },
    {
      what: "A user other than root or the agent's user can modify cluster.yaml or one of its parent directories.",
      check: "run `ls -ld` on the path in the error message to see its owner and mode",
      remedy: "run the chown or chmod command that the error message gives",
    },
    {
      what: "The file is not encoded in UTF-8, or is not a Baton configuration file.",
      check: "`file cluster.yaml` prints the encoding",
      remedy: "save the file as UTF-8, or start from examples/vip.yaml or `baton init`",
    },
  ],
  commands: ["baton check", "baton init"],
  guide: [],
};

/** Code 301, specific to Baton. */
export const CONFIG_VALUE: CodeEntry = {
  code: 301,
  title: "a key or value in cluster.yaml is invalid",
  meaning: "A key is missing or unknown, or its value has the wrong format. The error message gives the file, line, " +
    "column and key, followed by what would be valid.",
  from: ["command line", "agent"],
  causes: [
    {
      what: "A key or value is misspelt, or the key is indented under the wrong section.",
      check: "the error message lists the valid keys; `baton help TYPE` lists the options of a type",
      remedy: "correct cluster.yaml at the line and column that the error message gives",
    },
    {
      what: "A duration has no unit, or a string that looks like a number is not quoted.",
      check: "the error message shows the rejected value",
      remedy: "write durations as 500ms, 5s or 2m, and quote numeric strings such as an AWS account ID",
    },
    {
      what: "A required key is missing from cluster.yaml, either entirely or for some of the servers.",
      check: "the error message lists the servers that lack the key",
      remedy: "set the key once for all servers, or set per-server values under `individually`",
    },
  ],
  commands: ["baton check", "baton help", "baton schema"],
  guide: [],
};

/** Code 302, specific to Baton. */
export const CONFIG_NAME: CodeEntry = {
  code: 302,
  title: "a name in cluster.yaml is unknown or used twice",
  meaning: "cluster.yaml refers to a server, group, resource or monitor that it does not define, or two entries " +
    "share a name or address that must be unique.",
  from: ["command line", "agent"],
  causes: [
    {
      what: "The name is misspelt, or the server, group, resource or monitor was renamed or removed.",
      check: "the error message lists the defined names, or suggests one",
      remedy: "correct the name, or restore the removed entry",
    },
    {
      what: "Two groups, resources, monitors or tie-breakers have the same name. Names must be unique across all of " +
        "these, because commands identify them by name alone.",
      check: "the error message gives the line number of the other entry",
      remedy: "rename one of the entries, and update all references to it",
    },
    {
      what: "An address or ID was copied from another server's entry and not changed.",
      check: "compare the entries of the two servers in the error message",
      remedy: "give each server its own value; per-server options go under the key `individually`",
    },
  ],
  commands: ["baton check"],
  guide: [],
};

/** Code 303, specific to Baton. */
export const CONFIG_TIMING: CodeEntry = {
  code: 303,
  title: "the timing settings in cluster.yaml are inconsistent",
  meaning: "With these timing settings, two servers could run a group at once, or a healthy server could lose its " +
    "lease, so Baton rejects the configuration. The error message shows the conflicting values.",
  from: ["command line", "agent"],
  causes: [
    {
      what: "cluster.yaml overrides a timing value that is normally derived from the detection time.",
      check: "once the configuration is valid, `baton check --verbose` prints all timing values and their formulas",
      remedy: "set `timing` to just `fast`, `standard`, `relaxed` or `{ detection: 8s }`, and let Baton derive the " +
        "other values",
    },
    {
      what: "The interval or timeout of a quorum check (ping, TCP, HTTP, S3, DynamoDB or etcd) or of the watchdog " +
        "is too long for the lease. The lease is how long a server may keep running a group after it last " +
        "confirmed that it has quorum.",
      check: "the error message shows both durations, and a value that would be valid",
      remedy: "shorten the interval or timeout that the error message names, or increase the failure detection time " +
        "(`timing.detection`)",
    },
  ],
  commands: ["baton check", "baton simulate"],
  guide: [],
};

/** Code 304, specific to Baton. */
export const CONFIG_TYPE: CodeEntry = {
  code: 304,
  title: "a `type` in cluster.yaml is invalid, or has invalid options",
  meaning: "A resource, monitor, quorum or fence type in cluster.yaml is unknown, is used in the wrong section, " +
    "can't be loaded, or has invalid options.",
  from: ["command line", "agent"],
  causes: [
    {
      what: "The type is misspelt, or is used in the wrong section of cluster.yaml.",
      check: "the error message lists the valid types for this section; `baton help TYPE` describes a type",
      remedy: "correct the type, or move the entry to the right section: `groups`, `monitors`, `quorum` or `fence`",
    },
    {
      what: "The drop-in plugin for a custom type is missing.",
      check: "the error message lists the directories searched; Baton expects plugins/TYPE.ts or plugins/TYPE.js " +
        "next to cluster.yaml or the executable",
      remedy: "copy the plugin file to the plugins directory on every server",
    },
    {
      what: "A drop-in plugin can't be loaded.",
      check: "`baton plugin test FILE` runs the drop-in plugin on its own and reports the failing line",
      remedy: "fix the plugin. If it needs permissions, grant them in cluster.yaml. For example, " +
        "`plugins: { queue: { allow: { read: [/etc/queue] } } }` lets the plugin queue.ts read /etc/queue",
    },
    {
      what: "A user other than root or the agent's user can modify a drop-in plugin's file.",
      check: "run `ls -ld` on the path in the error message, which is the drop-in plugin, a file that it imports, " +
        "or a parent directory",
      remedy: "run the chown or chmod command that the error message gives",
    },
    {
      what: "The options of a resource, monitor, quorum or fence entry contradict each other.",
      check: "the error message describes the conflict; docs/types.md lists the options of each type",
      remedy: "correct the options as the error message describes",
    },
  ],
  commands: ["baton check", "baton help", "baton plugin"],
  guide: [],
};

/** Code 305, specific to Baton. */
export const CONFIG_CONFLICT: CodeEntry = {
  code: 305,
  title: "two settings in cluster.yaml contradict each other",
  meaning:
    "Each setting is valid on its own, but in combination one of them would have no effect, or an unintended effect.",
  from: ["command line", "agent"],
  causes: [
    {
      what: "Groups or resources have a circular dependency.",
      check: "the error message lists the members of the cycle in order",
      remedy: "break the cycle by removing one entry from `startAfter`, `stopAfter` or `dependsOn`",
    },
    {
      what: "A monitor's `recovery` settings include a step (restart, failover or final action) that is not possible " +
        "for the configured `target`, or a script for a step that never runs.",
      check: "compare the monitor's `target`, `reactivations`, `failovers` and `finalAction` settings",
      remedy: "set `target` to a group or resource, or disable the recovery step (set `reactivations` or `failovers` " +
        "to 0) and remove its script",
    },
    {
      what: "cluster.yaml defines both a witness (a vote stored in S3, DynamoDB or etcd) and a tie-breaker " +
        "(a ping, TCP or HTTP check). Each adds an external quorum vote, and a cluster can use only one of the " +
        "two kinds.",
      check: "look at the entries under `quorum`",
      remedy: "under `quorum`, keep only one kind of entry: either the witness (a vote stored in S3, DynamoDB or " +
        "etcd) or the tie-breakers (ping, TCP or HTTP checks)",
    },
  ],
  commands: ["baton check"],
  guide: [],
};
