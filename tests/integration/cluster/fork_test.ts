/** Forks of the engine in the kinds of cluster that `tests/unit/cluster/state_test.ts` leaves out. */
import { KINDS } from "../../sim/kinds.ts";
import { forkTest, QUICK_KINDS } from "../../unit/cluster/fork_suite.ts";

for (const kind of KINDS) if (!QUICK_KINDS.includes(kind)) forkTest(kind);
