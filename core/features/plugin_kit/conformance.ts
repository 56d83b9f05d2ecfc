/**
 * Implements `baton plugin test --conformance`: runs the conformance tests of the built-in types against a drop-in (a
 * user-supplied plugin). Its author supplies programs that inspect or break the environment; a case whose program is
 * missing is reported as skipped.
 *
 * @module
 */
import { defined } from "../../base/defined.ts";
import { dirname, resolve } from "node:path";
import { type ConformanceCase, lacking } from "../../plugin/conformance/case.ts";
import {
  checkCases,
  type CheckSubject,
  checkUnderTest,
  monitorDeclaration,
  tieBreakerDeclaration,
} from "../../plugin/conformance/check.ts";
import { fenceCases, fenceDeclaration, type FenceSubject } from "../../plugin/conformance/fence.ts";
import { resourceCases, type ResourceSubject } from "../../plugin/conformance/resource.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import { createOs } from "../../os/mod.ts";
import type { PluginBench } from "./bench.ts";
import { TARGET } from "./try.ts";

/** The paths of programs that inspect or break the environment. */
export interface HelperPrograms {
  /** Exits with 0 when the resource is active here. */
  active?: string;
  /** Breaks the thing that a monitor checks, or removes it. */
  break?: string;
  /** Repairs it; runs after each case. */
  restore?: string;
  /** Prevents the plugin from determining the state. */
  hide?: string;
  /** Makes a call hang. */
  hang?: string;
}

/** The result of a case. The statuses mean passed (`held`), failed (`broken`) and skipped (`left out`). */
export interface CaseResult {
  title: string;
  status: "held" | "broken" | "left out";
  /** Why it failed, or what was missing. */
  why?: string;
  elapsedMs: number;
}

/** The timeout of a case with all its calls. */
const CASE_TIMEOUT_MS = 120_000;

/** Runs all cases for the plugin's kind, one after the other. */
export async function conformance(
  bench: PluginBench,
  options: Record<string, unknown>,
  helpers: HelperPrograms,
): Promise<CaseResult[]> {
  const { plugin } = bench;
  const context = (values: Record<string, unknown>, signal?: AbortSignal): PluginContext<Record<string, unknown>> =>
    bench.context(values, signal ?? AbortSignal.timeout(CASE_TIMEOUT_MS));
  const helper = (name: keyof HelperPrograms) =>
    helpers[name] === undefined ? undefined : () => runHelper(helpers[name]!, name);
  const dispose = async () => await helper("restore")?.();
  const check = (): CheckSubject => ({
    options,
    context,
    ...defined({ breakIt: helper("break"), hideIt: helper("hide"), hang: helper("hang") }),
    [Symbol.asyncDispose]: dispose,
  });
  switch (plugin.kind) {
    case "monitor":
      return [
        declarationCase(() => monitorDeclaration(plugin)),
        ...await runAll(checkCases(checkUnderTest(plugin)), check),
      ];
    case "quorum": {
      if (plugin.vote === "sound") {
        return [
          skipped(
            "the plugin must store quorum votes reliably",
            "a storage service that the test may write to and disconnect",
          ),
        ];
      }
      return [
        declarationCase(() => tieBreakerDeclaration(plugin)),
        ...await runAll(checkCases(checkUnderTest(plugin)), check),
      ];
    }
    case "resource": {
      const subject = (): ResourceSubject => ({
        options,
        context,
        localDeactivation: (plugin.stopPlan ?? plugin.guard) !== undefined,
        ...defined({
          isActive: helpers.active === undefined ? undefined : () => exitsWithZero(helpers.active!),
          hang: helper("hang"),
        }),
        [Symbol.asyncDispose]: async () => {
          await plugin.deactivate({ ...context(bench.parse(options)), reason: "sweep" }).catch(() => {});
          await dispose();
        },
      });
      return await runAll(resourceCases(plugin), subject);
    }
    case "fence": {
      const subject = (): FenceSubject => ({
        options,
        targetOptions: options,
        context: (values, targetValues, signal) =>
          bench.fenceContext(values, TARGET, targetValues, signal ?? AbortSignal.timeout(CASE_TIMEOUT_MS)),
        foresees: true,
        [Symbol.asyncDispose]: dispose,
      });
      return [declarationCase(() => fenceDeclaration(plugin)), ...await runAll(fenceCases(plugin), subject)];
    }
  }
}

async function runAll<Subject extends AsyncDisposable>(
  cases: readonly ConformanceCase<Subject>[],
  create: () => Subject,
): Promise<CaseResult[]> {
  const results: CaseResult[] = [];
  for (const one of cases) {
    const startedMs = performance.now();
    const ended = (status: CaseResult["status"], why?: string) =>
      results.push({
        title: one.title,
        status,
        ...defined({ why }),
        elapsedMs: performance.now() - startedMs,
      });
    try {
      await using subject = create();
      const missing = lacking(one, subject);
      if (missing !== undefined) {
        ended("left out", MISSING[missing] ?? missing);
        continue;
      }
      await one.run(subject);
      ended("held");
    } catch (error) {
      ended("broken", (error instanceof Error ? error.message : String(error)).split("\n")[0]!);
    }
  }
  return results;
}

const MISSING: Readonly<Record<string, string>> = {
  breakIt: "--break PROGRAM",
  hideIt: "--hide PROGRAM",
  hang: "--hang PROGRAM",
  crashHalfway: "a test of your own, because how to interrupt an activation halfway depends on your plugin",
  isOff: "a spare server that the test may power off",
  turnOff: "a spare server that the test may power off",
  neverStops: "a spare server that the test may power off",
  forbid: "a spare server that the test may power off",
};

function declarationCase(verify: () => void): CaseResult {
  const title = "the plugin declares all required defaults, and its default timeouts are valid";
  try {
    verify();
    return { title, status: "held", elapsedMs: 0 };
  } catch (error) {
    return { title, status: "broken", why: (error as Error).message.split("\n")[0]!, elapsedMs: 0 };
  }
}

function skipped(title: string, why: string): CaseResult {
  return { title, status: "left out", why, elapsedMs: 0 };
}

async function exitsWithZero(program: string): Promise<boolean> {
  const path = resolve(program);
  const signal = AbortSignal.timeout(CASE_TIMEOUT_MS);
  return (await (await createOs()).exec([path], { cwd: dirname(path), signal })).status === 0;
}

async function runHelper(program: string, name: string): Promise<void> {
  if (!await exitsWithZero(program)) throw new Error(`--${name} ${program} did not exit with status 0`);
}
