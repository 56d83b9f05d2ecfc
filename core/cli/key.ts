import { dirname, join } from "node:path";
import { syncDirectory } from "../base/synced_files.ts";
import { MAX_KEYS, newKey, readKeys } from "../agent/keys/key.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { AgentClient } from "./agent_client.ts";
import { type Command, UsageError, WorkError } from "./command.ts";
import { openConfig } from "./config_file.ts";
import { CONFIG_HELP, JSON_HELP, type Options, readOptions } from "./options.ts";
import { printResult } from "./result.ts";
import { folded } from "../base/style.ts";
import { rename } from "../base/held_files.ts";
import { writePrivate } from "../base/private_files.ts";

/** `baton key`. */
export const key: Command = {
  help: `baton key > baton.key
baton key --add|--retire [-c FILE] [--yes] [--json]

Prints a new random cluster key. Copy it to every server, and make it readable
only by the agent's account: chmod 600 baton.key.

To rotate the key of a running cluster, take three steps. No group moves.

  1. Run baton key --add on one server. This adds a new key before the old key
     in the key file. An agent that has this file accepts both keys.
  2. Copy the key file to every other server, with mode 600. Each agent reloads
     it within seconds. A server that lacks the new key still gets messages
     that use the old key.
  3. When \`baton status\` no longer lists any server without the new key, run
     baton key --retire on one server. This removes the old key from the key
     file. Copy the key file to the other servers again.

An agent keeps accepting the old key as long as a reachable server has only that
key.

  --add              add a new key to the key file (step 1)
  --retire           remove the old key from the key file (step 3)
  --yes              retire the old key even if the local agent cannot confirm
                     that all servers have the new key
${CONFIG_HELP}
${JSON_HELP}`,
  options: { string: ["config"], boolean: ["add", "retire", "yes"] },

  async run(argv) {
    const options = readOptions("key", argv, key.options);
    if (options.boolean("add") && options.boolean("retire")) {
      throw new UsageError(
        "--add and --retire cannot be combined: use --add first, and --retire once all servers have the new key",
      );
    }
    if (!options.boolean("add") && !options.boolean("retire")) {
      const key = newKey();
      printResult(options, { key }, () => key);
      return 0;
    }
    const { keyFile } = await openConfig(options.string("config"));
    const text = options.boolean("add") ? await add(keyFile) : await retire(keyFile, options);
    printResult(options, { file: keyFile, text }, () => folded(text));
    return 0;
  },
};

/** Adds a new key before the old one. Returns a message with the next step. */
async function add(path: string): Promise<string> {
  const keys = await readKeyTexts(path);
  if (keys.length >= MAX_KEYS) {
    throw new WorkError(
      `${path} already has ${keys.length} keys: first finish the current key rotation with baton key --retire`,
      FAULT_CODES.key,
    );
  }
  await write(path, [newKey(), ...keys]);
  return `added a new key to ${path}; the old key is still accepted\ncopy the file to every other server with ` +
    "mode 600; when baton status no longer lists servers without the new key, run baton key --retire";
}

/** Removes the old key. Returns a message with the next step. */
async function retire(path: string, options: Options): Promise<string> {
  const keys = await readKeyTexts(path);
  const [first] = keys;
  if (first === undefined || keys.length < MAX_KEYS) {
    throw new WorkError(
      `${path} has only one key, so there is no old key to retire; start a key rotation with baton key --add`,
      FAULT_CODES.key,
    );
  }
  if (!options.boolean("yes")) await assertAllHaveNewKey(path, options);
  await write(path, [first]);
  return `${path} now contains only the new key; copy the file to every other server with mode 600`;
}

/** Throws unless the local agent reports that all servers are online and accept the new key. */
async function assertAllHaveNewKey(path: string, options: Options): Promise<void> {
  const client = await AgentClient.find(options);
  const { keys, view } = await client.status();
  if (!keys || keys.accepted < MAX_KEYS) {
    throw new WorkError(`the local agent has not reloaded ${path} yet; try again in a few seconds`, FAULT_CODES.key);
  }
  const unreachable = view.servers.filter(({ name, status }) => name !== view.me && status !== "online").map((
    { name },
  ) => name);
  if (keys.waiting.length > 0 || unreachable.length > 0) {
    const missingText = keys.waiting.length === 0
      ? ""
      : `The new key is missing on ${keys.waiting.join(", ")}: copy ${path} there. `;
    const unreachableText = unreachable.length === 0
      ? ""
      : `Cannot reach ${
        unreachable.join(", ")
      }: a server that returns with only the old key cannot rejoin the cluster. `;
    throw new WorkError(
      `the old key was not retired. ${missingText}${unreachableText}To retire it anyway: baton key --retire --yes`,
      FAULT_CODES.key,
    );
  }
}

/**
 * Reads the keys. The file is checked against its own owner, so that root can rotate the key of an agent that runs
 * under another account.
 */
async function readKeyTexts(path: string): Promise<string[]> {
  const owner = await Deno.stat(path).catch(() => undefined);
  return (await readKeys(path, owner)).map((bytes) => new TextDecoder().decode(bytes));
}

/** Replaces the file atomically and keeps its owner. It is never readable by other accounts. */
async function write(path: string, keys: readonly string[]): Promise<void> {
  const tempPath = join(dirname(path), `.baton.key.${crypto.randomUUID()}`);
  try {
    await writePrivate(tempPath, keys.map((text) => `${text}\n`).join(""));
    await keepOwner(path, tempPath);
    await rename(tempPath, path);
    await syncDirectory(dirname(path));
  } catch (error) {
    await Deno.remove(tempPath).catch(() => {});
    throw new WorkError(`cannot write ${path}: ${(error as Error).message}`, FAULT_CODES.output);
  }
}

async function keepOwner(path: string, tempPath: string): Promise<void> {
  const { uid, gid } = await Deno.stat(path);
  if (Deno.build.os === "windows" || uid === null || gid === null) return;
  const own = await Deno.stat(tempPath);
  if (own.uid !== uid || own.gid !== gid) await Deno.chown(tempPath, uid, gid);
}
