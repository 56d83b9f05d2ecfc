/** `deno task suite tests/lab/shapes`: the service matrix. */
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { chosen, list, refuse, releaseOf, whole } from "../services/options.ts";
import { SHAPES } from "./catalogue.ts";
import { applies } from "./draw.ts";
import { cellOf, drawnShapes, EVENTS, isStandard, sabotageOf } from "./matrix.ts";
import { type Rule, RULES } from "./oracle.ts";
import { type Episode, OPTIONS, OPTIONS_HELP, Runner } from "./run.ts";
import { WINDOWS_SHAPES } from "./windows/catalogue.ts";
import { WINDOWS_EVENTS, windowsCellOf } from "./windows/matrix.ts";

const USAGE = `deno task suite tests/lab/shapes [--only SHAPES] [--events EVENTS] ...

Takes services, as they are really packaged, through faults in containers with
systemd. Without options it runs the standard matrix, and the sabotages that
show that each rule of the oracle can fail. Compares each cell with its
controls. Needs what tests/lab/services needs.

  --system NAME      linux (default), or windows: servers under Wine, with their
                     own shapes and no sabotages
  --only SHAPES      these shapes, with commas between them; NAME* is a prefix
  --events EVENTS    these events; together with --only, also cells outside the
                     standard matrix
  --sabotages        only the sabotages
  --seed N           divides the cells between Debian 12 and 13; default 1. With
                     the next seed, each cell runs on the other release, and
                     other shapes are drawn
  --debian N         run all cells on this release, 12 or 13
${OPTIONS_HELP}

Shapes:
${list([...Object.keys(SHAPES), "drawn-N"])}Events:
${list(Object.keys(EVENTS))}Shapes on Windows:
${list(Object.keys(WINDOWS_SHAPES))}Events on Windows:
${list(Object.keys(WINDOWS_EVENTS))}
Exit status: 0 all passed or are known failures, 1 not all, 2 usage error.`;

const options = taskOptions(USAGE, {
  system: { type: "string", default: "linux" },
  only: { type: "string" },
  events: { type: "string" },
  sabotages: { type: "boolean", default: false },
  seed: { type: "string", default: "1" },
  debian: { type: "string" },
  ...OPTIONS,
});

function applicable(cells: readonly Episode[]): Episode[] {
  const left = cells.filter(({ plan }) => plan.steps.every(({ verb }) => applies(verb, plan.shapes[0]!, plan.release)));
  return left.length > 0 ? left : refuse("these events don't apply to these shapes");
}

function windowsEpisodes(): Episode[] {
  const { only, events } = options;
  if (options.sabotages || options.debian) refuse("--sabotages and --debian are only for Linux");
  return applicable(
    chosen(events ?? "*", Object.keys(WINDOWS_EVENTS)).flatMap((event) =>
      chosen(only ?? "*", Object.keys(WINDOWS_SHAPES))
        .filter((shape) => only && events || WINDOWS_EVENTS[event]!.shapes!.includes(shape))
        .map((shape) => windowsCellOf(shape, event))
    ),
  );
}

function wantedEpisodes(): Episode[] {
  if (options.system === "windows") return windowsEpisodes();
  if (options.system !== "linux") refuse("--system is linux or windows");
  const { only, events } = options;
  const seed = whole("seed", options.seed);
  const sabotages = (Object.keys(RULES) as Rule[]).map((rule) => sabotageOf(rule, seed));
  if (options.sabotages && (only ?? events) !== undefined) refuse("--sabotages excludes --only and --events");
  if (options.sabotages) return sabotages;
  const shapes = [...Object.keys(SHAPES), ...drawnShapes(seed), ...only?.match(/drawn-\d+/g) ?? []];
  const cells = applicable(
    chosen(events ?? "*", Object.keys(EVENTS)).flatMap((event) =>
      chosen(only ?? "*", shapes).filter((shape) => only && events || isStandard(shape, event))
        .map((shape) => cellOf(shape, event, seed))
    ),
  );
  return only || events ? cells : [...cells, ...sabotages];
}

async function main(): Promise<number> {
  const release = options.debian && releaseOf(options.debian);
  const episodes = wantedEpisodes().map((one) => release ? { ...one, plan: { ...one.plan, release } } : one);
  await using runner = await Runner.start(episodes.map(({ plan }) => plan), options);
  return await runner.playAll(episodes);
}

Deno.exit(await main());
