import { dirname, join } from "node:path";
import { syncFolder } from "../base/synced_files.ts";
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

Prints a new random key. Copy it to every server, and let only the account of
the agent read it: chmod 600 baton.key.

To replace the key of a running cluster, take three steps. No group moves.

  1. On one server: baton key --add. This puts a new key in front of the one in
     the key file. Agents now accept both.
  2. Copy the key file to every other server, with mode 600. Each agent reads it
     within seconds. Every server is sent only what it can verify.
  3. When \`baton status\` no longer names a server without the new key, on one
     server: baton key --retire. This removes the former key from the file. Copy
     the file to the other servers again.

While an agent hears a server that has only the former key, it goes on accepting
that key.

  --add, --retire    see above
  --yes              retire the key although no agent here can say whether all
                     servers have the new one
${CONFIG_HELP}
${JSON_HELP}`,
  options: { string: ["config"], boolean: ["add", "retire", "yes"] },

  async run(argv) {
    const options = readOptions("key", argv, key.options);
    if (options.boolean("add") && options.boolean("retire")) {
      throw new UsageError("use one of them at a time: first --add, and --retire when all servers have the new key");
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

/** Returns what was done, and what comes next. */
async function add(path: string): Promise<string> {
  const keys = await textsOf(path);
  if (keys.length >= MAX_KEYS) {
    throw new WorkError(
      `${path} already has ${keys.length} keys: first end that change with baton key --retire`,
      FAULT_CODES.key,
    );
  }
  await write(path, [newKey(), ...keys]);
  return `${path} now begins with a new key; the old one is still accepted\ncopy the file to every other server with ` +
    "mode 600; when baton status no longer lists servers without the new key, run baton key --retire";
}

/** Returns what was done, and what comes next. */
async function retire(path: string, options: Options): Promise<string> {
  const keys = await textsOf(path);
  const [first] = keys;
  if (first === undefined || keys.length < MAX_KEYS) {
    throw new WorkError(
      `${path} has only one key, so there is none to retire; baton key --add begins a change`,
      FAULT_CODES.key,
    );
  }
  if (!options.boolean("yes")) await all(path, options);
  await write(path, [first]);
  return `${path} has only the new key now; copy the file to every other server with mode 600`;
}

/** Throws unless the agent here reports that every online server accepts the new key. */
async function all(path: string, options: Options): Promise<void> {
  const client = await AgentClient.find(options);
  const { keys, view } = await client.status();
  if (!keys || keys.accepted < MAX_KEYS) {
    throw new WorkError(`the agent here has not read the new ${path} yet: try again in a few seconds`, FAULT_CODES.key);
  }
  const silent = view.servers.filter(({ name, status }) => name !== view.me && status !== "online").map(({ name }) =>
    name
  );
  if (keys.waiting.length > 0 || silent.length > 0) {
    const without = keys.waiting.length === 0
      ? ""
      : `${keys.waiting.join(", ")} without the new key: copy ${path} there.`;
    const away = silent.length === 0
      ? ""
      : `${silent.join(", ")} not heard: without the old key, such a server can't be understood when it returns.`;
    throw new WorkError(
      `nothing was changed. ${without}${away}To do it anyway: baton key --retire --yes`,
      FAULT_CODES.key,
    );
  }
}

/** Root may change the key of an agent that runs under its own account. The file keeps its owner. */
async function textsOf(path: string): Promise<string[]> {
  const owner = await Deno.stat(path).catch(() => undefined);
  return (await readKeys(path, owner)).map((bytes) => new TextDecoder().decode(bytes));
}

/** The file is replaced in one step, and is never readable by others. */
async function write(path: string, keys: readonly string[]): Promise<void> {
  const next = join(dirname(path), `.baton.key.${crypto.randomUUID()}`);
  try {
    await writePrivate(next, keys.map((text) => `${text}\n`).join(""));
    await keepOwner(path, next);
    await rename(next, path);
    await syncFolder(dirname(path));
  } catch (error) {
    await Deno.remove(next).catch(() => {});
    throw new WorkError(`${path} can't be written: ${(error as Error).message}`, FAULT_CODES.output);
  }
}

async function keepOwner(path: string, next: string): Promise<void> {
  const { uid, gid } = await Deno.stat(path);
  if (Deno.build.os === "windows" || uid === null || gid === null) return;
  const own = await Deno.stat(next);
  if (own.uid !== uid || own.gid !== gid) await Deno.chown(next, uid, gid);
}
