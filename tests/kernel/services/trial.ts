/**
 * Takes one service through faults, and measures each. After a fault from which the site does not recover, it goes on
 * with a new one.
 *
 * @module
 */
import { nowMs } from "../../lab/commands.ts";
import { pairwiseMs } from "../../lab/intervals.ts";
import { FAULTS } from "./faults.ts";
import type { Result } from "./judge.ts";
import { SERVICES } from "./services.ts";
import { type Roles, Site } from "./site.ts";

/** The names of the rows: Baton with each service, and Pacemaker with PostgreSQL. */
export const ROWS: readonly string[] = Object.keys(SERVICES).toSpliced(1, 0, "pacemaker");

/** Yields the result of each fault, with the last lines of the logs. Throws if no site comes up. */
export async function* play(row: string, faults: readonly string[]): AsyncGenerator<[Result, logs: string]> {
  const manager = row === "pacemaker" ? row : "baton";
  const service = SERVICES[manager === "baton" ? row : "postgresql"]!;
  for (const left = [...faults]; left.length > 0;) {
    await using site = await Site.start(service);
    const byHand = manager === "baton" && left.includes("kill") ? service.byHand : undefined;
    const ownMs = byHand && await site.ownTimesMs(byHand);
    await site.manage(manager);
    let roles: Roles | undefined = await site.rest().catch(async (cause) => {
      throw new Error(`${row} does not come up\n${await site.logs(40)}`, { cause });
    });
    while (roles !== undefined && left.length > 0) {
      const fault = left.shift()!;
      const { after, ...measured }: Played = await playOne(site, roles, fault);
      roles = after;
      yield [{ row, fault, ...measured, ownMs: fault === "kill" ? ownMs : undefined }, await site.logs(40)];
    }
  }
}

/** The measurements of a fault, and the roles after it if the site has come to rest. */
type Played = Omit<Result, "row" | "fault"> & { after?: Roles };

async function playOne(site: Site, roles: Roles, fault: string): Promise<Played> {
  const { strike, endsMachine = false, isBlip = false, cutsClient = false } = FAULTS[fault]!;
  const { client, service, manager, switchedOn } = site;
  const observers = [...site.observers.values()];
  const carrier = site.observers.get(roles.carrier)!;
  const [main] = carrier.pids;
  const had = carrier.address.times.length;
  const fromMs = nowMs();
  const measured = () => {
    const onTwo = (what: "address" | "service") =>
      pairwiseMs(observers.map((one) => one[what].times), fromMs, Infinity);
    return {
      outageMs: client.outageMs(fromMs),
      onTwoMs: Math.max(onTwo("address"), service.elects ? 0 : onTwo("service")),
      stopped: !carrier.pids.includes(main!) || !carrier.address.isThere || carrier.address.times.length > had,
      powerActions: Math.max(0, site.switchedOn - switchedOn - Number(endsMachine)),
      mustRunOn: isBlip && service.ridesOutBlips,
    };
  };
  try {
    await strike(site, roles);
    const after = await site.rest();
    return { ...measured(), toldMs: await manager.toldMs?.(fromMs, cutsClient), after };
  } catch (error) {
    return { ...measured(), error: (error as Error).message };
  }
}
