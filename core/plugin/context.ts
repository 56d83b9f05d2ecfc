import { given } from "../base/defined.ts";
import type { Ec2 } from "../aws/ec2.ts";
import type { Imds } from "../aws/imds.ts";
import type { AwsWay } from "../aws/proxy_settings.ts";
import type { Os } from "../os/os.ts";
import type { ActivateContext, DeactivateContext, FenceContext, PluginContext, PluginLog } from "./contract.ts";
import { resolveDns } from "./dns.ts";
import { filesOf } from "./files.ts";
import type { PluginMemory, PluginState } from "./helpers.ts";
import { requestHttp } from "./http.ts";
import { fileState, memoryState } from "./state.ts";
import { tcpConnect } from "./tcp.ts";

/** The parts of a context. */
export interface ContextParts<Options> {
  /** The options of this server, already parsed. */
  options: Options;
  name: string;
  server: string;
  group?: string;
  servers?: readonly string[];
  /** Aborts at the deadline of the call and at the end of the lease. */
  signal: AbortSignal;
  log: PluginLog;
  os: Os;
  /** Called on first use. */
  ec2: () => Promise<Ec2>;
  imds: Imds;
  way?: AwsWay;
  leaseRemainingMs?: () => number;
  /** The folder of a drop-in. */
  folder?: string;
  /** Only for a resource with mirrored data. */
  mirror?: PluginContext["mirror"];
  deactivation?: PluginContext["deactivation"];
  /** Absent: state is kept in `folder`; without a folder, only for this call. */
  state?: PluginState;
  /** Absent: nothing is kept between calls. */
  memory?: PluginMemory;
}

/** Creates the context of one call of a plugin. The functions below add `reason` and `epoch`. */
export function createContext<Options = Record<string, unknown>>(parts: ContextParts<Options>): PluginContext<Options> {
  const { os, signal } = parts;
  return {
    options: parts.options,
    name: parts.name,
    server: parts.server,
    ...given({ group: parts.group, servers: parts.servers }),
    signal,
    log: parts.log,
    os,
    ec2: parts.ec2,
    imds: parts.imds,
    ...given({ way: parts.way, leaseRemainingMs: parts.leaseRemainingMs, folder: parts.folder, mirror: parts.mirror }),
    ...given({ deactivation: parts.deactivation }),
    state: parts.state ?? (parts.folder === undefined ? memoryState() : fileState(parts.folder, parts.name)),
    memory: parts.memory ?? new Map(),
    http: {
      request: (url, { signal: own, ...request } = {}) => requestHttp(url, request, both(signal, own)),
    },
    dns: {
      resolve: (name, type = "A", { server, signal: own } = {}) => resolveDns(name, type, server, both(signal, own)),
    },
    files: filesOf(signal),
    // The call's own signal always counts too: a plugin can shorten a wait with its own signal, not extend it.
    tcp: { connect: (host, port, options) => tcpConnect(host, port, both(signal, options.signal)) },
    exec: (command, options = {}) =>
      os.exec(command, {
        ...given({ env: options.env, stdin: options.stdin }),
        signal: both(signal, options.signal),
      }),
  };
}

/** Adds what an activation needs. */
export function activateContext<Options>(
  context: PluginContext<Options>,
  reason: ActivateContext["reason"],
  epoch: number,
  lostServer?: string,
  discards?: readonly string[],
): ActivateContext<Options> {
  return { ...context, reason, epoch, ...given({ lostServer, discards }) };
}

/** Adds what a deactivation needs. */
export function deactivateContext<Options>(
  context: PluginContext<Options>,
  reason: DeactivateContext["reason"],
): DeactivateContext<Options> {
  return { ...context, reason };
}

/** Adds what a fence needs. */
export function fenceContext<Options>(
  context: PluginContext<Options>,
  target: string,
  targetOptions: Options,
): FenceContext<Options> {
  return { ...context, target, targetOptions };
}

function both(signal: AbortSignal, other?: AbortSignal): AbortSignal {
  return other === undefined || other === signal ? signal : AbortSignal.any([signal, other]);
}
