/**
 * Watches the files of drop-ins. A changed file is loaded in a new host, which replaces the old one only when
 * everything works.
 *
 * @module
 */
import type { Happening } from "../cluster/reasons/happening.ts";
import type { Cell } from "./host_supervisor.ts";
import { incompatibility } from "./declaration.ts";
import { type DropIn, fingerprintOf } from "./drop_in.ts";
import type { HostProcess } from "./host_process.ts";
import type { LoadRequest } from "./protocol.ts";

/** The parts that this module needs. */
export interface NewVersionsParts {
  /** Returns all loaded drop-ins. */
  dropIns(): Iterable<DropIn>;
  /** Starts a host for the drop-ins of a cell. */
  start(cell: Cell): Promise<HostProcess>;
  /** Returns the request that loads a drop-in. */
  request(dropIn: DropIn): LoadRequest;
  /** Throws when the current version of the drop-in, or a file that it imports, should not be run. */
  trust(dropIn: DropIn): Promise<void>;
  /** Returns a signal with the time limit for loading. */
  within(): AbortSignal;
  /** Lets a host finish its calls, and then ends it. */
  retire(host: HostProcess): void;
  /** Reports an event to the operator. */
  report(happening: Happening): void;
  /** Aborts when the agent ends. */
  stop: AbortSignal;
}

/** Finds new versions and starts to use them. */
export class NewVersions {
  constructor(private readonly parts: NewVersionsParts) {}

  /** Checks the files for changes, and replaces old versions. */
  async look(isWhole = false): Promise<void> {
    for (const dropIn of this.parts.dropIns()) {
      if (this.parts.stop.aborted) return;
      const fingerprint = await fingerprintOf(dropIn.files);
      const settled = isWhole || fingerprint === dropIn.seen;
      dropIn.seen = fingerprint;
      // A half-written file must not be loaded, so it has to look the same twice.
      if (!settled || fingerprint === dropIn.fingerprint) continue;
      dropIn.fingerprint = fingerprint;
      await this.#reload(dropIn);
    }
  }

  /** Loads the current file in a new host. The old host continues unless everything works. */
  async #reload(dropIn: DropIn): Promise<void> {
    const { start, request, trust, within, retire, report, stop } = this.parts;
    const { cell, type } = dropIn;
    let host: HostProcess | undefined;
    try {
      await trust(dropIn);
      host = await start(cell);
      const { declaration, files } = await host.load(request(dropIn), within());
      const why = incompatibility(dropIn.declaration, declaration);
      if (why !== undefined) throw new Error(`${why}; restart the agent to use it`);
      dropIn.files = files;
      dropIn.fingerprint = dropIn.seen = await fingerprintOf(files);
      const isAdded = (name: string) => name in dropIn.added || !Object.hasOwn(dropIn.declaration.options, name);
      dropIn.added = Object.fromEntries(Object.entries(declaration.fallback).filter(([name]) => isAdded(name)));
      dropIn.latest = declaration;
      dropIn.outdated = null;
      // The drop-in may have moved to another cell meanwhile; its next host loads the new file anyway.
      const before = dropIn.cell === cell ? cell.replace(host) : host;
      if (before) retire(before);
      report({ kind: "drop-in-renewed", dropIn: type });
    } catch (error) {
      await host?.close();
      if (stop.aborted) return;
      dropIn.outdated = error instanceof Error ? error.message : String(error);
      report({ kind: "drop-in-outdated", dropIn: type, message: dropIn.outdated });
    }
  }
}
