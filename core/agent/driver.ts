/**
 * Connects the engine to the real world: hands it every event with the time at which it came, and carries out its
 * commands.
 *
 * Nothing waits for the disk here. The engine knows what is on it and sends nothing that depends on more (see
 * `core/cluster/votes/disk.ts`). It asks for one write at a time, and is told when that has ended. So all changes while
 * a disk is slow go into the next write together. A disk that hangs keeps this server from voting, but not from being
 * heard, from carrying its groups, or from an emergency stop.
 *
 * Events that come together go into one step (`inbox.ts`). So does the progress of self-fencing: with a step for each
 * group, the first steps would use up the time of the last groups, and a machine on which everything is fenced would be
 * reset.
 *
 * @module
 */
import type { Engine } from "../cluster/engine.ts";
import { canWait, type Command, type Event, isFencingProgress, type Output } from "../cluster/events.ts";
import type { DurableState, Write } from "../cluster/votes/durable.ts";
import type { Heartbeat } from "../cluster/protocol/message.ts";
import type { Reason } from "../cluster/reasons.ts";
import type { Why } from "../cluster/reasons/why.ts";
import { later, soon } from "../base/callbacks.ts";
import type { Clock } from "./clock.ts";
import { Inbox } from "./inbox.ts";
import { Histogram, type HistogramView, type LateBy, Lateness } from "./lateness.ts";

/** Is told of each step with its event and its commands. */
export interface StepRecorder {
  stepping(event: Event, earlier: readonly Event[]): void;
  ordered(command: Command): void;
  stepped(): void;
}

/** The surroundings of a driver. */
export interface DriverPorts {
  clock: Clock;
  save(state: DurableState): Promise<void>;
  send(heartbeat: Heartbeat): void;
  /**
   * Accepts a command within the step. Returns a function to call once all commands of the step are accepted and the
   * heartbeat is out.
   */
  accept(command: Command): () => void;
  record(reasons: readonly Reason[]): void;
  /** Is told of each step with its event and its commands. Absent: nobody is. */
  recorder?: StepRecorder | undefined;
  /** Called after every step, because leases may have changed. */
  stepped(): void;
  /**
   * Returns the time of the clock at which a step is due, even if the engine asks for none. If absent, there is no such
   * time.
   */
  dueMs?(): number;
  /** Returns the time that is left of the lease that ends first, in milliseconds. */
  leaseLeftMs?(): number;
  /** Called if the disk does not take the state: this server can't vote any more. */
  onDiskFailure(error: unknown): void;
}

/** The pause between a step that failed and the next one. */
const AGAIN_MS = 100;

/** Drives one engine. */
export class Driver {
  /** The write that is in flight. */
  #write: Promise<void> = Promise.resolve();
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** When the next step is due, whatever happens before. */
  #dueMs = Infinity;
  /**
   * How late the agent does what is due, because another program had the processor or it was busy itself. If that is
   * longer than the pause in its timing, it loses its leases.
   */
  readonly lateness: Lateness = new Lateness();
  /** How long the writes of the state took. */
  readonly writes: Histogram = new Histogram();
  #stopped = false;
  /** True once a state could not be written. The agent then ends, and only carries out what takes groups down. */
  #failed = false;

  #recorderFailed = false;
  readonly inbox: Inbox = new Inbox(
    () => {
      const earlier = this.inbox.take(), event = earlier.pop();
      if (event !== undefined && !this.#stopped) this.#step(event, earlier);
    },
    () => this.ports.leaseLeftMs?.() ?? Infinity,
    () => this.engine.lags,
  );

  constructor(private readonly engine: Engine, private readonly ports: DriverPorts) {}

  /** The measured times, for the status. */
  get times(): { lateness: HistogramView; lateBy: LateBy[]; writes: HistogramView } {
    return { lateness: this.lateness.all.view, lateBy: this.lateness.bySource, writes: this.writes.view };
  }

  /** Hands an event to the engine. Returns why the engine refused an operator's request, or undefined. */
  handle(event: Event): Why | undefined {
    if (this.#stopped) return { kind: "agent-stopping" };
    if (canWait(event)) return void this.inbox.put(event);
    return this.#step(event, this.inbox.take());
  }

  #step(event: Event, earlier: Event[]): Why | undefined {
    const { clock } = this.ports, startedMs = performance.now();
    // If the loop was held up, something else may have come before the timer.
    const lateMs = clock.nowMs() - this.#dueMs;
    if (lateMs >= 0) this.lateness.add(lateMs);
    // This holds until the step gives a time, because a step that fails must not be the last.
    let wakeMs = clock.nowMs() + AGAIN_MS;
    try {
      this.#recordStep((recorder) => recorder.stepping(event, earlier));
      const forMs = clock.suspendedMs();
      if (forMs > 0) {
        const suspended = { type: "suspended", forMs, ...(clock.wentBack ? { atLeast: true as const } : {}) } as const;
        // Nothing that was heard may count before the engine knows of the suspension, but what is fenced stays so.
        this.#put(this.engine.step(suspended, clock.nowMs(), [...earlier, event].filter(isFencingProgress)));
        earlier = earlier.filter((one) => !isFencingProgress(one));
        if (isFencingProgress(event)) event = { type: "tick" };
      }
      const output = this.engine.step(event, clock.nowMs(), earlier);
      wakeMs = output.wakeMs;
      this.#put(output);
      this.ports.stepped();
      return output.refused;
    } finally {
      this.#recordStep((recorder) => recorder.stepped());
      this.#wakeAt(wakeMs);
      this.inbox.worked(performance.now() - startedMs);
    }
  }

  /** Takes no more events. Resolves when the write that is in flight has ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    clearTimeout(this.#timer);
    this.inbox.take();
    await this.#write;
  }

  #put({ reasons, persist, heartbeat, commands }: Output): void {
    this.ports.record(reasons);
    if (persist && !this.#failed) this.#write = this.#save(persist);
    const actions = commands.flatMap((command) => {
      this.#recordStep((recorder) => recorder.ordered(command));
      const act = this.ports.accept(command);
      return this.#failed && command.do !== "emergency-stop" && command.do !== "power" ? [] : [act];
    });
    if (heartbeat && !this.#failed) this.ports.send(heartbeat);
    for (const act of actions) act();
  }

  /** Tells the recorder. One that fails is told no more: its error keeps nothing from the engine, and no command. */
  #recordStep(what: (recorder: StepRecorder) => void): void {
    try {
      const { recorder } = this.ports;
      if (recorder && !this.#recorderFailed) what(recorder);
    } catch (thrown) {
      this.#recorderFailed = true;
      // The agent leaves for it, which is another step.
      soon("the history", () => {
        throw thrown;
      });
    }
  }

  async #save({ number, state }: Write): Promise<void> {
    const { clock } = this.ports;
    const startedMs = clock.nowMs();
    try {
      await this.ports.save(state);
      this.writes.add(clock.nowMs() - startedMs);
    } catch (error) {
      if (this.#failed) return;
      this.#failed = true;
      // An agent that ends sends nothing any more, so nothing depends on the write.
      if (!this.#stopped) this.ports.onDiskFailure(error);
      return;
    }
    if (!this.#stopped) this.handle({ type: "written", number });
  }

  #wakeAt(wakeMs: number): void {
    clearTimeout(this.#timer);
    if (this.#stopped) return;
    // The time is rounded up: a timer that fires early would only be set again.
    const dueMs = Math.min(wakeMs, this.ports.dueMs?.() ?? Infinity);
    const nowMs = this.ports.clock.nowMs();
    const inMs = Math.max(1, Math.ceil(dueMs - nowMs));
    this.#dueMs = nowMs + inMs;
    this.#timer = later("a step that was due", inMs, () => void this.handle({ type: "tick" }));
  }
}
