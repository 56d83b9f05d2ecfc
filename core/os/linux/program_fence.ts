/**
 * Self-fencing for a resource that consists of programs and declares `pausable: true`: pauses, resumes and kills its
 * processes.
 *
 * A fenced resource can't act, because
 *
 * 1. it consists only of its processes, as that declaration promises;
 * 2. they are in its cgroup and its login sessions (`cgroups.ts`), unless its start has shown otherwise (`disable`);
 * 3. the processes there are paused or killed (`freezer.ts`), and only Baton starts programs in that cgroup.
 *
 * The sessions are looked up after the resource's own cgroup was fenced, so a process that PAM moves meanwhile is not
 * missed. A session that appears later ends the pause.
 *
 * @module
 */
import { delay } from "../../base/deadline.ts";
import type { ServiceFence } from "../fencing.ts";
import { cgroupOf, killCgroup, loginsOf } from "./cgroups.ts";
import { fenceFileOf, publishFence } from "./fence_file.ts";
import * as freezer from "./freezer.ts";
import { networkLockOf } from "./network_locks.ts";
import { kernelHas } from "./unit_reach.ts";

/** The intervals at which the cgroups and the file locks are checked during a pause. */
const [KERNEL_POLL_MS, LOCKS_POLL_MS] = [50, 2_000];

/**
 * The state that is published for the supervisor (`fence_file.ts`) while killing the cgroups would fence the resource.
 */
export interface ProgramFenceState {
  mark: string;
}

/** Returns why this machine can't fence the resource with this mark; undefined if it can. */
export function whyNoProgramFence(mark: string): string | undefined {
  return cgroupOf(mark) !== undefined && kernelHas("cgroup.kill")
    ? undefined
    : "Baton needs root, cgroup v2 and Linux 5.14 or later to pause the processes of a program";
}

/** The fence of one resource. */
export class ProgramFence implements ServiceFence {
  readonly file: string;
  readonly isSteady = true;
  unpausable: string | undefined;
  #frozen: string[] = [];
  #wasKilled = false;

  constructor(private readonly mark: string) {
    this.file = fenceFileOf(mark);
    this.unpausable = whyNoProgramFence(mark);
  }

  refresh(stage: "starting" | "running"): Promise<void> {
    if (stage === "starting") [this.#frozen, this.#wasKilled] = [[], false];
    this.unpausable = whyNoProgramFence(this.mark);
    this.#publish();
    return Promise.resolve();
  }

  disable(why: string): void {
    this.unpausable ??= why;
    this.#publish();
  }

  freeze(): void {
    const obstacle = this.#wasKilled ? "it is not running" : this.unpausable;
    if (obstacle !== undefined) throw new Error(`Baton can't reliably pause the resource, because ${obstacle}`);
    this.#frozen = [cgroupOf(this.mark)!];
    freezer.freeze(this.#frozen[0]!);
    this.#frozen.push(...loginsOf(this.mark));
    this.#frozen.forEach(freezer.freeze);
  }

  confirm(): Promise<void> {
    return Promise.try(() => this.#frozen.forEach(freezer.assertFrozen));
  }

  async hold(signal: AbortSignal): Promise<string> {
    const [own, ...sessions] = this.#frozen;
    // Systemd thaws a session's cgroup before it stops the session.
    for (const cgroup of sessions) await freezer.moveToFrozenChild(cgroup, signal);
    for (let locksDueMs = 0;; await delay(KERNEL_POLL_MS, signal)) {
      const populated = this.#frozen.filter(freezer.isPopulated);
      if (populated.length === 0) return "the processes of the resource have exited, so it can no longer be resumed";
      if (
        populated.some((cgroup) => !freezer.isFrozen(cgroup) || (cgroup !== own && !freezer.hasFrozenChild(cgroup)))
      ) {
        return "another program unfroze the resource's cgroup, so it could run without quorum";
      }
      if (loginsOf(this.mark).some((cgroup) => !sessions.includes(cgroup))) {
        return "the resource opened a login session while it was paused";
      }
      if (performance.now() < locksDueMs) continue;
      locksDueMs = performance.now() + LOCKS_POLL_MS;
      const path = await networkLockOf(populated.flatMap(freezer.processesOf));
      if (path !== undefined) return `the resource holds a network file lock on ${path}, which would block a failover`;
    }
  }

  thaw(): void {
    if (this.#wasKilled) throw new Error("the resource was killed");
    this.#frozen.forEach(freezer.thaw);
    this.#frozen = [];
  }

  kill(): boolean {
    if (this.unpausable !== undefined) return false;
    this.#wasKilled = true;
    return killCgroup(this.mark);
  }

  #publish(): void {
    if (this.unpausable !== undefined) return publishFence(this.file, undefined, undefined);
    const lines = [cgroupOf(this.mark), ...loginsOf(this.mark)].map((cgroup) => `cgroup ${cgroup}`);
    publishFence(this.file, lines, { mark: this.mark } satisfies ProgramFenceState);
  }
}
