import type { PluginMemory } from "../../core/plugin/helpers.ts";

/**
 * Things that are created once and used by all calls of an agent, such as a client with its credentials. There is one
 * for each set of options.
 */
export class Kept<Thing> {
  /** Returns the thing for these options, and creates it when there is none. */
  of(memory: PluginMemory, options: unknown, make: () => Thing): Thing {
    const things = (memory.get(this) ?? new Map()) as Map<string, Thing>;
    memory.set(this, things);
    const key = JSON.stringify(options);
    const thing = things.get(key) ?? make();
    things.set(key, thing);
    return thing;
  }
}
