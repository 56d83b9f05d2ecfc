/**
 * Keeps the names that the context of a drop-in (a user's plugin) had in the preview, the release before 0.1.0.
 *
 * @module
 */

/** The old names in a context. */
export interface PreviewContext {
  readonly permitRemainingMs?: () => number;
}

/** Returns a context that also has the old names. */
export function withPreviewNames<Context extends { readonly leaseRemainingMs?: () => number }>(
  context: Context,
): Context & PreviewContext {
  return context.leaseRemainingMs ? { ...context, permitRemainingMs: context.leaseRemainingMs } : context;
}
