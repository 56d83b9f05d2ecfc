/**
 * The `bgp` resource: a virtual IP that the active server announces by BGP, to routers or to a VPC Route Server. A
 * failover calls no API. The BIRD routing daemon speaks the protocol (see `bird_config.ts`).
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { defined } from "../../core/base/defined.ts";
import { delay } from "../../core/base/deadline.ts";
import type { PluginContext, ResourcePlugin } from "../../core/plugin/contract.ts";
import { type Finding, findingOfThrown, okFinding, warningFinding } from "../../core/plugin/finding.ts";
import { runCheck } from "../lib/aws_findings.ts";
import { announcedTo, configure, notIncluded, outdatedFiles, sessionsDown, sessionsOf } from "./bird_client.ts";
import { LOOPBACK } from "./bird_config.ts";
import { addressProblems, BGP_OPTIONS, type BgpOptions } from "./options.ts";
import { preflightPermissions, routeServerFindings } from "./route_server_preflight.ts";
import { removeLocalAddress } from "../lib/client_connections.ts";

/** The interval between polls of BIRD doubles from the first value to the maximum. */
const [FIRST_POLL_INTERVAL_MS, MAX_POLL_INTERVAL_MS] = [10, 500];

const bgp: ResourcePlugin<BgpOptions> = {
  kind: "resource",
  description: "A virtual IP address that the active server announces by BGP with BFD, through BIRD 2. Linux only.",
  address: true,
  claims: [{ what: "IP address", options: ["ip"], within: "cluster" }],
  options: BGP_OPTIONS,
  defaults: { activateTimeoutMs: 20_000, deactivateTimeoutMs: 10_000, activateRetries: 1 },
  validate: addressProblems,

  prepare: configure,

  async activate(context) {
    const { options: { ip }, os, signal, log } = context;
    // Add the address first: `prepare` has usually configured BIRD already.
    await os.addAddress(LOOPBACK, ip, signal);
    await configure(context);
    log.info(`${ip} is announced over BGP to ${(await waitUntilAnnounced(context)).join(", ")}`);
  },

  deactivate: removeLocalAddress,

  // BIRD announces the address only while the machine has it.
  stopTraits: ({ ip }) => ({ fencedBy: "address", occupies: { kind: "address", name: ip } }),

  stopPlan: ({ options, os }) => Promise.resolve({ stop: [os.removeAddressCommand(LOOPBACK, options.ip)] }),

  async preflight(context) {
    const { name, options: { routeServer }, signal } = context;
    const findings = [
      await readiness(context).catch((thrown) => findingOfThrown(name, thrown)),
      ...routeServer === undefined ? [] : await runCheck(name, () => routeServerFindings(context, routeServer)),
    ];
    signal.throwIfAborted();
    return findings;
  },

  permissions: preflightPermissions,

  companion: ({ ip, peers, socket, routeServer }) => ({
    type: "bgp",
    options: { ip, peers, socket, ...defined({ routeServer }) },
  }),
};

export default bgp;

/** Waits until the route is exported to at least one peer, and returns all such peers. */
async function waitUntilAnnounced(context: PluginContext<BgpOptions>): Promise<string[]> {
  let sessions = await sessionsOf(context);
  try {
    for (let intervalMs = FIRST_POLL_INTERVAL_MS;; intervalMs = Math.min(MAX_POLL_INTERVAL_MS, 2 * intervalMs)) {
      const peers = await announcedTo(context, sessions);
      if (peers.length > 0) return peers;
      await delay(intervalMs, context.signal);
      sessions = await sessionsOf(context);
    }
  } catch (thrown) {
    const timedOut = !(thrown instanceof Fault) && context.signal.reason?.name === "TimeoutError";
    throw timedOut && sessions.every(({ isUp }) => !isUp) ? sessionsDown(sessions) : thrown;
  }
}

async function readiness(context: PluginContext<BgpOptions>): Promise<Finding> {
  const { name, options: { folder: directory, peers } } = context;
  const sessions = await sessionsOf(context);
  const outdated = await outdatedFiles(context);
  if (outdated.length > 0) {
    const remedy = "the agent rewrites these files when it starts; resources that share a peer must have the same " +
      "options for that peer";
    const message = `the BIRD configuration in ${directory} (${
      outdated.join(", ")
    }) does not match the options of this resource`;
    return warningFinding(name, FAULT_CODES.bgp, message, remedy, "bird-unusable");
  }
  if (sessions.some(({ state }) => state === null)) throw notIncluded(directory);
  if (sessions.every(({ isUp }) => isUp)) return okFinding(name, `BIRD has a BGP session with ${peers.join(", ")}`);
  const finding = findingOfThrown(name, sessionsDown(sessions));
  return sessions.some(({ isUp }) => isUp) ? { ...finding, status: "warning" } : finding;
}
