/** A metadata service that answers too late for the SDK is no missing role. */
import assert from "node:assert/strict";
import { fetchCredentials } from "../../../core/aws/credentials.ts";
import type { Imds } from "../../../core/aws/imds.ts";

const { signal } = new AbortController();
const NONE = new Error("Could not load credentials from any providers");

/** A client whose credentials come with the asking of that number, and how often it was asked. */
function client(comesWith: number) {
  const count = { asked: 0 };
  const credentials = () => ++count.asked >= comesWith ? Promise.resolve({}) : Promise.reject(NONE);
  return { count, config: { credentials } };
}

const imds = (role: string | null) => ({ role: () => Promise.resolve(role) }) as unknown as Imds;

Deno.test("credentials of a role that is attached are asked for again when the SDK had no patience", async () => {
  const late = client(2);
  await fetchCredentials(late, imds("baton"), 5_000, signal);
  assert.equal(late.count.asked, 2);
});

Deno.test("a role that gives nothing is named after three tries, and no role after one", async () => {
  const never = client(Infinity);
  await assert.rejects(
    fetchCredentials(never, imds("baton"), 5_000, signal),
    /the role baton is attached, but provides no credentials/,
  );
  assert.equal(never.count.asked, 3);
  const bare = client(Infinity);
  await assert.rejects(fetchCredentials(bare, imds(null), 5_000, signal), /no IAM role is attached/);
  assert.equal(bare.count.asked, 1);
});
