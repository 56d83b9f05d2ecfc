/**
 * The dead man's switch between two agents (`core/cluster/freeze/restarts.ts`). It reads no pipe any more, and fires at
 * a fixed time unless the next agent has replaced it. A note in the state folder tells that agent about it.
 *
 * @module
 */
import * as z from "zod/mini";
import { later } from "../../base/callbacks.ts";
import { atMost } from "../../base/deadline.ts";
import { uptimeMs } from "../../os/machine_facts.ts";
import { killSession } from "../../os/marked_processes.ts";
import type { DeadMansSwitch } from "../../os/os.ts";
import type { SwitchPidFiles } from "./switch_pid_files.ts";

/** The longest wait for a disk that hangs, or for the end of a killed switch. In milliseconds. */
const WAIT_MS = 2_000;
/** The least time that is worth an attempt to replace the switch, in milliseconds. */
const REPLACE_MS = 500;

const noteSchema = z.object({
  format: z.literal(1),
  boot: z.string(),
  /** The digest of the configuration with which the group was started. */
  digest: z.string(),
  pid: z.int(),
  /** When the switch fires, and by when the group must be fenced, in milliseconds since the boot. */
  firesMs: z.number(),
  fencedMs: z.number(),
});

/** A switch that waits for the next agent. */
export type WaitingSwitch = Pick<z.infer<typeof noteSchema>, "pid" | "firesMs" | "fencedMs">;

/** The facts that both agents must share. */
export interface RestartIdentity {
  boot: string | undefined;
  digest: string;
}

/** Writes the note. Never rejects: without it, the switch stops the group and the next agent starts it again. */
export async function noteWaitingSwitch(
  switches: SwitchPidFiles,
  group: string,
  note: WaitingSwitch & RestartIdentity,
): Promise<void> {
  const text = JSON.stringify({ format: 1, ...note });
  await atMost(WAIT_MS, Deno.writeTextFile(switches.filesOf(group).restart, text, { mode: 0o600 }));
}

/** A switch that the previous agent has left waiting. */
export class InheritedSwitch implements DeadMansSwitch {
  readonly #fired = Promise.withResolvers<boolean>();
  readonly #ended = Promise.withResolvers<void>();
  readonly ended: Promise<void> = this.#ended.promise;
  #timer: ReturnType<typeof later> | undefined;

  private constructor(private readonly note: WaitingSwitch, private readonly session: number) {}

  /** Returns the waiting switch of a group; undefined if there is none. Its note serves one agent only. Never rejects. */
  static async find(
    switches: SwitchPidFiles,
    group: string,
    own: RestartIdentity,
  ): Promise<InheritedSwitch | undefined> {
    let found: InheritedSwitch | undefined;
    const read = async () => {
      const path = switches.filesOf(group).restart;
      const text = await Deno.readTextFile(path);
      await Deno.remove(path);
      const note = noteSchema.parse(JSON.parse(text));
      if (note.boot !== own.boot || note.digest !== own.digest || await switches.working(group) !== note.pid) return;
      const stat = await Deno.readTextFile(`/proc/${note.pid}/stat`);
      const session = Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[3]);
      if (session > 1) found = new InheritedSwitch(note, session);
    };
    await atMost(WAIT_MS, read());
    return found;
  }

  get pid(): number {
    return this.note.pid;
  }

  /** The time until the group must be fenced; undefined if the switch has fired or is about to. */
  get fencedInMs(): number | undefined {
    const nowMs = uptimeMs();
    return this.note.firesMs - nowMs > REPLACE_MS ? this.note.fencedMs - nowMs : undefined;
  }

  get fired(): Promise<boolean> {
    const inMs = Math.max(0, this.note.firesMs - uptimeMs());
    this.#timer ??= later("the previous agent's switch", inMs, () => this.#fired.resolve(true));
    return this.#fired.promise;
  }

  /** Ends a switch that still waits. Returns false if it may have fired. */
  dismiss(): boolean {
    clearTimeout(this.#timer);
    try {
      // Later on it may have ended, and its process id may be another program's.
      if (uptimeMs() < this.note.firesMs) Deno.kill(this.pid, "SIGKILL");
    } catch {
      // Somebody has killed it already.
    }
    return uptimeMs() < this.note.firesMs;
  }

  async disarm(): Promise<void> {
    clearTimeout(this.#timer);
    await atMost(WAIT_MS, killSession(this.session));
    this.#fired.resolve(false);
    this.#ended.resolve();
  }

  // Nothing reaches it any more.
  settle(): Promise<void> {
    return Promise.resolve();
  }
  reseal(): void {}
  alive(): void {}
  hurry(): void {}
}
