import type { Kind } from "./kinds.ts";

/** A replacement in the engine. */
export interface Fault {
  name: string;
  /** Below `core/cluster`, or as `../simulation/...` a fault of what a driver does. */
  file: string;
  /** Occurs exactly once in the file. */
  from: string;
  to: string;
}

/** One deliberate fault, and how the simulator notices it. */
export interface Mutant extends Fault {
  /** Seeds, from 1, within which it must be noticed. */
  within: number;
  /** The kind of cluster in which it matters; any when left out. */
  kind?: Kind;
  /** True to draw only histories with mirrored data. */
  mirrored?: true;
  /** True to draw only histories whose services are slow to start and to stop. */
  services?: true;
  /** True to draw only histories in which the file changes. */
  changes?: true;
  /** True to draw only such histories with freezes, mirrors, mixed releases and edits by hand. */
  combined?: true;
  /** True to draw only histories whose groups pause. */
  pauses?: true;
  /** True to play only stories about the recovery policy. */
  recovery?: true;
  /** True to draw only histories whose starts overlap. */
  overlap?: true;
  /** True to play only an administrator's work on the service. */
  admin?: true;
  /**
   * A kept history (`tests/scenarios/histories`) that is played in the place of drawn ones, which would be too many.
   */
  history?: string;
}
