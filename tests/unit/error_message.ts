import assert from "node:assert/strict";

/** Returns the message of the error that `work` throws or rejects with. Fails the test if `work` succeeds. */
export async function errorMessage(work: Promise<unknown> | (() => unknown)): Promise<string> {
  try {
    await (typeof work === "function" ? work() : work);
  } catch (thrown) {
    assert.ok(thrown instanceof Error, String(thrown));
    return thrown.message;
  }
  return assert.fail("no error was thrown");
}
