/**
 * Measures the effect of a flood on a group: whether it moved, whether its active server briefly lost its lease, and
 * how much the journals grew.
 *
 * @module
 */
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { journalOf } from "../../kit/agents.ts";

/** Journal codes that never appear while all servers are healthy. */
const BAD = [
  "lease-lost",
  "emergency-stopped",
  "claim",
  "won",
  "released",
  "final-action",
  "broken",
  "left",
  "peer-silent",
];

/** Compares a cluster before and after a flood. */
export class Watch {
  private constructor(
    private readonly machines: readonly Machine[],
    private readonly lines: readonly number[],
    private readonly activeServer: string,
    private readonly epoch: number,
  ) {}

  static async begin(machines: readonly Machine[]): Promise<Watch> {
    const group = (await machines[0]!.status())?.view.groups[0];
    if (!group?.carrier) throw new Error("nobody carries");
    const lines = machines.map((machine) => journalOf(machine).length);
    return new Watch(machines, lines, group.carrier, group.epoch);
  }

  /** Returns the failures since the start, one line each, and by how many lines the longest journal has grown. */
  async end(): Promise<{ wrong: string[]; lines: number }> {
    const wrong: string[] = [];
    let lines = 0;
    for (const [at, machine] of this.machines.entries()) {
      const journal = journalOf(machine).slice(this.lines[at]);
      lines = Math.max(lines, journal.length);
      for (const { code, text } of journal) {
        if (BAD.includes(code)) wrong.push(`${machine.name}: ${code}: ${text}`);
      }
    }
    const group = (await this.machines[0]!.status())?.view.groups[0];
    if (group?.status !== "online" || group.epoch !== this.epoch || group.carrier !== this.activeServer) {
      wrong.push(
        `${this.activeServer} had it under ${this.epoch}; now ${group?.carrier} has it under ${group?.epoch} (${group?.status})`,
      );
    }
    return { wrong, lines };
  }
}

/** Returns how many packets the kernel has dropped at a UDP port because the socket's buffer was full. */
export async function droppedAt(port: number): Promise<number> {
  const hex = port.toString(16).toUpperCase().padStart(4, "0");
  const rows = (await Deno.readTextFile("/proc/net/udp")).split("\n").map((row) => row.trim().split(/\s+/));
  return Number(rows.find(([, local]) => local?.endsWith(`:${hex}`))?.at(-1) ?? NaN);
}
