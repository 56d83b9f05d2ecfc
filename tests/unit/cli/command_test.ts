import assert from "node:assert/strict";
import { print, printToStderr } from "../../../core/cli/command.ts";
import { main } from "../../../core/app/main.ts";

/** Runs `work` while standard output throws. Returns its result and what it printed to standard error. */
async function withBroken<T>(thrown: Error, work: () => T | Promise<T>): Promise<{ value: T; stderr: string[] }> {
  const { log, error } = console;
  const stderr: string[] = [];
  const broken = () => {
    throw thrown;
  };
  Object.assign(console, { log: broken, error: (text: string) => void stderr.push(text) });
  try {
    return { value: await work(), stderr };
  } finally {
    Object.assign(console, { log, error });
  }
}

Deno.test("command: a reader that closes the pipe early causes no error and no message", async () => {
  for (
    const gone of [
      new Deno.errors.BrokenPipe("Broken pipe (os error 32)"),
      Object.assign(new Error("x"), { code: "EPIPE" }),
    ]
  ) {
    const { value, stderr } = await withBroken(gone, () => main(["explain", "5"]));
    assert.deepEqual([value, stderr], [0, []]);
  }
});

Deno.test("command: a failure to write the output is reported with its code, without a stack trace", async () => {
  const { value, stderr } = await withBroken(
    new Error("No space left on device (os error 28)"),
    () => main(["explain", "5"]),
  );
  assert.equal(value, 1);
  assert.equal(stderr.length, 1);
  assert.match(stderr[0]!, /^error: .*output: No space left on device \(os error 28\) \(explain 314\)$/);
});

Deno.test("command: a failure to write to standard error is ignored", () => {
  const { error } = console;
  console.error = () => {
    throw new Deno.errors.BrokenPipe("gone");
  };
  try {
    printToStderr("x");
  } finally {
    console.error = error;
  }
  assert.throws(() => withNoConsole(() => print("x")), /output: gone/);
});

function withNoConsole(work: () => void): void {
  const { log } = console;
  console.log = () => {
    throw new Error("gone");
  };
  try {
    work();
  } finally {
    console.log = log;
  }
}
