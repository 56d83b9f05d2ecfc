/** Tests the tracking of activations that are still running. */
import assert from "node:assert/strict";
import { InFlightStarts } from "../../../core/agent/groups/in_flight.ts";

Deno.test("a wait for an activation leaves no listener on the signal, which may live as long as the agent", async () => {
  const { signal } = new AbortController();
  let listeners = 0;
  const [add, remove] = [signal.addEventListener.bind(signal), signal.removeEventListener.bind(signal)];
  signal.addEventListener = (...args: unknown[]) => (listeners++, add(...args as Parameters<typeof add>));
  signal.removeEventListener = (...args: unknown[]) => (listeners--, remove(...args as Parameters<typeof remove>));
  const running = new InFlightStarts();
  const activation = Promise.withResolvers<void>();
  running.track("vip", activation.promise);
  const ended = running.ended("vip", signal);
  assert.equal(listeners, 1);
  activation.resolve();
  await ended;
  assert.equal(listeners, 0);
});
