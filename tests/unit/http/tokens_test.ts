import assert from "node:assert/strict";
import { hashesPath, isToken, newToken, readHashes } from "../../../core/http/tokens.ts";
import { InvalidTokenLimiter, MAX_INVALID_TOKENS } from "../../../core/http/access.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("tokens: a token names its own permission", () => {
  const texts = [newToken("view"), newToken("operate"), "baton-view-1"];
  assert.deepEqual(texts.map((text) => isToken(text, "view")), [true, false, false]);
});

Deno.test("tokens: IPv4 clients on an IPv6 socket don't block each other", () => {
  const wrong = new InvalidTokenLimiter();
  for (let count = 0; count <= MAX_INVALID_TOKENS; count++) wrong.add("::ffff:10.0.0.1", 0);
  assert.deepEqual([wrong.blocks("::ffff:10.0.0.1", 1), wrong.blocks("::ffff:10.0.0.2", 1)], [true, false]);
});

Deno.test("tokens: there are none without their file, but an unreadable file is an error", () =>
  inDirectory(async (directory) => {
    assert.deepEqual(await readHashes(directory), {});
    await Deno.mkdir(hashesPath(directory));
    await assert.rejects(readHashes(directory));
  }));
