/**
 * Takes one service through events, and measures each. After an event from which the cluster (`site.ts`) does not
 * recover, it continues with a new one.
 *
 * @module
 */
import { nowMs } from "../../kit/commands.ts";
import { sleep } from "../../kit/wait.ts";
import { longestMs, totalMs } from "../../kit/intervals.ts";
import { overlapMs } from "../../kit/overlap.ts";
import { EVENTS, type LabEvent } from "./events.ts";
import { backEndOf, type Cell, type Figures } from "./judge.ts";
import type { Roles, Verdict } from "./manager.ts";
import { bothAnsweredMs, healthFinding, type HealthSample, unnoticedMs } from "./measures.ts";
import { logsOf } from "./journal.ts";
import { PatientClient } from "./patient_client.ts";
import { ADDRESS, SERVICES } from "./services.ts";
import { Site } from "./site.ts";

const SAMPLE_EVERY_MS = 2_000;
/** The time for the last answer on a session, beyond the back-off of TCP. */
const ANSWER_MS = 15_000;

/** The outcome of a cell: its figures, or the reason why it could not be measured. */
export interface Outcome {
  cell: Cell;
  figures: Figures | Error;
  logs: Record<string, string>;
}

/** Runs cells of one service, column and back end, in their order. */
export async function* play(cells: readonly Cell[], endsWhenServed = false): AsyncGenerator<Outcome> {
  const left = [...cells];
  let cell = left.shift();
  while (cell !== undefined) {
    const service = SERVICES[cell.service]!;
    await using site = await Site.start(service, cell.column, backEndOf(cell));
    try {
      const isKilled = cell.column === "baton" && [cell, ...left].some(({ event }) => event === "kill");
      const ownMs = isKilled && service.byHand && !service.mirrorMb ? await site.ownTimesMs(service.byHand) : undefined;
      await site.manage();
      let roles: Roles | undefined = await site.rest();
      while (cell !== undefined && roles !== undefined) {
        const event: LabEvent = {
          ...EVENTS[cell.event]!,
          ...endsWhenServed && left.length === 0 && { spoilsSite: true },
        };
        const before: Roles = event.prepare ? await event.prepare(site, roles).then(() => site.rest()) : roles;
        const predictedMs = cell.event === "hang" ? await site.manager.baton?.predictedHangMs() : undefined;
        const { figures, after, timeline }: Measured = await measure(site, before, event);
        if (cell.event === "kill") figures.ownMs = ownMs;
        figures.predictedMs = predictedMs;
        yield { cell, figures, logs: { ...await logsOf(site.guests), timeline } };
        cell = left.shift();
        // A process that is left on the standby would distort the next cell. Pacemaker's agent leaves nginx's workers.
        const leavesWorkers = cell?.column === "pacemaker" && cell.service === "nginx" && figures.unclean;
        const isUsable = figures.error === undefined && figures.overlapMs === 0 && !leavesWorkers;
        const isReusable = cell !== undefined && !event.spoilsSite && isUsable;
        roles = isReusable ? after ?? await repair(site, before, event) : undefined;
      }
    } catch (error) {
      yield { cell: cell!, figures: error as Error, logs: await logsOf(site.guests) };
      cell = left.shift();
    }
  }
}

/** Returns the new roles, or undefined if the site is beyond repair. */
async function repair(site: Site, roles: Roles, event: LabEvent): Promise<Roles | undefined> {
  try {
    site.sessions?.[Symbol.dispose]();
    await site.guests.network.heal();
    site.power.restore();
    await Promise.all(site.guests.all.map((guest) => guest.up("true")));
    await event.repair?.(site, roles);
    await site.manager.reset();
    return await site.rest();
  } catch (error) {
    console.log(`Replacing a cluster: ${(error as Error).message}`);
    return undefined;
  }
}

function verdicts({ manager: { health }, guests }: Site): Promise<Verdict[]> {
  return Promise.all(health ? guests.all.map((guest) => guest.isOn ? health(guest) : "unknown" as const) : []);
}

/** Samples the health of the cluster and the load of this machine, until it is disposed of. */
function sample(site: Site): { health: HealthSample[]; loads: number[] } & Disposable {
  const health: HealthSample[] = [];
  const loads = [Deno.loadavg()[0]!];
  const timer = setInterval(async () => {
    loads.push(Deno.loadavg()[0]!);
    health.push({ fromMs: nowMs(), verdicts: await verdicts(site), toMs: nowMs() });
  }, SAMPLE_EVERY_MS);
  return { health, loads, [Symbol.dispose]: () => clearInterval(timer) };
}

interface Measured {
  figures: Figures;
  /** The roles afterwards, if the site has settled. */
  after: Roles | undefined;
  /** The lab's own observations, with times that match those of the logs. */
  timeline: string;
}

async function measure(site: Site, roles: Roles, event: LabEvent): Promise<Measured> {
  const { client, sessions, service, manager, power, observers, probes } = site;
  const { active, standby, pid } = roles;
  await sessions?.begin();
  await sleep(1_000);
  const observer = observers.get(active)!;
  if (observer.pid !== pid) throw new Error("the service stopped before the event");
  const readJournal = () => site.guests.read(`${active.name}.journal`);
  const before = {
    actions: power.actions.length,
    kernel: active.pid,
    journal: (await readJournal()).length,
    addresses: observer.address.times.length,
  };
  using samples = sample(site);
  using patient = service.scored && new PatientClient(ADDRESS, service.scored.workload.protocol, client.pace);
  const fromMs = nowMs();
  const played = await event.play(site, roles).catch((error) => {
    // A command is lost with its machine, and that is a result.
    if (power.actions.length === before.actions) throw error;
  });
  const playedMs = nowMs();
  const recovered = await site.isServed(event.failsOver && standby);
  let after: Roles | undefined, error: string | undefined;
  // The return of the other server is part of the event: it can do harm too.
  if (recovered && !event.repair && !event.spoilsSite) {
    after = await site.rest().catch((thrown: Error) => void (error = thrown.message));
  }
  const toMs = nowMs();
  const down = client.outages(fromMs, toMs);
  const stopped = !active.isOn || active.pid !== before.kernel || observer.pid !== pid;
  // After an outage, TCP may wait as long again before it retransmits.
  const [dropped, failedRequests] = await Promise.all([
    sessions?.end(recovered && !stopped ? longestMs(down) + ANSWER_MS : 3_000),
    recovered ? patient?.end() : undefined,
  ]);
  const takenMs = event.failsOver && standby &&
    observers.get(standby)!.address.times.find((one) => one.fromMs > fromMs)?.fromMs;
  const figures: Figures = {
    downMs: totalMs(down),
    longestMs: longestMs(down),
    recovered,
    dropped,
    failedRequests,
    cutOff: event.kind === "load" ? Number(played ?? 1) : undefined,
    stopped,
    unclean: service.scored && stopped &&
      !service.scored.stoppedCleanly((await readJournal()).slice(before.journal), pid),
    lostAddress: !observer.address.isThere || observer.address.times.length > before.addresses,
    powerActions: power.actions.length - before.actions,
    overlapMs: Math.ceil(Math.max(
      overlapMs([...observers.values()].map(({ address }) => address.times), fromMs),
      bothAnsweredMs([...probes.values()].map(({ servedMs }) => servedMs), fromMs),
    )),
    health: manager.health &&
      healthFinding(samples.health, down, event.needsAlarm ?? false, after ? await verdicts(site) : []),
    unnoticedMs: manager.health && event.needsAlarm && unnoticedMs(samples.health, fromMs),
    takeoverMs: takenMs && takenMs - fromMs,
    toldMs: after && event.basic && await manager.toldMs?.(fromMs, event.cutsClient ?? false),
    load: Math.round(10 * samples.loads.reduce((sum, load) => sum + load) / samples.loads.length) / 10,
    error,
  };
  const line = (ms: number, text: string) => `${new Date(ms).toISOString()} ${text}\n`;
  const timeline = [
    line(fromMs, `the event begins; ${active.name} is active, with process ${pid}`),
    line(playedMs, "the event has been played"),
    line(toMs, "the measurement ends"),
    ...down.flatMap(({ fromMs, toMs }) => [line(fromMs, "an outage begins"), line(toMs, "the outage ends")]),
    ...samples.health.map(({ toMs, verdicts }) => line(toMs, `health: ${verdicts.join(", ")}`)),
    ...[...observers].flatMap(([{ name }, { address }]) =>
      address.times.filter(({ toMs }) => toMs > fromMs).flatMap((
        one,
      ) => [line(one.fromMs, `${name} has the address`), line(one.toMs, `${name} is last seen with the address`)])
    ),
  ].sort().join("");
  return { figures, after, timeline };
}
