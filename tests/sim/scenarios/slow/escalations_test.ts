/** Plays the generated escalation scenarios, which take as long as all other scenarios together. */
import { isEscalation, SCENARIOS, scenarioTest } from "../scenario_suite.ts";

for (const file of SCENARIOS) if (isEscalation(file)) scenarioTest(file);
