/**
 * The failures of the resources of one group on this server, for the status.
 *
 * @module
 */
import type { Failure } from "../events.ts";

/** The failures of resources. */
export interface ResourceFailuresState {
  /** The failure of the latest start of each resource, and of its latest stop. A success removes it. */
  starts: Map<string, Failure>;
  stops: Map<string, Failure>;
  /** Resources whose start has failed with no retries left. */
  final: Set<string>;
}

/** Returns the state before the first failure. */
export function newResourceFailures(): ResourceFailuresState {
  return { starts: new Map(), stops: new Map(), final: new Set() };
}

/** The latest failures of the resources of one group. */
export class ResourceFailures {
  constructor(private readonly state: ResourceFailuresState) {}

  recordStart(resource: string, failure: Failure | undefined): void {
    setOrClear(this.state.starts, resource, failure);
    if (!failure) this.state.final.delete(resource);
  }

  recordStop(resource: string, failure: Failure | undefined): void {
    setOrClear(this.state.stops, resource, failure);
  }

  /** Notes that the start of the resource is not tried again. */
  gaveUp(resource: string): void {
    this.state.final.add(resource);
  }

  /** Clears the final failures of resources that are about to start again. */
  forget(resources: readonly string[]): void {
    for (const resource of resources) this.state.final.delete(resource);
  }

  hasFailedFinally(resource: string): boolean {
    return this.state.final.has(resource);
  }

  /** Returns the failure of the latest stop or start; null if neither failed. */
  of(resource: string): Failure | null {
    return this.state.stops.get(resource) ?? this.state.starts.get(resource) ?? null;
  }
}

function setOrClear(failures: Map<string, Failure>, resource: string, failure: Failure | undefined): void {
  if (failure) failures.set(resource, failure);
  else failures.delete(resource);
}
