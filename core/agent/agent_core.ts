/**
 * The parts that an agent needs first: its memory on disk, the journal, the clock, the
 * engine and the watchdog.
 *
 * @module
 */
import { given } from "../base/defined.ts";
import { Engine } from "../cluster/engine.ts";
import { endpointText } from "../config/servers.ts";
import { toSpec } from "../config/spec.ts";
import { SystemClock } from "./clock.ts";
import type { AgentParts } from "./extension.ts";
import { FrozenDefinitions } from "./groups/frozen_definitions.ts";
import { Journal } from "./journal.ts";
import { PowerLog } from "./power/power_log.ts";
import { openWatchdog, type Watchdog } from "./power/watchdog.ts";
import { type Recalled, StateFile } from "./state/state_file.ts";
import { ClusterMark } from "./votes/cluster_mark.ts";

/** The core of one agent. */
export interface AgentCore {
  state: StateFile;
  journal: Journal;
  powerLog: PowerLog;
  clock: SystemClock;
  engine: Engine;
  watchdog: Watchdog | undefined;
  marks: ClusterMark;
}

/** Opens the core of an agent. Throws if the state folder or a required watchdog can't be used. */
export async function openCore(parts: AgentParts): Promise<AgentCore> {
  const { config: { stateDir, cluster }, server, os, version } = parts;
  const state = await StateFile.open(stateDir, { cluster, server }, (dir) => os.facts?.(dir) ?? {}, version);
  try {
    const recalled = await state.recall();
    await os.prepareSwitches?.(stateDir);
    const powerLog = await PowerLog.open(stateDir);
    const journal = new Journal(stateDir, server, parts.onJournal);
    recalled.complaints.forEach(journal.warn);
    const clock = new SystemClock();
    const boot = await bootOf(parts);
    const marks = await ClusterMark.open(() => parts.config, () => parts.keys.accepted, recalled.remembers);
    const engine = newEngine(parts, recalled, { boot, machine: await namesOf(parts) }, clock.nowMs(), powerLog.count());
    await new FrozenDefinitions(stateDir, server).check(parts.config, (group) => engine.glance.adopts(group));
    const watchdog = await openWatchdog(parts, {
      nowMs: () => clock.nowMs(),
      leaseUntilMs: (group) => engine.leaseUntilMs(group),
      timing: (group) => engine.timing(group),
      timingInUse: () => engine.timingInUse,
      report: journal.warn,
    });
    return { state, journal, powerLog, clock, engine, watchdog, marks };
  } catch (thrown) {
    await state.close();
    throw thrown;
  }
}

/**
 * Creates the engine for a new life of a server. `nowMs` is the time of the clock with which it will be stepped, and
 * `powerActions` the number within the last hour.
 */
function newEngine(
  { config, server, noPower = false }: AgentParts,
  { state, remembers }: Recalled,
  { boot, machine }: { boot: string | undefined; machine: string[] },
  nowMs: number,
  powerActions: number,
): Engine {
  return new Engine({
    spec: toSpec(config),
    me: server,
    incarnation: crypto.randomUUID(),
    durable: state,
    remembers,
    nowMs,
    seed: crypto.getRandomValues(new Uint32Array(1))[0]!,
    powerActions,
    noPower,
    machine,
    ...given({ boot }),
  });
}

/**
 * Returns the present boot of the machine; undefined if the system can't tell, or if the machine is reset whenever no
 * agent runs. Then no group can be frozen here.
 */
async function bootOf({ config: { watchdog }, os, noPower }: AgentParts): Promise<string | undefined> {
  const device = watchdog === undefined || noPower ? null : os.watchdog(watchdog.device);
  const facts = await device?.facts().catch(() => undefined);
  return facts?.noWayOut ? undefined : os.boot?.();
}

/** Returns the names by which the others tell this machine from one that replaces it, the most reliable first. */
async function namesOf({ config: { stateDir, servers }, server, os }: AgentParts): Promise<string[]> {
  const { instance, uuid, installation } = await os.facts?.(stateDir) ?? {};
  const addresses = servers.find(({ name }) => name === server)!.interconnect.map(endpointText);
  return [
    ...Object.entries(given({ instance, uuid, installation })).map(([kind, id]) => `${kind}:${id}`),
    ...addresses.map((address) => `address:${address}`),
  ];
}
