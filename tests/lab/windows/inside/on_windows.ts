/**
 * Helpers for the tests in this directory, which run on Windows itself, beside `tool.exe`.
 *
 * @module
 */
import { WindowsOs } from "../../../../core/os/windows/mod.ts";

/** The system under test. */
export const os = new WindowsOs();
/** A signal that never aborts. */
export const signal = new AbortController().signal;

/**
 * Registers a test that gets an empty directory. Libraries and the job objects that track processes stay open on
 * purpose.
 */
export function test(name: string, body: (directory: string) => Promise<void>): void {
  Deno.test(name, { sanitizeResources: false, sanitizeOps: false }, async () => await body(await Deno.makeTempDir()));
}

/** True in the Wine lab, which has its own adapters and drives, but can't change addresses or restart a service. */
export const IS_WINE = Deno.env.has("BATON_WINE");

/** Registers a test that needs the Wine lab. */
export function wineTest(name: string, body: (directory: string) => Promise<void>): void {
  if (IS_WINE) test(`under Wine: ${name}`, body);
}

/** Returns false on real Windows. Under Wine, prints what can't be tested. */
export function wineLacks(feature: string): boolean {
  if (IS_WINE) console.log(`figure: not tested, because Wine lacks ${feature}`);
  return IS_WINE;
}
