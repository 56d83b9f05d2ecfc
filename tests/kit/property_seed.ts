/**
 * Makes property tests repeatable when `BATON_TEST_SEED` is set. The gate sets it, so that one commit always has the
 * same result. Without it, each run tries new inputs.
 *
 * @module
 */
import * as fc from "fast-check";

const seed = Deno.env.get("BATON_TEST_SEED");
if (seed) {
  if (!/^-?\d+$/.test(seed)) throw new Error(`BATON_TEST_SEED must be an integer, not "${seed}"`);
  fc.configureGlobal({ seed: Number(seed) });
}
