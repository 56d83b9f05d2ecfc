/**
 * Which files of `tests/e2e/agents` run under `deno.exe`.
 *
 * @module
 */

/** The files that can't, with the reasons. */
const LINUX_ONLY: Readonly<Record<string, string>> = {
  docs_commands: "the commands of the documents are lines of sh",
  examples: "its drop-ins are for Linux",
  explain: "it hides the program ip, which Windows does not need",
  freeze: "its service is started by sh; service_test.ts has a restart under a freeze",
  history_hanging_disk: "its disk is a FIFO",
  no_power: "its stop script ignores signals",
  ownership: "it sets modes of files; inside/files_test.ts has access lists",
  pause: "Windows has no SIGSTOP; attacks_test.ts suspends the agent",
  restart: "it ends agents by SIGTERM; service_test.ts types the command",
  self_fencing: "its stop script ignores signals; attacks_test.ts tests self-fencing on Windows",
  unread_output: "it needs sh to fill and close the output",
};

/** The files that run without `--all`. */
const QUICK = ["cli", "drop_in_permissions", "exit_status", "status", "witness_command"];

/** Returns their paths in the repository. A new file is among all of them until it has a reason above. */
export function e2eFiles(all: boolean): string[] {
  const names = [...Deno.readDirSync(new URL("../../e2e/agents", import.meta.url))]
    .flatMap(({ name }) => /^(.*)_test\.ts$/.exec(name)?.[1] ?? []);
  return (all ? names.filter((name) => !(name in LINUX_ONLY)) : QUICK).map((name) => `tests/e2e/agents/${name}_test.ts`)
    .sort();
}
