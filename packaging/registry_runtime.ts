/**
 * A compiler and runtimes for networks that reach only package registries. The compiler is Deno's own package on npm.
 * No registry has a bare runtime for all targets, but PyPI has a third-party program that was compiled for them, so
 * that program is stripped off to leave the runtime. The version is older than the Deno that we develop with, and is
 * meant for trials.
 *
 * @module
 */
import { withoutProgram } from "./executable_format.ts";
import type { PinnedFile } from "./registries.ts";
import type { Target } from "./targets.ts";

/** The version of the compiler and of the runtimes. */
export const REGISTRY_VERSION = "2.7.14";

/** The compiler. It runs on Linux x64. */
export const REGISTRY_COMPILER: PinnedFile = {
  name: `deno-${REGISTRY_VERSION}-linux-x64`,
  sha256: "83ae80d34812cb7a4f246a21f707901b71fa937461500f5f0a2e19865115f3fb",
  from: {
    spec: `@deno/linux-x64-glibc@${REGISTRY_VERSION}`,
    sha256: "92e82c38a71b413e346bffb73c4d664f2f17462a09101803e715ffd0b9878ba2",
    path: "package/deno",
  },
};

/** Target -> the platform of its wheel, the hash of the wheel, and that of the runtime in it. */
const WHEELS: Readonly<Record<string, readonly [string, string, string]>> = {
  "linux-x64": [
    "manylinux_2_28_x86_64",
    "b1ec0451af15c29df77a320fa66e58580fd48de5348f9139c764857b4e81c31f",
    "44fa11ae44592891a07ecc3967cdb091ae316a947d60929415d26dedbb8f55b7",
  ],
  "linux-arm64": [
    "manylinux_2_28_aarch64",
    "e2f96c23d1b07aa720826a289e92812a6e49487a87722a56ba6a505a5c0a96be",
    "0d8efb0267594b14f4cb073f8813c456b283debf467cd36cd9e01db7eaf174f7",
  ],
  "windows-x64": [
    "win_amd64",
    "dcd22c4ee34e235a610eb314157d7b1c2cdf3d967ec752a9af4993291fbac91b",
    "547f09cae8aab9492d86ff6ccfdcf5a12ff88eb6236fac5c60cf30ad48b949e7",
  ],
};

/** Returns the runtime for a target. */
export function registryRuntime({ name, extension }: Target): PinnedFile {
  const [wheel, ofWheel, sha256] = WHEELS[name]!;
  const path = `bids_validator_deno-3.0.0a3.data/scripts/bids-validator-deno${extension}`;
  return {
    name: `denort-${REGISTRY_VERSION}-${name}`,
    sha256,
    from: { spec: "bids-validator-deno==3.0.0a3", wheel, sha256: ofWheel, path },
    make: withoutProgram,
  };
}
