/** Tests that a metadata service that is too slow for the SDK is not mistaken for a missing role. */
import assert from "node:assert/strict";
import { fetchCredentials } from "../../../core/aws/credentials.ts";
import type { Imds } from "../../../core/aws/imds.ts";

const { signal } = new AbortController();
const NONE = new Error("Could not load credentials from any providers");

/** Returns a client whose credentials arrive on the given attempt, and a counter of the attempts. */
function client(successfulAttempt: number) {
  const count = { asked: 0 };
  const credentials = () => ++count.asked >= successfulAttempt ? Promise.resolve({}) : Promise.reject(NONE);
  return { count, config: { credentials } };
}

const imds = (role: string | null) => ({ role: () => Promise.resolve(role) }) as unknown as Imds;

Deno.test("the credentials of an attached role are requested again after the SDK has timed out", async () => {
  const late = client(2);
  await fetchCredentials(late, imds("baton"), 5_000, signal);
  assert.equal(late.count.asked, 2);
});

Deno.test("a role without credentials is reported after three attempts, and a missing role after one", async () => {
  const never = client(Infinity);
  await assert.rejects(fetchCredentials(never, imds("baton"), 5_000, signal), /role baton .*no credentials/);
  assert.equal(never.count.asked, 3);
  const bare = client(Infinity);
  await assert.rejects(fetchCredentials(bare, imds(null), 5_000, signal), /no IAM role/);
  assert.equal(bare.count.asked, 1);
});
