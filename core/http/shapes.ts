/**
 * Refers to the schemas that `packaging/api_shapes.ts` derives from the types of responses.
 *
 * @module
 */
import * as z from "zod/mini";
import type { AgentView } from "../agent/view.ts";
import type { Verdict } from "../problems/problems.ts";

/**
 * The reason for a state or decision: its kind, related fields, and text.
 *
 * @api Reason
 */
export interface ReasonBody {
  /** The kind of reason; it determines which other fields are present. */
  kind: string;
  /** The reason as human-readable text. */
  text: string;
}

/**
 * Everything that `baton status` shows.
 *
 * @api Status
 */
export interface StatusBody extends AgentView {
  /** The overall health: the severity of the worst problem, ignoring notices. */
  verdict?: Verdict;
  /** The version of Baton. */
  version: string;
}

/** Returns the schema of the type that has the tag `@api NAME`. It documents a response, and validates nothing. */
export function shape<Body>(name: string): z.ZodMiniType<Body> {
  return z.unknown().check(z.meta({ $ref: `#/components/schemas/${name}` })) as z.ZodMiniType<Body>;
}
