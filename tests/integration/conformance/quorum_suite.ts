import { checkUnderTest, tieBreakerDeclaration } from "../../../core/plugin/conformance/check.ts";
import type { TieBreakerPlugin } from "../../../core/plugin/contract.ts";
import { type CheckSubject, checkSuite, type MissingCapabilities } from "./check_suite.ts";

/** Registers the tests that every tie-breaker passes. */
export function quorumSuite(
  type: string,
  // deno-lint-ignore no-explicit-any -- option types differ from plugin to plugin
  plugin: TieBreakerPlugin<any>,
  create: () => Promise<CheckSubject>,
  without: MissingCapabilities = [],
): void {
  checkSuite(`quorum ${type}`, checkUnderTest(plugin), create, without);

  Deno.test(`quorum ${type}: declares a weak vote, and one probe ends before the next begins`, () => {
    tieBreakerDeclaration(plugin);
  });
}
