import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Fault } from "../../../core/base/fault.ts";
import { unknownVerdict } from "../../../core/plugin/verdict.ts";
import { plainLines, plainText, plainValue } from "../../../core/base/plain_text.ts";
import { RAW } from "./raw_text.ts";

const HOSTILE_TEXT = "\x1b[2J\x1b]0;owned\x07a\rb\nc\x9b31m\u202ed";

Deno.test("plain text: terminal control sequences are removed, and readable text stays", async () => {
  assert.equal(plainText(HOSTILE_TEXT), " [2J ]0;owned a b c 31m d");
  assert.equal(plainText("größer 東京 🙂"), "größer 東京 🙂");
  assert.equal(plainText("abcdef", 3), "abc");
  assert.equal(plainText("ab🙂", 3), "ab ");
  assert.equal(plainLines("a\x1b\r\nb"), "a \nb");
  await fc.assert(fc.property(fc.string({ unit: "binary" }), (text) => !RAW.test(plainText(text))));
});

Deno.test("plain text: a value keeps its structure, whatever it contains", () => {
  const value = { a: [HOSTILE_TEXT, 1, null, true, { [`k\x1b`]: "x" }], b: undefined };
  assert.deepEqual(plainValue(value), { a: [plainText(HOSTILE_TEXT), 1, null, true, { "k ": "x" }], b: undefined });
});

Deno.test("plain text: text from programs and the SDK is sanitized in a fault, its remedy, and any other error", () => {
  const fault = new Fault(5, HOSTILE_TEXT, { remedy: HOSTILE_TEXT });
  for (
    const text of [
      fault.message,
      fault.remedy,
      unknownVerdict(fault).message,
      unknownVerdict(new Error(HOSTILE_TEXT)).message,
    ]
  ) {
    assert.doesNotMatch(text, RAW);
    assert.match(text, /owned/);
  }
});
