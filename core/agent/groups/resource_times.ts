/**
 * Measures how long each resource's latest start and stop took on this server, for the status.
 *
 * @module
 */

/** How long the latest start and stop of a resource that succeeded here took, in milliseconds; null before the first. */
export interface Took {
  /** How long the latest start of this resource took on this server, in milliseconds. */
  startMs: number | null;
  /** How long the latest stop of this resource took on this server, in milliseconds. */
  stopMs: number | null;
}

/** The times of all resources of an agent. */
export class ResourceTimes {
  readonly #latest = new Map<string, Took>();

  /** The times by the name of the resource. */
  get view(): Record<string, Took> {
    return Object.fromEntries(this.#latest);
  }

  /** Begins a measurement. Returns what to call at its end. */
  measure(resource: string, what: keyof Took): () => void {
    const begunMs = performance.now();
    return () => {
      const before = this.#latest.get(resource) ?? { startMs: null, stopMs: null };
      this.#latest.set(resource, { ...before, [what]: Math.round(performance.now() - begunMs) });
    };
  }
}
