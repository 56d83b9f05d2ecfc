import { dirname } from "node:path";
import { syncDirectory } from "../base/synced_files.ts";
import { FAULT_CODES } from "../base/fault.ts";
import {
  hashesPath,
  hashOf,
  isToken,
  newToken,
  readHashes,
  type TokenHashes,
  type TokenRight,
} from "../http/tokens.ts";
import { type Command, printToStderr, UsageError, WorkError } from "./command.ts";
import { openConfig } from "./config_file.ts";
import { CONFIG_HELP, JSON_HELP, readOptions } from "./options.ts";
import { printResult } from "./result.ts";
import { rename } from "../base/held_files.ts";
import { writePrivate } from "../base/private_files.ts";

/** The maximum number of characters read from standard input. */
const MAX_INPUT = 1_024;

const ACCESS = { view: "read-only", operate: "read-write" } as const;

/** `baton token`. */
export const token: Command = {
  help: `baton token view|operate [-c FILE] [--stdin | --remove] [--json]

Creates and prints a token for the API of this server's agent. A \`view\` token
allows read-only access; an \`operate\` token also allows operations. The previous
token of the same kind stops working within seconds. The server stores only a
hash of the token, so save the token where you will use it.

Programs send the token as \`Authorization: Bearer TOKEN\`. Baton commands read it
from the environment variable BATON_TOKEN:

  BATON_TOKEN=$(cat token) baton status --url https://server1:7712

  --stdin            read an existing token from standard input, so that another
                     server's token also works on this server
  --remove           revoke the token without creating a new one
${CONFIG_HELP}
${JSON_HELP}

Commands on this server need no token if they run as root or the agent's user.`,
  options: {
    string: ["config"],
    boolean: ["stdin", "remove"],
    args: ["view|operate"],
  },

  async run(argv) {
    const options = readOptions("token", argv, token.options);
    const right = options.args[0]!;
    if (right !== "view" && right !== "operate") {
      throw new UsageError(`unknown kind of token ${right}; use baton token view or baton token operate`);
    }
    if (options.boolean("stdin") && options.boolean("remove")) {
      throw new UsageError("baton token takes --stdin or --remove, not both");
    }
    const { stateDir } = await openConfig(options.string("config"));
    if (options.boolean("remove")) {
      await save(stateDir, right, undefined);
      const text = `the ${ACCESS[right]} API token was revoked, and stops working within seconds`;
      printResult(options, { right, token: null, text }, () => text);
      return 0;
    }
    const text = options.boolean("stdin") ? await readToken(right) : newToken(right);
    await save(stateDir, right, text);
    const works = `the ${ACCESS[right]} API token becomes valid within seconds`;
    // A user who supplied the token does not need it printed.
    if (options.boolean("stdin")) printResult(options, { right, text: works }, () => works);
    else {
      printResult(options, { right, token: text, text: works }, () => text);
      printToStderr("the token becomes valid within seconds; this server stores only its hash");
    }
    return 0;
  },
};

async function readToken(right: TokenRight): Promise<string> {
  let text = "";
  for await (const part of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
    text += part;
    if (text.length > MAX_INPUT) break;
  }
  if (isToken(text.trim(), right)) return text.trim();
  throw new UsageError(
    `standard input does not contain a ${ACCESS[right]} API token; to create one, run \`baton token ${right}\``,
  );
}

/**
 * Stores the token's hash, replacing the file atomically. Root may do this for an agent that runs under another
 * account.
 */
async function save(stateDir: string, right: TokenRight, text: string | undefined): Promise<void> {
  const path = hashesPath(stateDir);
  const tempPath = `${path}.${crypto.randomUUID()}`;
  // A damaged file is replaced.
  const hashes: TokenHashes = await readHashes(stateDir).catch(() => ({}));
  try {
    const owner = await Deno.stat(dirname(path));
    await writePrivate(tempPath, JSON.stringify({ ...hashes, [right]: text === undefined ? undefined : hashOf(text) }));
    if (Deno.build.os !== "windows") await Deno.chown(tempPath, owner.uid, owner.gid);
    await rename(tempPath, path);
    await syncDirectory(dirname(path));
  } catch (error) {
    await Deno.remove(tempPath).catch(() => {});
    throw new WorkError(
      `cannot write to the state directory ${stateDir} (${(error as Error).message}); check that the agent has run ` +
        "on this server before, and run the command as root or as the agent's user",
      FAULT_CODES.stateDirectory,
    );
  }
}
