/**
 * Edits the machine-wide PATH variable of Windows.
 *
 * @module
 */
import { windowsFault } from "./fault.ts";
import { wide } from "../../win32/library.ts";
import { readUnexpanded, writeValue } from "../../win32/registry.ts";
import { user32 } from "../../win32/user32.ts";

/** The key of the machine's variables in the registry. */
export const ENVIRONMENT_KEY = "SYSTEM\\CurrentControlSet\\Control\\Session Manager\\Environment";
const [HWND_BROADCAST, WM_SETTINGCHANGE, SMTO_ABORTIFHUNG] = [0xffffn, 0x1a, 2];
/** The time that each window gets to handle the change notification. */
const BROADCAST_TIMEOUT_MS = 1_000;

/** Adds a directory to the end of PATH, or removes it. The other entries stay as they are written. */
export async function setInPath(directory: string, isWanted: boolean): Promise<void> {
  const entries = (await readUnexpanded(ENVIRONMENT_KEY, "Path"))?.split(";");
  const matches = (entry: string) => entry.replace(/\\$/, "").toLowerCase() === directory.toLowerCase();
  if (entries === undefined || entries.some(matches) === isWanted) return;
  const path = isWanted ? [...entries.filter(Boolean), directory] : entries.filter((entry) => !matches(entry));
  const error = await writeValue(ENVIRONMENT_KEY, "Path", path.join(";"));
  if (error !== 0) throw windowsFault("change PATH", error);
  // Otherwise new windows get the old PATH until the next log-on.
  const { SendMessageTimeoutW } = user32();
  await SendMessageTimeoutW(
    HWND_BROADCAST,
    WM_SETTINGCHANGE,
    0n,
    wide("Environment"),
    SMTO_ABORTIFHUNG,
    BROADCAST_TIMEOUT_MS,
    null,
  );
}
