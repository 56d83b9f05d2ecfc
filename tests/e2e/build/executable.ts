/**
 * The executable under test: the one that `BATON_EXECUTABLE` names, or else one that is built once for all tests, with
 * a runtime downloaded from the package registries.
 *
 * @module
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { EXECUTABLE } from "../../kit/baton.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

const TRIAL = ["--runtime", "registry", "--target", "linux-x64"];

/** An executable, with a function that removes its build files. */
export interface Built {
  path: string;
  /** The output of the build. */
  printed: string;
  remove(): Promise<void>;
}

/** Builds the executable. The downloads are cached, so that only the first build on a machine takes minutes. */
export async function buildExecutable(): Promise<Built> {
  if (EXECUTABLE !== undefined) return { path: EXECUTABLE, printed: "", remove: () => Promise.resolve() };
  const out = await Deno.makeTempDir({ prefix: "baton-built-" });
  const remove = () => Deno.remove(out, { recursive: true });
  try {
    const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "-q", join(ROOT, "packaging", "build.ts"), ...TRIAL, "--out", out],
      env: { NO_COLOR: "1" },
      stdin: "null",
    }).output();
    const decoder = new TextDecoder();
    assert.equal(code, 0, decoder.decode(stderr));
    return { path: join(out, "baton-linux-x64"), printed: decoder.decode(stdout), remove };
  } catch (error) {
    await remove();
    throw error;
  }
}

/** The result of a run of the executable. */
export interface Answer {
  status: number;
  out: string;
  err: string;
}

/** Runs the executable in `cwd` without this process's environment, as on a bare server. */
export async function runBare(executable: string, args: string[], cwd: string): Promise<Answer> {
  const output = await new Deno.Command(executable, {
    args,
    cwd,
    env: { PATH: "/usr/bin:/bin", HOME: "", NO_COLOR: "1" },
    clearEnv: true,
    stdin: "null",
  }).output();
  const decoder = new TextDecoder();
  return { status: output.code, out: decoder.decode(output.stdout), err: decoder.decode(output.stderr) };
}
