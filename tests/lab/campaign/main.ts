/** `deno task suite tests/lab/campaign`: random faults and overlapping commands over the service shapes. */
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { inLanes } from "../../kit/lanes.ts";
import { refuse, whole } from "../services/options.ts";
import { drawAwsPlan, drawPlan, drawUnitsPlan } from "../shapes/draw.ts";
import { parsePlan, type Plan, planText } from "../shapes/plan.ts";
import { type Episode, OPTIONS, OPTIONS_HELP, Runner } from "../shapes/run.ts";
import { shrink } from "./shrink.ts";

const USAGE = `deno task suite tests/lab/campaign [--from SEED] [--episodes N] ...
deno task suite tests/lab/campaign --replay SEEDS|PLAN
deno task suite tests/lab/campaign --shrink SEED|PLAN

Plays random faults and operator commands on clusters of two or three containers
with the shapes of tests/lab/shapes, and judges them by the same oracle and
controls.

  --drawn            seeds draw the units around a service, and a short plan
  --aws              seeds draw a fault of the EC2 API and other events, for
                     aws-vip or aws-eip and an S3 witness on the mock of AWS
  --from SEED        the first seed; default 1
  --episodes N       how many seeds; default 200
  --replay WHAT      play these seeds, with commas between them, or this plan
  --shrink WHAT      remove steps, shapes and servers from a failing seed or
                     plan while it still violates the same rule
  --list             print the plans, and play nothing
${OPTIONS_HELP}

A plan looks like this:
  debian 12, 2 servers, simple+exec; partition n1 +3; move simple n2 on n1 +0.5
  debian 12, 2 servers, simple, aws-vip; api-down +1; reboot n1 +10

Exit status: 0 all passed or are known failures (with --shrink: the plan fails),
1 otherwise, 2 usage error.`;

const options = taskOptions(USAGE, {
  drawn: { type: "boolean", default: false },
  aws: { type: "boolean", default: false },
  from: { type: "string", default: "1" },
  episodes: { type: "string", default: "200" },
  replay: { type: "string" },
  shrink: { type: "string" },
  list: { type: "boolean", default: false },
  ...OPTIONS,
});

if (options.drawn && options.aws) refuse("--drawn and --aws exclude each other");
if (options.shrink !== undefined && options.replay !== undefined) refuse("--shrink and --replay exclude each other");

function ofSeed(seed: number): Episode {
  if (options.aws) return { name: `aws/${seed}`, plan: drawAwsPlan(seed) };
  if (options.drawn) return { name: `drawn/${seed}`, plan: drawUnitsPlan(seed) };
  return { name: `seed/${seed}`, plan: drawPlan(seed) };
}

function wantedEpisodes(): Episode[] {
  const given = options.shrink ?? options.replay;
  if (given === undefined) {
    const from = whole("from", options.from);
    return Array.from({ length: whole("episodes", options.episodes) }, (_, index) => ofSeed(from + index));
  }
  if (/^\d+(?:,\d+)*$/.test(given)) return [...new Set(given.split(",").map(Number))].map(ofSeed);
  try {
    return [{ name: "plan", plan: parsePlan(given) }];
  } catch (error) {
    refuse((error as Error).message);
  }
}

async function shrinkEpisode(runner: Runner, episode: Episode): Promise<number> {
  const { violations: [first], error } = await runner.play(episode);
  console.log(`${planText(episode.plan)}\n  ${first ? `${first.rule}: ${first.text}` : error ?? "no violation"}`);
  if (first === undefined) return 1;
  let count = 0;
  const smallest = await shrink(episode.plan, async (plans) => {
    const failing = new Set<Plan>();
    const isComplete = await inLanes(plans, runner.jobs, async (plan) => {
      const candidate = { name: `shrink/${++count}`, plan };
      if (!(await runner.play(candidate)).violations.some(({ rule }) => rule === first.rule)) return;
      failing.add(plan);
      console.log(`still fails: ${planText(plan)}\n  Logs and timeline: ${runner.directoryOf(candidate)}`);
    });
    return isComplete ? plans.filter((plan) => failing.has(plan)) : [];
  });
  console.log(`smallest: ${planText(smallest)}`);
  return 0;
}

async function main(): Promise<number> {
  const episodes = wantedEpisodes();
  if (options.list) {
    for (const { name, plan } of episodes) console.log(`${name}: ${planText(plan)}`);
    return 0;
  }
  if (options.shrink && episodes.length > 1) refuse("--shrink takes one seed or plan");
  await using runner = await Runner.start(episodes.map(({ plan }) => plan), options);
  return options.shrink ? await shrinkEpisode(runner, episodes[0]!) : await runner.playAll(episodes);
}

Deno.exit(await main());
