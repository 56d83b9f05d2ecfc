/**
 * Observes real agents: their responses, their journals, and the conditions that tests wait for.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { getDirectly, type Reply } from "../../sandbox/demo/ask_directly.ts";
import type { Machine, SeenStatus } from "../../sandbox/demo/machine.ts";
import type { Observer } from "../../sandbox/demo/observer.ts";
import { describeFailuresWith, until, type WaitOptions } from "./wait.ts";

/** How many journal and log lines of an agent are shown when a wait fails. */
const SHOWN = { reasons: 8, logLines: 8 };

/** The servers that this test file has queried. A wait that fails shows their state. */
const queriedMachines = new Set<Machine>();

describeFailuresWith(async () => (await Promise.all([...queriedMachines].map(describe))).join("\n"));

/** Describes a server for an error message: its groups, its last journal lines and the end of its log. */
async function describe(machine: Machine): Promise<string> {
  const status = await machine.status();
  const groups = status?.view.groups.map(({ name, status, carrier: activeServer, waiting }) =>
    `${name} ${status}, carrier ${activeServer}, waits for: ${waiting?.text ?? "nothing"}`
  );
  return [
    `${machine.name} (${machine.statusUrl}): ${groups?.join("; ") ?? "no answer"}`,
    ...status?.reasons.slice(-SHOWN.reasons).map(({ time, text }) => `  ${time} ${text}`) ?? [],
    ...machine.log().trimEnd().split("\n").slice(-SHOWN.logLines).map((line) => `  log: ${line}`),
  ].join("\n");
}

/** Returns the status from a machine's agent, and retries if a busy machine does not respond in time. */
export async function answerOf(machine: Machine): Promise<SeenStatus> {
  queriedMachines.add(machine);
  return await until(`${machine.name} answers`, () => machine.status());
}

/** Returns the response of an agent to one GET request. Rejects if there is none. */
export function replyOf(machine: Machine, path: string, withinMs = 60_000): Promise<Reply> {
  return getDirectly(`${machine.statusUrl}${path}`, withinMs);
}

/** Returns the JSON body of that response, whatever its status code is. */
export async function jsonOf(machine: Machine, path = "/api/v1/status"): Promise<ReturnType<typeof JSON.parse>> {
  return JSON.parse((await replyOf(machine, path)).text);
}

/** Waits until an agent has exited by itself, and returns its exit status. */
export async function exitStatusOf(machine: Machine, options?: WaitOptions): Promise<number> {
  queriedMachines.add(machine);
  await until(`the agent of ${machine.name} exits`, () => machine.pid === undefined, options);
  return await machine.stop();
}

/** A line of a journal. Its other fields depend on its kind. */
export interface JournalLine {
  time: string;
  kind: string;
  code: string;
  level: string;
  group?: string;
  text: string;
}

/** Returns the journal of a server with `state: state`. Unlike the status, this costs its agent nothing. */
export function journalOf({ directory }: Pick<Machine, "directory">): JournalLine[] {
  return journalLinesIn(join(directory, "state"));
}

/** Returns the journal in a state directory; empty if there is none yet. */
export function journalLinesIn(state: string): JournalLine[] {
  const path = join(state, "journal.jsonl");
  // The last line may be half written.
  return existsSync(path) ? Deno.readTextFileSync(path).split("\n").slice(0, -1).map((line) => JSON.parse(line)) : [];
}

/** Returns the digest by which a status names a configuration. */
export function fileDigest(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/** Returns the status of the first group on this server; undefined if its agent does not respond. */
export async function statusOf(machine: Machine): Promise<string | undefined> {
  queriedMachines.add(machine);
  return (await machine.status())?.view.groups[0]?.status;
}

/**
 * Returns the journal lines of the actions that `--no-power` has withheld on this server; undefined if its agent runs
 * without that option, or does not respond.
 */
export async function withheldBy(machine: Machine): Promise<{ text: string }[] | undefined> {
  return (await machine.status())?.noPower?.withheld;
}

/** Returns whether the first group is online on this server. */
export async function online(machine: Machine): Promise<boolean> {
  return await statusOf(machine) === "online";
}

/** Returns whether all servers are eligible to run the first group, as this one sees it. */
export async function allReady(machine: Machine): Promise<boolean> {
  const servers = (await machine.status())?.view.groups[0]?.servers;
  return servers !== undefined && servers.every(({ ready }) => ready);
}

/**
 * Waits until `one` runs the first group, and until the `observer`, if any, sees it serve. On a busy machine another
 * server may acquire the group first; then the group is moved.
 */
export async function ensureActiveOn(
  one: Machine,
  others: readonly Machine[],
  observer?: Pick<Observer, "answering">,
): Promise<void> {
  await until(`${one.name} carries`, async () => {
    if (await online(one)) return observer === undefined || observer.answering() === one.name;
    for (const other of others) {
      const group = (await other.status())?.view.groups[0];
      if (group?.status === "online") await other.ask("move", group.name, one.name);
    }
    return false;
  });
}

/** Returns whether a process exists. */
export function exists(pid: number): boolean {
  try {
    Deno.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}
