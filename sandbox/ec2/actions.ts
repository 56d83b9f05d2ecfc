/**
 * All actions that the sandbox supports.
 *
 * @module
 */
import type { Actions } from "./action.ts";
import { addressActions } from "./addresses.ts";
import { availabilityZoneActions } from "./availability_zones.ts";
import { creationActions } from "./creation.ts";
import { filterActions } from "./packet_filters.ts";
import { instanceActions } from "./instances.ts";
import { networkInterfaceActions } from "./network_interfaces.ts";
import { privateAddressActions } from "./private_addresses.ts";
import { routeTableActions } from "./route_tables.ts";
import { routeServerActions } from "./route_servers.ts";
import { routeActions } from "./routes.ts";
import { stopActions } from "./instance_stops.ts";
import { runActions } from "./run_instances.ts";
import { snapshotActions } from "./snapshots.ts";
import { volumeActions } from "./volumes.ts";
import { vpcActions } from "./vpcs.ts";

/** By name. */
export const ACTIONS: Actions = {
  ...vpcActions,
  ...creationActions,
  ...routeTableActions,
  ...routeActions,
  ...routeServerActions,
  ...networkInterfaceActions,
  ...privateAddressActions,
  ...filterActions,
  ...addressActions,
  ...availabilityZoneActions,
  ...instanceActions,
  ...runActions,
  ...stopActions,
  ...volumeActions,
  ...snapshotActions,
};
