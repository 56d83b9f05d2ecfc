/**
 * Selects the operating system that this program runs on.
 *
 * @module
 */
import { resolve } from "node:path";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { LinuxOs } from "./linux/mod.ts";
import type { Os } from "./os.ts";

/** The environment variable that names the directory of a simulated machine. */
export const SANDBOX_VARIABLE = "BATON_SANDBOX";

/**
 * Returns the simulated machine that the environment names, or else the real one. On Linux, the other implementations
 * are never loaded.
 */
export async function createOs(
  env: Readonly<Record<string, string | undefined>> = Deno.env.toObject(),
  platform: typeof Deno.build.os = Deno.build.os,
): Promise<Os> {
  const machine = env[SANDBOX_VARIABLE];
  if (machine !== undefined && machine !== "") {
    return new (await import("./simulated/mod.ts")).SimulatedOs(resolve(machine));
  }
  if (platform === "linux") return new LinuxOs();
  if (platform === "windows") return new (await import("./windows/mod.ts")).WindowsOs();
  throw new Fault(FAULT_CODES.internal, `Baton does not run on ${platform}`, {
    symptom: "system-unsupported",
    remedy: `use Linux or Windows, or set ${SANDBOX_VARIABLE} to the directory of a simulated machine`,
  });
}
