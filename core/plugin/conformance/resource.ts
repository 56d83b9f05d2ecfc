/**
 * The conformance cases for resource plugins.
 *
 * @module
 */
import assert from "node:assert/strict";
import { activateContext, deactivateContext } from "../context.ts";
import type { DeactivationReason, PluginContext, ResourcePlugin } from "../contract.ts";
import { parseOptions } from "../option_values.ts";
import type { ConformanceCase } from "./case.ts";
import { endsPromptly } from "./prompt.ts";
import { stopCommandsOf } from "../stop_plan.ts";

/** One resource type in one environment. */
export interface ResourceSubject extends AsyncDisposable {
  /** The options as in `cluster.yaml`. */
  options: Record<string, unknown>;
  /** Returns a context with these parsed options. */
  context(options: Record<string, unknown>, signal?: AbortSignal): PluginContext<Record<string, unknown>>;
  /** Returns true when the resource is active here, without asking the plugin. Absent: not checked. */
  isActive?(): Promise<boolean>;
  /** Puts the environment into the state that a crash in the middle of an activation leaves. */
  crashHalfway?(): Promise<void>;
  /** Makes `activate` hang from now on, until its signal ends it. */
  hang?(): void | Promise<void>;
  /** Cuts the network. Absent: the resource does not depend on it. */
  cutNetwork?(): void;
  /** False when the resource is in the cloud and can't be deactivated without a network. */
  localDeactivation: boolean;
}

/** Returns the cases for every resource. */
// deno-lint-ignore no-explicit-any -- option types differ from plugin to plugin
export function resourceCases(plugin: ResourcePlugin<any>): ConformanceCase<ResourceSubject>[] {
  const testCase = (
    title: string,
    run: (subject: ResourceSubject, driver: ResourceDriver) => Promise<void>,
    needs: ConformanceCase<ResourceSubject>["needs"] = [],
  ): ConformanceCase<ResourceSubject> => ({
    title,
    needs,
    run: (subject) => run(subject, new ResourceDriver(plugin, subject)),
  });
  return [
    testCase("accepts the test's options, and rejects an unknown option", async (subject) => {
      const parsed = parseOptions(plugin.options, subject.options, { baseDir: "/etc" });
      assert.deepEqual(parsed.problems, []);
      assert.deepEqual(await (plugin.remote ?? plugin).validate?.(parsed.values) ?? [], []);
      const wrong = parseOptions(plugin.options, { ...subject.options, nosuchoption: 1 }, { baseDir: "/etc" });
      assert.equal(wrong.problems.length, 1);
    }),
    testCase("the resource is active after activate, also when activate is repeated", async (_, driver) => {
      await driver.activate();
      await driver.assertActive(true);
      await driver.activate();
      await driver.assertActive(true);
    }),
    testCase("the resource is inactive after deactivate, also when deactivate is repeated", async (_, driver) => {
      await driver.activate();
      await driver.deactivate();
      await driver.assertActive(false);
      await driver.deactivate();
      await driver.assertActive(false);
    }),
    testCase("deactivate succeeds without a prior activate", async (_, driver) => {
      await driver.deactivate("sweep");
      await driver.assertActive(false);
    }),
    testCase("deactivate cleans up after a crash in the middle of an activation", async (subject, driver) => {
      await subject.crashHalfway!();
      await driver.deactivate("sweep");
      await driver.assertActive(false);
    }, ["crashHalfway"]),
    testCase("activate completes an activation that a crash interrupted", async (subject, driver) => {
      await subject.crashHalfway!();
      await driver.activate();
      await driver.assertActive(true);
    }, ["crashHalfway"]),
    testCase("prepare changes nothing, also when it runs twice", async (_, driver) => {
      const context = driver.context();
      await plugin.prepare?.(context);
      await plugin.prepare?.(context);
      await driver.assertActive(false);
    }),
    testCase("activate and deactivate throw immediately if their signal is already aborted", async (_, driver) => {
      const aborted = AbortSignal.abort(new DOMException("the agent is stopping", "AbortError"));
      await assert.rejects(driver.activate(aborted));
      await assert.rejects(driver.deactivate("stop", aborted));
    }),
    testCase("activate throws promptly at its deadline", async (subject, driver) => {
      await subject.hang!();
      const { threw } = await endsPromptly(100, (signal) => driver.activate(signal));
      assert.ok(threw, "activate must throw when it is aborted");
    }, ["hang"]),
    testCase("deactivate succeeds with the network down, except in an operator's stop", async (subject, driver) => {
      await driver.activate();
      subject.cutNetwork?.();
      for (const reason of ["emergency-stop", "failover", "sweep", "move", "recover"] as const) {
        await driver.deactivate(reason);
      }
      if (!subject.localDeactivation) return;
      await driver.deactivate("stop");
      await driver.assertActive(false);
    }),
    testCase(
      "the dead man's switch commands stop the resource without the agent, also when repeated",
      async (subject, driver) => {
        const { stop: commands } = await stopCommandsOf(plugin, driver.context());
        await driver.activate();
        for (let round = 0; round < 2; round++) {
          for (const command of commands) await driver.context().exec(command);
        }
        if (subject.localDeactivation) await driver.assertActive(false);
        else assert.deepEqual(commands, []);
      },
    ),
  ];
}

class ResourceDriver {
  readonly #values: Record<string, unknown>;

  // deno-lint-ignore no-explicit-any -- option types differ from plugin to plugin
  constructor(private readonly plugin: ResourcePlugin<any>, private readonly subject: ResourceSubject) {
    this.#values = parseOptions(plugin.options, subject.options, { baseDir: "/etc" }).values;
  }

  context(signal?: AbortSignal): PluginContext<Record<string, unknown>> {
    return this.subject.context(this.#values, signal);
  }

  activate(signal?: AbortSignal): Promise<void> {
    return this.plugin.activate(activateContext(this.context(signal), "start", 1));
  }

  deactivate(reason: DeactivationReason = "stop", signal?: AbortSignal): Promise<void> {
    return this.plugin.deactivate(deactivateContext(this.context(signal), reason));
  }

  /** Asserts that the resource is active here, or that it is not. */
  async assertActive(active: boolean): Promise<void> {
    const found = await this.subject.isActive?.() ?? active;
    assert.equal(found, active, active ? "the resource is not active here" : "the resource is still active here");
  }
}
