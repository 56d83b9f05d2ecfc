/** A command that takes more than a second prints once what it waits for, unless its output is for a program. */
import assert from "node:assert/strict";
import { baton, withAgent } from "./willing_agent.ts";

/** For each call, what it waits for. */
const CALLS: readonly (readonly [call: string, what: string])[] = [
  ["check --all", "the preflight checks of all servers"],
  ["check --here", "the preflight checks of this server"],
  ["apply FILE --wait 0", "all servers to validate the configuration"],
  ["why", "the servers to send their history"],
  ["journal --all", "the servers to send their history"],
];

Deno.test("progress: a command that waits for other servers says so after a second", () =>
  withAgent(async (file) => {
    for (const [call, what] of CALLS) {
      const args = [...call.replace("FILE", file).split(" "), "-c", file];
      const { err } = await baton(args);
      // On a busy machine, the first answer of the agent may take a second too.
      const waits = err.split("\n").filter((line) => /^Waiting for (?!the agent at )/.test(line));
      assert.deepEqual(waits, [`Waiting for ${what} ...`], call);
      assert.doesNotMatch((await baton([...args, "--json"])).err, /Waiting/, call);
    }
  }, 1_500));
