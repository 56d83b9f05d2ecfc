/** Helpers that write and read an agent's state files. */
import { join } from "node:path";
import { type DurableState, emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { StateFile } from "../../../core/agent/state/state_file.ts";
import { until } from "../../kit/wait.ts";

/** The owner of the state. */
export const OWNER = { cluster: "c", server: "server1" };

/** Returns a state that is identifiable by its epoch. */
export function stateOf(epoch: number): DurableState {
  return {
    ...emptyDurableState(),
    voteRecords: { g: { epoch, holder: "server1", won: true, released: false } },
    intents: { g: { version: epoch, run: true, by: "Zoë" } },
  };
}

/** Runs `work` with the state file open. */
export async function using<T>(dir: string, work: (file: StateFile) => Promise<T>, owner = OWNER): Promise<T> {
  const file = await StateFile.open(dir, owner);
  try {
    return await work(file);
  } finally {
    await file.close();
  }
}

/** The state that an agent reads at its start. */
export const recall = (dir: string) => using(dir, (file) => file.load());

/** The two files. */
export const FILES = ["state.json", "state.before.json"] as const;

/** Saves three states in sequence. */
export async function saveThree(dir: string): Promise<void> {
  await using(dir, async (file) => {
    for (const epoch of [1, 2, 3]) await file.save(stateOf(epoch));
    // The second file is updated in the background.
    await until("both files the same", async () => {
      const [one, two] = await Promise.all(FILES.map((name) => Deno.readTextFile(join(dir, name))));
      return one === two;
    });
  });
}
