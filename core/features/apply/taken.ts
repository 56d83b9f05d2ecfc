/**
 * Follows an applied file from the command line until the cluster runs it.
 *
 * @module
 */
import { duration, measured } from "../../base/durations.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { AgentClient, Status } from "../../cli/agent_client.ts";
import { WorkError } from "../../cli/command.ts";
import type { Result } from "../../cli/result.ts";
import type { ApplyOutcome } from "./coordinator.ts";

/** The time between two checks of the outcome, in milliseconds. */
const POLL_MS = 200;
/** The least time before the command says what it waits for, and between two such lines. In milliseconds. */
const SAY_MS = 3_000;

/** Returns the first client whose agent answers, with the answer. */
export async function answering(
  clients: readonly AgentClient[],
): Promise<{ client: AgentClient; status: Status } | undefined> {
  for (const client of clients.filter(({ url }, at) => clients.findIndex((one) => one.url === url) === at)) {
    const status = await client.status().catch(() => undefined);
    if (status) return { client, status };
  }
  return undefined;
}

/** Returns the server on which each group is online, or undefined when there is none. */
export function activeServersIn({ view }: Pick<Status, "view">): Map<string, string | undefined> {
  const groups = view?.groups ?? [];
  return new Map(groups.map(({ name, servers }) => [name, servers.find(({ status }) => status === "online")?.name]));
}

/**
 * Waits until every server of `order` runs the file, and until all new groups and those that were online before are
 * online. `clients`: the addresses that the agent has before and after. `say` is told what has become true, and what takes long.
 */
export async function taken(
  clients: readonly AgentClient[],
  { digest, generation, order }: Pick<ApplyOutcome, "digest" | "generation" | "order">,
  before: ReadonlyMap<string, string | undefined>,
  waitMs: number,
  say: (text: string) => void,
): Promise<Result[]> {
  const startedMs = performance.now();
  const done = new Set<string>();
  const results: Result[] = [];
  const note = (about: string, text: string) => {
    const afterMs = performance.now() - startedMs;
    results.push({ about, state: "done", text, afterMs: Math.round(afterMs) });
    say(`${text} after ${measured(afterMs)}`);
  };
  let last = "";
  let said = { wait: "", atMs: startedMs };
  let down: string[] = [];
  while (performance.now() - startedMs < waitMs) {
    // The agent of this server restarts meanwhile, and does not answer then.
    const seen = (await answering(clients))?.status;
    if (seen?.file) {
      if (seen.file.digest !== digest && seen.file.generation > generation) {
        throw new WorkError(
          `a newer configuration replaced this one: all servers now have generation ${seen.file.generation}, ` +
            `applied by ${seen.file.by}`,
          FAULT_CODES.refused,
          { results },
        );
      }
      const running = new Map(seen.file.others.map((other) => [other.server, other.running]));
      running.set(seen.server, seen.file.running);
      for (const server of order) {
        if (done.has(server) || running.get(server) !== digest) continue;
        done.add(server);
        note(server, `${server} uses the new configuration`);
      }
      last = seen.file.waits ? ` ${seen.server} is waiting: ${seen.file.waits.text}.` : "";
      const retimes = seen.view.files?.retimes ?? [];
      if (retimes.length > 0) last = ` Waiting for ${retimes.join(", ")} to switch to the new timing settings.`;
      else if (order.every((server) => done.has(server))) {
        const now = activeServersIn(seen);
        const wanted = seen.view.groups.filter(({ name, intent }) =>
          intent.run && (!before.has(name) || before.get(name) !== undefined)
        ).map(({ name }) => name);
        down = wanted.filter((name) => now.get(name) === undefined);
        if (down.length === 0) {
          for (const name of wanted) {
            const server = now.get(name)!;
            if (before.get(name) !== server) note(name, `${name} is online on ${server}`);
          }
          return results;
        }
      }
    }
    const wait = last.trim() || (down.length > 0 ? `Waiting for ${down.join(", ")} to come online.` : "");
    if (wait !== "" && wait !== said.wait && performance.now() - said.atMs > SAY_MS) {
      said = { wait, atMs: performance.now() };
      say(wait);
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  const open = order.filter((server) => !done.has(server));
  const waited = duration(waitMs);
  if (open.length === 0 && down.length === 0) {
    throw new WorkError(
      `all servers have received the new configuration, but the change is still not complete after ${waited}.${last}`,
      FAULT_CODES.refused,
      { results },
    );
  }
  if (open.length > 0) {
    const message = `all servers have received the new configuration, but after ${waited} it is still not in use on ` +
      `${open.join(", ")}.${last}`;
    throw new WorkError(message, FAULT_CODES.refused, { results });
  }
  throw new WorkError(
    `all servers use the new configuration, but ${down.join(", ")} did not come online within ${waited}. ` +
      "See `baton status`",
    FAULT_CODES.refused,
    { results },
  );
}
