/**
 * Runs in a guest: saves one numbered agent state after the other, and marks each completed save in the disk's write
 * log.
 *
 *     state_writer.js DIRECTORY FIRST COUNT
 */
import { StateFile } from "../../../../core/agent/state/state_file.ts";
import { savedState, WRITER } from "../lab/saved_state.ts";

/** The time after which the second copy of the state file has been written. */
const EVEN_MS = 150;

const [directory = "", first = "1", count = "1"] = Deno.args;

async function mark(text: string): Promise<void> {
  const { success } = await new Deno.Command("dmsetup", { args: ["message", "logged", "0", "mark", text] }).output();
  if (!success) throw new Error(`the mark ${text} was not written`);
}

const file = await StateFile.open(directory, WRITER);
await file.load();
for (let number = Number(first); number < Number(first) + Number(count); number++) {
  await file.save(savedState(number));
  await mark(`saved-${number}`);
  if (number % 3 === 0) await new Promise((resolve) => setTimeout(resolve, EVEN_MS));
}
await file.close();
