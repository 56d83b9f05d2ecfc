/**
 * The *bar* is a flag file that keeps systemd from starting a fenced unit, whether for `Restart=`, a socket, a timer or
 * an operator. A runtime systemd drop-in, installed in advance, refuses every start while the flag exists. So setting
 * the bar only creates a file. Without the flag the drop-in has no effect, and neither survives a reboot. The flag of a
 * dependent unit (`unit_family.ts`) is a link to that of its service, because systemd may have forgotten the dependent
 * by the time that the bar is lifted.
 *
 * A package upgrade may start a unit long after Baton has stopped it and released its group. So a stop while a package
 * manager is running sets a second flag, the *package bar*. It makes systemd skip a start instead of failing it, which
 * would fail the upgrade. It is a link to the package manager's directory in /proc, so it expires with that process,
 * even without an agent.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { rename } from "../../base/held_files.ts";
import { entryNames, removeIfThere } from "../machine_files.ts";
import { ignoreGone, unlessGone } from "./freezer.ts";
import { DEFAULT_SLACK_NS, tagOf } from "./process_tags.ts";
import { FENCING_DIR } from "./run_directory.ts";
import type { Unit } from "./unit_family.ts";

/** The directory of the flags, which are named after their units. */
export const BARS_DIR = `${FENCING_DIR}/barred`;
/** The directory of the package bars. */
export const PACKAGE_BARS_DIR = `${FENCING_DIR}/upgrading`;
/**
 * The directory of the flags of a standby (`unit_standby.ts`). Systemd's journal quotes it as the reason for a skip.
 */
export const STANDBY_DIR = `${FENCING_DIR}/group-not-active-here`;
export const RUNTIME_UNITS = "/run/systemd/system";

/** The drop-ins sort last, because another one could reset their settings. */
const START = { name: "zz-baton-start.conf", text: `[Unit]\nAssertPathExists=!${BARS_DIR}/%n\n` };
/**
 * Systemd skips assertions for a unit that is already "activating" (`unit_start` in src/core/unit.c), and in newer
 * versions an automatic restart is. This check costs a process, so only units that restart get it.
 */
const RESTART = { name: "zz-baton-restart.conf", text: `[Service]\nExecCondition=+test ! -e ${BARS_DIR}/%n\n` };
const PACKAGE = { name: "zz-baton-package.conf", text: `[Unit]\nConditionPathExists=!${PACKAGE_BARS_DIR}/%n\n` };
const STANDBY = { name: "zz-baton-standby.conf", text: `[Unit]\nConditionPathExists=!${STANDBY_DIR}/%n\n` };
/** Gives the unit's processes their tag (`process_tags.ts`). */
const TAG_NAME = "zz-baton-tag.conf";
const HEADER =
  "# Written by Baton, which tracks the processes of this unit, and at times keeps systemd from starting it.\n";

/** Returns whether systemd may restart a unit after a kill. */
export function restartsItself({ Restart, RestartForceExitStatus }: Unit): boolean {
  return !["", "no"].includes(Restart) || RestartForceExitStatus.trim() !== "";
}

function isLoaded({ DropInPaths }: Unit, { name }: typeof START): boolean {
  return DropInPaths.includes(`/${name}`);
}

function barDropIns(unit: Unit): (typeof START)[] {
  return [START, PACKAGE, ...restartsItself(unit) ? [RESTART] : []];
}

/** Returns whether a unit is a transient dependent that runs only once, and so is not worth a reload. */
export function needsNoBar(unit: Unit): boolean {
  return unit.isDependent === true && unit.Transient === "yes" && !restartsItself(unit);
}

/**
 * Returns the unit or template that gets a unit's drop-ins. Jobs and accepted connections have ever new instance names,
 * and each would cost a reload.
 */
function dropInOwnerOf({ Id, isDependent, TriggeredBy }: Unit): string {
  const isConnection = /@\d+-/.test(Id) && TriggeredBy.some((name) => name.endsWith(".socket"));
  return isDependent || isConnection ? Id.replace(/@.*\.service$/, "@.service") : Id;
}

/** Returns the drop-ins that systemd has yet to load. */
export function missingDropIns(unit: Unit): (typeof START)[] {
  if (needsNoBar(unit)) return [];
  // A unit that sets its own timer slack keeps it. A template's tag would also mark unrelated instances.
  const isTaggable = Number(unit.TimerSlackNSec) === DEFAULT_SLACK_NS && dropInOwnerOf(unit) === unit.Id;
  const tag = isTaggable ? tagOf(unit.Id) : undefined;
  const tagging = tag === undefined ? [] : [{ name: TAG_NAME, text: `[Service]\nTimerSlackNSec=${tag}\n` }];
  return [...barDropIns(unit), STANDBY, ...tagging].filter((dropIn) => !isLoaded(unit, dropIn));
}

/** Returns whether systemd has loaded the drop-ins that enforce the bar. */
export function canBar(unit: Unit): boolean {
  return barDropIns(unit).every((dropIn) => isLoaded(unit, dropIn));
}

/** Returns whether the next processes of a unit get a tag. */
export function isTagged({ DropInPaths }: Unit): boolean {
  return DropInPaths.includes(`/${TAG_NAME}`);
}

/** Writes the drop-ins that these services lack. Returns whether there were any. */
export async function writeDropIns(services: readonly Unit[]): Promise<boolean> {
  if (Deno.uid() !== 0 || !existsSync(RUNTIME_UNITS)) return false;
  let hasWritten = false;
  for (const unit of services) {
    for (const dropIn of missingDropIns(unit)) {
      // Under another root directory, the check might not find `test`, and would then refuse every start.
      if (dropIn === RESTART && unit.RootDirectory + unit.RootImage !== "") continue;
      const path = join(RUNTIME_UNITS, `${dropInOwnerOf(unit)}.d`, dropIn.name);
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
    const directory = join(RUNTIME_UNITS, entry);
    for (const name of await entryNames(directory)) {
      if (name.startsWith("zz-baton-")) await removeIfThere(join(directory, name));
    }
    if ((await entryNames(directory)).length === 0) await removeIfThere(directory);
  }
}

/** Returns the path of a unit's flag. */
export function barOf({ Id }: Unit): string {
  return join(BARS_DIR, Id);
}

function hasLinkedBar({ isDependent, isLoose }: Unit): boolean {
  return isDependent === true || isLoose === true;
}

/** Creates the flag of a unit, if it has the drop-ins. */
export function setBar(unit: Unit): void {
  if (canBar(unit) && !hasLinkedBar(unit)) Deno.writeTextFileSync(barOf(unit), "");
}

/** Links the flags of the dependents to that of their service. */
export function linkBars(units: readonly Unit[]): void {
  const service = units.find((unit) => canBar(unit) && !hasLinkedBar(unit));
  for (const unit of units) {
    const wanted = service && hasLinkedBar(unit) ? barOf(service) : undefined;
    const now = unlessGone(() => Deno.lstatSync(barOf(unit)));
    if (now?.isSymlink) Deno.removeSync(barOf(unit));
    if (wanted !== undefined && !now?.isFile) Deno.symlinkSync(wanted, barOf(unit));
  }
}

/** Removes the links that {@linkcode linkBars} has made. */
export function unlinkBars(units: readonly Unit[]): void {
  linkBars(units.filter(hasLinkedBar));
}

/** Returns whether the flag of a unit exists. */
export function isBarred(unit: Unit): boolean {
  return existsSync(barOf(unit));
}

/** Removes the flag of a unit. */
export function liftBar(unit: Unit): void {
  if (!hasLinkedBar(unit) && isBarred(unit)) unlessGone(() => Deno.removeSync(barOf(unit)));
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

/** Returns those of these units that have a package bar, even if its package manager has exited. */
export async function withPackageBar(units: readonly Unit[]): Promise<Unit[]> {
  const names = await entryNames(PACKAGE_BARS_DIR).catch((): string[] => []);
  return units.filter(({ Id }) => names.includes(Id));
}

/** Removes the package bars of these units. */
export async function liftPackageBars(units: readonly Unit[]): Promise<void> {
  for (const { Id } of await withPackageBar(units)) await removeIfThere(join(PACKAGE_BARS_DIR, Id));
}
