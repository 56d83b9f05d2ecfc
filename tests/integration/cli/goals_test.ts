import assert from "node:assert/strict";
import type { Status } from "../../../core/cli/agent_client.ts";
import { WorkError } from "../../../core/cli/command.ts";
import { awaitAndPrintGoals, type Goal } from "../../../core/cli/operations/goals.ts";
import type { Result } from "../../../core/cli/result.ts";
import type { Progress } from "../../../core/cli/operations/progress.ts";

/** A stub agent. Its status is ignored: each fake goal advances by counting its polls. */
const client = { status: () => Promise.resolve({ view: {} } as Status) };

function goal(about: string, progression: readonly Progress[]): Goal & { looks: number } {
  return {
    about,
    missing: `${about} is not online`,
    looks: 0,
    progress() {
      return progression[Math.min(this.looks++, progression.length - 1)]!;
    },
  };
}

/** Without `--json`. */
const TEXT_OUTPUT = { boolean: () => false };
const REFUSED: Result = { about: "b", state: "refused", text: "b: it is refused" };

const IN_PROGRESS: Progress = { is: "in progress", text: "it waits" };
const done = (text: string): Progress => ({ is: "done", text });

Deno.test("goals: all are waited for, and those that failed are named at the end", async () => {
  const slow = goal("a", [IN_PROGRESS, IN_PROGRESS, done("a is online")]);
  const replaced = goal("b", [IN_PROGRESS, { is: "over", text: "bob has stopped b meanwhile", final: true }]);
  const passing = goal("c", [{ is: "over", text: "c can't move", final: false }, IN_PROGRESS, done("c is online")]);
  await assert.rejects(
    awaitAndPrintGoals(client, [slow, replaced, passing], 10_000, TEXT_OUTPUT),
    (thrown) => thrown instanceof WorkError && thrown.message === "bob has stopped b meanwhile",
  );
  assert.deepEqual([slow.looks, replaced.looks, passing.looks], [3, 2, 3]);
  assert.equal(await awaitAndPrintGoals(client, [goal("a", [done("a is online")])], 10_000, TEXT_OUTPUT), 0);
});

Deno.test("goals: a transient failure counts after a few polls, and waiting has a time limit", async () => {
  const stays = goal("a", [{ is: "over", text: "a stays", final: false }]);
  await assert.rejects(awaitAndPrintGoals(client, [stays], 10_000, TEXT_OUTPUT), /a stays/);
  assert.equal(stays.looks, 5);
  await assert.rejects(
    awaitAndPrintGoals(client, [goal("a", [IN_PROGRESS]), goal("b", [IN_PROGRESS])], 250, TEXT_OUTPUT),
    (thrown) => {
      assert.equal(
        (thrown as Error).message,
        "a is not online after 250 ms: it waits\nb is not online after 250 ms: it waits",
      );
      return true;
    },
  );
  await assert.rejects(
    awaitAndPrintGoals(client, [goal("a", [IN_PROGRESS])], 150, TEXT_OUTPUT, [REFUSED]),
    /^WorkError: b: it is refused\na is not/,
  );
  await assert.rejects(awaitAndPrintGoals(client, [], 0, TEXT_OUTPUT, [REFUSED]), /^WorkError: b: it is refused$/);
  const unpolled = goal("a", [IN_PROGRESS]);
  assert.equal(await awaitAndPrintGoals(client, [unpolled], 0, TEXT_OUTPUT), 0, "nobody wants to wait");
  assert.equal(unpolled.looks, 0);
});

Deno.test("goals: progress lines are short without --verbose, and an error has the full text", async () => {
  const starting: Progress = { is: "in progress", text: "full", brief: "short" };
  const { error } = console;
  try {
    for (const [flag, expected] of [["", "a: short"], ["verbose", "a: full"]] as const) {
      const lines: string[] = [];
      console.error = (text: string) => void lines.push(text);
      const options = { boolean: (name: string) => name === flag };
      const ending = {
        ...goal("a", []),
        progress: (): Progress => lines.length === 0 ? starting : done("a is online"),
      };
      assert.equal(await awaitAndPrintGoals(client, [ending], 30_000, options), 0);
      assert.deepEqual(lines.map((line) => line.split("  ").at(-1)), [expected]);
      await assert.rejects(awaitAndPrintGoals(client, [goal("a", [starting])], 150, options), /: full$/);
    }
  } finally {
    console.error = error;
  }
});

Deno.test("goals: a slow stop is named for its own group and server only", async () => {
  const troubles = [{ kind: "stopping", group: "a", name: "db", server: "one", message: "db is slow" }];
  const slow = { status: () => Promise.resolve({ view: {}, troubles } as Status) };
  const goals = ["a", "one", "b"].map((about) => goal(about, [IN_PROGRESS]));
  const { message } = await awaitAndPrintGoals(slow, goals, 250, TEXT_OUTPUT).catch((error) => error);
  assert.deepEqual(message.split("\n").map((line) => line.endsWith("; db is slow")), [true, true, false]);
});
