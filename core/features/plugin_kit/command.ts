/**
 * `baton plugin`: commands for authors of plugins.
 *
 * @module
 */
import { nearest } from "../../base/nearest.ts";
import { type Command, UsageError } from "../../cli/command.ts";
import { CONFIG_HELP } from "../../cli/options.ts";

/** Loaded on demand, because only these commands need the suites and templates. */
const PARTS: Readonly<Record<string, (argv: string[]) => Promise<number>>> = {
  new: async (argv) => await (await import("./new.ts")).newPlugin(argv),
  test: async (argv) => await (await import("./test.ts")).testPlugin(argv),
  list: async (argv) => await (await import("./list.ts")).listPlugins(argv),
  types: async (argv) => await (await import("./new.ts")).writeTypes(argv),
};

/** The command. */
export const plugin: Command = {
  help: `baton plugin new NAME [--kind monitor|resource|quorum|fence] [--dir plugins]
baton plugin new NAME.sh|NAME.py|NAME.ps1|NAME.bat [--dir plugins]
baton plugin test FILE [--option NAME=VALUE]... [--allow run=PROGRAM,...]...
                  [--server NAME] [--json]
baton plugin test FILE --conformance [--active P] [--break P] [--restore P]
                  [--hide P] [--hang P] [--option ...]
baton plugin list [-c FILE] [--ocf] [--json]
baton plugin types [--dir plugins]

new    writes a plugin that works, its test, and the types of the contract
       (baton-plugin.d.ts). With an extension, it writes a monitor script.
test   runs the plugin once as an agent would: in its own process, with its
       permissions and its deadline. It shows result, time and log. A resource
       is really activated and deactivated, each twice. A fence is only asked
       whether it is ready.
test --conformance
       runs the tests that the built-in types pass. Some of them need a program
       of yours that looks at the outside world or breaks it (status 0: done).
       Without the program they are left out.
list   shows every type that cluster.yaml can name: the built-in ones, and the
       files in plugins/ beside it. --ocf adds the OCF agents installed here.
types  writes only the types of the contract.

  --kind KIND        kind of the new plugin; default: monitor
  --dir FOLDER       folder of the new files; default: plugins
  --option N=V       an option as in cluster.yaml; lists and maps with commas
  --allow N=LIST     as plugins.TYPE.allow in cluster.yaml: net, run, read or
                     env, with names, all or none
  --server NAME      name of the server, for the plugin; default: server1
  --active PROGRAM   ends with 0 when the resource is active here
  --break PROGRAM    breaks what the monitor watches
  --restore PROGRAM  repairs it after each case
  --hide PROGRAM     makes it impossible to find out
  --hang PROGRAM     makes a call hang
${CONFIG_HELP}
  --json             print JSON

Exit status: 0 success, 1 the plugin fails, 2 usage error, or the file can't be
used.`,
  options: {
    string: ["kind", "dir", "server", "active", "break", "restore", "hide", "hang", "config"],
    boolean: ["conformance", "ocf"],
    list: ["option", "allow"],
    args: ["new|test|list|types", "FILE?"],
  },

  async run([part = "", ...rest]) {
    const work = Object.hasOwn(PARTS, part) ? PARTS[part] : undefined;
    if (work !== undefined) return await work(rest);
    const names = Object.keys(PARTS);
    const meant = nearest(part, names);
    throw new UsageError(
      `baton plugin needs one of ${names.join(", ")}${meant ? `; did you mean ${meant}?` : ""} (see baton help plugin)`,
    );
  },
};
