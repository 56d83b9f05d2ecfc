import assert from "node:assert/strict";
import { Background } from "../../../core/agent/background.ts";
import { sleep } from "../../kit/wait.ts";

Deno.test("a failure of background work is reported, and causes no rejection", async () => {
  const reported: unknown[] = [];
  const background = new Background((thrown) => reported.push(thrown));
  const failure = new Error("no");
  await background.spawn(Promise.reject(failure));
  await background.spawn(Promise.resolve(7));
  assert.deepEqual(reported, [failure]);
});

Deno.test("settled waits for all work in flight, including work that fails, and not for finished work", async () => {
  const background = new Background(() => {});
  const [good, bad] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let settled = false;
  background.spawn(good.promise);
  background.spawn(bad.promise);
  const end = background.settled().then(() => settled = true);
  good.resolve();
  await sleep(1);
  assert.equal(settled, false);
  bad.reject(new Error("no"));
  await end;
  await background.settled();
});
