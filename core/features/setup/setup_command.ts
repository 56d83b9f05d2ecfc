/**
 * `baton setup`: serves a form for editing `cluster.yaml` in a browser, the counterpart of the wizard in NEC's guide
 * (docs/guide.md). It is not part of the agent, because a new cluster has no agent, and because an agent never exposes
 * its configuration file.
 *
 * @module
 */
import { builtIns } from "../../../plugins/mod.ts";
import { jsonSchema } from "../../config/json_schema.ts";
import { setupRoutes, type SetupStart } from "./routes.ts";
import { type Command, printWrapped, UsageError, WorkError } from "../../cli/command.ts";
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

Serves a web page with a form for editing cluster.yaml, and prints its URL. The
page shows validation errors and the findings of \`baton check --here\` next to
the affected fields. When you finish, the command writes a new cluster.yaml and
cluster key, or, for an existing configuration, shows the changes and applies
them to all servers. The command then exits.

The page is served only on 127.0.0.1. To open it from another machine, use
ssh -L N:127.0.0.1:N. The URL contains a secret: anyone who has it can change
the cluster.

${CONFIG_HELP}
  --url URL          status endpoint of the agent that applies the changes;
                     default: the endpoint in cluster.yaml
  --server NAME      which server in cluster.yaml this machine is; default:
                     detected from its host name and addresses
  --port N           port to serve the page on; default: any free port
  --json             print the URL as JSON

Exit status: 0 written or applied, 1 exited without saving, 2 usage error.`,
  options: { string: ["config", "url", "server", "port"] },

  async run(argv) {
    const options = readOptions("setup", argv, setup.options);
    const port = Number(options.string("port") ?? 0);
    if (!Number.isInteger(port) || port < 0 || port > 65_535) {
      throw new UsageError("--port: must be a number from 0 to 65535");
    }
    const path = options.string("config") ?? await configPath(undefined).catch(() => "cluster.yaml");
    const draft = await Draft.open(path, options);
    const secret = crypto.getRandomValues(new Uint8Array(24)).toHex();
    const ended = Promise.withResolvers<string | undefined>();
    const app = setupRoutes({
      draft,
      start: await startOf(draft),
      secret,
      finished: ended.resolve,
      errorMessageOf: (thrown) => describeFailure(thrown).text,
    });
    const server = listen(port, app.fetch);
    const stopListening = onSignals(() => ended.resolve(undefined));
    const url = `http://127.0.0.1:${server.addr.port}/setup#${secret}`;
    printResult(options, { url }, () => `Open this URL in a browser, or press Ctrl-C to exit without changes:\n${url}`);
    const done = await ended.promise;
    stopListening();
    await server.shutdown();
    if (done !== undefined && !options.boolean("json")) printWrapped(done);
    return done === undefined ? 1 : 0;
  },
};

async function startOf({ path, base }: Draft): Promise<SetupStart> {
  try {
    return { schema: await jsonSchema(builtIns), path, isNew: base === null, values: valuesIn(base ?? "") };
  } catch {
    throw new UsageError(`${path} is not valid YAML and can't be loaded; run baton check to locate the error`);
  }
}

function listen(
  port: number,
  answer: (request: Request) => Response | Promise<Response>,
): Deno.HttpServer<Deno.NetAddr> {
  try {
    return Deno.serve({ hostname: "127.0.0.1", port, onListen: () => {} }, answer);
  } catch (error) {
    throw new WorkError(`can't listen on port ${port} (${(error as Error).message}); specify another --port`);
  }
}
