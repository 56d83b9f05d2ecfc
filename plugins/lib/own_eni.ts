/**
 * Checks that an ENI is attached to this instance. The ids of two servers are easily confused in `cluster.yaml`; then a
 * group would be online here while its address leads to another server. So every type with an `eni` checks this first.
 *
 * @module
 */
import type { Ec2, NetworkInterface } from "../../core/aws/ec2.ts";
import { AUTO_ENI } from "../../core/aws/own_interfaces.ts";
import type { Nic } from "../../core/os/machine_state.ts";
import type { PluginContext, PreflightContext } from "../../core/plugin/contract.ts";
import { together, withDeadline } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { faultVerdict, normal, type Verdict } from "../../core/plugin/verdict.ts";
import { freshInterface, networkInterface } from "./eni_waiting.ts";

/** The time limit for the metadata service to identify this instance, in milliseconds. */
const IDENTITY_MS = 2_000;

/** The place of an ENI. */
export interface Whereabouts {
  /** True when it is on this instance; undefined when that is not known. */
  here: boolean | undefined;
  /** A clause for messages, unless it is certainly here. */
  said: string;
  /** The next step if it is elsewhere. */
  remedy: string;
  /** The reason why its place is not known. */
  thrown?: unknown;
}

/** An ENI, with its place. */
export interface Place extends Whereabouts {
  eni: NetworkInterface;
}

/** The facts from EC2 that show the place of an ENI. */
export type Located = Pick<NetworkInterface, "id" | "mac" | "instanceId">;

/** The part of the context that the question for the instance needs. */
type AskingInstance = Pick<PluginContext, "signal" | "imds" | "server">;

/** The part of the context that the question for the ENI needs. */
export type Asking = AskingInstance & Pick<PluginContext<{ eni: string }>, "options" | "memory">;

/** Returns the place of the ENI. Asks EC2 again unless a hardware address proves it, because an ENI can move. */
export async function placeOf(ec2: Ec2, asking: Asking, nics: Promise<Nic[]>): Promise<Place> {
  const [eni, own] = await together([networkInterface(ec2, asking.options.eni, asking), nics]);
  let now = eni;
  const found = await whereabouts(eni, own, asking, async () => now = await latest(ec2, eni, asking));
  return { eni: now, ...found };
}

/** Returns true when a NIC has the hardware address of the ENI: EC2 gives each address to one ENI only. */
export function hasItsMac(nics: readonly Nic[], { mac: itsMac }: Pick<Located, "mac">): boolean {
  return nics.some(({ mac }) => mac !== "" && mac === itsMac);
}

/**
 * Determines the place of an ENI. A NIC of this machine with its hardware address proves it without the network. If
 * there is none (a bond, a container), the instance decides. `now` is the current state from EC2.
 */
export async function whereabouts(
  eni: Located,
  nics: readonly Nic[],
  asking: AskingInstance,
  now: () => Promise<Located> = () => Promise.resolve(eni),
): Promise<Whereabouts> {
  if (hasItsMac(nics, eni)) return { here: true, said: "", remedy: "" };
  const [latest, instance] = await together([now(), identity(asking)]);
  return compare(latest, instance, asking.server);
}

/**
 * Returns the ENI if it is on this instance. Throws a `Fault` when it is not, and logs a warning when that can't be
 * found out.
 */
export async function ownInterface(
  ec2: Ec2,
  context: Asking & Pick<PluginContext, "log">,
  nics: Promise<Nic[]>,
): Promise<NetworkInterface> {
  const { eni, here, said, remedy } = await placeOf(ec2, context, nics);
  if (here === false) throw elsewhere(said, remedy);
  if (here === undefined) context.log.warn(said);
  return eni;
}

/**
 * Returns the verdict for monitors: an error when the ENI is on another instance. If that can't be found out, the group
 * must not move.
 */
export async function placeVerdict(ec2: Ec2, asking: Asking, nics: Promise<Nic[]>): Promise<Verdict> {
  const { eni, here, said, remedy } = await placeOf(ec2, asking, nics);
  if (here !== false) return normal(here ? `${eni.id} is attached to this server` : said);
  return faultVerdict(elsewhere(said, remedy));
}

function elsewhere(said: string, remedy: string): Fault {
  return new Fault(FAULT_CODES.requestFailed, said, { symptom: "interface-elsewhere", remedy });
}

/** Returns the current state from EC2, or the remembered one when EC2 can't be asked. */
async function latest(ec2: Ec2, eni: NetworkInterface, asking: Asking): Promise<NetworkInterface> {
  try {
    return await freshInterface(ec2, eni.id, asking);
  } catch (error) {
    if (asking.signal.aborted || !(error instanceof Fault && error.uncertain)) throw error;
    return eni;
  }
}

/** Returns the id of this instance, or why it is not known. */
async function identity({ imds, signal }: AskingInstance): Promise<{ id: string } | { thrown: unknown }> {
  try {
    return { id: await withDeadline(signal, IDENTITY_MS, (within) => imds.instanceId({ signal: within })) };
  } catch (thrown) {
    signal.throwIfAborted();
    return { thrown };
  }
}

function compare(eni: Located, instance: { id: string } | { thrown: unknown }, server: string): Whereabouts {
  const attached = eni.instanceId === undefined ? "not attached to any instance" : `attached to ${eni.instanceId}`;
  if ("thrown" in instance) {
    const { thrown } = instance;
    const why = thrown instanceof Error ? thrown.message : String(thrown);
    const said =
      `can't determine whether ${eni.id} is attached to this server: no local network interface has its MAC address ` +
      `${eni.mac}, EC2 reports it as ${attached}, and this instance could not be identified (${why})`;
    return { here: undefined, said, remedy: "", thrown };
  }
  if (eni.instanceId === instance.id) return { here: true, said: "", remedy: "" };
  return {
    here: false,
    said: `${eni.id} is ${attached}, but ${server} is the instance ${instance.id}`,
    remedy: `under the key \`individually\`, set \`eni\` for ${server} to the network interface of ${instance.id}`,
  };
}

/** Returns whether an ENI is known to belong to no server of the cluster. */
export function isStranger(
  eni: string,
  { everywhere }: Pick<PreflightContext<{ eni: string }>, "everywhere">,
): boolean {
  return [...everywhere.values()].every((own) => own.eni !== eni && own.eni !== AUTO_ENI);
}
