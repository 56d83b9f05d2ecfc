/** Runs the shell completion scripts in the real shells. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { main } from "../../../../core/app/main.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { lacks, succeeds } from "../../../kit/needs.ts";

const ROOT = fileURLToPath(new URL("../../../..", import.meta.url));
const FILE = `cluster: c
servers: { server1: { interconnect: 10.0.0.1 }, server2: { interconnect: 10.0.0.2 } }
groups: { orders: {}, billing: {} }
monitors: { web: {} }
oops: this file is not valid
`;

/** For each shell, a script that completes one command line without a terminal. `words` are already quoted. */
const SHELLS: Readonly<Record<string, (script: string, words: string, count: number) => string>> = {
  bash: (script, words, count) =>
    `source ${script}; COMP_WORDS=(baton ${words}); COMP_CWORD=${count}; _baton; printf '%s\\n' "\${COMPREPLY[@]}"`,
  // The functions that show candidates need a line editor.
  zsh: (script, words, count) =>
    `compdef() { :; }; _describe() { print -l -- "\${(@P)2}"; }; _files() { :; }; source ${script}; ` +
    `words=(baton ${words}); CURRENT=${count + 1}; _baton`,
  fish: (script, words) => `source ${script}; complete -C "baton ${words.replace('""', "")}"`,
  // If the last word is empty, the cursor is after the space.
  powershell: (script, words) =>
    `. ${script}; $line = 'baton ${words.replace('""', "")}'; ` +
    "(TabExpansion2 $line $line.Length).CompletionMatches | ForEach-Object CompletionText",
};
/** The executable of a shell, where it differs from the shell's name. */
const PROGRAMS: Readonly<Record<string, string>> = { powershell: "pwsh" };
/**
 * The shells whose completion function expands file names itself, with the expected result. The others leave it to the
 * shell.
 */
const FILES: Readonly<Record<string, string>> = { fish: "cluster.yaml", powershell: "./cluster.yaml" };

async function output(program: string, args: string[], env: Record<string, string>, cwd: string): Promise<string> {
  const { stdout, stderr } = await new Deno.Command(program, { args, env, cwd }).output();
  assert.equal(new TextDecoder().decode(stderr), "");
  return new TextDecoder().decode(stdout);
}

for (const [shell, complete] of Object.entries(SHELLS)) {
  const program = PROGRAMS[shell] ?? shell;
  const here = await succeeds(program, "-c", "exit 0");
  Deno.test({
    name: `completion in ${shell}: commands, groups and servers of a file, options, and files where a file is meant`,
    ignore: lacks(`completion in ${shell}`, program, here),
    fn: () =>
      inDirectory(async (directory) => {
        await Deno.writeTextFile(join(directory, "cluster.yaml"), FILE);
        const baton = join(directory, "baton");
        await Deno.writeTextFile(
          baton,
          // The shells get an empty home directory, in which Deno would download all packages again.
          `#!/bin/sh\nHOME="${
            Deno.env.get("HOME")
          }" exec "${Deno.execPath()}" run -A -q --no-check "${ROOT}/main.ts" "$@"\n`,
        );
        await Deno.chmod(baton, 0o755);
        // PowerShell requires this extension.
        const script = join(directory, "script.ps1");
        const env = { PATH: `${directory}:${Deno.env.get("PATH")}`, HOME: directory };
        await Deno.writeTextFile(script, await output(baton, ["completion", shell], env, directory));
        const of = async (...words: string[]) => {
          const text = complete(script, words.map((word) => word === "" ? '""' : word).join(" "), words.length);
          return (await output(program, ["-c", text], env, directory)).trim().split("\n").map((line) =>
            line.split(/[\t:]/)[0]!
          );
        };
        assert.deepEqual(await of("dra"), ["drain"]);
        assert.deepEqual((await of("move", "")).sort(), ["billing", "orders"]);
        assert.deepEqual((await of("move", "orders", "")).sort(), ["server1", "server2"]);
        assert.deepEqual(await of("suspend", "w"), ["web"]);
        assert.deepEqual(await of("drain", "server1", "--f"), ["--force"]);
        assert.deepEqual(await of("apply", "clu"), [FILES[shell] ?? ""]);
      }),
  });
}

Deno.test("completion: an unknown shell is rejected with the list of supported ones", async () => {
  const printed: string[] = [];
  const { error } = console;
  console.error = (text: string) => void printed.push(text);
  try {
    assert.equal(await main(["completion", "powershel"]), 2);
  } finally {
    console.error = error;
  }
  assert.match(printed.join("\n"), /bash, zsh, fish, powershell; did you mean powershell/);
});
