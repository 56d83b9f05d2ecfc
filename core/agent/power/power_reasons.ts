/**
 * Preserves the reason for a shutdown or reboot across that restart. The journal and the history are written in the
 * background, so a power action may lose their last lines. The agent and each dead man's switch (the process that stops
 * a group when the agent dies) therefore leave a small synced file, and the next agent copies it into both.
 *
 * @module
 */
import { join } from "node:path";
import * as z from "zod/mini";
import { atMost, elapsed } from "../../base/deadline.ts";
import { writePrivate } from "../../base/private_files.ts";
import { syncDirectory } from "../../base/synced_files.ts";
import { type Reason, warning } from "../../cluster/reasons.ts";
import type { FailedCommand } from "../../cluster/reasons/failed_stop.ts";
import type { Why } from "../../cluster/reasons/why.ts";
import { reasonSchema, truncateReason } from "../schemas.ts";

const AGENT_FILE = "power.reason";
const SWITCH_FILE = /^switch\.(.+)\.reason$/;
/** A reported file stays this long, because the history delays its first write. */
const KEEP_MS = 15_000;
/** The longest wait for a disk that hangs. */
const DISK_TIMEOUT_MS = 2_000;

const actionSchema = z.enum(["shutdown", "reboot"]);
const agentSchema = z.object({ format: z.literal(1), action: actionSchema, why: reasonSchema<Why>() });

/** The reason files in one state directory. */
export class PowerReasons {
  constructor(private readonly dir: string, private readonly server: string) {}

  /** Resolves once the reason would survive the action. */
  async save(action: "shutdown" | "reboot", why: Why): Promise<void> {
    await writePrivate(join(this.dir, AGENT_FILE), JSON.stringify({ format: 1, action, why }));
    await syncDirectory(this.dir);
  }

  /** Records the reasons that were left, and removes their files unless the agent stops first. Never rejects. */
  async report(record: (reasons: readonly Reason[]) => void, signal: AbortSignal, keepMs = KEEP_MS): Promise<void> {
    const reported = new Map<string, string>();
    const read = async () => {
      for await (const { name } of Deno.readDir(this.dir)) {
        if (name !== AGENT_FILE && !SWITCH_FILE.test(name)) continue;
        try {
          const at = await this.#writtenAt(name);
          record([truncateReason(this.#parse(name, await Deno.readTextFile(join(this.dir, name)), at))]);
          reported.set(name, at);
        } catch {
          // A file that is torn, or has a later format, stays for an operator to read.
        }
      }
    };
    await atMost(DISK_TIMEOUT_MS, read());
    if (reported.size === 0 || !await elapsed(keepMs, signal)) return;
    const removals = [...reported].map(async ([name, at]) => {
      if (await this.#writtenAt(name) === at) await Deno.remove(join(this.dir, name));
    });
    await atMost(DISK_TIMEOUT_MS, Promise.allSettled(removals));
  }

  async #writtenAt(name: string): Promise<string> {
    return ((await Deno.stat(join(this.dir, name))).mtime ?? new Date(0)).toISOString();
  }

  #parse(name: string, text: string, at: string): Reason {
    const group = SWITCH_FILE.exec(name)?.[1];
    const facts = { me: this.server, at };
    if (group !== undefined) {
      return warning({ kind: "switch-power-action", ...facts, group: decodeURIComponent(group), ...parseSwitch(text) });
    }
    const { action, why } = agentSchema.parse(JSON.parse(text));
    return warning({ kind: "power-action", ...facts, action, why });
  }
}

/** Parses the `KEY VALUE` lines of a switch's file. The last ones may be missing. */
function parseSwitch(text: string): { action: string; failed: FailedCommand[] } {
  const [format, action, ...lines] = text.split(/\r?\n/);
  if (format !== "format 1") throw new Error("unknown format");
  const failed: FailedCommand[] = [];
  for (const line of lines) {
    const [, key, value = ""] = /^(\w+) (.+)$/s.exec(line) ?? [];
    if (key === "resource") failed.push({ resource: value, stderr: "" });
    const last = failed.at(-1);
    if (last === undefined) continue;
    if (key === "command") last.command = value;
    if (key === "status" && /^-?\d+$/.test(value)) last.status = Number(value);
    if (key === "stderr") last.stderr = `${last.stderr} ${value}`.trim();
  }
  return { action: actionSchema.parse(action?.replace("action ", "")), failed };
}
