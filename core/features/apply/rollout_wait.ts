/**
 * The CLI's wait after an apply: polls the local agent and prints the progress until the whole cluster runs the new
 * configuration.
 *
 * @module
 */
import { duration, measured } from "../../base/durations.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { AgentClient, Status } from "../../cli/agent_client.ts";
import { WorkError } from "../../cli/command.ts";
import type { Result } from "../../cli/result.ts";
import type { FailedChange, Rollback } from "../../cluster/reasons/configuration.ts";
import { briefFileWait, failedChangeText } from "../../messages/config.ts";
import type { ApplyOutcome } from "./coordinator.ts";

const POLL_INTERVAL_MS = 200;
/** The minimum time before the command prints what it waits for, and between two such lines. */
const PROGRESS_INTERVAL_MS = 3_000;

/** The states of a rollback that proceeds without an operator. */
const AUTOMATIC_ROLLBACK_STATES: readonly (Rollback["kind"] | undefined)[] = ["begun", "storage-pending"];

/** Returns the first client whose agent responds, with its status. */
export async function firstResponding(
  clients: readonly AgentClient[],
): Promise<{ client: AgentClient; status: Status } | undefined> {
  for (const client of clients.filter(({ url }, at) => clients.findIndex((one) => one.url === url) === at)) {
    const status = await client.status().catch(() => undefined);
    if (status) return { client, status };
  }
  return undefined;
}

/** Returns the server on which each group is online, or undefined when there is none. */
function activeServersIn({ view }: Pick<Status, "view">): Map<string, string | undefined> {
  const groups = view?.groups ?? [];
  return new Map(groups.map(({ name, servers }) => [name, servers.find(({ status }) => status === "online")?.name]));
}

/** The options of {@linkcode waitForRollout}. */
export interface RolloutWaitOptions {
  /** The status before the change. */
  before: Pick<Status, "view">;
  waitMs: number;
  /** Prints a line of progress: a completed step, or a long wait. */
  report(text: string): void;
  /** True to explain each wait in full. */
  verbose: boolean;
  /** The path to which a rollback moves the failed configuration. */
  setAsidePath: string;
}

/**
 * Waits until every server of `order` runs the configuration, and until all new groups and those that were online
 * before are online. Throws as soon as that can't happen any more. `clients`: the addresses that the agent has before
 * and after the change.
 */
export async function waitForRollout(
  clients: readonly AgentClient[],
  { digest, generation, order, cannotStart = [] }: Pick<
    ApplyOutcome,
    "digest" | "generation" | "order" | "cannotStart"
  >,
  { waitMs, report, verbose, setAsidePath, ...rest }: RolloutWaitOptions,
): Promise<Result[]> {
  const before = activeServersIn(rest.before);
  const reported = new Set(failedStartsIn(rest.before).map(failedChangeText));
  const failed: FailedChange[] = [];
  const startedMs = performance.now();
  const done = new Set<string>();
  const results: Result[] = [];
  const note = (about: string, text: string) => {
    const afterMs = performance.now() - startedMs;
    results.push({ about, state: "done", text, afterMs: Math.round(afterMs) });
    report(`${text} after ${measured(afterMs)}`);
  };
  const failure = (message: string): WorkError => new WorkError(message, FAULT_CODES.refused, { results });
  let waitText = "";
  let brief: string | undefined;
  let lastProgress = { wait: "", atMs: startedMs };
  let down: string[] = [];
  while (performance.now() - startedMs < waitMs) {
    // The local agent may be restarting, and does not respond then.
    const seen = (await firstResponding(clients))?.status;
    if (seen?.file) {
      const { undoes, watch, waits, by } = seen.file;
      if (seen.file.digest !== digest && seen.file.generation > generation) {
        throw failure(
          undoes
            ? `${
              failedChangeText(undoes)
            }. Baton has undone the change on all servers. Your version is in ${setAsidePath}`
            : `a newer configuration replaced this one: all servers now have generation ${seen.file.generation}, ` +
              `applied by ${by}`,
        );
      }
      if (waits?.kind === "group-fails" && !AUTOMATIC_ROLLBACK_STATES.includes(waits.rollback?.kind)) {
        throw failure(waits.text);
      }
      const running = new Map(seen.file.others.map((other) => [other.server, other.running]));
      running.set(seen.server, seen.file.running);
      for (const server of order) {
        if (done.has(server) || running.get(server) !== digest) continue;
        done.add(server);
        note(server, `${server} uses the new configuration`);
      }
      for (const one of failedStartsIn(seen)) {
        if (!done.has(one.server) || reported.has(failedChangeText(one))) continue;
        reported.add(failedChangeText(one));
        failed.push(one);
        report(failedChangeText(one));
      }
      const lost = failed.find((one) =>
        (watch?.bar || !watch?.groups.includes(one.group)) && hasChangeFailedFor(one, seen, failed, done)
      );
      if (lost) throw failure(`${failedChangeText(lost)}. Fix the cause, or run \`baton rollback\``);
      waitText = seen.file.waits ? ` ${seen.server} is waiting: ${seen.file.waits.text}.` : "";
      const retimes = seen.view.files?.retimes ?? [];
      brief = verbose || !waits || retimes.length > 0 ? undefined : briefFileWait(waits, seen.server);
      if (retimes.length > 0) waitText = ` Waiting for ${retimes.join(", ")} to switch to the new timing settings.`;
      else if (order.every((server) => done.has(server))) {
        const now = activeServersIn(seen);
        const wanted = seen.view.groups.filter(({ name, intent }) =>
          intent.run && (!before.has(name) || before.get(name) !== undefined)
        ).map(({ name }) => name);
        down = wanted.filter((name) => now.get(name) === undefined || watch?.groups.includes(name));
        if (down.length > 0 && down.every((name) => cannotStart.includes(name))) {
          throw failure(`the configuration is applied, but ${down.join(", ")} can't start yet; see \`baton status\``);
        }
        if (down.length === 0) {
          for (const name of wanted) {
            const server = now.get(name)!;
            if (before.get(name) !== server) note(name, `${name} is online on ${server}`);
          }
          return results;
        }
      }
    }
    const wait = brief ??
      (waitText.trim() || (down.length > 0 ? `Waiting for ${down.join(", ")} to come online.` : ""));
    if (wait !== "" && wait !== lastProgress.wait && performance.now() - lastProgress.atMs > PROGRESS_INTERVAL_MS) {
      lastProgress = { wait, atMs: performance.now() };
      report(wait);
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
  const pending = order.filter((server) => !done.has(server));
  const waited = duration(waitMs);
  if (pending.length === 0 && down.length === 0) {
    throw failure(
      `all servers have received the new configuration, but the change is still not complete after ${waited}.${waitText}`,
    );
  }
  if (pending.length > 0) {
    const message = `all servers have received the new configuration, but after ${waited} it is still not in use on ` +
      `${pending.join(", ")}.${waitText}`;
    throw failure(message);
  }
  throw failure(
    `all servers use the new configuration, but ${down.join(", ")} did not come online within ${waited}. ` +
      "See `baton status`",
  );
}

function failedStartsIn({ view }: Pick<Status, "view">): FailedChange[] {
  return (view?.servers ?? []).flatMap(({ name: server, obstacles = [] }) =>
    obstacles.flatMap(({ kind, group, name, message = "" }) =>
      kind === "start" && group !== undefined ? [{ group, server, name, message }] : []
    )
  );
}

/** Returns whether a group has failed on all reachable servers, or has fallen back to one without the change. */
function hasChangeFailedFor(
  { group }: FailedChange,
  { view }: Status,
  failed: readonly FailedChange[],
  changed: ReadonlySet<string>,
): boolean {
  const servers = view.groups.find(({ name }) => name === group)?.servers ?? [];
  const online = servers.find(({ status }) => status === "online");
  if (online) return !changed.has(online.name);
  return servers.every(({ name, status }) =>
    status === "unknown" || failed.some((one) => one.group === group && one.server === name)
  );
}
