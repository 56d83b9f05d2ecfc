/** Builds `baton.exe`, and runs each test file beside a Windows of its own. */
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { cached, type PinnedFile } from "../../../packaging/registries.ts";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { BUILD_MS } from "../../kit/cache.ts";
import { run } from "../../kit/commands.ts";
import { runTestFiles } from "../../kit/test_counts.ts";
import { ensureTools, whyUnsupported } from "../../kit/tools.ts";
import { e2eFiles } from "./e2e_files.ts";
import { inRoot, WINE_CRASHED, wineRoot } from "./lab/root.ts";
import { inDirectory } from "../../kit/directory.ts";

const HERE = fileURLToPath(new URL(".", import.meta.url));
const REPOSITORY = join(HERE, "../../..");
/** Longer than any test file takes. In milliseconds. */
const FILE_MS = 30 * 60_000;

const DENO_EXE: PinnedFile = {
  name: "deno-2.9.6-windows-x64",
  sha256: "2ff9493dfa356be2975f477025ea770088e9e9cb2c83d983236d13561b96b7a6",
  from: {
    spec: "@deno/win32-x64@2.9.6",
    sha256: "559b622e642210e0f0af0e4581953a0a9679a21968a57b7dc8a1b1a91d09b67f",
    path: "package/deno.exe",
  },
};

const USAGE = `deno task suite tests/lab/windows [--all] [--only TEXT] [--kills N] [--jobs N]
                                  [--programs FOLDER]
deno task suite tests/lab/windows --endure MINUTES

Runs baton.exe under Wine, alone and in clusters with Linux. Needs Linux x64 and
root; builds a Debian with Wine once for each recipe (~/.cache/baton-lab).

  --all              with the whole demo, and all files of tests/e2e/agents
                     that need nothing of Linux; takes half an hour
  --only TEXT        only test files with this text in their name
  --kills N          how often the agent is killed at a drawn moment; default 8
  --jobs N           how many test files run at once; default 2
  --endure MINUTES   instead: carry a group at timing: fast, under load
  --programs FOLDER  the results of deno task build; default: build them

Exit status: 0 all passed, 1 not all, 2 usage error.`;

const options = taskOptions(USAGE, {
  all: { type: "boolean", default: false },
  only: { type: "string", default: "" },
  kills: { type: "string", default: "8" },
  jobs: { type: "string", default: "2" },
  endure: { type: "string" },
  programs: { type: "string" },
});

async function runFiles(files: readonly string[], programs: string): Promise<number> {
  const root = await wineRoot();
  await Deno.copyFile(await cached(DENO_EXE, console.log), join(programs, "deno.exe"));
  // deno.exe has no network, and needs the native packages for Windows that the lock file lists.
  const install = [Deno.execPath(), "install", "--quiet", "--os=win32", "--arch=x64"];
  await run(["env", "-C", REPOSITORY, ...install], undefined, BUILD_MS);
  const { denoDir } = JSON.parse(await run([Deno.execPath(), "info", "--json"]));
  const directories = [REPOSITORY, programs, denoDir, dirname(Deno.execPath())];
  const env = {
    PATH: "/usr/sbin:/usr/bin:/sbin:/bin",
    DENO_DIR: denoDir,
    BATON_PROGRAMS: programs,
    BATON_MINUTES: options.endure ?? "",
    BATON_ALL: String(options.all),
    BATON_KILLS: options.kills,
    NO_COLOR: "1",
  };
  const runOnce = async (file: string) => {
    const how = file.startsWith("tests/e2e/agents/")
      ? ["run", "-A", join(HERE, "e2e.ts"), file]
      : ["test", "-A", "--no-check", join(HERE, file)];
    const test = ["env", "-C", REPOSITORY, Deno.execPath(), ...how];
    const limit = ["--foreground", "--signal=KILL", String(FILE_MS / 1_000)];
    const ran = await new Deno.Command("timeout", {
      args: [...limit, ...inRoot(root, directories, test)],
      env,
      clearEnv: true,
    }).output();
    const out = [ran.stdout, ran.stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
    return { code: ran.code, out };
  };
  return await runTestFiles(files, Number(options.jobs), async (file) => {
    const ran = await runOnce(file);
    if (!ran.out.includes(WINE_CRASHED)) return ran;
    console.log(`figure: ${file}: ${WINE_CRASHED}, so the file runs once more`);
    return await runOnce(file);
  }, (file) => file === "demo_test.ts");
}

function wantedFiles(): string[] {
  if (options.endure !== undefined) return ["endurance.ts"];
  return [...Deno.readDirSync(HERE)].map(({ name }) => name).sort().concat(e2eFiles(options.all))
    .filter((name) => name.endsWith("_test.ts") && name.includes(options.only));
}

async function main(): Promise<number> {
  const files = wantedFiles();
  const wrong = whyUnsupported() ??
    (files.length === 0 ? `no test file has "${options.only}" in its name` : undefined) ??
    (/^(?:[1-9]|1\d|20)$/.test(options.endure ?? "1") ? undefined : "--endure is a whole number from 1 to 20") ??
    (/^[1-9]$/.test(options.jobs) ? undefined : "--jobs is a whole number from 1 to 9") ??
    (/^[1-9]\d?$/.test(options.kills) ? undefined : "--kills is a whole number from 1 to 99");
  if (wrong !== undefined) {
    console.error(wrong);
    return 2;
  }
  await ensureTools({ mmdebstrap: "mmdebstrap" });
  if (options.programs !== undefined) return await runFiles(files, await Deno.realPath(options.programs));
  return await inDirectory(async (programs) => {
    const wanted = ["--runtime=registry", "--target=windows-x64", "--target=linux-x64", `--out=${programs}`];
    await run([Deno.execPath(), "run", "-A", join(REPOSITORY, "packaging/build.ts"), ...wanted], undefined, BUILD_MS);
    return await runFiles(files, programs);
  });
}

Deno.exit(await main());
