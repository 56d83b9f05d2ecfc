import type { Kind } from "../kinds.ts";

/** A text replacement in the engine's source. */
export interface Fault {
  name: string;
  /** The path relative to `core/cluster`; `../simulation/...` for a fault in what the agent would do. */
  file: string;
  /** Occurs exactly once in the file. */
  from: string;
  to: string;
}

/** One deliberate fault, and the histories in which the simulator must detect it. */
export interface Mutant extends Fault {
  /** The number of seeds, from 1, within which it must be detected. */
  within: number;
  /** The kind of cluster in which it matters; any when left out. */
  kind?: Kind;
  /** True to run only histories with mirrored data. */
  mirrored?: true;
  /** True to run only histories whose services are slow to start and to stop. */
  services?: true;
  /** True to run only histories in which the configuration changes. */
  changes?: true;
  /** True to run only such histories with freezes, mirrors, mixed releases and manual edits. */
  combined?: true;
  /** True to run only histories whose groups pause. */
  pauses?: true;
  /** True to play only stories about the recovery policy. */
  recovery?: true;
  /** True to run only histories whose starts overlap. */
  overlap?: true;
  /** True to play only an administrator's work on the service. */
  admin?: true;
  /** True to play only failed stops. */
  stops?: true;
  /** True to run only histories in which the AWS API fails. */
  aws?: true;
  /** A saved history (`tests/sim/scenarios/histories`) to run instead of random ones, of which too many would be needed. */
  history?: string;
}
