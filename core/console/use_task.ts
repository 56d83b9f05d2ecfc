import { useLayoutEffect } from "hono/jsx/dom";

/**
 * Starts work that must be cancelled when `inputs` change or the component goes. `start` returns what cancels it.
 *
 * `useEffect` can't do this: it waits for the next frame, and never cancels an effect that is replaced before then.
 */
export function useTask(start: () => (() => void) | void, inputs: readonly unknown[]): void {
  useLayoutEffect(start, inputs);
}
