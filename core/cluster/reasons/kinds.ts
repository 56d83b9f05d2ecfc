/**
 * The common form of all reasons: a kind, and the facts that this kind has.
 *
 * Other versions of Baton read them too, so the facts of a kind never change their meaning. A reason with another
 * meaning gets a kind of its own. A reader shows a kind that it does not know by its name.
 *
 * @module
 */

/** Any one of the kinds in a map of kinds to their facts. */
export type Union<Kinds> = {
  [Kind in keyof Kinds]: {
    /**
     * The kind of event; it determines which other fields are present.
     *
     * @open
     */
    kind: Kind;
  } & Kinds[Kind];
}[keyof Kinds];

/**
 * A failure reported by a plugin, AWS or the operating system, with its numeric code if it has one. Baton shows the
 * message, and never decides by it.
 *
 * @api Failure
 */
export interface Said {
  /** The numeric code; `baton explain` describes it. */
  code?: number;
  /** A machine-readable name for the symptom; docs/types.md lists the names. */
  symptom?: string;
  /** The error message. */
  message: string;
  /** True if the failure was a timeout. */
  timedOut?: boolean;
}
