/**
 * Builds the command with which the dead man's switch (the process that stops a group if the agent dies) stops a
 * drop-in resource, that is, a user's plugin. A drop-in can supply its own command with `guard`. Otherwise the switch
 * runs a hidden Baton command that calls the drop-in's `deactivate` (`core/cli/deactivate_drop_in.ts`).
 *
 * @module
 */
import type { AwsConfig, ResourceConfig } from "../../config/config.ts";
import type { DropInOrigin } from "../../drop_ins/drop_in.ts";
import { secretEnvironment } from "../../os/environment.ts";
import type { SwitchResource } from "../../os/switch_plan.ts";
import type { Contexts } from "../contexts.ts";

/**
 * The standard input of the hidden command, as JSON. After an upgrade a later Baton version reads it, so only add to
 * it.
 */
export interface DeactivateOrder extends Pick<DropInOrigin, "file" | "settings"> {
  type: string;
  name: string;
  group: string;
  server: string;
  servers: readonly string[];
  options: Record<string, unknown>;
  timeoutMs: number;
  aws: AwsConfig;
}

/** Returns the stop command with its input and variables, which may be secret; undefined if the resource needs none. */
export function dropInStop(
  { plugin, type, name, group, options, deactivateTimeoutMs }: ResourceConfig,
  servers: readonly string[],
  { server, aws, discovery }: Contexts,
): Pick<SwitchResource, "stop" | "input" | "env" | "cwd"> | undefined {
  const { origin } = plugin as { origin?: DropInOrigin };
  if (origin === undefined || plugin.guard !== undefined) return undefined;
  const { file, settings, deactivateCommand } = origin;
  const order: DeactivateOrder = {
    ...{ file, settings, type, name, group, server, servers, aws },
    options: { ...origin.addedOptions(), ...discovery.fill(options, server) },
    timeoutMs: deactivateTimeoutMs,
  };
  return { stop: [deactivateCommand], input: JSON.stringify(order), env: secretEnvironment(), ...workingDirectory() };
}

/**
 * Returns the agent's working directory, because the drop-in's file, permissions and options may have relative paths.
 */
function workingDirectory(): { cwd?: string } {
  try {
    return { cwd: Deno.cwd() };
  } catch {
    // The working directory has been removed.
    return {};
  }
}
