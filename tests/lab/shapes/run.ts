/** Runs episodes, each on a cluster of its own, and reports them against the list of known failures. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { containerImage } from "../../kit/guests/container_image.ts";
import { GUEST_TOOLS } from "../../kit/guests/guests.ts";
import { DEBIAN } from "../../kit/guests/image.ts";
import { inNamespace } from "../../kit/guests/namespace.ts";
import { inLanes } from "../../kit/lanes.ts";
import { ensureTools } from "../../kit/tools.ts";
import {
  executableOf as linuxExecutableOf,
  LATEST,
  type Release,
  windowsExecutableOf,
} from "../../e2e/releases/releases.ts";
import { chosen, executableOf, logDirectory, needRoot, whole } from "../services/options.ts";
import { confirmed, couldBeWorse, differences } from "./comparison.ts";
import { CONTROLS, DEFAULT_CONTROLS, planUnder, releaseOfControl, SINGLE } from "./controls.ts";
import type { Impact } from "./impact.ts";
import { knownFailures, type Outcome, verdictOf } from "./known.ts";
import type { Rule } from "./oracle.ts";
import { isWindows, type Plan, planText, systemText } from "./plan.ts";
import { StoredControls } from "./stored_controls.ts";
import { buildForWindows, compiled } from "./windows/programs.ts";

const WORKER = fileURLToPath(new URL("worker.ts", import.meta.url));
/** A plan fixes the steps, but not the races between them. So a known failure may pass this often before it counts. */
const TRIES = 3;
/** The numbers of clusters that two processors can run at once. */
const JOBS = { linux: 6, windows: 3 };

/** The options that the matrix and the campaign share, and their lines in a help text. */
export const OPTIONS = {
  executable: { type: "string" },
  release: { type: "string" },
  against: { type: "string", default: DEFAULT_CONTROLS },
  remember: { type: "boolean", default: false },
  jobs: { type: "string" },
  logs: { type: "string" },
} as const;
export const OPTIONS_HELP = `  --executable FILE  Baton; default: the npm package on the official runtime,
                     and on Windows BATON_WINDOWS_EXECUTABLE or a trial build
  --release NAME     instead: judge this earlier release, without controls
  --against NAMES    the controls, of ${CONTROLS.join(", ")}; default ${DEFAULT_CONTROLS}
  --remember         add the controls that were played to stored_controls.txt
  --jobs N           how many clusters run at once; default ${JOBS.linux}, on Windows ${JOBS.windows}
  --logs FOLDER      keep the logs of all episodes there; default: those of
                     failed episodes, in a temporary folder`;

export interface Episode {
  /** Its name in the list of known failures. */
  name: string;
  plan: Plan;
  /** The rule that it must violate, because the cluster is sabotaged. */
  sabotage?: Rule;
}

/** The argument of the worker, as JSON. */
export interface Job extends Episode {
  /** The directory for its logs and its outcome. */
  directory: string;
  /** The control that it plays, if any. */
  control?: string;
  /** The earlier release that is judged instead of the current build, if any. */
  release?: string;
}

function releasedExecutable(release: Release, plan: Plan): Promise<string> {
  return isWindows(plan) ? windowsExecutableOf(release) : linuxExecutableOf(release);
}

/** Runs episodes. */
export class Runner implements AsyncDisposable {
  readonly #stored = new StoredControls();
  #plays = 0;

  private constructor(
    /** The executable under test, or the name of the release that is judged instead. */
    private readonly tested: { executable: string; release?: string },
    private readonly logs: string,
    readonly jobs: number,
    private readonly keepsAllLogs: boolean,
    private readonly controls: readonly string[],
    private readonly remembers: boolean,
    private readonly parts: AsyncDisposableStack,
  ) {}

  /** Installs and builds what these plans need. All of them are for Linux, or all for Windows. */
  static async start(
    plans: readonly Plan[],
    options: {
      executable?: string;
      release?: string;
      jobs?: string;
      logs?: string;
      against: string;
      remember: boolean;
    },
  ): Promise<Runner> {
    const first = plans[0]!;
    const jobs = whole("jobs", options.jobs ?? String(JOBS[isWindows(first) ? "windows" : "linux"]));
    const [release] = options.release ? chosen(options.release, CONTROLS.filter((name) => name !== SINGLE)) : [];
    const controls = release ? [] : chosen(options.against, CONTROLS);
    needRoot();
    await ensureTools({ ...GUEST_TOOLS, etcd: "etcd-server" });
    // A build beside running episodes would disturb them.
    for (const system of new Set(plans.map(({ release }) => release))) {
      if (system === "windows") await compiled("daemon").then(() => windowsExecutableOf(LATEST));
      else await containerImage(system);
    }
    for (const control of controls.map(releaseOfControl)) if (control) await releasedExecutable(control, first);
    await using parts = new AsyncDisposableStack();
    const given = options.executable ?? (isWindows(first) ? Deno.env.get("BATON_WINDOWS_EXECUTABLE") : undefined);
    const tested = release
      ? { executable: await releasedExecutable(releaseOfControl(release)!, first), release }
      : { executable: isWindows(first) && !given ? await buildForWindows(parts) : await executableOf(given, parts) };
    const logs = await logDirectory(options.logs, parts);
    return new Runner(tested, logs, jobs, options.logs !== undefined, controls, options.remember, parts.move());
  }

  /** Runs one episode, compares it with its controls, and leaves all logs in {@linkcode directoryOf}. */
  async play(episode: Episode): Promise<Outcome> {
    const directory = this.directoryOf(episode);
    await Deno.remove(directory, { recursive: true }).catch(() => {});
    const { release } = this.tested;
    const outcome = await this.#work({ ...episode, directory, ...release && { release } });
    if (release && this.remembers && outcome.impact && !episode.sabotage && planUnder(release, episode.plan)) {
      this.#stored.set(release, episode, outcome.impact);
    }
    if (episode.sabotage || !outcome.impact || !couldBeWorse(episode.plan, outcome.impact)) return outcome;
    try {
      for (const control of this.controls) await this.#compare(episode, control, outcome);
    } catch (error) {
      outcome.error ??= (error as Error).message;
    }
    return outcome;
  }

  /** Adds to an outcome how it is worse than a control, and the violations of any repeated play. */
  async #compare(episode: Episode, control: string, outcome: Outcome): Promise<void> {
    const plan = planUnder(control, episode.plan);
    if (plan === undefined) return;
    let count = 0;
    const measure = async (job: Omit<Job, "directory">): Promise<Impact> => {
      const name = `${control}-${++count}-${job.control ? "control" : "tested"}`;
      const { impact, violations, error } = await this.#work({
        ...job,
        directory: join(this.directoryOf(episode), name),
      });
      if (impact === undefined || error !== undefined && !job.control) throw new Error(`${name}: ${error}`);
      outcome.violations.push(...violations.map(({ rule, text }) => ({ rule, text: `${name}: ${text}` })));
      if (job.control && this.remembers) this.#stored.set(control, episode, impact);
      return impact;
    };
    const play = { tested: () => measure(episode), control: () => measure({ ...episode, plan, control }) };
    const first = { tested: outcome.impact!, control: this.#stored.get(control, episode) ?? await play.control() };
    // More plays can't save an episode that has failed already.
    const hasFailed = verdictOf(outcome, (await knownFailures()).get(episode.name)) === "FAILED";
    const found = hasFailed
      ? differences(episode.plan, first.tested, first.control)
      : await confirmed(episode.plan, first, play);
    for (const { text } of found) {
      outcome.violations.push({ rule: "worse", text: `than ${control}${hasFailed ? ", in one play" : ""}: ${text}` });
    }
  }

  async #work(job: Job): Promise<Outcome> {
    const release = releaseOfControl(job.control);
    const executable = release ? await releasedExecutable(release, job.plan) : this.tested.executable;
    const env = {
      BATON_EXECUTABLE: executable,
      NO_COLOR: "1",
      ...!isWindows(job.plan) && { [DEBIAN]: String(job.plan.release) },
    };
    this.#plays++;
    const { out } = await inNamespace(["run", "-A", "-q", WORKER, JSON.stringify(job)], env, "piped");
    return await Deno.readTextFile(join(job.directory, "outcome.json"))
      .then(JSON.parse, () => ({ violations: [], error: out.trim() || "it was interrupted" }));
  }

  directoryOf({ name }: Episode): string {
    return join(this.logs, name.replaceAll("/", "_"));
  }

  /** Runs and judges all episodes, prints each and the count, and returns the exit status. */
  async playAll(episodes: readonly Episode[]): Promise<number> {
    const known = await knownFailures();
    const counts = { ok: 0, known: 0, FAILED: 0, FIXED: 0 };
    await inLanes(episodes, this.jobs, async (episode) => {
      const beganMs = performance.now();
      const judge = (outcome: Outcome) => verdictOf(outcome, known.get(episode.name), episode.sabotage);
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
          ...outcome.error ? [outcome.error] : [],
          ...outcome.violations.map(({ rule, text }) => `${rule}: ${text}`),
          `Logs and timeline: ${this.directoryOf(episode)}`,
        ],
      }[verdict];
      const line = `${verdict.padEnd(7)}${episode.name.padEnd(40)}${systemText(episode.plan)} ${took.padStart(6)}`;
      console.log([`${line}  ${rules.join(" ")}`.trimEnd(), ...details].join("\n         "));
      if (verdict !== "FAILED" && !this.keepsAllLogs) await Deno.remove(this.directoryOf(episode), { recursive: true });
    });
    const passed = counts.ok + counts.known;
    console.log(`figure: ${counts.ok} clean, ${counts.known} known failures, in ${this.#plays} plays`);
    console.log(`${passed} passed, ${episodes.length - passed} failed`);
    return passed === episodes.length ? 0 : 1;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.parts.disposeAsync();
  }
}
