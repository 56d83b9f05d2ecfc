/** The input and the output of `one.ts`, which searches a mutated engine in a subprocess. */
import type { Bounds } from "./search.ts";

/** The search to run. */
export interface SearchRequest {
  bounds: Bounds;
  /** The capacity of the table of visited states. */
  capacity: number;
  /** In milliseconds. */
  forMs: number;
}

/** The violation that was found, and the budget that it needed. */
export interface Caught {
  budget: number;
  worlds: number;
  why: string;
  history: string;
}
