import { fenceCases, fenceDeclaration, type FenceSubject as Subject } from "../../../core/plugin/conformance/fence.ts";
import type { PluginOf } from "../../../core/plugin/registry.ts";
import { register } from "./register.ts";

/** A fence type under test, in an environment that supports every test hook. */
export type FenceSubject = Required<Subject>;

/** Registers the tests that every fence type passes. */
export function fenceSuite(type: string, plugin: PluginOf<"fence">, create: () => Promise<FenceSubject>): void {
  register<Subject>(`fence ${type}`, fenceCases(plugin), create);

  Deno.test(`fence ${type}: its default interval and timeout are at least a minute`, () => {
    fenceDeclaration(plugin);
  });
}
