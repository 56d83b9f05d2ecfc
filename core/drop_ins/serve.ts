/**
 * Answers the requests of drop-ins with the clients of the call's context. So the same deadlines, leases and
 * restrictions for fences apply as for built-in types.
 *
 * @module
 */
import type { PluginContext, PreflightContext } from "../plugin/contract.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { EC2_CALLS, INSPECTIONS } from "./ec2_calls.ts";
import type { Ask } from "./protocol.ts";

/** The functions of the machine that drop-ins may use, with the types of their arguments. */
const OS_CALLS: Readonly<Record<string, readonly ("string" | "number")[]>> = {
  nics: [],
  addAddress: ["string", "string"],
  removeAddress: ["string"],
  whoHas: ["string", "string", "number"],
  announceAddress: ["string", "string"],
  ping: ["string", "number"],
  serviceState: ["string"],
  startService: ["string"],
  stopService: ["string"],
};

/** Those that change something. */
const OS_CHANGES: readonly string[] = ["addAddress", "removeAddress", "announceAddress", "startService", "stopService"];

const IMDS_CALLS = ["instanceId", "region", "availabilityZone"];

/** Returns true when the agent has to start a program to answer. */
export function startsPrograms({ what }: Ask): boolean {
  return what.startsWith("os.");
}

/** Carries out a request of a drop-in. `context` is the agent's context of the call. */
export async function serve({ what, args }: Ask, context: PluginContext, signal: AbortSignal): Promise<unknown> {
  const [room, name = ""] = what.split(".", 2);
  if (room === "os" && Object.hasOwn(OS_CALLS, name)) {
    const kinds = OS_CALLS[name]!;
    if (args.length !== kinds.length || !args.every((arg, index) => typeof arg === kinds[index])) {
      throw new TypeError(`${what} takes ${kinds.join(", ") || "nothing"} and a signal`);
    }
    if (OS_CHANGES.includes(name)) refuseWhoOnlyLooks(what, context);
    return await method(context.os, name)(...args, signal);
  }
  if (room === "imds" && IMDS_CALLS.includes(name)) return await method(context.imds, name)({ signal });
  if (room === "ec2" && Object.hasOwn(EC2_CALLS, name)) {
    if (EC2_CALLS[name as keyof typeof EC2_CALLS] === "changes") refuseWhoOnlyLooks(what, context);
    const [role, ...given] = args;
    const ec2 = await context.ec2();
    return await method(typeof role === "string" ? ec2.assuming(role) : ec2, name)(...given, { signal });
  }
  if (room === "inspect" && Object.hasOwn(INSPECTIONS, name) && "inspect" in context) {
    return await method(await (context as PreflightContext).inspect(), name)(...args, { signal });
  }
  throw new TypeError(`a drop-in can't use ${what.slice(0, 80)}`);
}

/** Refuses changes by monitors and tie-breakers: without a lease or the order for a fence, nothing would limit them. */
function refuseWhoOnlyLooks(what: string, context: PluginContext): void {
  if ("reason" in context || "target" in context) return;
  throw new Fault(FAULT_CODES.internal, `a drop-in may not use ${what} here`, {
    symptom: "not-allowed",
    remedy: "only a resource in activate and deactivate, and a fence, can change anything",
    uncertain: true,
  });
}

function method(of: object, name: string): (...args: unknown[]) => Promise<unknown> {
  return (...args) => (of as Record<string, (...args: unknown[]) => Promise<unknown>>)[name]!(...args);
}
