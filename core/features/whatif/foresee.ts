/**
 * Answers "what if this fails now?" for the console: the outcome for each group, and the story of one of them.
 *
 * @module
 */
import type { Foreseen } from "./question.ts";
import { tellStory } from "../history/story/story.ts";
import { toldStory } from "../history/story/text.ts";
import { sentence } from "../../sentences/words.ts";
import { answer } from "./model/outcome.ts";
import { nameOf, type Question } from "./model/question.ts";
import { afterText, outageText, twoText } from "./model/tell.ts";
import { SimulatedHistory } from "./simulated_history.ts";

/** Simulates the question. `wanted`: the group whose story is told; default: the one that is hit hardest. */
export function foresee(question: Question, wanted?: string): Foreseen {
  const history = new SimulatedHistory(() => 0);
  const { groups, runMs, off } = answer(question, (world) => history.follow(world));
  const harm = ({ two, down, stopped, outageMs }: typeof groups[number]) =>
    two !== null ? 3 * runMs : stopped ? 0 : down ? 2 * runMs : outageMs;
  const chosen = groups.find(({ group }) => group === wanted) ?? groups.toSorted((a, b) => harm(b) - harm(a))[0];
  const { nowMs } = history.world!;
  const reference = question.spec.servers.find((server) => !off.includes(server)) ?? question.spec.servers[0]!;
  const { story } = tellStory(history.records, reference, { nowMs, ...chosen && { group: chosen.group } });
  // The cluster has also started in the simulation, and that is not what was asked.
  const isNew = story !== null && chosen !== undefined && chosen.outages.length > 0 && chosen.before.length > 0;
  return {
    question: sentence(nameOf(question)),
    groups: groups.map((one) => ({
      name: one.group,
      before: one.before.join(" and ") || "nobody",
      after: afterText(one),
      outage: outageText(one),
      two: twoText(one.two),
      verdict: one.two !== null || (one.down && !one.stopped) ? "critical" : one.outageMs > 0 ? "warning" : "ok",
    })),
    chosen: chosen === undefined ? null : {
      group: chosen.group,
      decides: sentence(chosen.decides),
      story: isNew ? { ...toldStory(story, true), because: [] } : null,
    },
  };
}
