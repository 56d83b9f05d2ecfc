/**
 * Checks that a virtual IP is on this server, and that BIRD announces it to the peers.
 *
 * @module
 */
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { MonitorPlugin } from "../../core/plugin/contract.ts";
import { faultVerdict } from "../../core/plugin/fault_verdict.ts";
import { normal } from "../../core/plugin/verdict.ts";
import { announcedTo, sessionsDown, sessionsOf, unwatchedPeers } from "./bird_client.ts";
import { addressProblems, ANNOUNCEMENT_OPTIONS, type AnnouncementOptions } from "./options.ts";
import { localAddress } from "../lib/local_address.ts";
import { installedRoute } from "./route_server_routes.ts";
import { monitorPermissions } from "./route_server_permissions.ts";

const bgp: MonitorPlugin<AnnouncementOptions> = {
  kind: "monitor",
  description: "Checks that the virtual IP address is on this server, and that BIRD announces it to the peers.",
  options: ANNOUNCEMENT_OPTIONS,
  // Most checks ask only this machine.
  defaults: { intervalMs: 5_000, timeoutMs: 10_000, retries: 1, startDelayMs: 0, timing: "active" },
  validate: addressProblems,
  permissions: monitorPermissions,

  async check(context) {
    const { options: { ip, routeServer }, signal } = context;
    const here = await localAddress(context);
    if (here.status !== "normal") return here;
    try {
      const sessions = await sessionsOf(context);
      const peers = await announcedTo(context, sessions);
      if (peers.length === sessions.length) {
        const unwatched = await unwatchedPeers(context);
        if (unwatched.length === 0) {
          const announced = `${ip} is announced to ${peers.join(", ")}`;
          if (routeServer === undefined) return normal(announced);
          const installed = await installedRoute(context, routeServer);
          return { ...installed, message: `${announced}; ${installed.message}` };
        }
        const message =
          `BFD with ${unwatched.join(", ")} is not up, so the route would outlast this server; switch BFD ` +
          "on there, and allow UDP 3784 and 4784";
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
