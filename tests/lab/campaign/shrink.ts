/** Reduces a failing plan to the parts that its failure needs. */
import type { Plan } from "../shapes/plan.ts";

/** Returns the plans that lack one step, one shape or the third server. */
function simpler(plan: Plan): Plan[] {
  const { steps, shapes } = plan;
  // The steps after a removed one keep their times.
  const without = (gone: number): Plan => ({
    ...plan,
    steps: steps.map((step, at) => at === gone - 1 ? { ...step, gapMs: step.gapMs + steps[gone]!.gapMs } : step)
      .toSpliced(gone, 1),
  });
  const unused = shapes.length > 1 ? shapes.filter((name) => !steps.some(({ group }) => group === name)) : [];
  const needsThird = plan.servers === 2 || steps.some(({ server, on }) => server === "n3" || on === "n3");
  return [
    ...steps.map((_, at) => without(at)),
    ...unused.map((gone) => ({ ...plan, shapes: shapes.filter((name) => name !== gone) })),
    ...needsThird ? [] : [{ ...plan, servers: 2 as const }],
  ];
}

/** Returns a plan from which nothing more can be removed. `failing` returns those of its plans that still fail. */
export async function shrink(plan: Plan, failing: (plans: readonly Plan[]) => Promise<readonly Plan[]>): Promise<Plan> {
  const [next] = await failing(simpler(plan));
  return next === undefined ? plan : await shrink(next, failing);
}
