/**
 * The service shapes: the ways in which software is really packaged. All of them run `daemon.pl`.
 *
 * In their texts, `NAME` stands for the name of the group, `PORT` for its port, `DAEMON` for the command line of its
 * main process, `WORKER` for that of a second process, and `PROGRAM` for the path of `daemon.pl`.
 *
 * @module
 */

/** A unit around a drawn service, named `NAME-ROLE`. */
export interface Neighbor {
  role: string;
  /** The service's unit starts it. */
  isPulled: boolean;
  /** Systemd stops it with the service. Otherwise it is a *bystander*, which may run anywhere. */
  isTied: boolean;
  /** Left alone, it keeps its process, gets new ones again and again, or ends for good. */
  life: "steady" | "recurring" | "finite";
  /** How long it still works after SIGTERM. */
  stopMs: number;
}

/** A shape. */
export interface Shape {
  /** Units by their names, and other files by their paths. */
  files: Readonly<Record<string, string>>;
  /** The keys of its resource; default: the unit `NAME`. */
  resource?: string;
  /** The keys of a resource that starts before it. */
  before?: string;
  /** The keys of its check; default: an HTTP check as in the recipes. `false`: it has none. */
  check?: string | false;
  /** The keys of its check under a release that lacks the type of `check`, by the name of that release. */
  earlierChecks?: Readonly<Record<string, string>>;
  /** Further keys of its group. */
  group?: string;
  /** A command that sets each server up. */
  setup?: string;
  /** It has a second process. */
  hasWorker?: true;
  neighbors?: readonly Neighbor[];
  /** It needs another group of this shape, named `NAME-db`. */
  database?: Shape;
  /** A command that has nothing to do with the cluster, and runs on all servers once per episode. */
  job?: string;
  /** A path that may exist only where the service runs. */
  lock?: string;
  /** It is a job that runs again and again, and has no clients. */
  isPeriodic?: true;
  /** Its first start on each standby fails. */
  failsOnce?: true;
  /** Systemd calls its unit stopped while the daemon still shuts down. */
  outlivesUnit?: true;
  /** A crash ends only a child of the main process, which then recovers by itself. */
  recoversInPlace?: true;
  /** Its condition after the step `stall` (see `stalls.pl`). */
  stalls?: "busy" | "working" | "hung";
  /** Its Windows services by their names, each with its command line. */
  services?: Readonly<Record<string, string>>;
  /** It makes this many groups, named `NAME`, `NAME-2` and so on. */
  copies?: number;
  /** Killing its processes fences it, so it never needs a power action, and a hang is short. */
  isOnlyProcesses?: true;
  /** Its first start after a crash, on any server, needs a long time before it serves. */
  replaysAfterCrash?: true;
}

export const service = (lines: string, unit = ""): string => `[Unit]\n${unit}\n[Service]\n${lines}\n`;
const shell = (lines: string): string => `#!/bin/sh\n${lines}\n`;
const oneUnit = (lines: string): Shape => ({ files: { "NAME.service": service(lines) } });

const SIMPLE = oneUnit("ExecStart=DAEMON");
const PID = "$(cat /run/shape/NAME.pid 2>/dev/null)";
const IS_RUNNING = `grep -qsa '^shape NAME app' /proc/${PID}/cmdline`;
/** Like many stop scripts, it does not wait for the daemon. */
const SIGNAL = `! ${IS_RUNNING} || kill ${PID}`;
/** It waits 3 s, and then kills the daemon. */
const STOP = `${SIGNAL}; for _ in $(seq 60); do ${IS_RUNNING} || exit 0; sleep 0.05; done; kill -KILL ${PID}`;

/** A worker that starts with the service, and is tied to it by this setting. */
function tied(setting: string): Shape {
  return {
    files: {
      ...SIMPLE.files,
      "NAME-worker.service": service("ExecStart=WORKER", `${setting}=NAME.service\nAfter=NAME.service`),
    },
    setup: "systemctl -q add-wants NAME.service NAME-worker.service",
    hasWorker: true,
  };
}

/** A worker that the service pulls in with these settings. It is slow to stop, so that a release without it shows. */
function pulled(settings: readonly string[], ofWorker = ""): Shape {
  return {
    files: {
      "NAME.service": service("ExecStart=DAEMON", settings.map((one) => `${one}=NAME-worker.service`).join("\n")),
      "NAME-worker.service": service("ExecStart=WORKER --stop 3", ofWorker),
    },
    hasWorker: true,
  };
}

function initScript(start: string, stop: string): Shape {
  const header = "### BEGIN INIT INFO\n# Provides: NAME\n# Default-Start: 2 3 4 5\n### END INIT INFO";
  return { files: { "/etc/init.d/NAME": shell(`${header}\ncase $1 in\nstart) ${start} ;;\nstop) ${stop} ;;\nesac`) } };
}

function script(start: string, stop: string): Shape {
  return {
    files: { "/opt/NAME/start": shell(start), "/opt/NAME/stop": shell(stop) },
    resource: "type: script, start: [/opt/NAME/start], stop: [/opt/NAME/stop]",
  };
}

/** One program for start, stop and monitor. `stopped` is the monitor's exit status without a daemon. */
function control(stopped: number, more = ""): string {
  const start = `${IS_RUNNING} || DAEMON --fork`;
  const monitor = `${IS_RUNNING} || exit ${stopped}`;
  return shell(`case $1 in\nstart) ${start} ;;\nstop) ${STOP} ;;\nmonitor) ${monitor} ;;\n${more}\nesac`);
}

const EXEC: Shape = {
  files: { "/opt/NAME/control": control(1) },
  resource: "type: exec, command: [/opt/NAME/control]",
  group: "stopTime: 5s",
};

const METADATA = `<resource-agent name="NAME"><parameters/><actions>
<action name="start" timeout="20s"/><action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s"/></actions></resource-agent>`;

/**
 * The commands that run a program as the service's user. PAM may move it into a login session. These daemons need 8 s
 * to shut down, so that one which escapes Baton still acts when the standby starts.
 */
const LOGINS = {
  "su": "su svc -c",
  "su-login": "su - svc -c",
  "runuser": "runuser -l svc -c",
  "sudo-su": "sudo su - svc -c",
};

function withLogins(suffix: string, shapeOf: (login: string) => Shape): Record<string, Shape> {
  return Object.fromEntries(Object.entries(LOGINS).map(([name, login]) => [`${name}-${suffix}`, shapeOf(login)]));
}

const STALLS = await Deno.readTextFile(new URL("stalls.pl", import.meta.url));

function stalling(stalls: NonNullable<Shape["stalls"]>): Shape {
  const unit = service(`ExecStart=/opt/NAME/stalls ${stalls} DAEMON`);
  return { files: { "NAME.service": unit, "/opt/NAME/stalls": STALLS }, stalls };
}

/** All shapes by their names. */
export const SHAPES: Readonly<Record<string, Shape>> = {
  // One unit.
  "simple": SIMPLE,
  "forking": oneUnit("Type=forking\nPIDFile=/run/shape/NAME.pid\nExecStart=DAEMON --fork"),
  "notify": oneUnit("Type=notify\nExecStart=DAEMON --notify --start 1"),
  "template": {
    files: { "NAME@.service": service("ExecStart=DAEMON") },
    resource: "type: service, service: NAME@main",
  },
  "restart-always": oneUnit("ExecStart=DAEMON\nRestart=always"),
  "oneshot": {
    files: {
      "NAME-prepare.service": service("Type=oneshot\nRemainAfterExit=yes\nExecStart=true\nExecStop=sleep 3"),
      ...SIMPLE.files,
    },
    before: "type: service, service: NAME-prepare",
  },
  "lock": {
    // After a refused start, the lock is not the unit's own.
    files: {
      "NAME.service": service("ExecStart=/opt/NAME/run\nExecStopPost=/opt/NAME/unlock"),
      "/opt/NAME/run": shell("mkdir /run/NAME.lock || exit 75\nexec DAEMON"),
      "/opt/NAME/unlock": shell('[ "$EXIT_STATUS" = 75 ] || rm -df /run/NAME.lock'),
    },
    lock: "/run/NAME.lock",
  },
  "socket": {
    files: { "NAME.service": service("ExecStart=DAEMON --socket"), "NAME.socket": "[Socket]\nListenStream=PORT\n" },
    resource: "type: service, service: NAME.socket",
    check: false,
  },
  "timer": {
    files: {
      "NAME.service": service("Type=oneshot\nExecStart=DAEMON --run 2", "StartLimitIntervalSec=0"),
      "NAME.timer": "[Timer]\nOnActiveSec=1\nOnUnitInactiveSec=1\nAccuracySec=10ms\n",
    },
    resource: "type: service, service: NAME.timer",
    check: false,
    isPeriodic: true,
  },

  // Several units.
  "part-of": tied("PartOf"),
  "binds-to": tied("BindsTo"),
  "requires": tied("Requires"),
  "requisite": tied("Requisite"),
  "stop-from": tied("StopPropagatedFrom"),
  "stop-to": pulled(["Wants", "PropagatesStopTo"]),
  "unneeded-required": pulled(["Requires", "After"], "StopWhenUnneeded=yes"),
  "unneeded-wanted": pulled(["Wants"], "StopWhenUnneeded=yes"),
  "unneeded-upheld": pulled(["Upholds"], "StopWhenUnneeded=yes"),
  // Like Debian's nfs-server: the main unit has no process, and requires the daemon.
  "required-daemon": {
    files: {
      "NAME.service": service(
        "Type=oneshot\nRemainAfterExit=yes\nExecStart=true",
        "Requires=NAME-daemon.service\nAfter=NAME-daemon.service",
      ),
      "NAME-daemon.service": service("ExecStart=DAEMON", "BindsTo=NAME.service"),
    },
    check: false,
    group: "stopTime: 5s",
  },
  "wants": {
    files: { "NAME.service": service("ExecStart=DAEMON", "Wants=NAME-db.service\nAfter=NAME-db.service") },
    group: "startAfter: [NAME-db]",
    database: SIMPLE,
  },
  "target": {
    files: {
      "NAME.target": "[Unit]\nWants=NAME.service NAME-worker.service\n",
      "NAME.service": service("ExecStart=DAEMON", "PartOf=NAME.target"),
      "NAME-worker.service": service("ExecStart=WORKER", "PartOf=NAME.target"),
    },
    resource: "type: service, service: NAME.target",
    hasWorker: true,
  },
  "pulled-in": {
    files: { ...SIMPLE.files, "NAME-report.service": service("Type=oneshot\nExecStart=true", "Wants=NAME.service") },
    job: "systemctl start NAME-report",
  },

  // Legacy software.
  "init-script": initScript("DAEMON --fork", STOP),
  "init-script-su": { ...initScript(`${LOGINS["su-login"]} 'DAEMON --fork --stop 8'`, SIGNAL), outlivesUnit: true },
  ...withLogins("unit", (login) => ({
    files: {
      "NAME.service": service("ExecStart=/opt/NAME/run"),
      "/opt/NAME/run": shell(`sleep 1\nexec ${login} 'exec DAEMON --stop 8'`),
    },
  })),
  ...withLogins("script", (login) => script(`${login} 'DAEMON --fork --stop 8'`, SIGNAL)),
  "pausable-script": {
    ...script(`DAEMON --fork --stop 8; ${LOGINS["su-login"]} 'WORKER --fork --stop 8'`, SIGNAL),
    resource: "type: script, start: [/opt/NAME/start], stop: [/opt/NAME/stop], pausable: true",
    hasWorker: true,
  },
  "inherited-output": { ...script("DAEMON --fork --keep-output", STOP), group: "stopTime: 5s" },
  "exec": EXEC,
  "ocf": {
    files: { "/usr/lib/ocf/resource.d/lab/NAME": control(7, `meta-data) echo '${METADATA}' ;;`) },
    resource: 'type: "ocf:lab:NAME"',
  },

  // Behavior.
  "slow-start": oneUnit("ExecStart=DAEMON --start 12"),
  "slow-stop": oneUnit("ExecStart=DAEMON --stop 12"),
  "dies-at-start": { ...EXEC, failsOnce: true },
  "recovers-in-place": {
    ...oneUnit("ExecStart=DAEMON --replay 15"),
    check: 'type: script, command: [busybox, wget, -qO-, "http://127.0.0.1:PORT/"], interval: 1s, timeout: 3500ms',
    recoversInPlace: true,
  },
  "busy": { ...stalling("busy"), check: "type: postgresql, port: PORT, interval: 1s, timeout: 3500ms, retries: 1" },
  "working": stalling("working"),
  "hung": stalling("hung"),
};
