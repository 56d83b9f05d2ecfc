/** Declares the tests of the `*.txt` files in this directory. */
import { strict as assert } from "node:assert";
import { ScenarioRunner } from "./scenario_runner.ts";
import { format, parse, type Transcript } from "./transcript.ts";

const here = new URL("./", import.meta.url);
const update = Deno.env.get("UPDATE") === "1";

function play(file: string, { blocks }: Transcript): string[][] {
  const stage = new ScenarioRunner();
  return blocks.map(({ command, line }) => {
    try {
      return stage.perform(command);
    } catch (thrown) {
      throw new Error(`${file}:${line}: ${command}: ${thrown instanceof Error ? thrown.message : thrown}`, {
        cause: thrown,
      });
    }
  });
}

/** The names of all scenario files. */
export const SCENARIOS = [...Deno.readDirSync(here)].map(({ name }) => name).filter((name) => name.endsWith(".txt"))
  .sort();

/** Returns whether a scenario is one of the generated ones, which play every combination of recovery settings. */
export const isEscalation = (file: string): boolean => file.startsWith("escalation_of_");

/** Declares the test that plays a scenario file and compares the result, or rewrites the file if `UPDATE` is 1. */
export function scenarioTest(file: string): void {
  Deno.test(`scenario: ${file.slice(0, -".txt".length).replaceAll("_", " ")}`, () => {
    const text = Deno.readTextFileSync(new URL(file, here));
    const transcript = parse(text);
    const played = format(transcript, play(file, transcript));
    if (update) {
      if (played !== text) Deno.writeTextFileSync(new URL(file, here), played);
      return;
    }
    assert.equal(text, played, `${file} differs; when that is right: UPDATE=1 deno test -A tests/sim/scenarios`);
  });
}
