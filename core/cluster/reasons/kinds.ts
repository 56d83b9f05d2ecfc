/**
 * The common form of all reasons and journal events: a `kind`, and the fields that belong to that kind.
 *
 * Other releases of Baton read them too, so the fields of a kind never change their meaning. A new meaning gets a new
 * kind. A reader that does not know a kind displays its name.
 *
 * @module
 */

/** Turns a map from kinds to their fields into a union that is discriminated by `kind`. */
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
export interface ReportedFailure {
  /** The numeric code; `baton explain` describes it. */
  code?: number;
  /** A machine-readable name for the symptom; docs/types.md lists the names. */
  symptom?: string;
  /** The error message. */
  message: string;
  /** True if the failure was a timeout. */
  timedOut?: boolean;
}
