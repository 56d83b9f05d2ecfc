/**
 * Runs DRBD commands for a mirror disk, and reads and caches its state. Exit statuses are not trusted, because some
 * commands report success when they did nothing; the state is read back instead.
 *
 * @module
 */
import { delay } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { ExecResult } from "../../core/os/exec_result.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import type { PluginMemory } from "../../core/plugin/helpers.ts";
import { combineVolumes, minorsOf, type MirrorState, parseState } from "./state.ts";

/** The parts of a context that commands need. */
export type CommandContext = Pick<PluginContext, "name" | "exec" | "files" | "signal" | "memory">;

/** Memory key. Maps a resource to its latest state, so that a monitor need not run a program itself. */
const LATEST = {};
/** Memory key for the resources in split brain: each replica has writes that the other lacks. */
const SPLIT_BRAINS = {};

const RETRY_DELAY_MS = 250;

/** How long the device numbers that `drbdsetup` has reported for a mirror are assumed to stay valid. */
const DEVICE_NUMBERS_TTL_MS = 60_000;

/** A state, the time when it was read, and the time and output of the latest run of `drbdsetup`. */
interface Reading {
  state: MirrorState | undefined;
  atMs: number;
  queriedMs: number;
  events: string;
}

/** Returns the state of the mirror, or undefined if it does not run here, or DRBD is not installed. */
export async function readState(context: CommandContext): Promise<MirrorState | undefined> {
  const latest = latestIn(context.memory);
  const before = latest.get(context.name);
  const fromProc = before && await readStableState(context, before);
  const events = fromProc ? before.events : await queryEvents(context);
  const state = fromProc ?? parseState(events);
  const atMs = performance.now();
  latest.set(context.name, { state, atMs, queriedMs: fromProc ? before.queriedMs : atMs, events });
  return state;
}

/** Returns the text with DRBD's counters: `/proc/drbd` in DRBD 8, and the latest output of `events2` in DRBD 9. */
export async function recentStatistics(context: CommandContext): Promise<string> {
  const text = await procText(context);
  return text.startsWith("version: 8") ? text : latestIn(context.memory).get(context.name)?.events ?? "";
}

async function readStableState(
  context: CommandContext,
  { state, queriedMs }: Reading,
): Promise<MirrorState | undefined> {
  if (state?.minor === undefined || performance.now() - queriedMs > DEVICE_NUMBERS_TTL_MS) return undefined;
  const text = await procText(context);
  const volumes: MirrorState[] = [];
  for (const minor of minorsOf(state)) {
    const now = parseProcState(text, minor);
    const sectors = now && await context.files.read(`/sys/block/drbd${minor}/size`);
    if (!now || !sectors) return undefined;
    volumes.push({ ...now, sizeKiB: Number(sectors) / 2 });
  }
  return combineVolumes(volumes);
}

/** Returns the text of `/proc/drbd`. Empty on Windows, where any account could create a file at that path. */
export async function procText({ files }: CommandContext): Promise<string> {
  return Deno.build.os === "windows" ? "" : await files.read("/proc/drbd") ?? "";
}

async function queryEvents(context: CommandContext): Promise<string> {
  const events = await execIfInstalled(context, ["drbdsetup", "events2", "--now", "--statistics", context.name]);
  return events?.stdout ?? "";
}

/** Runs a program and returns its result, or undefined if it is not installed. */
export async function execIfInstalled({ exec }: CommandContext, command: [string, ...string[]]) {
  try {
    return await exec(command);
  } catch (thrown) {
    if (thrown instanceof Fault && thrown.symptom === "program-missing") return undefined;
    throw thrown;
  }
}

/** Memory key for the output of `drbdadm --version`. */
const VERSIONS = {};

/** Returns whether the kernel (since 9.1.7) and the tools (since 9.21) know `on-suspended-primary-outdated`. */
export async function canDemoteItself(context: CommandContext): Promise<boolean> {
  const text = context.memory.get(VERSIONS) as string | undefined ??
    (await execIfInstalled(context, ["drbdadm", "--version"]))?.stdout ?? "";
  const [kernel = 0, tools = 0] = [/^DRBD_KERNEL_VERSION_CODE=(\w+)/m, /^DRBDADM_VERSION_CODE=(\w+)/m]
    .map((line) => Number(line.exec(text)?.[1]));
  if (kernel > 0) context.memory.set(VERSIONS, text);
  return kernel >= 0x09_01_07 && tools >= 0x09_15_00;
}

/** Returns the set of resources that are in split brain, as far as the agent has seen. */
export function splitBrainsIn(memory: PluginMemory): Set<string> {
  const known = memory.get(SPLIT_BRAINS) as Set<string> | undefined ?? new Set();
  memory.set(SPLIT_BRAINS, known);
  return known;
}

/** Returns a state that is at most `ageMs` old. */
export async function recentState(context: CommandContext, ageMs: number): Promise<MirrorState | undefined> {
  const latest = latestIn(context.memory).get(context.name);
  return latest && performance.now() - latest.atMs <= ageMs ? latest.state : await readState(context);
}

function latestIn(memory: PluginMemory): Map<string, Reading> {
  const known = memory.get(LATEST) as ReturnType<typeof latestIn> | undefined ?? new Map();
  memory.set(LATEST, known);
  return known;
}

type Command = [string, ...string[]];

/** `from` is the current state, if the caller has just read it. */
interface Attempts {
  tries?: number;
  from?: MirrorState;
}

/**
 * Runs `drbdadm` with `args` and the name of the mirror until the state satisfies `wanted`, and returns that state.
 * Throws after `tries` attempts, with DRBD's output.
 */
export function drbdadmUntil(
  context: CommandContext,
  args: readonly string[],
  wanted: (state: MirrorState) => boolean,
  attempts?: Attempts,
): Promise<MirrorState> {
  return runUntil(context, [["drbdadm", ...args, context.name]], wanted, attempts);
}

/** Like {@linkcode drbdadmUntil}, for any commands. Each attempt ends at the first one that fails. */
export async function runUntil(
  context: CommandContext,
  commands: readonly Command[],
  wanted: (state: MirrorState) => boolean,
  { tries = 3, from }: Attempts = {},
): Promise<MirrorState> {
  let command: readonly string[] = [];
  let result: ExecResult | undefined;
  let state = from ?? await readState(context);
  for (let attempt = 0; state === undefined || !wanted(state); attempt++) {
    if (attempt === tries) throw commandFault(command, result, state);
    // DRBD's own waits can't be aborted by the signal, so each attempt is short.
    if (attempt > 0) await delay(RETRY_DELAY_MS, context.signal);
    for (const next of commands) {
      [command, result] = [next, await context.exec(next)];
      if (result.status !== 0) break;
    }
    state = await readState(context);
  }
  return state;
}

/**
 * Closes the connection so that it looks like a broken link: a primary suspends its writes until the voters have
 * recorded the loss. Baton never disconnects in any other way, because DRBD would then agree with its peer on which
 * replica is outdated, and acknowledge unreplicated writes without asking the voters.
 */
export function dropConnection(context: CommandContext, attempts?: Attempts): Promise<MirrorState> {
  return drbdadmUntil(context, ["disconnect", "--force"], ({ peer }) => peer.connection === "StandAlone", attempts);
}

/** The line with which `drbdadm` repeats the exit status of a program that it has run. */
const EXIT_STATUS_LINE = /^Command '.*' terminated with exit code/;

/** Returns the fault of a command after which DRBD was not in the wanted state. */
export function commandFault(
  command: readonly string[],
  result: ExecResult | undefined,
  state: MirrorState | undefined,
): Fault {
  const output = `${result?.stderr ?? ""}\n${result?.stdout ?? ""}`.split("\n").map((line) => line.trim())
    .filter((line) => line !== "" && !EXIT_STATUS_LINE.test(line))
    // The arguments of a program that has timed out may include the shared secret.
    .map((line) => line.replace(/^(Command '\S+ \S+) .*'/, "$1'"))
    .slice(0, 2).join(" ").slice(0, 300);
  const now = state === undefined
    ? "the mirror is not running"
    : `DRBD state: ${state.role}, ${state.disk}, ${state.peer.connection}`;
  return new Fault(
    FAULT_CODES.mirror,
    `"${command.join(" ")}" did not have the expected effect: ` +
      `${output || `exit status ${result?.status}, no message`} (${now})`,
    { symptom: "command-failed" },
  );
}

// The fast path: reads the state from `/proc/drbd`, where DRBD 8 has it. That starts no program, which matters while
// clients wait for a failover. The file does not show why writes or a resynchronization are suspended, and it names the
// transitional states differently. So only stable states are read here, and `drbdsetup` is run for all others.

/** Maps each stable state in `/proc/drbd` to the connection and replication states of `drbdsetup`. */
const STABLE_STATES: Readonly<Record<string, readonly [string, string]>> = {
  Connected: ["Connected", "Established"],
  WFConnection: ["Connecting", "Off"],
  StandAlone: ["StandAlone", "Off"],
};

/** The two lines of a device. Its flags begin with `r---` if neither writes nor resynchronization are suspended. */
const DEVICE = /^ *(\d+): cs:(\w+) ro:(\w+)\/(\w+) ds:(\w+)\/(\w+) . r---.*\n.* oos:(\d+)$/gm;

/**
 * Parses the state of the device `minor` from the text of `/proc/drbd`. Returns undefined if the state is not stable.
 */
export function parseProcState(text: string, minor: number): Omit<MirrorState, "sizeKiB"> | undefined {
  const found = [...text.matchAll(DEVICE)].find(([, number]) => Number(number) === minor);
  const [, , word = "", role = "", peerRole = "", disk = "", peerDisk = "", differing] = found ?? [];
  if (!Object.hasOwn(STABLE_STATES, word)) return undefined;
  const [connection, replication] = STABLE_STATES[word]!;
  return {
    role,
    suspended: [],
    disk,
    minor,
    peer: { connection, role: peerRole, disk: peerDisk, replication, paused: false, differingKiB: Number(differing) },
  };
}
