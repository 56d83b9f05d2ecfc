import assert from "node:assert/strict";
import { freemem, totalmem } from "node:os";
import { availableBytes } from "../../../core/os/memory.ts";

Deno.test("the available memory is known on this system, and includes the free memory", () => {
  const bytes = availableBytes();
  assert.ok(bytes > freemem() / 2 && bytes <= totalmem(), `${bytes} of ${totalmem()} bytes`);
});
