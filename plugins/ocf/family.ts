/**
 * Creates the resource and monitor types `ocf:PROVIDER:NAME` from the installed OCF resource agents.
 *
 * @module
 */
import { join } from "node:path";
import type { Os } from "../../core/os/os.ts";
import type { PluginFamily } from "../../core/plugin/registry.ts";
import { PluginError } from "../../core/plugin/loader.ts";
import { nearest } from "../../core/base/nearest.ts";
import { lastLine } from "../lib/program_verdict.ts";
import { agentEnvironment, type OcfAgent } from "./agent.ts";
import { parseMetaData } from "./meta_data.ts";
import { ocfMonitor } from "./monitor.ts";
import { ocfResource } from "./resource.ts";

const TYPE = /^ocf:([A-Za-z0-9][A-Za-z0-9_.-]{0,62}):([A-Za-z0-9][A-Za-z0-9_.-]{0,62})$/;
/** The standard directory of OCF agents. */
const OCF_ROOT = "/usr/lib/ocf";
/** The time limit for printing the meta-data, in milliseconds. */
const META_DATA_TIMEOUT_MS = 10_000;

/**
 * Returns the family of the agents below `root`. The default is `OCF_ROOT` in the environment, or the standard
 * directory.
 */
export function ocfFamily(os: Pick<Os, "exec">, root: string = Deno.env.get("OCF_ROOT") || OCF_ROOT): PluginFamily {
  const agents = new Map<string, Promise<OcfAgent>>();
  return async (type, kind) => {
    const [, provider, name] = TYPE.exec(type) ?? [];
    if (provider === undefined || name === undefined) {
      throw new PluginError(
        type,
        `${JSON.stringify(type)} is not a valid OCF agent name; use ocf:PROVIDER:NAME, as in ocf:heartbeat:Dummy`,
      );
    }
    if (kind !== "resource" && kind !== "monitor") {
      throw new PluginError(
        type,
        `${type} is an OCF agent, which can be used as a resource or a monitor, but not as a ${kind}`,
      );
    }
    let agent = agents.get(type);
    if (agent === undefined) {
      agent = findAgent(os, type, root, provider, name);
      agents.set(type, agent);
    }
    try {
      return kind === "resource" ? ocfResource(type, await agent) : ocfMonitor(await agent);
    } catch (error) {
      // Not cached, because the agent may be installed later.
      agents.delete(type);
      throw error;
    }
  };
}

/** Returns the types of all agents below `root`, sorted. */
export async function ocfTypes(root: string = Deno.env.get("OCF_ROOT") || OCF_ROOT): Promise<string[]> {
  const providers = await namesIn(join(root, "resource.d"));
  const types = await Promise.all(
    providers.map(async (provider) =>
      (await namesIn(join(root, "resource.d", provider))).map((name) => `ocf:${provider}:${name}`)
    ),
  );
  return types.flat().filter((type) => TYPE.test(type)).sort();
}

async function findAgent(
  os: Pick<Os, "exec">,
  type: string,
  root: string,
  provider: string,
  name: string,
): Promise<OcfAgent> {
  const directory = join(root, "resource.d", provider);
  const file = join(directory, name);
  if (!await Deno.stat(file).then(({ isFile }) => isFile, () => false)) {
    const suggestion = nearest(name, await namesIn(directory));
    const advice = suggestion === undefined
      ? "install the package that contains it (resource-agents)"
      : `did you mean ${suggestion}?`;
    throw new PluginError(type, `there is no OCF agent ${file}: ${advice}`, { file });
  }
  const agent = { provider, name, file, root };
  try {
    const result = await os.exec([file, "meta-data"], {
      env: agentEnvironment(agent),
      signal: AbortSignal.timeout(META_DATA_TIMEOUT_MS),
    });
    if (result.truncated) throw new Error("the meta-data action printed more than 64 KiB");
    if (result.status !== 0) {
      throw new Error(`the meta-data action exited with status ${result.status}: ${lastLine(result) ?? "no output"}`);
    }
    return { ...agent, metaData: parseMetaData(result.stdout) };
  } catch (error) {
    const detail = error instanceof Error ? error.message.split("\n")[0] : String(error);
    throw new PluginError(type, `the meta-data of the OCF agent ${file} can't be used: ${detail}`, { file }, {
      cause: error,
    });
  }
}

async function namesIn(directory: string): Promise<string[]> {
  const names: string[] = [];
  try {
    for await (const { name } of Deno.readDir(directory)) if (names.length < 1_000) names.push(name);
  } catch {
    // Without the directory there are no agents.
  }
  return names;
}
