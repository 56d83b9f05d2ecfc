/** Steps an engine as if its disk writes completed instantly. */
import type { Engine } from "../../../core/cluster/engine.ts";
import type { Event, Output } from "../../../core/cluster/events.ts";

/** Steps the engine and completes the writes that it requests. Returns the combined output of all these steps. */
export function step(engine: Engine, event: Event, nowMs: number): Output {
  const output = engine.step(event, nowMs);
  const { persist } = output;
  if (!persist) return output;
  const then = step(engine, { type: "written", number: persist.number }, nowMs);
  return {
    ...output,
    ...then,
    commands: [...output.commands, ...then.commands],
    reasons: [...output.reasons, ...then.reasons],
  };
}
