/**
 * The interface that each action of the mock EC2 API implements.
 *
 * @module
 */
import type { Region } from "./model.ts";
import type { Query } from "./query.ts";
import type { XmlElements } from "./xml.ts";

/** The context of an action. */
export interface ActionContext {
  /** For reads, possibly an older copy. */
  region: Region;
  query: Query;
  /** The account of the caller. */
  accountId: string;
  /** The time in milliseconds of the sandbox's clock. */
  now: number;
  /** The time that an instance takes to start, and to stop with a shutdown of its operating system, in milliseconds. */
  instanceDelayMs: number;
  /** The time that it takes to stop without that, in milliseconds. */
  skipShutdownDelayMs: number;
  /** The time after which a forced stop no longer waits for the operating system, in milliseconds. */
  forceDelayMs: number;
}

/**
 * An action in two steps. `plan` checks everything and throws an `Ec2Error`; the returned function does the work. A dry
 * run stops in between.
 */
export interface Action {
  /** True for an action that changes something. */
  mutating: boolean;
  /** False when EC2 has no dry run of the action. */
  dryRun?: false;
  /** Checks the request. The returned function does the work and returns the body of the answer. */
  plan(context: ActionContext): () => XmlElements;
}

/** Actions by name. */
export type Actions = Record<string, Action>;
