import assert from "node:assert/strict";
import { soundVerdict } from "../../../core/plugin/verdict.ts";

const said = (value: unknown) => soundVerdict("mine", value);

Deno.test("sound verdict: what is one stays as it is, without what does not belong to it", () => {
  const verdict = { status: "error", code: 7, message: "m", measurements: { answerMs: 1.5, freeMb: -3 } };
  assert.deepEqual(said({ ...verdict, more: 1 }), verdict);
  assert.deepEqual(said({ status: "normal", message: "", measurements: undefined, code: "x" }), {
    status: "normal",
    message: "",
  });
  for (const none of [undefined, null, 1, [], {}, { status: "fine", message: "" }, { status: "normal" }]) {
    assert.throws(() => said(none), /the result that "mine" returned must have a valid status and a message/);
  }
});

Deno.test("sound verdict: numbers that are none and numbers without a name are refused, and the verdict counts", () => {
  const measurements = {
    loadPercent: NaN,
    aMs: Infinity,
    bMs: null,
    "": 1,
    "\x1b \n": 2,
    okMs: 3,
    ["n".repeat(65)]: 4,
  };
  const { status, message, measurements: kept } = said({ status: "error", code: 5, message: "is down", measurements });
  assert.deepEqual([status, kept], ["error", { okMs: 3 }]);
  assert.match(
    message,
    /^is down \(Baton ignored invalid metrics from this check: "loadPercent" is not a finite number, "aMs" is not .*, "bMs" is not /,
  );
  assert.match(
    said({ status: "normal", message: "ok", measurements: { "": 1 } }).message,
    /^ok \(Baton ignored invalid metrics from this check: a name is empty or too long/,
  );
  const many = Object.fromEntries(Array.from({ length: 50 }, (_, index) => [`n${index}`, index]));
  const { measurements: first = {}, message: told } = said({ status: "normal", message: "ok", measurements: many });
  assert.deepEqual([Object.keys(first).length, told], [
    32,
    "ok (Baton ignored invalid metrics from this check: only 32 are allowed)",
  ]);
});

Deno.test("sound verdict: a symptom is one word, and any other is left out", () => {
  const kept = (symptom: unknown) => said({ status: "error", code: 5, message: "m", symptom }).symptom;
  assert.deepEqual(["no-route", "queue-7-full", "x"].map(kept), ["no-route", "queue-7-full", "x"]);
  for (const bad of ["", "No Route", "a\nb", "-a", "a--b", "a".repeat(65), 7, null, {}]) {
    assert.equal(kept(bad), undefined);
  }
});

Deno.test("sound verdict: its text is plain and bounded", () => {
  const { message, measurements } = said({
    status: "normal",
    message: `\x1b[31m${"x".repeat(9_000)}`,
    measurements: { "a\x07Ms": 1 },
  });
  assert.deepEqual([message.length, message.slice(0, 6), measurements], [2_000, " [31mx", { "a Ms": 1 }]);
});
