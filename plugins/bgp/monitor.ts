/**
 * The `bgp` monitor: checks that the virtual IP is on this server, and that the BIRD routing daemon announces it to the
 * peers.
 *
 * @module
 */
import type { LearntRoute } from "../../core/aws/ec2.ts";
import { withDeadline } from "../../core/base/deadline.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { hostBlock } from "../../core/base/ip_address.ts";
import { plainText } from "../../core/base/plain_text.ts";
import type { MonitorPlugin, PluginContext } from "../../core/plugin/contract.ts";
import { faultVerdict, normal, unknownVerdict, type Verdict } from "../../core/plugin/verdict.ts";
import { ClientCache } from "../lib/aws_store_options.ts";
import { localAddress } from "../lib/local_address.ts";
import { announcedTo, peersWithBfdDown, sessionsDown, sessionsOf } from "./bird_client.ts";
import { addressProblems, ANNOUNCEMENT_OPTIONS, type AnnouncementOptions } from "./options.ts";
import { monitorPermissions } from "./route_server_preflight.ts";

const bgp: MonitorPlugin<AnnouncementOptions> = {
  kind: "monitor",
  observes: "infrastructure",
  description: "Checks that the virtual IP address is on this server, and that BIRD announces it to the BGP peers.",
  options: ANNOUNCEMENT_OPTIONS,
  // Most checks are local, so they can run often.
  defaults: { intervalMs: 5_000, timeoutMs: 10_000, retries: 1, startDelayMs: 0, timing: "active" },
  validate: addressProblems,
  permissions: monitorPermissions,

  async check(context) {
    const { options: { ip, routeServer }, signal } = context;
    const localVerdict = await localAddress(context);
    if (localVerdict.status !== "normal") return localVerdict;
    try {
      const sessions = await sessionsOf(context);
      const peers = await announcedTo(context, sessions);
      if (peers.length === sessions.length) {
        const bfdDown = await peersWithBfdDown(context);
        if (bfdDown.length === 0) {
          const announced = `${ip} is announced over BGP to ${peers.join(", ")}`;
          if (routeServer === undefined) return normal(announced);
          const installed = await installedRoute(context, routeServer);
          return { ...installed, message: `${announced}; ${installed.message}` };
        }
        const message =
          `BFD with ${bfdDown.join(", ")} is not up, so the route to this server would not be withdrawn promptly ` +
          "if this server failed; enable BFD on the peer, and allow UDP ports 3784 and 4784";
        return { status: "warning", code: FAULT_CODES.bgp, symptom: "session-down", message };
      }
      const status = peers.length === 0 ? "error" : "warning";
      if (sessions.some(({ isUp }) => !isUp)) return { ...faultVerdict(sessionsDown(sessions)), status };
      return { status, code: FAULT_CODES.bgp, symptom: "bird-unusable", message: `BIRD does not announce ${ip}` };
    } catch (thrown) {
      signal.throwIfAborted();
      return faultVerdict(thrown);
    }
  },
};

export default bgp;

// Checks whether a VPC Route Server has installed the announced route. The verdict is never an error, because another
// server would use the same route server. If EC2 does not respond, the verdict is normal, because the monitor's
// `onUnknown` setting must not make BGP depend on the EC2 API.

/** How long a normal verdict is cached. */
const VERDICT_TTL_MS = 30_000;
/** Short enough to leave the monitor time to query BIRD. */
const EC2_TIMEOUT_MS = 1_500;

const LATEST = new ClientCache<{ verdict?: Verdict; untilMs: number }>();

/** Checks that the route server `id` routes the address to this server. */
export async function installedRoute(context: PluginContext<{ ip: string }>, id: string): Promise<Verdict> {
  const { options: { ip }, os, memory, signal } = context;
  const latest = LATEST.of(memory, [id, ip], () => ({ untilMs: -Infinity }));
  if (latest.verdict && performance.now() < latest.untilMs) return latest.verdict;
  const own = (await os.nics(signal)).flatMap(({ addresses }) => addresses.map((address) => address.ip));
  const ec2 = await context.ec2();
  const query = { routeServerId: id, destination: hostBlock(ip) };
  const verdict = await withDeadline(signal, EC2_TIMEOUT_MS, (within) => ec2.learntRoutes(query, { signal: within }))
    .then(
      (routes) => verdictOf(id, ip, routes, own),
      (thrown) =>
        normal(
          `the monitor passes, although it could not verify the route on the VPC Route Server ${id}: ` +
            unknownVerdict(thrown).message,
        ),
    );
  signal.throwIfAborted();
  // Warnings are not cached: the route may just be in the process of being installed.
  Object.assign(latest, {
    verdict,
    untilMs: verdict.status === "warning" ? -Infinity : performance.now() + VERDICT_TTL_MS,
  });
  return verdict;
}

function verdictOf(id: string, ip: string, routes: readonly LearntRoute[], own: readonly string[]): Verdict {
  const warning = (message: string): Verdict => ({
    status: "warning",
    code: FAULT_CODES.bgp,
    symptom: "route-server",
    message: plainText(message, 400),
  });
  const server = `the VPC Route Server ${id}`;
  const chosen = routes.find(({ isChosen }) => isChosen);
  if (!chosen) return warning(`${server} has no route for ${ip} yet`);
  if (!own.includes(chosen.nextHop)) return warning(`${server} routes ${ip} to ${chosen.nextHop}, not to this server`);
  const [rejected] = chosen.rejected;
  if (rejected) return warning(`${rejected.tableId} has rejected the route for ${ip} from ${server}: ${rejected.why}`);
  if (chosen.installed.length === 0) {
    return warning(`${server} has not installed the route for ${ip} in any route table`);
  }
  return normal(`${server} has installed the route in ${chosen.installed.join(", ")}`);
}
