import { useEffect, useRef } from "hono/jsx/dom";

/**
 * Returns the `ref` for an input that starts with `text`. A `value` attribute would undo the user's typing at each
 * render.
 */
export function usePrefilled(text: string) {
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => void (field.current!.value = text), [text]);
  return field;
}
