import assert from "node:assert/strict";
import type { Imds } from "../../../core/aws/imds.ts";
import { findRegion } from "../../../core/aws/region.ts";

Deno.test("the client that resolves the region is closed, whatever the result", async () => {
  const imds = { region: () => Promise.resolve("ap-northeast-1") } as unknown as Imds;
  const { signal } = new AbortController();
  let open = 0;
  const probe = (region: () => Promise<string>) => {
    open++;
    return { config: { region }, destroy: () => void open-- };
  };
  assert.equal(await findRegion(probe(() => Promise.resolve("eu-west-1")), imds, signal, "aws.region"), "eu-west-1");
  await findRegion(probe(() => Promise.reject(new Error("Region is missing"))), imds, signal, "aws.region");
  assert.equal(open, 0);
});
