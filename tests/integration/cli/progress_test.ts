/** A command that takes more than a second prints once what it waits for, unless its output is for a program. */
import assert from "node:assert/strict";
import { baton, withAgent } from "./accepting_agent.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** The commands that wait for other servers. */
const CALLS = ["check --all", "check --here", "apply FILE --wait 0", "why", "journal --all"];

Deno.test("progress: a command that waits for other servers says so after a second", (t) =>
  withAgent(async (file) => {
    const lines: string[] = [];
    for (const call of CALLS) {
      const args = [...call.replace("FILE", file).split(" "), "-c", file];
      const { err } = await baton(args);
      // On a busy machine, the first answer of the agent may take a second too.
      const waits = err.split("\n").filter((line) => /^Waiting for (?!the agent at )/.test(line));
      assert.equal(waits.length, 1, call);
      lines.push(`${call}: ${waits[0]}`);
      assert.doesNotMatch((await baton([...args, "--json"])).err, /Waiting/, call);
    }
    await wording(t, lines);
  }, 1_500));
