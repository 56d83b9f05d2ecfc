/** Runs episodes, each on a cluster of its own, and reports them against the list of known failures. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { containerImage } from "../../guests/container_image.ts";
import { GUEST_TOOLS } from "../../guests/guests.ts";
import { DEBIAN } from "../../guests/image.ts";
import { inNamespace } from "../../guests/namespace.ts";
import { inLanes } from "../../lab/lanes.ts";
import { ensureTools } from "../../lab/tools.ts";
import { executableOf, logDirectory, needRoot, whole } from "../options.ts";
import { knownFailures, type Outcome, verdictOf } from "./known.ts";
import type { Rule } from "./oracle.ts";
import { type Plan, planText } from "./plan.ts";

const WORKER = fileURLToPath(new URL("worker.ts", import.meta.url));
/** A plan fixes the steps, but not the races between them. So a known failure may pass this often before it counts. */
const TRIES = 3;

/** The options that the matrix and the campaign share, and their lines in a help text. */
export const OPTIONS = {
  executable: { type: "string" },
  jobs: { type: "string", default: "6" },
  logs: { type: "string" },
} as const;
export const OPTIONS_HELP = `  --executable FILE  Baton; default: BATON_EXECUTABLE, or a new build
  --jobs N           how many clusters run at once; default 6
  --logs FOLDER      keep the logs of all episodes there; default: those of
                     failed episodes, in a temporary folder`;

export interface Episode {
  /** Its name in the list of known failures. */
  name: string;
  plan: Plan;
  /** The rule that it must violate, because the cluster is sabotaged. */
  control?: Rule;
}

/** The argument of the worker, as JSON. */
export interface Job extends Episode {
  /** The directory for its logs and its outcome. */
  directory: string;
}

/** Runs episodes. */
export class Runner implements AsyncDisposable {
  private constructor(
    private readonly executable: string,
    private readonly logs: string,
    readonly jobs: number,
    private readonly keepsAllLogs: boolean,
    private readonly parts: AsyncDisposableStack,
  ) {}

  /** Installs and builds what these plans need. */
  static async start(
    plans: readonly Plan[],
    options: { executable?: string; jobs: string; logs?: string },
  ): Promise<Runner> {
    const jobs = whole("jobs", options.jobs);
    needRoot();
    await ensureTools({ ...GUEST_TOOLS, etcd: "etcd-server" });
    for (const release of new Set(plans.map(({ release }) => release))) await containerImage(release);
    await using parts = new AsyncDisposableStack();
    const [executable, logs] = [await executableOf(options.executable, parts), await logDirectory(options.logs, parts)];
    return new Runner(executable, logs, jobs, options.logs !== undefined, parts.move());
  }

  /** Runs one episode, and leaves its logs in {@linkcode directoryOf}. */
  async play(episode: Episode): Promise<Outcome> {
    const job: Job = { ...episode, directory: this.directoryOf(episode) };
    await Deno.remove(job.directory, { recursive: true }).catch(() => {});
    const env = { BATON_EXECUTABLE: this.executable, [DEBIAN]: String(episode.plan.release), NO_COLOR: "1" };
    const { out } = await inNamespace(["run", "-A", "-q", WORKER, JSON.stringify(job)], env, "piped");
    return await Deno.readTextFile(join(job.directory, "outcome.json"))
      .then(JSON.parse, () => ({ violations: [], error: out.trim() || "it was interrupted" }));
  }

  directoryOf({ name }: Episode): string {
    return join(this.logs, name.replace("/", "_"));
  }

  /** Runs and judges all episodes, prints each and the count, and returns the exit status. */
  async playAll(episodes: readonly Episode[]): Promise<number> {
    const known = await knownFailures();
    const counts = { ok: 0, known: 0, FAILED: 0, FIXED: 0 };
    await inLanes(episodes, this.jobs, async (episode) => {
      const beganMs = performance.now();
      const judge = (outcome: Outcome) => verdictOf(outcome, known.get(episode.name), episode.control);
      let outcome = await this.play(episode);
      for (let tries = 1; tries < TRIES && judge(outcome) === "FIXED"; tries++) outcome = await this.play(episode);
      const verdict = judge(outcome);
      counts[verdict]++;
      const rules = [...new Set(outcome.violations.map(({ rule }) => rule))];
      const took = `${Math.round((performance.now() - beganMs) / 1_000)} s`;
      const details = {
        ok: [],
        known: [],
        FIXED: [`It passed ${TRIES} times. Remove it from known_failures.txt.`],
        FAILED: [
          planText(episode.plan),
          ...outcome.error ? [outcome.error] : outcome.violations.map(({ rule, text }) => `${rule}: ${text}`),
          `Logs and timeline: ${this.directoryOf(episode)}`,
        ],
      }[verdict];
      const line = `${verdict.padEnd(7)}${episode.name.padEnd(36)}Debian ${episode.plan.release} ${took.padStart(6)}`;
      console.log([`${line}  ${rules.join(" ")}`.trimEnd(), ...details].join("\n         "));
      if (verdict !== "FAILED" && !this.keepsAllLogs) await Deno.remove(this.directoryOf(episode), { recursive: true });
    });
    const passed = counts.ok + counts.known;
    console.log(`figure: ${counts.ok} clean, ${counts.known} known failures`);
    console.log(`${passed} passed, ${episodes.length - passed} failed`);
    return passed === episodes.length ? 0 : 1;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.parts.disposeAsync();
  }
}
