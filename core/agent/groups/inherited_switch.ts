/**
 * Hands a group's dead man's switch (the separate process that stops the group if the agent dies) from one agent to the
 * next, so that the group keeps running during a restart of the agent (`core/cluster/freeze/agent_restarts.ts`). The switch
 * fires at a fixed time, unless the next agent has taken it over. A note in the state directory informs that agent
 * about it.
 *
 * Arming a new switch can take seconds on a busy machine. So the next agent first sends its lease to the old switch,
 * which needs no new process. The old switch then guards the group like any other, but notices the agent's death only
 * when the lease expires.
 *
 * @module
 */
import * as z from "zod/mini";
import { later } from "../../base/callbacks.ts";
import { atMost } from "../../base/deadline.ts";
import { uptimeMs } from "../../os/machine_facts.ts";
import { killSession } from "../../os/marked_processes.ts";
import type { DeadMansSwitch } from "../../os/os.ts";
import { LINES, successorPipe, TICK_MS } from "../../os/switch_lines.ts";
import type { SwitchPidFiles } from "./switch_pid_files.ts";

/** The longest wait for a disk that hangs, or for the end of a killed switch. In milliseconds. */
const WAIT_TIMEOUT_MS = 2_000;
/** The least time that is worth an attempt to replace the switch, in milliseconds. */
const MIN_REPLACE_MS = 500;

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
  await atMost(WAIT_TIMEOUT_MS, Deno.writeTextFile(switches.filesOf(group).restart, text, { mode: 0o600 }));
}

/** A switch that the previous agent has left waiting. */
export class InheritedSwitch implements DeadMansSwitch {
  readonly #fired = Promise.withResolvers<boolean>();
  readonly #ended = Promise.withResolvers<void>();
  readonly ended: Promise<void> = this.#ended.promise;
  #timer: ReturnType<typeof later> | undefined;

  /** The earliest time at which the switch can fire, in milliseconds since the boot. */
  #firesMs: number;
  /** The protocol lines that are not sent yet, and the newest firing time to send. */
  #unsent: { lines: string; firesMs?: number } = { lines: "" };
  #sending: Promise<void> | undefined;
  #isDisarmed = false;

  private constructor(private readonly note: WaitingSwitch, private readonly session: number) {
    this.#firesMs = note.firesMs;
  }

  /**
   * Returns the waiting switch of a group; undefined if there is none. Its note is consumed, so only one agent can use
   * it. `predecessorDigest` is the digest of an earlier configuration with the same groups. Never rejects.
   */
  static async find(
    switches: SwitchPidFiles,
    group: string,
    own: RestartIdentity,
    predecessorDigest?: string,
  ): Promise<InheritedSwitch | undefined> {
    let found: InheritedSwitch | undefined;
    const read = async () => {
      const path = switches.filesOf(group).restart;
      const text = await Deno.readTextFile(path);
      await Deno.remove(path);
      const note = noteSchema.parse(JSON.parse(text));
      if (note.boot !== own.boot || ![own.digest, predecessorDigest].includes(note.digest)) return;
      if (await switches.runningPid(group) !== note.pid) return;
      const stat = await Deno.readTextFile(`/proc/${note.pid}/stat`);
      const session = Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[3]);
      if (session > 1) found = new InheritedSwitch(note, session);
    };
    await atMost(WAIT_TIMEOUT_MS, read());
    return found;
  }

  get pid(): number {
    return this.note.pid;
  }

  /** The time until the group must be fenced; undefined if the switch has fired or is about to. */
  get fencedInMs(): number | undefined {
    const nowMs = uptimeMs();
    return this.note.firesMs - nowMs > MIN_REPLACE_MS ? this.note.fencedMs - nowMs : undefined;
  }

  get fired(): Promise<boolean> {
    if (this.#timer === undefined) this.#setFiringTime(this.#firesMs);
    return this.#fired.promise;
  }

  #setFiringTime(firesMs: number): void {
    this.#firesMs = firesMs;
    clearTimeout(this.#timer);
    if (this.#isDisarmed) return;
    this.#timer = later(
      "the previous agent's switch",
      Math.max(0, firesMs - uptimeMs()),
      () => this.#fired.resolve(true),
    );
  }

  alive(ms: number): void {
    const firesMs = this.#unsent.firesMs = uptimeMs() + ms;
    if (firesMs < this.#firesMs) this.#setFiringTime(firesMs);
    this.#queueLine("");
  }

  deadline(ms: number): void {
    if (Number.isFinite(ms)) this.#queueLine(LINES.by(uptimeMs() + ms));
  }

  hurry(): void {
    this.#queueLine(LINES.hurry());
  }

  fenced(): void {
    this.#queueLine(LINES.fenced());
  }

  calm(): void {
    this.#queueLine(LINES.calm());
  }

  #queueLine(line: string): void {
    if (!this.#mayListen) return;
    this.#unsent.lines += line;
    this.#sending ??= this.#send();
  }

  /** False from the firing time on: the switch may then have exited, and its PID may belong to another program. */
  get #mayListen(): boolean {
    return !this.#isDisarmed && uptimeMs() < this.#firesMs;
  }

  async #send(): Promise<void> {
    try {
      using pipe = await Deno.open(successorPipe(this.pid), { write: true });
      while (this.#mayListen && (this.#unsent.lines !== "" || this.#unsent.firesMs !== undefined)) {
        const { lines, firesMs } = this.#unsent;
        this.#unsent = { lines: "" };
        // The switch rounds down, and must not fire before the time that this agent counts on.
        await pipe.write(new TextEncoder().encode(lines + (firesMs === undefined ? "" : LINES.at(firesMs + TICK_MS))));
        if (firesMs !== undefined && this.#mayListen) {
          this.#setFiringTime(Math.min(firesMs, this.#unsent.firesMs ?? Infinity));
        }
      }
    } catch {
      // The switch keeps its current firing time.
    }
    this.#sending = undefined;
  }

  /** Kills a switch that is still waiting. Returns false if it may have fired. */
  dismiss(): boolean {
    clearTimeout(this.#timer);
    try {
      if (this.#mayListen) Deno.kill(this.pid, "SIGKILL");
    } catch {
      // It is already gone.
    }
    this.#isDisarmed = true;
    return uptimeMs() < this.#firesMs;
  }

  async disarm(): Promise<void> {
    clearTimeout(this.#timer);
    this.#isDisarmed = true;
    await atMost(WAIT_TIMEOUT_MS, Promise.all([killSession(this.session), this.#sending]));
    this.#fired.resolve(false);
    this.#ended.resolve();
  }

  // An inherited switch sends no early release to the other servers, so these two methods do nothing.
  settle(): Promise<void> {
    return Promise.resolve();
  }
  reseal(): void {}
}
