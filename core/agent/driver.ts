/**
 * The agent's main loop. It passes each event, with the current time, to the engine (the pure state machine that makes
 * all decisions), and executes the commands that the engine returns. One such call is a *step*.
 *
 * The loop never waits for the disk. The engine tracks what is durable, and sends nothing that depends on unwritten
 * state (see `core/cluster/votes/state_disk.ts`). It requests one write at a time, and gets an event when that has completed.
 * So all changes made during a slow write are batched into the next one. A hung disk keeps this server from voting, but
 * not from sending heartbeats, running its groups or self-fencing.
 *
 * Events that arrive together are batched into one step (`inbox.ts`). That includes the progress of self-fencing: with
 * one step for each group, the first steps would use up the time of the last groups, and the machine would be reset
 * although everything on it is fenced.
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
import { onCatchUp } from "../base/stalls.ts";
import type { Clock } from "./clock.ts";
import { Inbox } from "./inbox.ts";
import { Histogram, type HistogramView, type LateBy, TimerDelays } from "./lateness.ts";

/** Observes each step with its event and its commands. */
export interface StepRecorder {
  stepping(event: Event, earlier: readonly Event[]): void;
  ordered(command: Command): void;
  stepped(): void;
}

/** The parts of the agent that the driver uses. */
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
  /** Called if the state can't be written: this server can no longer vote. */
  onDiskFailure(error: unknown): void;
}

/** The delay between a step that failed and the next one. */
const RETRY_DELAY_MS = 100;

/** Drives one engine. */
export class Driver {
  /** The write that is in flight. */
  #write: Promise<void> = Promise.resolve();
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** When the next step is due at the latest. */
  #dueMs = Infinity;
  /** When the engine wants its next step. Unlike `#dueMs`, it may be in the past when it is set. Infinite during a step. */
  #wakeMs = Infinity;
  readonly #endCatchUp: () => void = onCatchUp(() => {
    if (this.ports.clock.nowMs() >= this.#wakeMs) this.handle({ type: "tick" });
  });
  /**
   * Measures how late the timed steps run, because another program had the CPU or the agent itself was busy. A delay
   * beyond the tolerated stall (`timing.pause`) costs the agent its leases.
   */
  readonly lateness: TimerDelays = new TimerDelays();
  /** How long the writes of the state took. */
  readonly writes: Histogram = new Histogram();
  #stopped = false;
  /**
   * True once a write of the state has failed. The agent then exits, and executes only commands that take groups down.
   */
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
    this.#wakeMs = Infinity;
    // If the event loop stalled, another event may have overtaken the timer.
    const lateMs = clock.nowMs() - this.#dueMs;
    if (lateMs >= 0) this.lateness.add(lateMs);
    // The fallback if the step throws, because a failed step must not be the last one.
    let wakeMs = clock.nowMs() + RETRY_DELAY_MS;
    try {
      this.#recordStep((recorder) => recorder.stepping(event, earlier));
      const forMs = clock.suspendedMs();
      if (forMs > 0) {
        const suspended = { type: "suspended", forMs, ...(clock.wentBack ? { atLeast: true as const } : {}) } as const;
        // The engine must know that the machine slept before it counts any received message. Only the progress of
        // self-fencing goes first, because what is fenced stays fenced.
        this.#applyOutput(this.engine.step(suspended, clock.nowMs(), [...earlier, event].filter(isFencingProgress)));
        earlier = earlier.filter((one) => !isFencingProgress(one));
        if (isFencingProgress(event)) event = { type: "tick" };
      }
      const output = this.engine.step(event, clock.nowMs(), earlier);
      wakeMs = output.wakeMs;
      this.#applyOutput(output);
      this.ports.stepped();
      return output.refused;
    } finally {
      this.#recordStep((recorder) => recorder.stepped());
      this.#wakeAt(wakeMs);
      this.inbox.recordWork(performance.now() - startedMs);
    }
  }

  /** Stops accepting events. Resolves when the write in flight has ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#endCatchUp();
    clearTimeout(this.#timer);
    this.inbox.take();
    await this.#write;
  }

  #applyOutput({ reasons, persist, heartbeat, commands }: Output): void {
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

  /** Calls the recorder. One that throws is not called again, and its error costs no event and no command. */
  #recordStep(what: (recorder: StepRecorder) => void): void {
    try {
      const { recorder } = this.ports;
      if (recorder && !this.#recorderFailed) what(recorder);
    } catch (thrown) {
      this.#recorderFailed = true;
      // Rethrow outside this step, because the agent reacts by leaving the cluster, which is another step.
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
      // A stopping agent sends nothing more, so nothing depends on the write.
      if (!this.#stopped) this.ports.onDiskFailure(error);
      return;
    }
    if (!this.#stopped) this.handle({ type: "written", number });
  }

  #wakeAt(wakeMs: number): void {
    clearTimeout(this.#timer);
    if (this.#stopped) return;
    this.#wakeMs = wakeMs;
    // The time is rounded up: a timer that fires early would only be set again.
    const dueMs = Math.min(wakeMs, this.ports.dueMs?.() ?? Infinity);
    const nowMs = this.ports.clock.nowMs();
    const inMs = Math.max(1, Math.ceil(dueMs - nowMs));
    this.#dueMs = nowMs + inMs;
    this.#timer = later("a step that was due", inMs, () => void this.handle({ type: "tick" }));
  }
}
