import type { CodeEntry } from "../entry.ts";

/** Problems with the foundations of a failover that a check finds before the failover. */

/** 46: ours. */
export const CREDENTIALS: CodeEntry = {
  code: 46,
  title: "the AWS credentials will expire",
  meaning:
    "The credentials work now. But they are keys in a file or in the environment instead of an instance role, or " +
    "they " +
    "expire and nothing renews them.",
  from: ["agent"],
  causes: [
    {
      what: "The agent uses the keys of a user, or the login of a person, instead of a role.",
      check: "look in the environment of the service and in ~/.aws of its account",
      remedy: "attach a role to the instance and remove the keys",
    },
    {
      what: "The credentials belong to a session that ends.",
      check: "the message has the time",
      remedy: "use credentials that the SDK renews: an instance role, or assume-role in the shared files",
    },
  ],
  commands: ["baton check"],
  guide: [],
};

/** 47: ours. */
export const WAY_OUT: CodeEntry = {
  code: 47,
  title: "the path to AWS depends on an address that moves",
  meaning:
    "This server reaches the endpoint of its region through an address or route that a failover changes, or can't " +
    "reach " +
    "it. A standby server without a path to AWS can't take over.",
  from: ["agent"],
  causes: [
    {
      what: "The server reaches the internet only through the Elastic IP, and that moves.",
      check: "find out whether the instance has another public address",
      remedy: "give each server a public address at launch, a NAT, or a VPC endpoint for EC2",
    },
    {
      what: "The HTTP proxy does not connect to the endpoint.",
      check: "curl -x PROXY https://ec2.REGION.amazonaws.com/ on this server",
      remedy: "correct aws.proxy (or HTTPS_PROXY), allow this server on the proxy, or add the endpoint to NO_PROXY",
    },
    {
      what: "The route to the NAT has the state blackhole.",
      check: "look at 0.0.0.0/0 in the route table of this server's subnet",
      remedy: "start the NAT, or change the route to one that runs",
    },
  ],
  commands: ["baton check"],
  guide: [],
};

/** 48: ours. */
export const ROUTE_ROW: CodeEntry = {
  code: 48,
  title: "a route table does not lead to the VIP",
  meaning:
    "Clients in the subnets of this table can't reach the VIP, whichever server carries the group. Other tables " +
    "have a " +
    "route to it.",
  from: ["resource aws-vip"],
  causes: [
    {
      what: "The table has no route for the VIP.",
      check: "look for the VIP as /32 (IPv6: /128) in the table in the message",
      remedy: "add the route once, with the ENI of any server as its target",
    },
    {
      what: "The route leads to an interface that does not exist any more.",
      check: "the console shows the state blackhole",
      remedy: "delete the route and add it again; if the group is about to start, its activation corrects the route",
    },
  ],
  commands: ["baton check"],
  guide: [],
};

/** 49: ours. */
export const CONDITIONS: CodeEntry = {
  code: 49,
  title: "the store ignores conditions",
  meaning:
    "The store of the witness accepts conditional writes but ignores the condition. So the witness could give its " +
    "vote to " +
    "both sides of a partition. Do not use this store.",
  from: ["quorum s3", "quorum dynamodb", "quorum etcd"],
  causes: [
    {
      what: "The store supports only a part of S3, or a proxy removes headers.",
      check: "the message names the write that the store should have refused",
      remedy: "use S3, DynamoDB, etcd, or a store that respects conditions",
    },
  ],
  commands: ["baton check"],
  guide: [],
};

/** 50: ours. */
export const AUTOSTART: CodeEntry = {
  code: 50,
  title: "a service starts by itself at boot",
  meaning: "A service of a group is enabled, so after a reboot it runs on a server that does not carry the group.",
  from: ["resource service"],
  causes: [
    {
      what: "Its package has enabled the service, as most packages do.",
      check: "systemctl is-enabled SERVICE; on Windows sc qc SERVICE",
      remedy: "systemctl disable SERVICE; on Windows sc.exe config SERVICE start= demand",
    },
  ],
  commands: ["baton check"],
  guide: [],
};

/** 52: ours. */
export const UNIT: CodeEntry = {
  code: 52,
  title: "the service of the agent has unsafe settings, or can't be set up",
  meaning:
    "systemd decides which processes end together with the agent. With these settings, it may kill a stop script, " +
    "or the " +
    "dead man's switch, which must stop the groups of a dead agent.",
  from: ["agent"],
  causes: [
    {
      what: "The unit has the defaults of systemd, which do not suit Baton.",
      check: "systemctl show baton.service --property=KillMode,OOMPolicy,TimeoutStopUSec,RuntimeMaxUSec",
      remedy: "copy the lines of examples/baton.service, then type systemctl daemon-reload; no restart is needed",
    },
    {
      what: "The agent runs as an account that may not move a process out of the cgroup of its service.",
      check: "systemctl show baton.service --property=User; the journal says what the agent has tried",
      remedy: "run it as root",
    },
    {
      what: "After a final action, the unit restarts the agent, and the fault begins again.",
      check: "systemctl show baton.service --property=Restart,RestartPreventExitStatus",
      remedy: "systemctl edit baton.service, and write RestartPreventExitStatus=3 under [Service]",
    },
    {
      what: "baton install or baton uninstall can't change the service.",
      symptoms: ["system-unsupported", "no-rights", "file-unusable", "command-failed"],
      check: "systemctl cat baton.service, or on Windows: sc.exe qc baton",
      remedy: "type the command as root or an administrator; move a unit of your own away first",
    },
    {
      what: "systemd does not answer.",
      check: "systemctl show baton.service, as the account of the agent",
      remedy: "repair what the command reports",
    },
  ],
  commands: ["baton check --here"],
  guide: [],
};
