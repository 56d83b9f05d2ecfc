/**
 * Keeps systemd from starting a managed unit on a standby, even for another unit. The start is skipped and does not
 * fail, so a package upgrade or the unit that pulled it in continues.
 *
 * A systemd drop-in (`unit_bar.ts`) makes each start depend on the absence of a flag. The flag is a link that leads
 * through an open file of the agent, so it exists only while that agent runs. After its death, an uninstall or a
 * downgrade, the only instance of a service can therefore always be started.
 *
 * An administrator lifts a flag by moving it to another directory.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import type { StartPolicy } from "../fencing.ts";
import { unlessGone } from "./freezer.ts";
import { FENCING_DIR } from "./run_directory.ts";
import { RUNTIME_UNITS, STANDBY_DIR } from "./unit_bar.ts";
import { coreOf, type Unit } from "./unit_family.ts";
import { tryEach } from "./unit_fence.ts";

const LIFTED_DIR = `${FENCING_DIR}/start-allowed`;

/**
 * Returns the services of a family (`unit_family.ts`) that get a flag: its core, and the dependents that it pulls in.
 * A supplier gets none, because another unit may need it on a standby.
 */
export function barredWith(family: readonly Unit[]): string[] {
  const barred = new Set(coreOf(family));
  for (const { Wants, Requires, BindsTo, Upholds } of barred) {
    const pulled = [...Wants, ...Requires, ...BindsTo, ...Upholds];
    for (const unit of family) if (pulled.includes(unit.Id) && !unit.isSupplier) barred.add(unit);
  }
  return [...barred].map(({ Id }) => Id).filter((name) => name.endsWith(".service"));
}

/** The flags of one agent. They are in memory, so all work is synchronous. */
export class StandbyBars {
  readonly #policies = new Map<string, StartPolicy>();
  readonly #flagged = new Set<string>();
  #target: string | undefined;

  constructor(private readonly families: ReadonlyMap<string, readonly Unit[]>) {}

  set(service: string, policy: StartPolicy | undefined): void {
    if (policy === this.#policies.get(service)) return;
    if (policy === undefined) this.#policies.delete(service);
    else this.#policies.set(service, policy);
    this.update();
  }

  /** Updates the flags to match the current families. A flag that can't be written is retried next time. */
  update(): void {
    if (Deno.uid() !== 0 || !existsSync(RUNTIME_UNITS)) return;
    const unitsUnder = (wanted: StartPolicy): Set<string> =>
      new Set(
        this.#policies.entries().flatMap(([service, policy]) =>
          policy === wanted ? barredWith(this.families.get(service) ?? []) : []
        ),
      );
    const wanted = unitsUnder("skip").difference(unitsUnder("allow"));
    tryEach([...this.#flagged.difference(wanted)], (name) => {
      removeFlag(name);
      this.#flagged.delete(name);
    });
    tryEach([...wanted.difference(this.#flagged)], (name) => {
      const target = this.#target ??= pathThroughThisProcess();
      removeFlag(name);
      Deno.symlinkSync(target, join(STANDBY_DIR, name));
      this.#flagged.add(name);
    });
  }
}

function removeFlag(name: string): void {
  for (const directory of [STANDBY_DIR, LIFTED_DIR]) unlessGone(() => Deno.removeSync(join(directory, name)));
}

/** A link to /proc/PID alone would become valid again when the process id is reused. */
function pathThroughThisProcess(): string {
  Deno.mkdirSync(STANDBY_DIR, { recursive: true, mode: 0o755 });
  // It stays open for as long as the process lives.
  Deno.openSync(FENCING_DIR);
  const real = Deno.realPathSync(FENCING_DIR);
  const { name } = [...Deno.readDirSync("/proc/self/fd")]
    .find(({ name }) => unlessGone(() => Deno.readLinkSync(`/proc/self/fd/${name}`)) === real)!;
  return `/proc/${Deno.pid}/fd/${name}/../${basename(FENCING_DIR)}`;
}

/** Lifts the flags of a family for an administrator, or sets them again. Returns the units that have one. */
export function liftStandbyBars(family: readonly Unit[], isLifted: boolean): string[] {
  const [from, to] = isLifted ? [STANDBY_DIR, LIFTED_DIR] : [LIFTED_DIR, STANDBY_DIR];
  return barredWith(family).filter((name) => {
    if (existsSync(join(from, name))) {
      Deno.mkdirSync(to, { recursive: true, mode: 0o755 });
      Deno.renameSync(join(from, name), join(to, name));
    }
    return existsSync(join(to, name));
  });
}
