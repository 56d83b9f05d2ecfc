/** Tests the agent's proxy for a drop-in plugin, which validates every result from the plugin's host process. */
import assert from "node:assert/strict";
import type { Declaration } from "../../../core/drop_ins/declaration.ts";
import { proxyOf } from "../../../core/drop_ins/proxy.ts";
import { errorOf, failureOf } from "../../../core/drop_ins/failure.ts";
import { Fault } from "../../../core/base/fault.ts";
import { PluginError } from "../../../core/plugin/loader.ts";
import { errorMessage } from "../error_message.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** The result of a drop-in's function after this answer of its host. */
async function answered(method: string, answer: unknown, ...args: unknown[]): Promise<unknown> {
  const declaration = { kind: "monitor", description: "x", options: {}, functions: [method], fallback: {} };
  const plugin = proxyOf("mine", declaration as Declaration, () => Promise.resolve(answer)) as never;
  const { [method]: own } = plugin as Record<string, (...args: unknown[]) => Promise<unknown>>;
  return await own!({}, ...args);
}

Deno.test("proxy: unknown and invalid fields are removed from a verdict", async (t) => {
  const verdict = { status: "error", code: 7, message: "m".repeat(9_000), measurements: { aMs: 1, b: "2" }, more: 1 };
  const { message, ...rest } = await answered("check", verdict) as { message: string };
  assert.deepEqual(rest, { status: "error", code: 7, measurements: { aMs: 1 } });
  assert.equal(message.length, 2_000);
  await wording(t, message.replace(/^m+/, "m..."));
  const many = Object.fromEntries(Array.from({ length: 99 }, (_, index) => [`n${index}`, index]));
  const { measurements } = await answered("probe", { status: "normal", message: "", measurements: many }) as {
    measurements: object;
  };
  assert.equal(Object.keys(measurements).length, 32);
});

Deno.test("proxy: a message becomes one line without control characters", async () => {
  const message = "down\r\nwarning: \u001b[31mred\u001b]0;title\u0007 \u202eback";
  const hostileVerdict = { status: "error", code: 1, message, measurements: { "a\nb": 1 } };
  const verdict = {
    status: "error",
    code: 1,
    message: "down warning:  [31mred ]0;title   back",
    measurements: { "a b": 1 },
  };
  assert.deepEqual(await answered("check", hostileVerdict), verdict);
  assert.equal(errorOf(failureOf(new Error("one\ntwo"))).message, "one two");
});

const wrong: [method: string, answer: unknown][] = [
  ["check", { status: "fine", message: "" }],
  ["check", null],
  ["ready", undefined],
  ["stop", undefined],
  ["guard", [["ip", 7]]],
  ["guard", [[]]],
  ["kill", "rm"],
  ["read", { version: 1 }],
  ["write", {}],
  ["preflight", [{ status: "ok" }]],
];

for (const [method, answer] of wrong) {
  Deno.test(`proxy: ${method} that answers ${JSON.stringify(answer)} is refused`, async (t) => {
    await wording(t, await errorMessage(answered(method, answer)));
  });
}

Deno.test("proxy: valid answers pass", async () => {
  assert.deepEqual(await answered("guard", [["ip", "x"]]), [["ip", "x"]]);
  assert.equal(await answered("read", null), null);
  assert.deepEqual(await answered("read", { version: "1", text: "t", more: 1 }), { version: "1", text: "t" });
  assert.equal(await answered("write", "conflict"), "conflict");
  assert.equal(await answered("stop", "off"), "off");
});

Deno.test("failures: an error arrives unchanged in the other process", () => {
  const fault = errorOf(
    failureOf(new Fault(7, "no", { symptom: "silent", remedy: "do", uncertain: true })),
  ) as Fault;
  assert.equal(fault.symptom, "silent");
  assert.ok(fault instanceof Fault);
  assert.deepEqual([fault.code, fault.message, fault.remedy, fault.uncertain], [7, "no", "do", true]);
  assert.equal(errorOf(failureOf(new DOMException("late", "TimeoutError"))).name, "TimeoutError");
  assert.equal(errorOf(failureOf(new DOMException("stop", "AbortError"))).name, "AbortError");
  const error = errorOf(failureOf(new PluginError("t", "bad", { file: "f", line: 2, column: 3 })), "t") as PluginError;
  assert.ok(error instanceof PluginError);
  assert.deepEqual(error.place, { file: "f", line: 2, column: 3 });
});

Deno.test("failures: any thrown value can be transferred", () => {
  assert.equal(failureOf("text").message, "text");
  assert.equal(failureOf(undefined).message, "undefined");
  const hostile = {
    toString: () => {
      throw new Error();
    },
  };
  assert.match(failureOf(hostile).message, /can't be displayed/);
  assert.equal(failureOf(new Error("x".repeat(9_999))).message.length, 2_001);
  assert.equal((errorOf({ kind: "fault", message: "m", code: -1 }) as Fault).code, 99);
});

function companionOf(answer) {
  const declaration = { kind: "resource", description: "x", options: {}, functions: ["companion"], fallback: {} };
  return proxyOf("mine", declaration, () => Promise.resolve(answer)).remote.companion({}, "r1");
}

Deno.test("proxy: a companion keeps every setting of the contract", async () => {
  const asked = { type: "ip", options: { a: 1 }, everywhere: true, reactivations: 0, grace: false, yieldsBy: ["a"] };
  assert.deepEqual(await companionOf({ ...asked, more: 1 }), asked);
});

Deno.test("proxy: an invalid setting of a companion has its default, as in earlier releases", async () => {
  for (const reactivations of [-1, 1.5, "2"]) {
    const asked = { type: "ip", options: {}, everywhere: "no", reactivations, grace: 0, yieldsBy: [1] };
    assert.deepEqual(await companionOf(asked), { type: "ip", options: {} });
  }
});
