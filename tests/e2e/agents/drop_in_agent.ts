/**
 * The part of an agent that runs drop-ins, with real host processes, and a fake heartbeat timer that measures whether
 * the agent's thread is blocked.
 */
import type { JournalEvent } from "../../../core/cluster/reasons/journal_events.ts";
import { join } from "node:path";
import { Contexts } from "../../../core/agent/contexts.ts";
import { MonitorRunner } from "../../../core/agent/monitors/monitor_runner.ts";
import type { MonitorConfig } from "../../../core/config/config.ts";
import { DropIns, type DropInsParts } from "../../../core/drop_ins/drop_ins.ts";
import { createOs, SANDBOX_VARIABLE } from "../../../core/os/mod.ts";
import type { Os } from "../../../core/os/os.ts";
import type { MonitorPlugin } from "../../../core/plugin/contract.ts";
import { loadPlugin, type PluginOf } from "../../../core/plugin/registry.ts";
import type { PluginKind } from "../../../core/plugin/contract.ts";
import { DEFAULT_SETTINGS, type PluginSettings } from "../../../core/plugin/settings.ts";
import { setEnv } from "../../integration/environment/variables.ts";
import type { Verdict } from "../../../core/plugin/verdict.ts";
import { Stopwatch } from "../../unit/stopwatch.ts";
import { inDirectory } from "../../kit/directory.ts";

const HEARTBEAT_MS = 200;
const QUIET = { debug: () => {}, info: () => {}, warn: () => {} };

/** Loads and runs the drop-ins of a temporary directory. */
export class DropInAgent {
  readonly notes: JournalEvent[] = [];
  readonly logged: string[] = [];
  readonly contexts: Contexts;
  readonly dropIns: DropIns;

  private constructor(readonly directory: string, os: Os, parts: Partial<DropInsParts>) {
    this.dropIns = new DropIns({
      log: () => ({ ...QUIET, debug: (text) => void this.logged.push(text) }),
      report: (journalEvent) => this.notes.push(journalEvent),
      ...parts,
    });
    const log = { ...QUIET, info: (text: string) => void this.logged.push(text) };
    this.contexts = new Contexts("server1", os, { callTimeoutMs: 5_000 }, () => log, () => Infinity);
  }

  /** Runs `work` with the drop-ins in `files`, and cleans up. */
  static async with(
    files: Readonly<Record<string, string>>,
    work: (agent: DropInAgent) => Promise<void>,
    parts: Partial<DropInsParts> = {},
  ): Promise<void> {
    await inDirectory(async (directory) => {
      // As in an agent, the hosts find the mock machine through their environment.
      const restore = setEnv({ [SANDBOX_VARIABLE]: join(directory, "machine") });
      const agent = new DropInAgent(directory, await createOs(), parts);
      try {
        await Deno.mkdir(join(directory, "plugins"));
        for (const [name, text] of Object.entries(files)) await agent.write(name, text);
        await work(agent);
      } finally {
        await agent.dropIns.close();
        agent.contexts.close();
        restore();
      }
    });
  }

  write(name: string, text: string): Promise<void> {
    return Deno.writeTextFile(join(this.directory, "plugins", name), text);
  }

  load<Kind extends PluginKind>(
    type: string,
    kind: Kind,
    settings: Partial<PluginSettings> = {},
  ): Promise<PluginOf<Kind>> {
    return loadPlugin(
      type,
      kind,
      {
        builtIns: { resource: {}, monitor: {}, quorum: {}, fence: {} },
        dropInDirs: [join(this.directory, "plugins")],
        load: this.dropIns.load,
      },
      { ...DEFAULT_SETTINGS, stateDir: join(this.directory, "state"), ...settings },
    );
  }

  /** The verdict of one check, as the agent's own runner gives it. */
  async check(plugin: MonitorPlugin, timeoutMs: number, options: Record<string, unknown> = {}): Promise<Verdict> {
    const { promise, resolve } = Promise.withResolvers<Verdict>();
    const config: MonitorConfig = {
      name: "monitor1",
      type: "hostile",
      plugin,
      options: new Map([["server1", options]]),
      companion: false,
      intervalMs: 3_600_000,
      timeoutMs,
      retries: 0,
      startDelayMs: 0,
      timing: "always",
      recovery: {
        target: { kind: "local-server" },
        maxReactivations: 0,
        maxFailovers: 0,
        finalAction: "none",
      } as never,
    };
    const runner = new MonitorRunner(config, this.contexts, (_, verdict) => resolve(verdict));
    runner.run(true);
    try {
      return await promise;
    } finally {
      await runner.close();
    }
  }
}

/** Returns the greatest lateness of a heartbeat that fell due during `work`, in milliseconds. */
export async function latenessDuring(work: () => Promise<void>): Promise<number> {
  let latestMs = 0;
  let sinceLast = new Stopwatch();
  const measure = () => {
    // The time that this process waited for a processor is due to the machine, and does not count.
    latestMs = Math.max(latestMs, sinceLast.ownMs - HEARTBEAT_MS);
    sinceLast = new Stopwatch();
  };
  const timer = setInterval(measure, HEARTBEAT_MS);
  try {
    await work();
    // The one that is due now counts too.
    measure();
    return latestMs;
  } finally {
    clearInterval(timer);
  }
}
