/**
 * Finds and terminates the processes that were started for a group's resources. A resource is down when its stop has
 * succeeded and none of its processes is left. Processes are identified by a *mark*, an ID that names their cgroup or
 * job object, and is set in their environment (`core/os/marked_processes.ts`).
 *
 * @module
 */
import { atMost, until, withDeadline } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import type { JournalEvent } from "../../cluster/reasons/journal_events.ts";
import type { Processes } from "../../cluster/stopping/process_tracking.ts";
import type { GroupConfig, ResourceConfig } from "../../config/config.ts";
import { awaitExit, endProcesses, type Leftovers } from "../../os/end_processes.ts";
import { ENGINE_CLIENTS, REMOTE_SHELLS, running } from "../../os/engine_clients.ts";
import { NO_RESOURCE, resourceMark } from "../../os/marked_processes.ts";
import type { Os } from "../../os/os.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";
import { formatProcesses } from "./leftover_processes.ts";

/**
 * On a loaded machine, a scan can outlast a daemon that dies early. So if it takes this long after a start, the cgroup
 * is also read directly. Only daemons count then: a start that hands its service to another manager may leave a brief
 * background command, such as `curl`.
 */
const SLOW_SCAN_MS = 50;

/** The dependencies of process tracking. */
export interface ProcessesParts {
  os: Pick<Os, "name" | "marked" | "killMarked" | "cgroups" | "serviceMembers">;
  server: string;
  /** The mark of the group. If absent, no processes are tracked. */
  mark?: string | undefined;
  report(journalEvent: JournalEvent): void;
}

/** The processes of one group. */
export class GroupProcesses {
  /** The resources whose latest start left daemons that all exited during the scan. */
  readonly #exitedEarly = new Set<string>();

  constructor(private readonly group: () => GroupConfig, private readonly parts: ProcessesParts) {}

  /** Returns whether a resource runs programs, so that it can have processes. */
  canHaveProcesses(resource: ResourceConfig): boolean {
    return this.parts.mark !== undefined && traitsOf(resource, this.parts.server).programs === true;
  }

  /** Returns the name and PID of each process that must exit when a resource stops. */
  async of(resource: ResourceConfig, signal: AbortSignal): Promise<string[]> {
    const mark = this.#markToTerminate(resource);
    return mark === undefined ? [] : await until(this.parts.os.marked(mark, signal), signal);
  }

  /** Returns whether a resource is a service whose manager may not hold all of its processes. */
  isUnit(resource: ResourceConfig): boolean {
    return traitsOf(resource, this.parts.server).occupies?.kind === "service" &&
      this.parts.os.serviceMembers !== undefined;
  }

  /**
   * Call before a resource starts. Returns a function that lists the processes that the start has left. With `isUp`, an
   * earlier agent has started the resource.
   */
  async watchStart(resource: ResourceConfig, signal: AbortSignal, isUp = false): Promise<() => Promise<Processes>> {
    const { os, server, mark = "" } = this.parts;
    const { cgroups } = os;
    this.#exitedEarly.delete(resource.name);
    if (this.isUnit(resource)) {
      return async () => {
        const all = await os.serviceMembers!(traitsOf(resource, server).occupies!.name, signal);
        return { all, clients: running(ENGINE_CLIENTS, all), outside: [] };
      };
    }
    const clientsIn = (all: string[]) => running([...ENGINE_CLIENTS, ...REMOTE_SHELLS], all);
    if (cgroups === undefined) {
      // This opens the job objects before a drop-in's host does, so that they keep their names if the host dies.
      await this.#unattributed(signal);
      return async () => {
        const own = await os.marked(resourceMark(mark, resource.name), signal);
        // Any of these may be the resource's service, or an earlier copy of it.
        const unattributed = await this.#unattributed(signal);
        const all = isUp && own.length === 0 ? unattributed : own;
        return { all, clients: clientsIn(all), outside: all.length === 0 ? [] : unattributed };
      };
    }
    return async () => {
      const own = resourceMark(mark, resource.name), scan = cgroups.members(own);
      const early = await atMost(SLOW_SCAN_MS, scan) ? [] : cgroups.daemons(own);
      const { all, outside } = await scan;
      const hasExited = all.length === 0 && early.length > 0 && clientsIn(early).length === 0;
      if (hasExited && !signal.aborted) this.#exitedEarly.add(resource.name);
      return { all, clients: clientsIn(all), outside };
    };
  }

  /** Returns whether the latest start of a resource left daemons that were all gone by the end of the scan. */
  hasExitedEarly(resource: string): boolean {
    return this.#exitedEarly.has(resource);
  }

  /** Returns the processes that are only in the group's job object, such as those that Baton 0.4.0 has started. */
  async #unattributed(signal: AbortSignal): Promise<string[]> {
    const { os, mark = "" } = this.parts;
    const before = await os.marked(mark, signal);
    const names = [NO_RESOURCE, ...this.group().resources.map(({ name }) => name)];
    const attributed = await Promise.all(names.map((name) => os.marked(resourceMark(mark, name), signal)));
    const rest = without(before, attributed.flat());
    // A process that has exited in the meantime is missing from its resource's job too.
    return rest.length === 0 ? [] : (await os.marked(mark, signal)).filter((one) => rest.includes(one));
  }

  /**
   * Returns whether, when the whole group stops, a resource leaves its remaining processes to the last one. Windows
   * can't ask a process to exit, so each resource would otherwise add its own full wait to the outage.
   */
  sharesWait(resource: ResourceConfig): boolean {
    const { os, server, mark } = this.parts, { resources } = this.group();
    const last = resources.find((one) => this.canHaveProcesses(one));
    if (os.name !== "windows" || !last || last === resource || this.#markToTerminate(last) !== mark) return false;
    return !resources.slice(resources.indexOf(last), resources.indexOf(resource))
      .some((below) => traitsOf(below, server, resources).storage);
  }

  /** Continues processes that got SIGSTOP, so that they can react to the stop command. */
  wake(resource: ResourceConfig): void {
    const { os, mark } = this.parts;
    if (mark !== undefined && this.canHaveProcesses(resource)) os.cgroups?.wake(resourceMark(mark, resource.name));
  }

  /** Waits at most `ms` for a resource's processes to exit by themselves. Returns those that are left. */
  async waitForExit(resource: ResourceConfig, ms: number, signal: AbortSignal): Promise<string[]> {
    return await awaitExit(() => this.of(resource, signal), ms, signal);
  }

  /**
   * Waits for the processes of a resource after its stop command, then sends SIGTERM, then SIGKILL. Throws if one is
   * left at `untilMs` (of `performance.now()`).
   */
  async terminate(resource: ResourceConfig, untilMs: number, signal: AbortSignal): Promise<void> {
    const mark = this.#markToTerminate(resource);
    if (mark === undefined) return;
    const { os, report } = this.parts;
    const { cgroups } = os;
    const facts = (left: string[]) => ({
      group: resource.group,
      resource: resource.name,
      processes: formatProcesses(left),
    });
    const leftovers: Leftovers<string> = {
      list: () => this.of(resource, signal),
      onWait: (left) => report({ kind: "members-awaited", ...facts(left) }),
      terminate: cgroups && (async (left) => {
        report({ kind: "members-ended", ...facts(left), signal: "SIGTERM" });
        await until(cgroups.terminate(mark), signal);
      }),
      async kill(left, withinMs) {
        report({ kind: "members-ended", ...facts(left), signal: "SIGKILL" });
        left = await until(withDeadline(signal, withinMs / 2, (within) => os.killMarked(mark, within)), signal);
        if (left.length === 0) return;
        const message = `the resource was stopped, but these processes can't be killed: ${formatProcesses(left)}`;
        throw new Fault(FAULT_CODES.timeout, message, {
          symptom: "too-slow",
          remedy: "check what they are blocked on; if they should keep running, set `leftovers: keep` on the resource",
        });
      },
    };
    await endProcesses(leftovers, signal, Math.max(0, untilMs - performance.now()));
  }

  /** Kills the processes that must exit when a resource stops. Returns whether there were any. */
  async kill(resource: ResourceConfig, signal: AbortSignal): Promise<boolean> {
    if ((await this.of(resource, signal)).length === 0) return false;
    await this.parts.os.killMarked(this.#markToTerminate(resource)!, signal);
    return true;
  }

  /** Removes the cgroups of a group that is down. */
  async removeCgroups(): Promise<void> {
    const { os, mark } = this.parts;
    if (mark !== undefined) await os.cgroups?.removeEmpty(mark);
  }

  /**
   * Returns the mark of the processes that must exit with a resource. Of the resources that can have processes, the
   * last one to stop takes all remaining processes of the group with it: those that a recovery script or an earlier
   * Baton version has started may name no resource.
   */
  #markToTerminate(resource: ResourceConfig): string | undefined {
    const { mark } = this.parts;
    if (mark === undefined || resource.keepsLeftovers || !this.canHaveProcesses(resource)) return undefined;
    const { resources } = this.group();
    const isLast = resource === resources.find((one) => this.canHaveProcesses(one));
    if (isLast && !resources.some(({ keepsLeftovers }) => keepsLeftovers)) return mark;
    return resourceMark(mark, resource.name);
  }
}

function without(all: readonly string[], known: readonly string[]): string[] {
  return all.filter((one) => !known.includes(one));
}
