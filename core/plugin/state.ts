/**
 * Stores the data that plugins keep between calls.
 *
 * @module
 */
import { join } from "node:path";
import { replaceFile } from "./files.ts";
import type { Json, PluginState } from "./helpers.ts";

/** The maximum length of the state as JSON. */
const MAX_STATE = 16 * 1024;

/** Returns a state that lasts as long as the program. */
export function memoryState(): PluginState {
  let text = "null";
  return {
    get: () => Promise.resolve(JSON.parse(text)),
    set: (value) => Promise.resolve(void (text = serialize(value))),
  };
}

/** Returns the state in `directory` for the resource, monitor or tie-breaker `name`. */
export function fileState(directory: string, name: string): PluginState {
  // Names consist of letters, digits, dots, dashes and underscores, so they are valid file names.
  const path = join(directory, `state-${name}.json`);
  return {
    async get(): Promise<Json> {
      try {
        return JSON.parse(await Deno.readTextFile(path));
      } catch (error) {
        // Files are replaced as a whole, so one that can't be parsed was edited, and is ignored.
        if (error instanceof Deno.errors.NotFound || error instanceof SyntaxError) return null;
        throw error;
      }
    },
    async set(value) {
      await replaceFile(path, serialize(value));
    },
  };
}

function serialize(value: Json): string {
  const text = JSON.stringify(value);
  if (text === undefined) throw new TypeError("state.set accepts only values that JSON can represent");
  if (text.length > MAX_STATE) {
    throw new TypeError(`the plugin state has ${text.length} characters of JSON; the limit is ${MAX_STATE}`);
  }
  return text;
}
