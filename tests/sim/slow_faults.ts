/**
 * Adds temporarily slow disks, processors and links to a history. Uses its own random stream, so the rest of the
 * history is unaffected.
 */
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import type { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";

/** Share of the histories that have any. */
const WITH_SLOW = 0.5;
/** Share of the histories of three servers that end with a vote that was not on the disk when the power failed. */
const WITH_UNWRITTEN_YES = 0.2;
/** The longest write on a slow disk, in milliseconds; some writes outlast every timeout. */
export const LONGEST_SYNC_MS = 4_000;
export const HANGING_MS = 60_000;
/** The longest span, in milliseconds. */
const LONGEST_SPAN_MS = 12_000;
/**
 * How late a slow link is at most, in milliseconds. One that lets nothing through for the detection time is cut, and a
 * tie-breaker guarantees nothing if both ends of a cut reach it.
 */
export const LATEST_MS = 1_500;

/** Adds slowness to a plan. */
export class SlowFaults {
  constructor(private readonly spec: ClusterSpec, private readonly random: Random, private readonly draft: Draft) {}

  /** Adds some to the history so far. A `steady` history restarts no agent. */
  overlay(steady: boolean): void {
    const { random, draft } = this;
    if (!random.chance(WITH_SLOW)) return;
    const untilMs = draft.nowMs;
    const spans = 1 + Math.floor(random.next() * 4);
    const disk = () => this.#disk(steady);
    const kinds = [disk, disk, () => this.#processor(), () => this.#link()];
    for (let span = 0; span < spans; span++) {
      draft.nowMs = random.between(0, untilMs);
      random.pick(kinds)();
    }
    draft.nowMs = untilMs;
    if (!steady && this.spec.servers.length === 3 && random.chance(WITH_UNWRITTEN_YES)) this.#unwrittenYes();
  }

  /**
   * The active server, which only the friend still hears (see `runner.ts` for the roles), gets the friend's vote for
   * the next epoch while the friend's disk is slow. Then the friend loses its power, and no longer hears the active
   * server when it is back.
   */
  #unwrittenYes(): void {
    const { draft } = this;
    draft.wait(2_000);
    draft.act("heal");
    draft.act("weather");
    draft.act("start", { server: "all" });
    draft.wait(4 * this.spec.timing.detectionMs);
    draft.act("roles", { pick: this.random.next() });
    this.#part("@challenger");
    draft.act("ask", { server: "@friend", op: "stop", group: "@group" }, 300);
    draft.act("disk", { server: "@friend", sync: [LONGEST_SYNC_MS, LONGEST_SYNC_MS] }, 1_300);
    draft.act("ask", { server: "@friend", op: "start", group: "@group" }, 1_400);
    const crashMs = 1_400 + draft.between(50, 700);
    draft.act("crash", { server: "@friend" }, crashMs);
    this.#part("@friend", crashMs);
    draft.act("disk", { server: "@friend" }, crashMs);
    draft.act("start", { server: "@friend" }, crashMs + draft.between(10, 100));
    draft.wait(crashMs + 2 * this.spec.timing.detectionMs);
  }

  #part(from: string, inMs = 0): void {
    this.draft.act("cut", { from: "@carrier", to: from }, inMs);
    this.draft.act("cut", { from, to: "@carrier" }, inMs);
  }

  /** The write during which the power fails may be on the disk or not, and promises must survive both. */
  #disk(steady: boolean): void {
    const { random, draft } = this;
    const server = random.pick(this.spec.servers);
    const hangs = random.chance(0.2);
    const most = draft.between(5, LONGEST_SYNC_MS);
    draft.act("disk", { server, sync: hangs ? [HANGING_MS, HANGING_MS] : [random.chance(0.5) ? most : 0, most] });
    const spanMs = draft.between(200, LONGEST_SPAN_MS);
    draft.act("disk", { server }, spanMs);
    const crashMs = random.between(0, spanMs);
    const downMs = random.between(10, 1_000);
    if (steady || !random.chance(0.5)) return;
    draft.act("crash", { server }, crashMs);
    draft.act("start", { server }, crashMs + downMs);
  }

  #processor(): void {
    const { random, draft } = this;
    const server = random.pick(this.spec.servers);
    draft.act("processor", { server, step: draft.between(1, this.spec.timing.pauseMs) });
    draft.act("processor", { server }, draft.between(200, LONGEST_SPAN_MS));
  }

  #link(): void {
    const { random, draft } = this;
    const server = random.pick(this.spec.servers);
    // Together with a link that is cut in the other direction, a gap of a lease is a partition whose sides both reach
    // the tie-breaker. Lost heartbeats and stalls add to the gap.
    const isWeak = !this.spec.fence && draft.uses("or-all-if-acquainted");
    const most = draft.between(1, isWeak ? this.spec.timing.leaseMs / 2 : LATEST_MS);
    draft.act("link", { server, late: [random.chance(0.5) ? most : 0, most] });
    draft.act("link", { server }, draft.between(200, LONGEST_SPAN_MS));
  }
}
