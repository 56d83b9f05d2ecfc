/**
 * `baton help`: describes the commands, one command, or a type of `cluster.yaml`.
 *
 * @module
 */
import { nearest } from "../base/nearest.ts";
import { type Command, type Task, UsageError } from "./command.ts";
import { dropInsPath } from "./config_file.ts";
import { typeHelp, typeNames } from "./help_type.ts";
import { CONFIG_HELP, JSON_HELP, readOptions } from "./options.ts";
import { printResult } from "./result.ts";

/** The commands that a new user needs, in the order of use. */
const FIRST_STEPS = ["init", "check", "install", "status", "move", "why"];

/** Returns the list of all commands, starting with those for new users. */
export function overview(tasks: readonly Task[]): string {
  const all = tasks.flatMap(({ commands }) => commands);
  const first = FIRST_STEPS.flatMap((step) => all.filter(({ name }) => name === step));
  const others = tasks.map(({ title, commands }) => ({
    title,
    commands: commands.filter((one) => !first.includes(one)),
  }));
  return [
    "baton: high availability for services on EC2",
    ...[{ title: "Get started", commands: first }, ...others].flatMap(({ title, commands }) => [
      "",
      `${title}:`,
      ...commands.map(({ name, summary }) => `  baton ${name.padEnd(15)} ${summary}`),
    ]),
    "",
    "Run baton help COMMAND for a command's options, or baton help TYPE for a type",
    "in cluster.yaml, such as aws-vip. With --json, every command prints its result",
    "or error as JSON. Exit status, unless a command's help says otherwise:",
    "0 success, 1 failure, 2 usage error.",
  ].join("\n");
}

/** Creates the command. `tasks` is a parameter because this command is itself listed in one of them. */
export function helpCommand(tasks: readonly Task[]): Command {
  const options = { string: ["config"], args: ["NAME?"] };
  return {
    help: `baton help [COMMAND | TYPE] [-c FILE] [--json]

Shows help for a command, or the options and defaults of a resource, monitor,
quorum or fence type. This includes drop-in plugins: the files plugins/NAME.ts
next to cluster.yaml.

${CONFIG_HELP}
${JSON_HELP}`,
    options,

    async run(argv) {
      const given = readOptions("help", argv, options);
      const name = given.args[0];
      if (name === undefined) {
        const listed = tasks.map(({ title, commands }) => ({
          title,
          commands: commands.map(({ name, summary }) => ({ name, summary })),
        }));
        printResult(given, { tasks: listed }, () => overview(tasks));
        return 0;
      }
      const commands = tasks.flatMap((task) => task.commands);
      const command = await commands.find((each) => each.name === name)?.load();
      const text = command?.help ?? await typeHelp(name, await dropInsPath(given.string("config")));
      if (text === undefined) {
        const suggestion = nearest(name, [...commands.map((each) => each.name), ...typeNames()]);
        throw new UsageError(
          `there is no command or type ${name}${
            suggestion ? `; did you mean ${suggestion}?` : ""
          } (see baton help; the ` +
            `types are ${typeNames().join(", ")}, and the drop-in plugins in plugins/)`,
        );
      }
      printResult(given, { name, help: text }, () => text);
      return 0;
    },
  };
}
