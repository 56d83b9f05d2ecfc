/**
 * Checks the link of the network interface that would get an address. A standby without a link is not ready to take
 * over. The link may be back by the time of a start, so a preflight only warns.
 *
 * @module
 */
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { Nic } from "../../core/os/machine_state.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { type Finding, warningFinding } from "../../core/plugin/finding.ts";
import { ClientCache } from "./aws_store_options.ts";

/** Caches the interface of each address, so that a standby need not list all interfaces every few seconds. */
const CHOSEN = new ClientCache<{ nic?: string }>();

/** Returns a message if the standby's interface has no link. `choose` picks that interface, if it can. */
export async function standbyLinkFault(
  { options, os, memory, signal }: PluginContext<object>,
  choose: (nics: readonly Nic[]) => Nic | undefined,
): Promise<string | undefined> {
  const known = CHOSEN.of(memory, options, () => ({}));
  if (known.nic !== undefined && await os.isLinkUp?.(known.nic)) return undefined;
  const nic = choose(await os.nics(signal));
  if (nic) known.nic = nic.name;
  return linkFault(nic);
}

/** Returns a warning if the interface has no link. */
export function linkFinding(subject: string, nic: Nic | undefined): Finding | undefined {
  const fault = linkFault(nic);
  return fault === undefined
    ? undefined
    : warningFinding(subject, FAULT_CODES.noLink, fault, `connect ${nic!.name}, and bring it up`, "no-link");
}

function linkFault(nic: Nic | undefined): string | undefined {
  return nic?.link === false ? `the network interface ${nic.name} has no link` : undefined;
}
