import { dirname } from "node:path";
import { syncFolder } from "../base/synced_files.ts";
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

/** The longest text that is read for a token, in characters. */
const MAX_INPUT = 1_024;

/** `baton token`. */
export const token: Command = {
  help: `baton token view|operate [-c FILE] [--stdin | --remove] [--json]

Creates a token for the API of the agent on this server, and prints it. With a
token for \`view\` a program may read, with one for \`operate\` it may also carry
out operations. The former token for the same right stops working within
seconds. This server keeps only a hash, so store the token where it is used.

Programs send it as \`Authorization: Bearer TOKEN\`. The commands of Baton take it
from the variable BATON_TOKEN:

  BATON_TOKEN=$(cat token) baton status --url https://server1:7712

  --stdin            read the token from standard input, to use that of another
                     server here too
  --remove           remove the token, without a new one
${CONFIG_HELP}
${JSON_HELP}

Commands on this server need no token, if you are root or the agent's account.`,
  options: {
    string: ["config"],
    boolean: ["stdin", "remove"],
    args: ["view|operate"],
  },

  async run(argv) {
    const options = readOptions("token", argv, token.options);
    const right = options.args[0]!;
    if (right !== "view" && right !== "operate") {
      throw new UsageError(`there is no token ${right}; write baton token view, or baton token operate`);
    }
    if (options.boolean("stdin") && options.boolean("remove")) {
      throw new UsageError("baton token takes --stdin or --remove, not both");
    }
    const { stateDir } = await openConfig(options.string("config"));
    if (options.boolean("remove")) {
      await save(stateDir, right, undefined);
      const text = `the token ${right} stops working within seconds`;
      printResult(options, { right, token: null, text }, () => text);
      return 0;
    }
    const text = options.boolean("stdin") ? await readToken(right) : newToken(right);
    await save(stateDir, right, text);
    const works = `the token ${right} works within seconds`;
    // A person who has typed the token in has it already.
    if (options.boolean("stdin")) printResult(options, { right, text: works }, () => works);
    else {
      printResult(options, { right, token: text, text: works }, () => text);
      printToStderr("it works within seconds; this server keeps only its hash");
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
  throw new UsageError(`the standard input has no token that baton token ${right} has printed`);
}

/** Replaces the file in one step. Root may do this for an agent with an account of its own. */
async function save(stateDir: string, right: TokenRight, text: string | undefined): Promise<void> {
  const path = hashesPath(stateDir);
  const next = `${path}.${crypto.randomUUID()}`;
  // A damaged file is replaced.
  const hashes: TokenHashes = await readHashes(stateDir).catch(() => ({}));
  try {
    const owner = await Deno.stat(dirname(path));
    await writePrivate(next, JSON.stringify({ ...hashes, [right]: text === undefined ? undefined : hashOf(text) }));
    if (Deno.build.os !== "windows") await Deno.chown(next, owner.uid, owner.gid);
    await rename(next, path);
    await syncFolder(dirname(path));
  } catch (error) {
    await Deno.remove(next).catch(() => {});
    throw new WorkError(
      `the state folder ${stateDir} can't be written (${
        (error as Error).message
      }); check that the agent has run here, ` +
        "and that you are root or its user",
      FAULT_CODES.stateFolder,
    );
  }
}
