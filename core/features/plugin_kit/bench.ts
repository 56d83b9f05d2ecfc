/**
 * The test bench for `baton plugin test`: a host process for the plugin, contexts like those that an agent provides,
 * and a log.
 *
 * @module
 */
import { messageOf } from "../../messages/journal.ts";
import { info } from "../../cluster/reasons.ts";
import { join } from "node:path";
import { Contexts } from "../../agent/contexts.ts";
import { DropIns } from "../../drop_ins/drop_ins.ts";
import type { Os } from "../../os/os.ts";
import type { FenceContext, Plugin, PluginContext, PluginLog } from "../../plugin/contract.ts";
import { parseOptions } from "../../plugin/option_values.ts";
import { DEFAULT_SETTINGS, type PluginSettings } from "../../plugin/settings.ts";
import { loadFile } from "./drop_in_file.ts";

/** The default timeout of a call to AWS, as in an agent. */
const CALL_TIMEOUT_MS = 5_000;
/** The time remaining on the simulated lease. */
const LEASE_MS = 60_000;
/** The maximum number of log lines that are kept. */
const MAX_LINES = 1_000;

/** One plugin, ready to be called. */
export class PluginBench {
  readonly logged: string[] = [];
  plugin!: Plugin;
  readonly #dropIns: DropIns;
  readonly #contexts: Contexts;
  #directory = "";

  constructor(private readonly server: string, os: Os) {
    const line = (level: string) => (text: string) => {
      if (this.logged.length < MAX_LINES) this.logged.push(`${level}${text}`);
    };
    const log: PluginLog = { debug: line(""), info: line(""), warn: line("warning: ") };
    this.#dropIns = new DropIns({
      log: () => log,
      report: (journalEvent) => line("note: ")(messageOf(info(journalEvent))),
    });
    this.#contexts = new Contexts(server, os, { callTimeoutMs: CALL_TIMEOUT_MS }, () => log, () => LEASE_MS);
  }

  /** Loads the plugin. Its state is in a temporary directory, which `close` removes. */
  async load(file: string, allow: PluginSettings["allow"]): Promise<void> {
    this.#directory = await Deno.makeTempDir({ prefix: "baton-plugin-" });
    this.plugin = await loadFile(this.#dropIns, file, {
      ...DEFAULT_SETTINGS,
      allow,
      stateDir: join(this.#directory, "plugins"),
    });
  }

  /** Returns the options as the plugin gets them. */
  parse(written: Record<string, unknown>): Record<string, unknown> {
    return parseOptions(this.plugin.options, written, { baseDir: Deno.cwd() }).values;
  }

  /** Returns a context for a resource, monitor or tie-breaker named `test1`. */
  context(options: Record<string, unknown>, signal: AbortSignal): PluginContext<Record<string, unknown>> {
    const group = this.plugin.kind === "resource" ? { group: "test", servers: [this.server] } : {};
    const subject = { name: "test1", options: new Map([[this.server, options]]), ...group };
    // The host process uses the plugin's directory itself, but the context needs it too, because the commands for the
    // dead man's switch are built from it.
    return this.#contexts.of(subject, signal);
  }

  /** Returns a context for a fence whose target is the other server. */
  fenceContext(
    options: Record<string, unknown>,
    target: string,
    targetOptions: Record<string, unknown>,
    signal: AbortSignal,
  ): FenceContext<Record<string, unknown>> {
    const subject = { name: "fence", options: new Map([[this.server, options], [target, targetOptions]]) };
    return this.#contexts.fence(subject, target, signal) as FenceContext<Record<string, unknown>>;
  }

  async close(): Promise<void> {
    await this.#dropIns.close();
    this.#contexts.close();
    if (this.#directory !== "") await Deno.remove(this.#directory, { recursive: true });
  }
}
