/**
 * The state of a service, for the resource `service` and its monitor.
 *
 * @module
 */
import type { ServiceHealth } from "../../core/os/machine_state.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";

/** Options of `service`. */
export interface ServiceOptions {
  service: string;
  startOnStandby?: boolean;
  readyOn?: "start" | "check";
}

/** Returns how the service is. */
export async function serviceHealth(
  { options: { service }, os, signal }: PluginContext<ServiceOptions>,
): Promise<ServiceHealth> {
  if (os.serviceHealth) return await os.serviceHealth(service, signal);
  const detail = await os.serviceState(service, signal);
  const isChanging = detail === "starting" || detail === "stopping";
  return { state: detail === "running" ? detail : isChanging ? "changing" : "down", detail, restarts: 0 };
}

/** Returns the state in a sentence, with the part that it is about. */
export function healthText(service: string, { unit = service, detail }: ServiceHealth): string {
  const isItself = unit === service || unit === `${service}.service`;
  return isItself ? `the service ${service} is ${detail}` : `the unit ${unit} of the service ${service} is ${detail}`;
}
