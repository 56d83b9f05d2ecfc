/**
 * The conformance cases that monitors and tie-breakers share: both check a target, and return `normal`, `warning`,
 * `error` or `unknown`.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { MonitorPlugin, PluginContext, TieBreakerPlugin } from "../contract.ts";
import { unknownVerdict, type Verdict } from "../verdict.ts";
import { parseOptions } from "../option_values.ts";
import type { OptionSpecs } from "../options.ts";
import type { ConformanceCase } from "./case.ts";
import { endsPromptly } from "./prompt.ts";

/** One type in one environment, which is healthy at first. */
export interface CheckSubject extends AsyncDisposable {
  /** The options as in `cluster.yaml`. */
  options: Record<string, unknown>;
  /** Returns a context with these parsed options. */
  context(options: Record<string, unknown>, signal?: AbortSignal): PluginContext<Record<string, unknown>>;
  /** Breaks the thing that is checked. */
  breakIt?(): void | Promise<void>;
  /** Makes the target's state impossible to determine, without breaking the target. */
  hideIt?(): void | Promise<void>;
  /** Makes checks hang from now on, until their signal ends them. */
  hang?(): void | Promise<void>;
  /** The error code when the thing is broken. */
  errorCode?: number;
}

/** The plugin's check function, and its options. */
export interface CheckUnderTest {
  options: OptionSpecs;
  run(context: PluginContext<Record<string, unknown>>): Promise<Verdict>;
}

/** Returns the check function of a monitor or tie-breaker. */
// deno-lint-ignore no-explicit-any -- option types differ from plugin to plugin
export function checkUnderTest(plugin: MonitorPlugin<any> | TieBreakerPlugin<any>): CheckUnderTest {
  const { options } = plugin;
  return { options, run: (context) => plugin.kind === "monitor" ? plugin.check(context) : plugin.probe(context) };
}

/** Returns the cases for every check. */
export function checkCases(tested: CheckUnderTest): ConformanceCase<CheckSubject>[] {
  // The agent turns errors of a check into verdicts with the same function.
  const runCheck = async (subject: CheckSubject, signal?: AbortSignal) => {
    const { values, problems } = parseOptions(tested.options, subject.options, { baseDir: "/etc" });
    assert.deepEqual(problems, []);
    try {
      return await tested.run(subject.context(values, signal));
    } catch (error) {
      signal?.throwIfAborted();
      return unknownVerdict(error);
    }
  };
  return [
    {
      title: "returns normal with a message when the target is healthy",
      needs: [],
      run: async (subject) => {
        const verdict = await runCheck(subject);
        assert.equal(verdict.status, "normal", verdict.message);
        assert.ok(verdict.message.length > 0, "the result must have a message");
        assert.equal(verdict.code, undefined, "a normal result must not have a code");
        for (const [name, number] of Object.entries(verdict.measurements ?? {})) {
          assert.match(name, /\S/, "every measurement must have a name");
          assert.ok(Number.isFinite(number), `the measurement ${name} is not a finite number`);
        }
      },
    },
    {
      title: "returns error with a message when the target is broken",
      needs: ["breakIt"],
      run: async (subject) => {
        await subject.breakIt!();
        const verdict = await runCheck(subject);
        assert.equal(verdict.status, "error", verdict.message);
        if (subject.errorCode !== undefined) assert.equal(verdict.code, subject.errorCode);
        assert.ok(Number.isInteger(verdict.code), "an error result must have a code for baton explain");
        assert.ok(verdict.message.length > 0, "the result must have a message");
      },
    },
    {
      title: "returns unknown, not error, when the target's state can't be determined",
      needs: ["hideIt"],
      run: async (subject) => {
        await subject.hideIt!();
        const verdict = await runCheck(subject);
        assert.equal(verdict.status, "unknown", verdict.message);
        assert.ok((verdict.code ?? 0) > 0, "an unknown result must have a code");
      },
    },
    {
      title: "a second check returns the same status",
      needs: [],
      run: async (subject) => {
        for (let round = 0; round < 2; round++) {
          const { status, message } = await runCheck(subject);
          assert.equal(status, "normal", message);
        }
      },
    },
    {
      title: "throws promptly when its signal is aborted",
      needs: ["hang"],
      run: async (subject) => {
        await subject.hang!();
        const { threw } = await endsPromptly(100, (signal) => runCheck(subject, signal));
        assert.ok(threw, "an aborted check must throw instead of returning a result");
      },
    },
    {
      title: "throws immediately if its signal is already aborted",
      needs: [],
      run: async (subject) => {
        await assert.rejects(
          runCheck(subject, AbortSignal.abort(new DOMException("the agent is stopping", "AbortError"))),
        );
      },
    },
  ];
}

/** Checks the declaration of a monitor. */
export function monitorDeclaration({ defaults = {} }: MonitorPlugin): void {
  const { intervalMs = 0, timeoutMs = 0, retries, timing } = defaults;
  assert.ok(intervalMs >= 1_000, "defaults.intervalMs must be at least 1000");
  assert.ok(timeoutMs >= 1_000, "defaults.timeoutMs must be at least 1000");
  assert.ok(retries !== undefined && timing !== undefined, "defaults must include retries and timing");
}

/** Checks the declaration of a tie-breaker. */
export function tieBreakerDeclaration({ vote, defaults = {} }: TieBreakerPlugin): void {
  assert.equal(vote, "weak");
  const { intervalMs = 0, timeoutMs = 0 } = defaults;
  assert.ok(
    timeoutMs > 0 && timeoutMs <= intervalMs,
    "defaults.timeoutMs must be greater than 0 and at most defaults.intervalMs",
  );
}
