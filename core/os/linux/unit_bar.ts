/**
 * The bar keeps systemd from starting a fenced unit, whether for `Restart=`, a socket, a timer or an operator. A runtime
 * drop-in, installed in advance, refuses each start while a flag file exists. So setting the bar only creates a file.
 * Without the flag the drop-in has no effect, and neither survives a reboot.
 *
 * A package upgrade may start a unit long after Baton has stopped it and released its group. So a stop during a package
 * run sets a second flag, the package bar. It makes systemd skip a start instead of failing it, which would fail the
 * upgrade. It is a link to the package manager's folder in /proc, so it ends with that process, also without an agent.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { rename } from "../../base/held_files.ts";
import { entryNames, removeIfThere } from "../machine_files.ts";
import { ignoreGone, unlessGone } from "./freezer.ts";
import type { Unit } from "./unit_family.ts";

/** The folder in memory for all files of fencing. */
export const FENCING_DIR = "/run/baton-fencing";
/** The folder of the flags, which are named after their units. */
export const BARS_DIR = `${FENCING_DIR}/barred`;
/** The folder of the package bars. */
export const PACKAGE_BARS_DIR = `${FENCING_DIR}/upgrading`;
const RUNTIME_UNITS = "/run/systemd/system";

/** The drop-ins sort last, because another one could reset their settings. */
const START = { name: "zz-baton-start.conf", text: `[Unit]\nAssertPathExists=!${BARS_DIR}/%n\n` };
/**
 * Systemd skips assertions for a unit that is already "activating" (`unit_start` in src/core/unit.c), and in newer
 * versions an automatic restart is. This check costs a process, so only units that restart get it.
 */
const RESTART = { name: "zz-baton-restart.conf", text: `[Service]\nExecCondition=+test ! -e ${BARS_DIR}/%n\n` };
const PACKAGE = { name: "zz-baton-package.conf", text: `[Unit]\nConditionPathExists=!${PACKAGE_BARS_DIR}/%n\n` };
const HEADER = "# Written by Baton. Keeps systemd from starting this unit while Baton blocks it, for example after\n" +
  "# Baton has paused or killed its processes because quorum was lost.\n";

/** Returns whether systemd may restart a unit after a kill. */
export function restartsItself({ Restart, RestartForceExitStatus }: Unit): boolean {
  return !["", "no"].includes(Restart) || RestartForceExitStatus.trim() !== "";
}

function missingDropIns(unit: Unit): (typeof START)[] {
  return [START, PACKAGE, ...restartsItself(unit) ? [RESTART] : []].filter(({ name }) =>
    !unit.DropInPaths.includes(`/${name}`)
  );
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
    for (const { name } of [START, PACKAGE, RESTART]) await removeIfThere(join(folder, name));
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

/** Makes systemd skip the starts of these units for as long as the process `pid` lives. */
export async function setPackageBars(units: readonly Unit[], pid: number): Promise<void> {
  for (const { Id } of units.filter(canBar)) {
    const [path, next] = [join(PACKAGE_BARS_DIR, Id), join(PACKAGE_BARS_DIR, `.${crypto.randomUUID()}`)];
    await Deno.mkdir(PACKAGE_BARS_DIR, { recursive: true, mode: 0o755 });
    await Deno.symlink(`/proc/${pid}`, next);
    await rename(next, path);
  }
}

/** Returns those of these units that have a package bar, also one whose process has ended. */
export async function withPackageBar(units: readonly Unit[]): Promise<Unit[]> {
  const names = await entryNames(PACKAGE_BARS_DIR).catch((): string[] => []);
  return units.filter(({ Id }) => names.includes(Id));
}

/** Removes the package bars of these units. */
export async function liftPackageBars(units: readonly Unit[]): Promise<void> {
  for (const { Id } of await withPackageBar(units)) await removeIfThere(join(PACKAGE_BARS_DIR, Id));
}
