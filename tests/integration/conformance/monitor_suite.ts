import { checkUnderTest, monitorDeclaration } from "../../../core/plugin/conformance/check.ts";
import type { PluginOf } from "../../../core/plugin/registry.ts";
import { type CheckSubject, checkSuite, type MissingCapabilities } from "./check_suite.ts";

/** Registers the tests that every monitor type passes. */
export function monitorSuite(
  type: string,
  plugin: PluginOf<"monitor">,
  create: () => Promise<CheckSubject>,
  without: MissingCapabilities = [],
): void {
  checkSuite(`monitor ${type}`, checkUnderTest(plugin), create, without);

  Deno.test(`monitor ${type}: its default timing is complete, and its timeout leaves time for a check`, () => {
    monitorDeclaration(plugin);
  });
}
