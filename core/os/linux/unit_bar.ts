/**
 * The bar keeps systemd from starting a fenced unit, whether for `Restart=`, a socket, a timer or an operator. A runtime
 * drop-in, installed in advance, refuses each start while a flag file exists. So setting the bar only creates a file.
 * Without the flag the drop-in has no effect, and neither survives a reboot.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { entryNames, removeIfThere } from "../machine_files.ts";
import { ignoreGone, unlessGone } from "./freezer.ts";
import type { Unit } from "./unit_family.ts";

/** The folder in memory for all files of fencing. */
export const FENCING_DIR = "/run/baton-fencing";
/** The folder of the flags, which are named after their units. */
export const BARS_DIR = `${FENCING_DIR}/barred`;
const RUNTIME_UNITS = "/run/systemd/system";

/** The drop-ins sort last, because another one could reset their settings. */
const START = { name: "zz-baton-start.conf", text: `[Unit]\nAssertPathExists=!${BARS_DIR}/%n\n` };
/**
 * Systemd skips assertions for a unit that is already "activating" (`unit_start` in src/core/unit.c), and in newer
 * versions an automatic restart is. This check costs a process, so only units that restart get it.
 */
const RESTART = { name: "zz-baton-restart.conf", text: `[Service]\nExecCondition=+test ! -e ${BARS_DIR}/%n\n` };
const HEADER = "# Written by Baton. Refuses a start while this server has fenced the unit.\n";

/** Returns whether systemd may restart a unit after a kill. */
export function restartsItself({ Restart, RestartForceExitStatus }: Unit): boolean {
  return !["", "no"].includes(Restart) || RestartForceExitStatus.trim() !== "";
}

function missingDropIns(unit: Unit): (typeof START)[] {
  return [START, ...restartsItself(unit) ? [RESTART] : []].filter(({ name }) => !unit.DropInPaths.includes(`/${name}`));
}

/** Returns whether systemd has loaded the drop-ins that a unit needs. */
export function canBar(unit: Unit): boolean {
  return missingDropIns(unit).length === 0;
}

/** Writes the drop-ins that these services lack. Returns whether there were any. */
export async function writeDropIns(services: readonly Unit[]): Promise<boolean> {
  if (Deno.uid() !== 0 || !existsSync(RUNTIME_UNITS)) return false;
  let hasWritten = false;
  for (const unit of services) {
    for (const dropIn of missingDropIns(unit)) {
      // Under another root the check might not find its program, and would then refuse every start.
      if (dropIn === RESTART && unit.RootDirectory + unit.RootImage !== "") continue;
      const path = join(RUNTIME_UNITS, `${unit.Id}.d`, dropIn.name);
      await Deno.mkdir(dirname(path), { recursive: true });
      await Deno.writeTextFile(path, HEADER + dropIn.text, { mode: 0o644 });
      hasWritten = true;
    }
  }
  return hasWritten;
}

/** Removes all flags and drop-ins of this machine. Only for an uninstall, which then reloads systemd. */
export async function removeBars(): Promise<void> {
  await Deno.remove(FENCING_DIR, { recursive: true }).catch(ignoreGone);
  for (const entry of (await entryNames(RUNTIME_UNITS)).filter((name) => name.endsWith(".service.d"))) {
    const folder = join(RUNTIME_UNITS, entry);
    for (const { name } of [START, RESTART]) await removeIfThere(join(folder, name));
    if ((await entryNames(folder)).length === 0) await removeIfThere(folder);
  }
}

/** Returns the path of a unit's flag. */
export function barOf({ Id }: Unit): string {
  return join(BARS_DIR, Id);
}

/** Creates the flag of a unit, if it has the drop-ins. */
export function setBar(unit: Unit): void {
  if (canBar(unit)) Deno.writeTextFileSync(barOf(unit), "");
}

/** Returns whether the flag of a unit exists. */
export function isBarred(unit: Unit): boolean {
  return existsSync(barOf(unit));
}

/** Removes the flag of a unit. */
export function liftBar(unit: Unit): void {
  if (isBarred(unit)) unlessGone(() => Deno.removeSync(barOf(unit)));
}
