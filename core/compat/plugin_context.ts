/**
 * The names that the context of a drop-in had in the preview.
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
