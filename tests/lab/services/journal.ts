/** The logs of the guests, which are kept outside them so that they outlive a loss of power. */
import { join } from "node:path";
import type { Guest } from "../../kit/guests/guest.ts";
import type { Guests } from "../../kit/guests/guests.ts";

/** Returns the unit `journal-copy`, which copies the system journal to `NAME.journal`. */
export function journalCopy({ name }: Guest): Record<string, string> {
  return {
    "/etc/systemd/system/journal-copy.service":
      `[Unit]\nDefaultDependencies=no\nAfter=lab-prepare.service systemd-journald.service
[Service]\nRestart=always\nExecStart=journalctl -f -o short-precise\nStandardOutput=append:/host/${name}.journal\n`,
  };
}

/** Returns, by file names, each server's manager log, system journal, console, and consoles of earlier boots. */
export async function logsOf(guests: Guests): Promise<Record<string, string>> {
  const names = guests.all.flatMap(({ name }) =>
    ["log", "journal", "console", "consoles"].map((end) => `${name}.${end}`)
  );
  return Object.fromEntries(await Promise.all(names.map(async (name) => [name, await guests.read(name)])));
}

/** Writes logs into a new directory. */
export async function saveLogs(directory: string, logs: Readonly<Record<string, string>>): Promise<void> {
  await Deno.mkdir(directory, { recursive: true });
  for (const [name, text] of Object.entries(logs)) await Deno.writeTextFile(join(directory, name), text);
}
