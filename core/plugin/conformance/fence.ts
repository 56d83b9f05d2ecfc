/**
 * The conformance cases for fence plugins. Cases that stop a server need an environment with a target that may be
 * stopped.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { FenceContext, FencePlugin } from "../contract.ts";
import { Fault } from "../../base/fault.ts";
import { parseOptions } from "../option_values.ts";
import type { ConformanceCase } from "./case.ts";
import { endsPromptly } from "./prompt.ts";

/** One fence type in one environment, in which the target runs at first. */
export interface FenceSubject extends AsyncDisposable {
  /** The options of this server and of the target, as in `cluster.yaml`. */
  options: Record<string, unknown>;
  targetOptions: Record<string, unknown>;
  /** Returns a context with these parsed options. */
  context(
    options: Record<string, unknown>,
    targetOptions: Record<string, unknown>,
    signal?: AbortSignal,
  ): FenceContext<Record<string, unknown>>;
  /** Returns true when the target is off, without asking the plugin. */
  isOff?(): boolean | Promise<boolean>;
  /** Turns the target off without the plugin. */
  turnOff?(): void | Promise<void>;
  /** Makes the target ignore stop requests from now on. */
  neverStops?(): void | Promise<void>;
  /** Forbids stopping the target from now on. */
  forbid?(): void | Promise<void>;
  /** True when the plugin can detect that stopping is forbidden without trying it. */
  foresees: boolean;
}

/** Returns the cases for every fence. */
// deno-lint-ignore no-explicit-any -- option types differ from plugin to plugin
export function fenceCases(plugin: FencePlugin<any>): ConformanceCase<FenceSubject>[] {
  const contextOf = (subject: FenceSubject, signal?: AbortSignal) => {
    const parsed = [subject.options, subject.targetOptions].map((options) =>
      parseOptions(plugin.options, options, { baseDir: "/etc" })
    );
    assert.deepEqual(parsed.flatMap(({ problems }) => problems), []);
    return subject.context(parsed[0]!.values, parsed[1]!.values, signal);
  };
  const assertStillOn = async (subject: FenceSubject) =>
    assert.ok(!await subject.isOff?.(), "the target server was powered off unexpectedly");
  const testCase = (
    title: string,
    needs: ConformanceCase<FenceSubject>["needs"],
    run: (subject: FenceSubject, stop: (signal?: AbortSignal) => Promise<string>) => Promise<void>,
  ): ConformanceCase<FenceSubject> => ({
    title,
    needs,
    run: (subject) => run(subject, async (signal) => await plugin.stop(contextOf(subject, signal))),
  });
  return [
    testCase("accepts the test's options, and rejects an unknown option", [], async (subject) => {
      const { values } = parseOptions(plugin.options, subject.options, { baseDir: "/etc" });
      assert.deepEqual(await (plugin.remote ?? plugin).validate?.(values) ?? [], []);
      const wrong = parseOptions(plugin.options, { ...subject.options, nosuchoption: 1 }, { baseDir: "/etc" });
      assert.equal(wrong.problems.length, 1);
    }),
    testCase(
      "stop() returns only once the target server is off, with a text that says how this was confirmed",
      ["isOff"],
      async (subject, stop) => {
        await assertStillOn(subject);
        const proof = await stop();
        assert.ok(await subject.isOff!(), proof);
        assert.ok(proof.length > 0, "stop must return evidence that the target server is off");
      },
    ),
    testCase(
      "stop() succeeds if the target server is already off, even when called twice",
      ["isOff", "turnOff"],
      async (subject, stop) => {
        await subject.turnOff!();
        assert.ok((await stop()).length > 0, "stop must return evidence that the target server is off");
        assert.ok((await stop()).length > 0, "stop must return evidence that the target server is off");
        assert.ok(await subject.isOff!());
      },
    ),
    testCase(
      "stop() must throw an error if the target server is still running at the deadline",
      ["neverStops"],
      async (subject, stop) => {
        await subject.neverStops!();
        const { threw } = await endsPromptly(700, stop);
        assert.ok(threw, "stop must throw if the power-off can't be confirmed");
        await assertStillOn(subject);
      },
    ),
    testCase(
      "stop() throws immediately and stops nothing if its signal is already aborted",
      ["isOff"],
      async (subject, stop) => {
        await assert.rejects(stop(AbortSignal.abort(new DOMException("the agent is stopping", "AbortError"))));
        await assertStillOn(subject);
      },
    ),
    testCase(
      "stop() must throw an error (class Fault) that suggests a fix if the plugin lacks permission to stop the server",
      ["forbid"],
      async (subject, stop) => {
        await subject.forbid!();
        await assert.rejects(
          stop(AbortSignal.timeout(5_000)),
          (error) => error instanceof Fault && error.code > 0 && error.remedy.length > 0,
        );
        await assertStillOn(subject);
      },
    ),
    testCase("ready() returns normal on repeated calls; ready() and prepare() stop no server", [], async (subject) => {
      await plugin.prepare?.(contextOf(subject));
      for (let round = 0; round < 2; round++) {
        const verdict = await plugin.ready(contextOf(subject));
        assert.equal(verdict.status, "normal", verdict.message);
        assert.ok(verdict.message.length > 0, "the result must have a message");
      }
      await assertStillOn(subject);
    }),
    testCase(
      "ready() returns error when permission to stop is missing, if the plugin can detect that in advance",
      ["forbid"],
      async (subject) => {
        await subject.forbid!();
        const verdict = await plugin.ready(contextOf(subject));
        assert.equal(verdict.status, subject.foresees ? "error" : "normal", verdict.message);
        await assertStillOn(subject);
      },
    ),
  ];
}

/** Checks the declaration of a fence. */
export function fenceDeclaration({ defaults = {} }: FencePlugin): void {
  const { intervalMs = 0, timeoutMs = 0 } = defaults;
  assert.ok(intervalMs >= 60_000, "defaults.intervalMs must be at least 60000");
  assert.ok(timeoutMs >= 60_000, "defaults.timeoutMs must be at least 60000, to leave time to confirm the power-off");
}
