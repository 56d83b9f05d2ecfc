/**
 * Parses the arguments of `baton simulate`: faults in the order in which they are written, with their times.
 *
 * @module
 */
import type { ClusterConfig } from "../../config/config.ts";
import { zonesOf } from "../../config/servers.ts";
import { nearest } from "../../base/nearest.ts";
import { DEFAULT_TIMES, type Fault, type TimedFault, type Times } from "./model/scenario.ts";
import { UsageError } from "../../cli/command.ts";
import { durationOf, type Options } from "../../cli/options.ts";

/** Options that are faults, with their values. */
export const FAULT_OPTIONS = [
  "kill",
  "crash",
  "servers",
  "az",
  "cut",
  "isolate",
  "pause",
  "suspend",
  "hang",
  "third-vote",
  "monitor",
  "move",
  "stop",
  "leave",
] as const;

/** Faults without a value. */
export const FAULT_FLAGS = ["witness-outage", "fence-fails"] as const;

/** Options that set the time of the faults after them. */
const TIME_OPTIONS = ["at", "after"] as const;

const ORDERED: readonly string[] = [...FAULT_OPTIONS, ...FAULT_FLAGS, ...TIME_OPTIONS];

/** The maximum number of faults in one simulation. */
const MAX_FAULTS = 100;

/** Returns the faults in `argv` in the order of time. Throws a {@linkcode UsageError}. */
export function readFaults(argv: readonly string[], config: ClusterConfig): TimedFault[] {
  const faults: TimedFault[] = [];
  let atMs = 0;
  for (const { name, value } of ordered(argv)) {
    if (name === "at") atMs = durationOf("at", value);
    else if (name === "after") atMs += durationOf("after", value);
    else faults.push(...faultsOf(name, value, config).map((fault) => ({ atMs, fault })));
  }
  if (faults.length > MAX_FAULTS) {
    throw new UsageError(`${faults.length} faults are too many; specify at most ${MAX_FAULTS}`);
  }
  return faults.sort((a, b) => a.atMs - b.atMs);
}

/** Returns the durations that the configuration does not specify. */
export function readTimes(options: Options, config: ClusterConfig): Times {
  const time = (name: string) => optionalDuration(options, name);
  return {
    ...DEFAULT_TIMES,
    activationMs: time("activation") ?? null,
    deactivationMs: time("deactivation") ?? null,
    fenceMs: time("fence-time") ?? DEFAULT_TIMES.fenceMs,
    fenceTimeoutMs: config.fence?.timeoutMs ?? DEFAULT_TIMES.fenceTimeoutMs,
  };
}

/** Returns the value of a time option, in milliseconds. */
export function optionalDuration(options: Options, name: string): number | undefined {
  const text = options.string(name);
  return text === undefined ? undefined : durationOf(name, text);
}

/** Returns the options whose order matters. They have already been checked. */
function* ordered(argv: readonly string[]): Generator<{ name: string; value: string }> {
  for (let index = 0; index < argv.length; index++) {
    const [, name = "", inline] = /^--([^=]+)(?:=(.*))?$/s.exec(argv[index]!) ?? [];
    if (!ORDERED.includes(name)) continue;
    const flag = (FAULT_FLAGS as readonly string[]).includes(name);
    yield { name, value: inline ?? (flag ? "" : argv[++index] ?? "") };
  }
}

function faultsOf(option: string, value: string, config: ClusterConfig): Fault[] {
  const servers = config.servers.map(({ name }) => name);
  const server = (name: string) => known("server", name, servers, option);
  const group = (name: string) => known("group", name, config.groups.map((each) => each.name), option);
  switch (option) {
    case "kill":
    case "isolate":
    case "leave":
      return [{ kind: option, server: server(value) }];
    case "crash":
      return [{ kind: "crash", servers: [server(value)] }];
    case "servers":
      return [{ kind: "crash", servers: value.split(",").map(server) }];
    case "az":
      return [zoneFault(value, config)];
    case "cut":
      return [cutOf(value, server)];
    case "pause":
    case "suspend":
    case "hang": {
      const [name, time] = pair(option, value, "SERVER=DURATION, for example server1=30s");
      return [{ kind: option, server: server(name), forMs: durationOf(option, time) }];
    }
    case "third-vote":
      if (config.quorum.length === 0 && !config.witness) {
        throw new UsageError(
          "--third-vote makes the external quorum vote (a witness or a tie-breaker) unreachable, but cluster.yaml " +
            "has no `quorum` section",
        );
      }
      return [value === "all" ? { kind: "tie-breaker" } : { kind: "tie-breaker", servers: [server(value)] }];
    case "witness-outage":
      if (!config.witness) {
        throw new UsageError(
          "--witness-outage requires a witness (a vote stored in S3, DynamoDB or etcd), but cluster.yaml has none. " +
            "To simulate the outage of a tie-breaker (a ping, TCP or HTTP check) for all servers, use " +
            "`--third-vote all`",
        );
      }
      return [{ kind: "witness-outage" }];
    case "fence-fails":
      if (!config.fence) throw new UsageError("--fence-fails: cluster.yaml has no `fence` key");
      return [{ kind: "fence-fails" }];
    case "monitor":
      return [monitorOf(value, config, server)];
    case "move": {
      const [name, to] = pair("move", value, "GROUP=SERVER");
      return [{ kind: "move", group: group(name), to: server(to) }];
    }
    case "stop":
      return [{ kind: "stop", group: group(value) }];
    default:
      throw new Error(`${option} is not a fault`);
  }
}

function zoneFault(zone: string, config: ClusterConfig): Fault {
  const zones = zonesOf(config);
  const servers = zones.get(zone);
  if (servers) return { kind: "crash", servers, zone };
  const names = config.servers.map(({ name }) => name).join(", ");
  throw new UsageError(
    zones.size === 0
      ? `--az ${zone}: cluster.yaml has no aws-az monitor that assigns servers to zones; ` +
        `use --servers A,B instead, choosing from ${names}`
      : `--az ${zone}: unknown zone; the aws-az monitors in cluster.yaml define ${
        [...zones].map(([name, within]) => `${name} (${within.join(", ")})`).join(" and ")
      }; alternatively, use --servers A,B`,
  );
}

function cutOf(value: string, server: (name: string) => string): Fault {
  const [a, b, ...more] = value.split(/[,>]/);
  if (!a || !b || more.length > 0) {
    throw new UsageError(`--cut ${value}: use A,B for both directions, or 'A>B' for packets from A to B`);
  }
  const [from, to] = [server(a), server(b)];
  if (from === to) throw new UsageError(`--cut ${value}: specify two different servers`);
  return { kind: "cut", from, to, both: value.includes(",") };
}

function monitorOf(value: string, config: ClusterConfig, server: (name: string) => string): Fault {
  const [where, status] = pair("monitor", value, "NAME@SERVER=error");
  const at = where.lastIndexOf("@");
  if (at < 1) throw new UsageError(`--monitor ${value}: expected NAME@SERVER=error`);
  const monitor = known("monitor", where.slice(0, at), config.monitors.map(({ name }) => name), "monitor");
  if (status !== "error" && status !== "warning" && status !== "unknown" && status !== "normal") {
    throw new UsageError(`--monitor ${value}: the status must be error, warning, unknown or normal`);
  }
  const on = server(where.slice(at + 1));
  const runsOn = config.monitors.find(({ name }) => name === monitor)?.servers;
  if (runsOn && !runsOn.includes(on)) {
    throw new UsageError(
      `--monitor ${value}: the monitor "${monitor}" does not run on ${on}, only on ${runsOn.join(", ")}`,
    );
  }
  return { kind: "monitor", monitor, server: on, status };
}

function pair(option: string, value: string, wanted: string): [string, string] {
  const at = value.lastIndexOf("=");
  if (at < 1 || at === value.length - 1) throw new UsageError(`--${option} ${value}: expected ${wanted}`);
  return [value.slice(0, at), value.slice(at + 1)];
}

function known(kind: string, name: string, names: readonly string[], option: string): string {
  if (names.includes(name)) return name;
  const meant = nearest(name, names);
  throw new UsageError(
    `--${option}: there is no ${kind} ${name || "without a name"}; ${
      meant === undefined ? `valid names: ${names.join(", ") || "none"}` : `did you mean ${meant}?`
    }`,
  );
}
