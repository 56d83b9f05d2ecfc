/**
 * `baton setup`: the wizard of the guide in a browser. It is no part of the agent, because a new cluster has none, and
 * because an agent shows its file to nobody.
 *
 * @module
 */
import { builtIns } from "../../../plugins/mod.ts";
import { jsonSchema } from "../../config/json_schema.ts";
import { setupRoutes, type SetupStart } from "./routes.ts";
import { type Command, printFolded, UsageError, WorkError } from "../../cli/command.ts";
import { configPath } from "../../cli/config_file.ts";
import { CONFIG_HELP, readOptions } from "../../cli/options.ts";
import { printResult } from "../../cli/result.ts";
import { onSignals } from "../../cli/signals.ts";
import { describeFailure } from "../../cli/failure.ts";
import { Draft } from "./draft.ts";
import { valuesIn } from "../../config/edited_text.ts";

/** `baton setup`. */
export const setup: Command = {
  help: `baton setup [-c FILE [--url URL]] [--server NAME] [--port N] [--json]

Prints the address of a page with a form for each key of cluster.yaml. The page
shows mistakes and the findings of \`baton check --here\` beside their fields. At
the end it writes a new file with its key, or shows the changes of an existing
one and applies them to all servers. Then the command ends.

The page is only on 127.0.0.1. From another machine use ssh -L N:127.0.0.1:N.
Its address contains a secret: with it, anybody can change the cluster.

${CONFIG_HELP}
  --url URL          the agent that applies it, if not that of the file
  --server NAME      which server this is; default: by host name and address
  --port N           the port of the page; default: any free one
  --json             print the address as JSON

Exit status: 0 written or applied, 1 ended before that, 2 usage error.`,
  options: { string: ["config", "url", "server", "port"] },

  async run(argv) {
    const options = readOptions("setup", argv, setup.options);
    const port = Number(options.string("port") ?? 0);
    if (!Number.isInteger(port) || port < 0 || port > 65_535) throw new UsageError("--port: give a number up to 65535");
    const path = options.string("config") ?? await configPath(undefined).catch(() => "cluster.yaml");
    const draft = await Draft.open(path, options);
    const secret = crypto.getRandomValues(new Uint8Array(24)).toHex();
    const ended = Promise.withResolvers<string | undefined>();
    const app = setupRoutes({
      draft,
      start: await startOf(draft),
      secret,
      finished: ended.resolve,
      wordsOf: (thrown) => describeFailure(thrown).text,
    });
    const server = listen(port, app.fetch);
    const ignore = onSignals(() => ended.resolve(undefined));
    const url = `http://127.0.0.1:${server.addr.port}/setup#${secret}`;
    printResult(options, { url }, () => `Open this in a browser; Ctrl-C ends it without a change:\n${url}`);
    const done = await ended.promise;
    ignore();
    await server.shutdown();
    if (done !== undefined && !options.boolean("json")) printFolded(done);
    return done === undefined ? 1 : 0;
  },
};

async function startOf({ path, base }: Draft): Promise<SetupStart> {
  try {
    return { schema: await jsonSchema(builtIns), path, isNew: base === null, values: valuesIn(base ?? "") };
  } catch {
    throw new UsageError(`${path} is not YAML, so it can't fill the forms; baton check shows where`);
  }
}

function listen(
  port: number,
  answer: (request: Request) => Response | Promise<Response>,
): Deno.HttpServer<Deno.NetAddr> {
  try {
    return Deno.serve({ hostname: "127.0.0.1", port, onListen: () => {} }, answer);
  } catch (error) {
    throw new WorkError(`the page can't listen on port ${port} (${(error as Error).message}); name another --port`);
  }
}
