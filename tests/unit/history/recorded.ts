/**
 * A simulated cluster whose servers write their histories, as agents do. Their wall clocks differ by hours.
 */
import { SimulatedHistory } from "../../../core/features/whatif/simulated_history.ts";
import type { HistoryRecord } from "../../../core/features/history/outage/record.ts";
import type { World } from "../../../core/simulation/world.ts";
import { ScenarioRunner } from "../../sim/scenarios/scenario_runner.ts";

/** The wall clock of the first server at the start of the simulation, in milliseconds since 1970. */
export const BEGIN_MS = 1_800_000_000_000;
/** How far each server's wall clock is ahead of the previous server's, in milliseconds. */
export const CLOCK_OFFSET_MS = 3_600_000;

/** A period in which clients were served, in simulated time. `toMs` is Infinity if it has not ended. */
export interface Service {
  server: string;
  fromMs: number;
  toMs: number;
}

/** A simulated cluster with recorded histories, and with the true periods of service to compare them with. */
export class RecordedCluster extends SimulatedHistory {
  /** Group -> when it was really served. */
  readonly services = new Map<string, Service[]>();
  readonly #stage = new ScenarioRunner((world) => {
    this.follow(world);
    for (const group of world.spec.groups) this.#serve(world, group);
  });

  constructor() {
    super((index) => BEGIN_MS + index * CLOCK_OFFSET_MS);
  }

  /** Executes scenario commands. */
  play(...commands: string[]): void {
    for (const command of commands) this.#stage.perform(command);
  }

  /** Returns the records of all servers except these. */
  without(...servers: string[]): HistoryRecord[] {
    return this.records.filter(({ server }) => !servers.includes(server));
  }

  #serve({ machines, nowMs, cloud }: World, { name: group, resources }: World["spec"]["groups"][number]): void {
    const services = this.services.get(group) ?? [];
    this.services.set(group, services);
    for (const { name: server, upResources } of machines) {
      const open = services.find((service) => service.server === server && service.toMs === Infinity);
      // Clients don't reach a server that still waits for its cloud address.
      const isReached = resources.every((one) => !one.cloud?.address || cloud?.route(one.name) === server);
      const served = upResources.get(group)?.size === resources.length && (open !== undefined || isReached);
      if (served && !open) services.push({ server, fromMs: nowMs, toMs: Infinity });
      if (!served && open) open.toMs = nowMs;
    }
  }
}
