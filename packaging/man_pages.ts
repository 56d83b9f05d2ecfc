/**
 * Makes the manual pages from the help texts, so that there is one source: `baton(1)`, and `baton-NAME(1)` for each
 * command.
 *
 * @module
 */
import { join } from "node:path";
import type { Task } from "../core/cli/command.ts";

/** Writes the pages into `directory`. Returns their names. */
export async function writeManPages(directory: string, tasks: readonly Task[], version: string): Promise<string[]> {
  await Deno.mkdir(directory, { recursive: true });
  const pages = new Map([["baton.1", overviewPage(tasks, version)]]);
  for (const { name, summary, load } of tasks.flatMap(({ commands }) => commands)) {
    pages.set(`baton-${name}.1`, commandPage(name, summary, (await load()).help, version));
  }
  for (const [name, text] of pages) await Deno.writeTextFile(join(directory, name), text);
  return [...pages.keys()];
}

function overviewPage(tasks: readonly Task[], version: string): string {
  return [
    head("baton", version, "high availability for services on EC2"),
    ".SH SYNOPSIS",
    ".B baton",
    ".I COMMAND",
    "[...]",
    ...tasks.flatMap(({ title, commands }) => [
      `.SH ${escaped(title.toUpperCase())}`,
      ...commands.flatMap(({ name, summary }) => [".TP", `.BR baton\\-${escaped(name)} (1)`, escaped(summary)]),
    ]),
    ".SH OPTIONS",
    ".TP",
    ".B \\-\\-json",
    "Print the result, or the error, as JSON. Every command accepts this option.",
    ".SH EXIT STATUS",
    "0 success, 1 failure, 2 usage error, unless the command's manual page states otherwise.",
    ".SH FILES",
    ".I ./cluster.yaml",
    "or",
    ".I /etc/baton/cluster.yaml",
    "",
  ].join("\n");
}

function commandPage(name: string, summary: string, help: string, version: string): string {
  const [synopsis = "", ...rest] = help.split("\n\n");
  return [
    head(`baton-${name}`, version, summary),
    ".SH SYNOPSIS",
    verbatim(synopsis),
    ".SH DESCRIPTION",
    verbatim(rest.join("\n\n")),
    ".SH SEE ALSO",
    ".BR baton (1)",
    "",
  ].join("\n");
}

function head(name: string, version: string, summary: string): string {
  return `.TH ${name.toUpperCase()} 1 "" "Baton ${version}"\n.SH NAME\n${escaped(name)} \\- ${escaped(summary)}`;
}

/** Returns roff that preserves the lines and columns of a text. */
function verbatim(text: string): string {
  return [".nf", ...text.split("\n").map(escaped), ".fi"].join("\n");
}

/** Escapes what roff would interpret: backslashes, dashes, and dots and quotes that begin a line. */
function escaped(line: string): string {
  return line.replaceAll("\\", "\\e").replaceAll("-", "\\-").replace(/^(?=[.'])/, "\\&");
}
