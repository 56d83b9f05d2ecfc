/**
 * The stored impacts of controls, one on each line, with a fingerprint of all that was played.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { DETECTION_MS } from "../services/manager.ts";
import { entryOf, filesOf, groupsOf } from "./groups.ts";
import type { Impact } from "./impact.ts";
import { isWindows, type Plan, planText } from "./plan.ts";

type NamedPlan = { name: string; plan: Plan };

/** Increase this when a step or an impact changes its meaning. That outdates all entries. */
const METHOD = 1;
const PROGRAM = await Deno.readTextFile(new URL("daemon.pl", import.meta.url));
const WINDOWS_PROGRAM = await Deno.readTextFile(new URL("windows/daemon.c", import.meta.url));

function fingerprintOf(plan: Plan): string {
  const groups = groupsOf(plan).map((group) => [group, filesOf(group), entryOf(group)]);
  const program = isWindows(plan) ? WINDOWS_PROGRAM : PROGRAM;
  return createHash("sha256").update(JSON.stringify([METHOD, program, DETECTION_MS, planText(plan), groups]))
    .digest("hex").slice(0, 12);
}

const labelOf = (control: string, { name, plan }: NamedPlan): string => `${control} ${name} ${plan.release} `;

export class StoredControls {
  #lines: string[];

  constructor(private readonly path: string | URL = new URL("stored_controls.txt", import.meta.url)) {
    this.#lines = Deno.readTextFileSync(path).split("\n").filter(Boolean);
  }

  get(control: string, episode: NamedPlan): Impact | undefined {
    const key = `${labelOf(control, episode)}${fingerprintOf(episode.plan)} `;
    const line = this.#lines.find((line) => line.startsWith(key));
    return line === undefined ? undefined : JSON.parse(line.slice(key.length));
  }

  /** Replaces the entry of this episode. The write is synchronous, so that those of parallel episodes can't mix. */
  set(control: string, episode: NamedPlan, impact: Impact): void {
    const label = labelOf(control, episode);
    const others = this.#lines.filter((line) => !line.startsWith(label));
    this.#lines = [...others, `${label}${fingerprintOf(episode.plan)} ${JSON.stringify(impact)}`].sort();
    Deno.writeTextFileSync(this.path, `${this.#lines.join("\n")}\n`);
  }
}
