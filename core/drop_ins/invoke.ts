/**
 * Runs on the plugin thread of a host process, and calls a function of a drop-in with a context like that of a built-in
 * type. Requests that need the agent's privileges or clients are forwarded to the agent; everything else happens here.
 *
 * @module
 */
import type { Ec2 } from "../aws/ec2.ts";
import { defined } from "../base/defined.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { withPreviewNames } from "../compat/plugin_context.ts";
import type { ExecResult } from "../os/exec_result.ts";
import type { Nic, ServiceState } from "../os/machine_state.ts";
import type { Os } from "../os/os.ts";
import { activateContext, createContext, deactivateContext, fenceContext } from "../plugin/context.ts";
import type { ActivationReason, DeactivationReason, Plugin, PluginContext } from "../plugin/contract.ts";
import type { PluginMemory } from "../plugin/helpers.ts";
import { parseOption } from "../plugin/option_values.ts";
import type { OptionSpec } from "../plugin/options.ts";
import { EC2_CALLS, INSPECTIONS } from "./ec2_calls.ts";
import type { CallFacts, ToHost } from "./protocol.ts";
import type { SendRequest } from "./requests.ts";
import { withLastGoodAddresses } from "../base/resolver.ts";

type Log = (level: "debug" | "info" | "warn", text: string) => void;
type PluginFunction = (...args: unknown[]) => unknown;

/** The machine as the plugin thread sees it. `local` is only used to build command lines. */
export interface Machine {
  local: Os;
  hostname: string;
}

/** Calls a function of a plugin. Rejects with any value that it throws, even when it returns no promise. */
export async function invoke(
  plugin: Plugin,
  { method, facts, args }: Extract<ToHost, { t: "call" }>,
  machine: Machine,
  signal: AbortSignal,
  request: SendRequest,
  log: Log,
): Promise<unknown> {
  if (method === "validate") return await validateOptions(plugin, args[0] as Record<string, unknown>);
  const own = (plugin as unknown as Record<string, PluginFunction>)[method];
  if (typeof own !== "function") throw new Error(`the drop-in plugin does not define the function \`${method}\``);
  if (facts === undefined) return await own.call(plugin, ...args);
  const call = () =>
    own.call(plugin, withPreviewNames(contextOf(facts, method, machine, signal, request, log)), ...args);
  return await (plugin.kind === "quorum" || plugin.kind === "fence" ? withLastGoodAddresses(call) : call());
}

/** The plugin memory of this thread. Drop-ins use their own objects as keys, so they can't collide. */
const MEMORY: PluginMemory = new Map();

function contextOf(
  facts: CallFacts,
  method: string,
  machine: Machine,
  signal: AbortSignal,
  request: SendRequest,
  log: Log,
): PluginContext {
  const {
    options,
    name,
    server,
    group,
    servers,
    leaseLeftMs,
    reason,
    epoch,
    target,
    targetOptions,
    folder: directory,
  } = facts;
  const startedMs = performance.now();
  const context = createContext({
    options,
    name,
    server,
    ...defined({ group, servers }),
    // The real lease may last longer because it is renewed meanwhile, which does no harm.
    ...(leaseLeftMs === undefined
      ? {}
      : { leaseRemainingMs: () => Math.max(0, leaseLeftMs - (performance.now() - startedMs)) }),
    ...defined({ directory }),
    signal,
    memory: MEMORY,
    log: {
      debug: (text) => log("debug", String(text)),
      info: (text) => log("info", String(text)),
      warn: (text) => log("warn", String(text)),
    },
    os: remoteOs(machine, signal, request),
    ec2: () => Promise.resolve(remoteEc2(request)),
    imds: {
      instanceId: (given) => request("imds.instanceId", [], given.signal) as Promise<string>,
      region: (given) => request("imds.region", [], given.signal) as Promise<string>,
      availabilityZone: (given) => request("imds.availabilityZone", [], given.signal) as Promise<string>,
    },
  });
  if (target !== undefined) return fenceContext(context, target, targetOptions ?? {});
  if (method === "activate") return activateContext(context, reason as ActivationReason, epoch ?? 0, facts.lostServer);
  if (method === "deactivate") return deactivateContext(context, reason as DeactivationReason);
  if (method === "preflight") {
    const everywhere = new Map(facts.everywhere ?? []);
    const inspection = rpcStub(
      Object.keys(INSPECTIONS),
      (called, args, within) => request(`inspect.${called}`, args, within),
    );
    const more = { everywhere, thorough: facts.thorough ?? false, inspect: () => Promise.resolve(inspection) };
    return { ...context, ...more } as PluginContext;
  }
  return context;
}

/** Returns an RPC stub with one method for each name. The last argument of each method contains its signal. */
function rpcStub(
  names: string[],
  request: (name: string, args: unknown[], signal: AbortSignal) => Promise<unknown>,
): object {
  return Object.fromEntries(names.map((name) => [
    name,
    (...args: unknown[]) => {
      const { signal } = args.pop() as { signal: AbortSignal };
      return request(name, args, signal);
    },
  ]));
}

/** Returns an EC2 client that forwards to the agent, with the permissions of `role` or else those of the agent. */
function remoteEc2(request: SendRequest, role: string | null = null): Ec2 {
  const calls = rpcStub(
    Object.keys(EC2_CALLS),
    (name, args, signal) => request(`ec2.${name}`, [role, ...args], signal),
  );
  return { ...calls, assuming: (roleArn: string) => remoteEc2(request, roleArn) } as Ec2;
}

/** Returns an `Os` that builds command lines locally and forwards everything else. */
function remoteOs({ local, hostname }: Machine, callSignal: AbortSignal, request: SendRequest): Os {
  const refused = (what: string) => {
    throw new Fault(FAULT_CODES.internal, `a drop-in plugin can't use ${what}`, {
      symptom: "not-allowed",
      remedy: "remove this call from the plugin; no permission in cluster.yaml can allow it",
    });
  };
  return {
    name: local.name,
    hostname: () => hostname,
    removeAddressCommand: (nic, ip) => local.removeAddressCommand(nic, ip),
    stopServiceCommand: (service) => local.stopServiceCommand(service),
    killServiceCommand: (service) => local.killServiceCommand(service),
    nics: (signal) => request("os.nics", [], signal) as Promise<Nic[]>,
    addAddress: (nic, ip, signal) => request("os.addAddress", [nic, ip], signal) as Promise<void>,
    removeAddress: (ip, signal) => request("os.removeAddress", [ip], signal) as Promise<void>,
    whoHas: (nic, ip, timeoutMs, signal) =>
      request("os.whoHas", [nic, ip, timeoutMs], signal) as Promise<string | null>,
    announceAddress: (nic, ip, signal) => request("os.announceAddress", [nic, ip], signal) as Promise<boolean>,
    ping: (ip, timeoutMs, signal) => request("os.ping", [ip, timeoutMs], signal) as Promise<number | null>,
    serviceState: (service, signal) => request("os.serviceState", [service], signal) as Promise<ServiceState>,
    startService: (service, signal) => request("os.startService", [service], signal) as Promise<void>,
    stopService: (service, signal) => request("os.stopService", [service], signal) as Promise<void>,
    exec: (command, { signal, ...options }) =>
      request("exec", [[...command], options], signal ?? callSignal) as Promise<ExecResult>,
    killMarked: () => refused("os.killMarked"),
    marked: () => refused("os.marked"),
    watchdog: () => refused("os.watchdog"),
    power: () => refused("os.power"),
    deadMansSwitch: () => refused("os.deadMansSwitch"),
  };
}

// Validates the options of a drop-in against its own rules: regular expressions and `validate`. Both are the drop-in's
// code, and a bad expression can run for ever just like a bad loop, so they run in its host and never in the agent.

/** Returns a message for each problem with the parsed options. */
async function validateOptions(plugin: Plugin, options: Record<string, unknown>): Promise<string[]> {
  const broken = Object.entries(plugin.options).flatMap(([name, spec]) =>
    spec.pattern !== undefined && Object.hasOwn(options, name) ? mismatches(name, spec, options[name]) : []
  );
  if (broken.length > 0) return broken;
  return await plugin.validate?.(options as never) ?? [];
}

function mismatches(name: string, spec: OptionSpec, value: unknown): string[] {
  const { pattern } = spec;
  // Checked as a plain string: a path has already been made absolute.
  const text: OptionSpec = {
    type: "string",
    description: "",
    secret: spec.secret ?? false,
    ...(pattern ? { pattern } : {}),
  };
  return (Array.isArray(value) ? value : [value]).flatMap((each) => {
    if (typeof each !== "string") return [];
    const parsed = parseOption(text, each, { baseDir: "/" });
    return parsed.ok ? [] : [`option ${name} ${parsed.problem}`];
  });
}
