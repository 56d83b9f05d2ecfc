import assert from "node:assert/strict";
import { sanitizeVerdict } from "../../../core/plugin/verdict.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const validated = (value: unknown) => sanitizeVerdict("mine", value);

Deno.test("verdict validation: a valid verdict stays as it is, without unknown fields", () => {
  const verdict = { status: "error", code: 7, message: "m", measurements: { answerMs: 1.5, freeMb: -3 } };
  assert.deepEqual(validated({ ...verdict, more: 1 }), verdict);
  assert.deepEqual(validated({ status: "normal", message: "", measurements: undefined, code: "x" }), {
    status: "normal",
    message: "",
  });
  for (const none of [undefined, null, 1, [], {}, { status: "fine", message: "" }, { status: "normal" }]) {
    assert.throws(() => validated(none), /"mine" .*status .*message/);
  }
});

Deno.test("verdict validation: invalid and unnamed measurements are dropped, and the verdict still counts", async (t) => {
  const measurements = {
    loadPercent: NaN,
    aMs: Infinity,
    bMs: null,
    "": 1,
    "\x1b \n": 2,
    okMs: 3,
    ["n".repeat(65)]: 4,
  };
  const { status, message, measurements: kept } = validated({
    status: "error",
    code: 5,
    message: "is down",
    measurements,
  });
  assert.deepEqual([status, kept], ["error", { okMs: 3 }]);
  await wording(t, message);
  await wording(t, validated({ status: "normal", message: "ok", measurements: { "": 1 } }).message);
  const many = Object.fromEntries(Array.from({ length: 50 }, (_, index) => [`n${index}`, index]));
  const { measurements: first = {}, message: note } = validated({
    status: "normal",
    message: "ok",
    measurements: many,
  });
  assert.equal(Object.keys(first).length, 32);
  await wording(t, note);
});

Deno.test("verdict validation: a symptom must be one word, and is dropped otherwise", () => {
  const kept = (symptom: unknown) => validated({ status: "error", code: 5, message: "m", symptom }).symptom;
  assert.deepEqual(["no-route", "queue-7-full", "x"].map(kept), ["no-route", "queue-7-full", "x"]);
  for (const bad of ["", "No Route", "a\nb", "-a", "a--b", "a".repeat(65), 7, null, {}]) {
    assert.equal(kept(bad), undefined);
  }
});

Deno.test("verdict validation: the message is sanitized and limited in length", () => {
  const { message, measurements } = validated({
    status: "normal",
    message: `\x1b[31m${"x".repeat(9_000)}`,
    measurements: { "a\x07Ms": 1 },
  });
  assert.deepEqual([message.length, message.slice(0, 6), measurements], [2_000, " [31mx", { "a Ms": 1 }]);
});
